// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"testing"

	"kwdbstandin/internal/kv"
)

// oneReplica answers with its entries, which never change.
type oneReplica struct {
	kv.Store
	rows, marks []kv.Entry
}

func (r *oneReplica) Read(_ context.Context, _ kv.RangeID, since uint64) (kv.Delta, error) {
	if since == 0 {
		return kv.Delta{Version: 12, Full: true, Entries: append(r.rows, r.marks...)}, nil
	}
	return kv.Delta{Version: 12, Entries: r.marks}, nil
}

func TestCachedRowsFollowTheReplicaThatAnswers(t *testing.T) {
	sound := oneReplica{rows: []kv.Entry{{Key: "r1", Value: []byte("[]"), Version: 11}}}
	empty := oneReplica{marks: []kv.Entry{{Key: kv.Damaged, Value: []byte("7"), Version: 12}}}
	leader := &oneReplica{}
	cache := newTableCache(leader)
	for turn, replica := range []oneReplica{sound, sound, empty, empty, sound} {
		*leader = replica
		rows, _, err := cache.snapshot(context.Background(), &tableDesc{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if rows.Len() != len(replica.rows) {
			t.Errorf("read %d has %d rows, not %d", turn, rows.Len(), len(replica.rows))
		}
	}
}
