// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"kwdbstandin/internal/kv"
)

// countRows is get_range_count: the rows of a time series in one node's replica of a range (recordings/replicas.txt).
func (s *session) countRows(ctx context.Context, id, node int) (int, error) {
	if id < 1 {
		return 0, errors.New("range not exist")
	}
	nodes, err := s.srv.store.Nodes(ctx)
	if err != nil {
		return 0, err
	}
	if !slices.ContainsFunc(nodes, func(n kv.Node) bool { return n.ID == node && n.InGossip }) {
		return 0, fmt.Errorf("unable to look up descriptor for n%d", node)
	}
	ranges, err := s.srv.store.Ranges(ctx)
	if err != nil {
		return 0, err
	}
	found := slices.IndexFunc(ranges, func(d kv.Descriptor) bool { return d.ID == kv.RangeID(id) })
	if found < 0 || ranges[found].TableID == 0 || ranges[found].Database == "system" {
		return 0, errors.New("target range not found within user table's key range")
	}
	cat, err := s.srv.cat.get(ctx, 0)
	if err != nil {
		return 0, err
	}
	for _, t := range cat.tables {
		if t.Series == nil || t.ID != ranges[found].TableID {
			continue
		}
		if !slices.Contains(ranges[found].Replicas, node) {
			return 0, kv.ErrNoReplica
		}
		return s.srv.store.CountRows(ctx, kv.RangeID(id), node, t.Series.oldest())
	}
	return 0, errors.New("wrong range type")
}
