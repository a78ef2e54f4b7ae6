// SPDX-License-Identifier: GPL-3.0-or-later

package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"kwdbstandin/internal/kv"
	"kwdbstandin/internal/replica"
)

// newSeries returns the time series engine; nil for the older product, which has none.
func (n *Node) newSeries() *replica.Series {
	if n.cfg.Legacy {
		return nil
	}
	return &replica.Series{Store: n.cfg.Store, FailsWrites: func() bool {
		ids := strings.Fields(strings.ReplaceAll(n.setting("lab.failing_receivers"), ",", " "))
		return slices.Contains(ids, strconv.Itoa(n.id))
	}}
}

// checkpointLoop writes checkpoints. A new interval applies at once, while the product lets the running one end first.
func (n *Node) checkpointLoop(ctx context.Context) {
	ticker := time.NewTicker(n.cfg.Timing.Scan)
	defer ticker.Stop()
	last := time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if time.Since(last) >= n.duration("ts.wal.checkpoint_interval", time.Minute) {
			n.engine.Checkpoint()
			last = time.Now()
		}
	}
}

// CountArgs asks a node for the rows of a time series in its own replica.
type CountArgs struct {
	ClusterID string
	Node      int
	ID        kv.RangeID
	Oldest    time.Time
}

// CountRows counts them.
func (s *Service) CountRows(a *CountArgs, count *int) (err error) {
	if err := s.meant(a.ClusterID, a.Node); err != nil {
		return err
	}
	*count, err = s.n.engine.CountRows(a.ID, a.Oldest)
	if errors.Is(err, replica.ErrNotHere) {
		return kv.ErrNoReplica
	}
	return err
}

// countTimeout is how long the product tries to reach a node that does not answer.
const countTimeout = 20 * time.Second

// CountRows implements kv.Store.
func (n *Node) CountRows(ctx context.Context, id kv.RangeID, node int, oldest time.Time) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	var count int
	args, address := CountArgs{n.clusterID, node, id, oldest}, n.gossip.address(node)
	if node == n.id {
		err := (&Service{n}).CountRows(&args, &count)
		return count, err
	}
	err := n.rpc.call(ctx, address, "CountRows", args, &count)
	if errors.Is(err, errUnreachable) {
		return 0, fmt.Errorf("initial connection heartbeat failed: rpc error: code = Unavailable desc = all SubConns are in TransientFailure, "+
			`latest connection error: connection error: desc = "transport: Error while dialing dial tcp %s: connect: connection refused"`, address)
	}
	return count, err
}
