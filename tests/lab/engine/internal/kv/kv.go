// SPDX-License-Identifier: GPL-3.0-or-later

// Package kv is the replicated store as the SQL layer sees it.
package kv

import (
	"context"
	"errors"
	"time"
)

type RangeID uint64

// Entry is a key's newest value. A nil Value is a deletion. Version is the raft index that wrote it.
type Entry struct {
	Key     string
	Value   []byte
	Version uint64
}

// Delta is what changed in a range after the version asked for; Full says it is the whole content instead.
type Delta struct {
	Version uint64
	Full    bool
	Entries []Entry
}

// Write is one key's new value (nil deletes). Expect is the Version the writer read: 0 = must not exist, Any = unconditional.
type Write struct {
	Key    string
	Value  []byte
	Expect uint64
}

const Any = ^uint64(0)

// Closed is the key that ends a range for good: whatever else is written from then on is a conflict. Its past stays.
const Closed = "\x01"

// NewRows is the key that goes with every write of a time series in the format of 3.2.2 and later.
const NewRows = "\x02"

// SeriesSpan is the key under which a range of a time series has its Span, as JSON.
const SeriesSpan = "\x03"

// Damaged is the key that a replica has once it differs from the others; its copies have it too. The value is another one for each damage, and every Delta
// has it, so that a reader notices when a replica with other rows answers.
const Damaged = "\x04"

// Span is the part of a time series that one range holds: the devices with a hash from First to Last.
type Span struct {
	Table       uint64
	First, Last int
}

// HistoryKept is for how long the past can be read. The product keeps it for 25 hours.
const HistoryKept = 5 * time.Minute

var (
	ErrConflict    = errors.New("conflict")          // an Expect did not hold; nothing was written
	ErrUnavailable = errors.New("range unavailable") // no majority answered in time; nothing was acknowledged
	ErrDraining    = errors.New("server is shutting down")
	ErrNoReplica   = errors.New("node have no replica of this range")
	ErrForgotten   = errors.New("batch timestamp must be after replica GC threshold") // what was then is not kept any more
)

// Descriptor: a range, its replicas (node ids), leaseholder; Table 0 for system ranges; one range a table.
type Descriptor struct {
	ID                    RangeID
	Name, Database, Table string
	TableID               uint64
	Replicas              []int
	Leaseholder           int
	Wanted                int          /* num_replicas of its zone */
	Constraints           []Constraint /* of its zone */
	Points, FirstPoint    int          /* number and first of the hash points of a time series in it; 0 for relational data */
}

// Constraint names a tier of a node's locality that is required or prohibited.
type Constraint struct {
	Prohibited bool
	Key, Value string
}

type Node struct {
	ID                                                                          int
	Address, SQLAddress, HTTPAddress, Build, Locality, StartMode, ServerVersion string
	StartedAt, UpdatedAt                                                        time.Time
	Available, Live, Dead, Decommissioning, Draining, Upgrading                 bool // Dead: expired for server.time_until_store_dead
	Epoch                                                                       int
	Expiration                                                                  time.Time
	Ranges, Leases, GossipedReplicas                                            int
	InGossip                                                                    bool
	Capacity, CapacityAvailable, Used, LogicalBytes                             int64
	RangesUnavailable, RangesUnderreplicated                                    int
}

// Store is what a started, initialised node gives the SQL layer.
type Store interface {
	NodeID() int
	ClusterID() string
	// SystemRange holds schema, settings, zones, jobs, users; keys are the SQL layer's own.
	SystemRange() RangeID
	// Read is linearizable: served by the range's leader after it proved it still leads; forwarded there if elsewhere.
	Read(ctx context.Context, id RangeID, since uint64) (Delta, error)
	// Past is the content of a range as of a moment, in nanoseconds of the epoch; whatever is committed later is newer than that.
	Past(ctx context.Context, id RangeID, at int64) (Delta, error)
	// Commit replicates writes of ONE range atomically; returns when a majority has them in its files.
	Commit(ctx context.Context, id RangeID, writes []Write) (version uint64, err error)
	CreateRange(ctx context.Context, d Descriptor) (RangeID, error) // placed on min(wanted,nodes) (odd) live non-decommissioning nodes
	DropRange(ctx context.Context, id RangeID) error
	SetZone(ctx context.Context, id RangeID, wanted int, all []Constraint) error
	Nodes(ctx context.Context) ([]Node, error) // gossip view incl. dead, decommissioned ones; needs no quorum
	Ranges(ctx context.Context) ([]Descriptor, error)
	// CountRows counts the rows of a time series in one node's replica, without those before oldest.
	CountRows(ctx context.Context, id RangeID, node int, oldest time.Time) (int, error)
	// Setting reads a cluster setting the store itself obeys are pushed with SetSetting (kv.snapshot_*, server.time_until_store_dead, version ...).
	SetSetting(ctx context.Context, name, value string) error
	// Activate tells this node's store the cluster version that is in force: no older binary may open it from then on.
	Activate(version string) error
}
