// SPDX-License-Identifier: GPL-3.0-or-later

package node

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"kwdbstandin/internal/kv"
	"kwdbstandin/internal/replica"
)

// CreateRange implements kv.Store.
func (n *Node) CreateRange(ctx context.Context, d kv.Descriptor) (kv.RangeID, error) {
	number, err := n.next(ctx, "range")
	if err != nil {
		return 0, err
	}
	desc := descriptor{ID: kv.RangeID(number), Name: d.Name, Database: d.Database, Table: d.Table, TableID: d.TableID,
		Wanted: max(d.Wanted, 1), Constraints: d.Constraints, Generation: replica.InitialConfIndex}
	if n.cfg.StartMode != "start" {
		desc.Wanted = 1 // the other start modes keep one copy
	}
	desc.Voters = n.place(desc.Wanted)
	n.splitOff(&desc, d.Points)
	data, err := json.Marshal(desc)
	if err != nil {
		return 0, err
	}
	if _, err := n.Commit(ctx, rangeMeta, []kv.Write{{Key: descKey(desc.ID), Value: data}}); err != nil {
		return 0, err
	}
	if err := n.createReplicas(ctx, desc, spanOf(d)); err != nil {
		return 0, err
	}
	return desc.ID, nil
}

// spanOf returns what a new range holds of a time series; nil for relational data.
func spanOf(d kv.Descriptor) *kv.Span {
	if d.Points == 0 {
		return nil
	}
	return &kv.Span{Table: d.TableID, First: d.FirstPoint, Last: d.FirstPoint + d.Points - 1}
}

// last returns the range that reaches to the end of all keys.
func last(descs map[kv.RangeID]descriptor) (end descriptor) {
	for _, d := range descs {
		if cmp.Or(cmp.Compare(d.TableID, end.TableID), cmp.Compare(d.ID, end.ID)) > 0 {
			end = d
		}
	}
	return end
}

// unsplit returns the ranges that the product does not split, and so does not copy or move either, each with the one that it lies in: a range that begins
// with a time series table of few hash points, and the relational tables that were created after it (shouldQueue in kvserver/split_queue.go, "split needed"
// in kvserver/queue.go). Here each table has a range of its own, with the same replicas.
func (n *Node) unsplit(descs map[kv.RangeID]descriptor) map[kv.RangeID]kv.RangeID {
	interval, err := strconv.Atoi(n.setting("kv.kvserver.ts_split_interval"))
	if err != nil {
		interval = 10
	}
	found := map[kv.RangeID]kv.RangeID{}
	for _, d := range descs {
		if first := descs[d.Within]; d.Within != 0 && first.Points > 0 && first.Points/2 < interval {
			found[d.ID], found[first.ID] = first.ID, first.ID
		}
	}
	return found
}

// splitOff gives a new range its place as the product does: one of a time series begins with the replicas of the last range, and another one stays in that
// range where it cannot be split.
func (n *Node) splitOff(d *descriptor, points int) {
	descs := n.descriptors()
	end := last(descs)
	if points > 0 {
		d.Points, d.Voters = points, end.Voters
		return
	}
	d.Within = cmp.Or(end.Within, end.ID)
	if n.unsplit(map[kv.RangeID]descriptor{d.ID: *d, d.Within: descs[d.Within]})[d.ID] == 0 {
		d.Within = 0
		return
	}
	d.Voters = descs[d.Within].Voters
}

// place chooses the nodes of a new range: this one and the emptiest that can take it; nodes that are down only when
// there are not enough others, so that a new range is as safe as the old ones.
func (n *Node) place(wanted int) []int {
	views := n.views()
	ids := []int{}
	for id, v := range views {
		if !v.Decommissioning && !v.Dead {
			ids = append(ids, id)
		}
	}
	rank := func(id int) int {
		v := views[id]
		switch {
		case id == n.id && !v.Draining:
			return 0
		case v.Live && !v.Draining:
			return 1 + v.Replicas
		}
		return 1 << 20
	}
	slices.SortFunc(ids, func(a, b int) int {
		if ra, rb := rank(a), rank(b); ra != rb {
			return ra - rb
		}
		return a - b
	})
	if need := needed(wanted, staying(views)); len(ids) > need {
		ids = ids[:need]
	}
	slices.Sort(ids)
	return ids
}

// createReplicas makes the first replicas and returns when a majority has them.
func (n *Node) createReplicas(ctx context.Context, d descriptor, span *kv.Span) error {
	results := make(chan bool, len(d.Voters))
	ctx, cancel := context.WithCancel(ctx)
	for _, id := range d.Voters {
		go func() {
			for ctx.Err() == nil {
				if n.createReplica(ctx, id, d, span) == nil {
					results <- true
					return
				}
				select {
				case <-ctx.Done():
				case <-time.After(300 * time.Millisecond):
				}
			}
			results <- false
		}()
	}
	// Stragglers get their replica from the leader's messages.
	defer cancel()
	for have := 0; have < len(d.Voters)/2+1; {
		select {
		case ok := <-results:
			if ok {
				have++
			}
		case <-ctx.Done():
			return kv.ErrUnavailable
		}
	}
	n.engine.Campaign(d.ID)
	return nil
}

func (n *Node) createReplica(ctx context.Context, id int, d descriptor, span *kv.Span) error {
	if id == n.id {
		return n.engine.Create(d.ID, d.Voters, span)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return n.rpc.call(ctx, n.gossip.address(id), "CreateReplica", CreateArgs{n.clusterID, id, d.ID, d.Voters, span}, &struct{}{})
}

// DropRange implements kv.Store.
func (n *Node) DropRange(ctx context.Context, id kv.RangeID) error {
	voters := n.descriptors()[id].Voters
	if _, err := n.Commit(ctx, rangeMeta, []kv.Write{{Key: descKey(id), Expect: kv.Any}}); err != nil {
		return err
	}
	for _, v := range voters {
		go n.destroyReplica(v, id, replica.Dropped) // who misses this finds out by itself
	}
	return nil
}

func (n *Node) destroyReplica(node int, id kv.RangeID, olderThan uint64) {
	if node == n.id {
		_ = n.engine.Destroy(id, olderThan)
		return
	}
	ctx, cancel := context.WithTimeout(n.ctx, 3*time.Second)
	defer cancel()
	_ = n.rpc.call(ctx, n.gossip.address(node), "DestroyReplica", DestroyArgs{n.clusterID, node, id, olderThan}, &struct{}{})
}
