// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"

	"kwdbstandin/internal/build"
	"kwdbstandin/internal/kv"
)

// txn is a snapshot of each table it touched, with its own writes on top. COMMIT sends the writes of its one written table, each with the
// version it was based on, so that a concurrent change of the same key refuses the whole transaction (snapshot isolation).
type txn struct {
	srv      *Server
	explicit bool
	readOnly bool
	failed   bool
	at       time.Time
	asOf     int64 // the moment that it reads, nanoseconds; 0 is now
	tables   map[kv.RangeID]*txnTable
	users    map[string]kv.Write // what it has written of users and roles, by key
}

type txnTable struct {
	desc    *tableDesc
	rows    *rowSet
	unique  *uniqueSet
	pending map[string]kv.Write
}

func (s *Server) begin(explicit, readOnly bool) *txn {
	return &txn{srv: s, explicit: explicit, readOnly: readOnly, at: time.Now().UTC(), tables: map[kv.RangeID]*txnTable{}, users: map[string]kv.Write{}}
}

// table is the transaction's view of a table, read when first touched.
func (t *txn) table(ctx context.Context, d *tableDesc) (*txnTable, error) {
	if tt := t.tables[d.Range]; tt != nil {
		if tt.desc.version != d.version && len(tt.pending) > 0 {
			return nil, kv.ErrConflict // its schema changed under this transaction's writes
		}
		if tt.desc.version == d.version {
			return tt, nil
		}
	}
	read := func() (*rowSet, *uniqueSet, error) { return t.srv.data.snapshot(ctx, d, t.srv.cat.dropped(d)) }
	if t.asOf != 0 {
		if err := t.srv.cat.kept(ctx, d, t.asOf); err != nil {
			return nil, err
		}
		read = func() (*rowSet, *uniqueSet, error) { return t.srv.data.past(ctx, d, t.asOf) }
	}
	rows, unique, err := read()
	if err != nil {
		return nil, err
	}
	tt := &txnTable{desc: d, rows: rows, unique: unique, pending: map[string]kv.Write{}}
	t.tables[d.Range] = tt
	return tt, nil
}

// writable is table for a write. A transaction can only commit one range at once, which is one table's; what would need more is refused.
func (t *txn) writable(ctx context.Context, d *tableDesc) (*txnTable, error) {
	if len(t.users) > 0 {
		return nil, refuse("one transaction that writes users and a table (%s)", d.full())
	}
	for id, tt := range t.tables {
		if id != d.Range && tt.desc.ID != d.ID && len(tt.pending) > 0 {
			return nil, refuse("one transaction that writes two tables (%s and %s)", tt.desc.full(), d.full())
		}
	}
	return t.table(ctx, d)
}

func (tt *txnTable) write(key string, value []byte, base uint64) {
	if w, ok := tt.pending[key]; ok {
		base = w.Expect // the version this transaction first saw
	}
	if value == nil && base == 0 {
		delete(tt.pending, key) // inserted and deleted here: nothing to tell
		return
	}
	tt.pending[key] = kv.Write{Key: key, Value: value, Expect: base}
}

func duplicate(t *tableDesc, index string, ids []int, vals tree.Datums) error {
	names, texts := "", ""
	for n, id := range ids {
		if n > 0 {
			names, texts = names+",", texts+","
		}
		o := t.ordinal(id)
		names, texts = names+t.Columns[o].Name, texts+tree.AsString(vals[o])
	}
	return pgerror.Newf(pgcode.UniqueViolation, "duplicate key value (%s)=(%s) violates unique constraint %q", names, texts, index)
}

// put inserts vals, or replaces old by it; every unique constraint is checked.
func (tt *txnTable) put(old *row, vals tree.Datums) error {
	t := tt.desc
	key, err := rowKey(t, vals)
	if err != nil {
		return err
	}
	if old == nil || old.key != key {
		if _, taken := tt.rows.Get(&row{key: key}); taken {
			return duplicate(t, t.PKName, t.Primary, vals)
		}
	}
	if old != nil {
		if err := tt.unindex(old); err != nil {
			return err
		}
		if old.key != key {
			tt.remove(old)
			old = nil
		}
	}
	entries, err := uniqueKeys(t, vals)
	if err != nil {
		return err
	}
	for i, k := range entries {
		if k == "" {
			continue
		}
		if _, taken := tt.unique.Get(uniqueEntry{key: k}); taken {
			return duplicate(t, t.Unique[i].Name, t.Unique[i].Columns, vals)
		}
		tt.unique.Set(uniqueEntry{key: k, rowKey: key})
		tt.write(k, []byte(key), 0) // one that this transaction freed first is in pending already, with the version that the range has
	}
	var base uint64
	if old != nil {
		base = old.version
	}
	tt.rows.Set(&row{key: key, version: base, vals: vals})
	tt.write(key, encodeRow(t, vals), base)
	return nil
}

func (tt *txnTable) unindex(r *row) error {
	entries, err := uniqueKeys(tt.desc, r.vals)
	if err != nil {
		return err
	}
	for _, k := range entries {
		if e, ok := tt.unique.Get(uniqueEntry{key: k}); k != "" && ok {
			tt.unique.Delete(e)
			tt.write(k, nil, e.version)
		}
	}
	return nil
}

func (tt *txnTable) remove(r *row) {
	tt.rows.Delete(r)
	tt.write(r.key, nil, pick(tt.desc.Series != nil, kv.Any, r.version)) // a damaged replica may lack the row
}

// clear deletes rows.
func (tt *txnTable) clear(rows []*row) error {
	for _, r := range rows {
		if err := tt.unindex(r); err != nil {
			return err
		}
		tt.remove(r)
	}
	return nil
}

// like is the row with the primary key of these values, nil if there is none.
func (tt *txnTable) like(vals tree.Datums) (*row, error) {
	key, err := rowKey(tt.desc, vals)
	found, _ := tt.rows.Get(&row{key: key})
	return found, err
}

// taken is whether a row has any of these values where they must be unique.
func (tt *txnTable) taken(vals tree.Datums) (bool, error) {
	if found, err := tt.like(vals); found != nil || err != nil {
		return found != nil, err
	}
	entries, err := uniqueKeys(tt.desc, vals)
	return slices.ContainsFunc(entries, func(k string) bool {
		_, taken := tt.unique.Get(uniqueEntry{key: k})
		return k != "" && taken
	}), err
}

// commit sends the writes; nothing to write is nothing to wait for.
func (t *txn) commit(ctx context.Context) error {
	if len(t.users) > 0 {
		if err := commitRange(ctx, t.srv.store, t.srv.store.SystemRange(), slices.Collect(maps.Values(t.users)), nil); err != nil {
			return err
		}
		_, err := t.srv.cat.get(ctx, 0)
		return err
	}
	for id, tt := range t.tables {
		if len(tt.pending) == 0 {
			continue
		}
		if tt.desc.Series != nil && build.NewRows() {
			tt.write(kv.NewRows, []byte{1}, kv.Any)
		}
		err := commitRange(ctx, t.srv.store, id, slices.Collect(maps.Values(tt.pending)), t.srv.cat.dropped(tt.desc))
		if errors.Is(err, kv.ErrConflict) && !t.explicit {
			return errRetry
		}
		if err != nil {
			return err
		}
	}
	return nil // a time series table has several ranges, and each has committed on its own
}

// change edits the catalog.
func (p *planner) change(fn func(*catalog) ([]kv.Write, error)) error {
	if p.txn.explicit {
		return refuse("changing schema or settings inside a transaction")
	}
	return p.sess.srv.cat.change(p.ctx, fn)
}

// changeInTxn edits users, roles and zones, which a transaction may do, too: others see them once it is committed.
func (p *planner) changeInTxn(fn func(*catalog) ([]kv.Write, error)) error {
	if !p.txn.explicit {
		return p.change(fn)
	}
	for _, tt := range p.txn.tables {
		if len(tt.pending) > 0 {
			return refuse("one transaction that writes a table (%s) and users", tt.desc.full())
		}
	}
	writes, err := fn(p.cat)
	if err != nil {
		return err
	}
	for _, w := range writes {
		if old, ok := p.txn.users[w.Key]; ok {
			w.Expect = old.Expect // the version this transaction first saw
		}
		p.txn.users[w.Key] = w
	}
	return nil
}

// catalog is c with the users that this transaction has written.
func (t *txn) catalog(c *catalog) *catalog {
	if len(t.users) == 0 {
		return c
	}
	raw := maps.Clone(c.raw)
	for key, w := range t.users {
		if w.Value == nil {
			delete(raw, key)
		} else {
			raw[key] = kv.Entry{Key: key, Value: w.Value, Version: w.Expect}
		}
	}
	own, err := decodeCatalog(raw, c.version, c.alone)
	if err != nil {
		panic(err) // it was encoded here
	}
	return own
}

var errRetry = errors.New("conflict in an implicit transaction")
