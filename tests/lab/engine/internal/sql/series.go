// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"

	"kwdbstandin/internal/kv"
)

// series is what a time series table has beyond its columns. Its tags are the last columns. Each device, which is one set of primary tags, lies in one of
// the table's ranges: an entry "u" + device with its tags, and a row "r" + device + time for each of its values.
type series struct {
	Tags, Device []int        // column ids of all tags, and of the primary ones
	Lifetime     int64        // seconds; 0 keeps values for ever
	Retentions   string       `json:",omitempty"` // as typed, such as 30d; empty if copied from the database
	Points       int          // of its hash
	Ranges       []kv.RangeID // in the order of their hash points
}

const (
	defaultPoints  = 2000
	pointsPerRange = 400 // sql.hashrouter.partition_coefficient_num
)

// parts returns a descriptor for each range of the table.
func (t *tableDesc) parts() []*tableDesc {
	if t.Series == nil || t.part {
		return []*tableDesc{t}
	}
	parts := make([]*tableDesc, len(t.Series.Ranges))
	for i, id := range t.Series.Ranges {
		part := *t
		part.Range, part.part = id, true
		parts[i] = &part
	}
	return parts
}

// keyColumns returns the ids of the columns that identify a row.
func (t *tableDesc) keyColumns() []int {
	if t.Series == nil {
		return t.Primary
	}
	return slices.Concat(t.Series.Device, t.Primary)
}

func (t *tableDesc) isTag(c columnDesc) bool {
	return t.Series != nil && slices.Contains(t.Series.Tags, c.ID)
}

// only returns the values of tags, or of all other columns and the primary tags; the others are NULL.
func (t *tableDesc) only(tags bool, vals tree.Datums) tree.Datums {
	out := slices.Clone(vals)
	for i, c := range t.Columns {
		if t.isTag(c) != tags && (tags || !slices.Contains(t.Series.Device, c.ID)) {
			out[i] = tree.DNull
		}
	}
	return out
}

// deviceKey returns the beginning of the keys of all rows of a device.
func deviceKey(t *tableDesc, vals tree.Datums) (string, error) {
	b := []byte("r")
	var err error
	for _, id := range t.Series.Device {
		if b, err = encodeKey(b, vals[t.ordinal(id)]); err != nil {
			return "", err
		}
	}
	return string(b), nil
}

// typed returns the retentions that the table was given itself, NULL if it has its database's.
func (s *series) typed() any { return pick[any](s.Retentions != "", s.Retentions, nil) }

// message returns what the collection reads of the product's own description of a table.
func (t *tableDesc) message() []byte {
	type object = map[string]any
	indexes := []object{}
	for _, index := range t.Indexes {
		names := []string{}
		for _, id := range index.Columns {
			names = append(names, t.Columns[t.ordinal(id)].Name)
		}
		indexes = append(indexes, object{"name": index.Name, "columnNames": names})
	}
	table := object{"name": t.Name, "indexes": indexes, "primaryIndex": object{"partitioning": object{}}}
	if t.Series != nil {
		table["tsTable"] = object{"hashNum": fmt.Sprint(t.Series.Points)}
	}
	text, _ := json.Marshal(object{"table": table, "stored": t}) // so that it changes with every column
	return text
}

func (s *series) expired(ts tree.Datum) bool {
	at, ok := ts.(*tree.DTimestampTZ)
	return ok && at.Before(s.oldest())
}

// oldest returns the time from which on values are kept.
func (s *series) oldest() time.Time {
	if s.Lifetime == 0 {
		return time.Time{}
	}
	return time.Unix(time.Now().Unix()-s.Lifetime, 0)
}

// times returns the earliest and the latest time of rows that can satisfy where.
func (p *planner) times(t *tableDesc, where tree.TypedExpr) (from, until time.Time, err error) {
	from, until = t.Series.oldest(), time.Unix(1<<40, 0)
	err = conjuncts(where, func(c *tree.ComparisonExpr) error {
		v, ok := c.TypedLeft().(*tree.IndexedVar)
		if !ok || v.Idx != 0 || !tree.IsConst(p.eval, c.TypedRight()) {
			return nil
		}
		d, err := c.TypedRight().Eval(p.eval)
		at, ok := d.(*tree.DTimestampTZ)
		if err != nil || !ok {
			return err
		}
		if (c.Operator == tree.GE || c.Operator == tree.GT || c.Operator == tree.EQ) && at.After(from) {
			from = at.Time
		}
		if (c.Operator == tree.LE || c.Operator == tree.LT || c.Operator == tree.EQ) && at.Before(until) {
			until = at.Time
		}
		return nil
	})
	return from, until, err
}

// withTags returns a function that gives a stored row its device's tags; nil for a row outside of these times.
func (tt *txnTable) withTags(from, until time.Time) func(*row) (*row, error) {
	t, device := tt.desc, ""
	var tags tree.Datums
	return func(r *row) (*row, error) {
		if t.Series == nil {
			return r, nil
		}
		if at := r.vals[0].(*tree.DTimestampTZ); at.Before(from) || at.After(until) {
			return nil, nil
		}
		if len(t.Series.Tags) == len(t.Series.Device) {
			return r, nil
		}
		if device == "" || !strings.HasPrefix(r.key, device) {
			var err error
			if device, err = deviceKey(t, r.vals); err != nil {
				return nil, err
			}
			entry, known := tt.unique.Get(uniqueEntry{key: "u" + device[1:]})
			if !known {
				device = ""
				return nil, nil // the device was deleted when this row was too old to be seen
			}
			if tags, err = decodeRow(t, []byte(entry.rowKey)); err != nil {
				return nil, err
			}
		}
		vals := slices.Clone(r.vals)
		copy(vals[t.ordinal(t.Series.Tags[0]):], tags[t.ordinal(t.Series.Tags[0]):])
		return &row{r.key, r.version, vals}, nil
	}
}

// record stores one row of a time series. A device keeps the tags that were inserted first; a row without a time stores only them.
func (p *planner) record(t *tableDesc, vals tree.Datums) error {
	for _, id := range t.Series.Device {
		if vals[t.ordinal(id)] == tree.DNull {
			names := []string{}
			for _, id := range t.Series.Device {
				names = append(names, t.Columns[t.ordinal(id)].Name)
			}
			return pgerror.Newf(pgcode.Syntax, "need to specify all primary tag %v", names)
		}
	}
	device, err := deviceKey(t, vals)
	if err != nil {
		return err
	}
	parts := t.parts()
	point := int(crc32.ChecksumIEEE([]byte(device)) % uint32(t.Series.Points))
	tt, err := p.txn.writable(p.ctx, parts[point/pointsPerRange])
	if err != nil {
		return err
	}
	entry := uniqueEntry{key: "u" + device[1:]}
	if _, known := tt.unique.Get(entry); !known {
		tt.setTags(entry.key, vals)
	}
	if vals[0] == tree.DNull || t.Series.expired(vals[0]) {
		return nil
	}
	key, err := rowKey(t, vals)
	if err != nil {
		return err
	}
	vals = t.only(false, vals)
	tt.rows.Set(&row{key, kv.Any, vals})
	tt.write(key, encodeRow(t, vals), kv.Any) // a later value with the same time replaces the earlier one
	return nil
}

func (tt *txnTable) setTags(key string, vals tree.Datums) {
	value := encodeRow(tt.desc, tt.desc.only(true, vals))
	tt.unique.Set(uniqueEntry{key: key, rowKey: string(value)})
	tt.write(key, value, kv.Any)
}

// updateTags compiles UPDATE of a time series table. It changes tags, and so all rows of the devices that it names.
func (p *planner) updateTags(n *tree.Update, t *tableDesc) (*relation, error) {
	for _, e := range n.Exprs {
		if o := t.column(string(e.Names[0])); o >= 0 && (!t.isTag(t.Columns[o]) || slices.Contains(t.Series.Device, t.Columns[o].ID)) {
			return nil, pgerror.New(pgcode.FeatureNotSupported, "unsupported conditions in update: primary tags and columns cannot be set")
		}
	}
	_, box, err := p.chosen(t, n.Where, n.OrderBy, n.Limit, n.With)
	if err != nil {
		return nil, err
	}
	changed, err := p.assignments(n.Exprs, t, box)
	if err != nil {
		return nil, err
	}
	devices, err := p.devices(n.Where, box)
	if err != nil {
		return nil, err
	}
	return p.write("UPDATE", t, t.parts(), n.Returning, func(tt *txnTable) (count int, err error) {
		return devices(tt, func(key string, old tree.Datums) error {
			vals, err := changed(old)
			if err == nil {
				tt.setTags(key, vals)
			}
			return err
		})
	})
}

// namesDevicesOrTimes tells whether a condition is one that the product takes in UPDATE and DELETE of a time series (recordings/rows.txt).
func (t *tableDesc) namesDevicesOrTimes(cond tree.Expr) bool {
	switch c := tree.StripParens(cond).(type) {
	case *tree.AndExpr:
		return t.namesDevicesOrTimes(c.Left) && t.namesDevicesOrTimes(c.Right)
	case *tree.ComparisonExpr:
		v, ok := c.Left.(*tree.IndexedVar)
		return ok && (v.Idx == 0 || c.Operator == tree.EQ && slices.Contains(t.Series.Device, t.Columns[v.Idx].ID))
	}
	return false
}

// devices compiles a WHERE to a function that visits the devices whose tags satisfy it, and counts them.
func (p *planner) devices(where *tree.Where, box *rowBox) (func(*txnTable, func(string, tree.Datums) error) (int, error), error) {
	if where == nil {
		return nil, refuse("UPDATE of a time series without WHERE")
	}
	cond, err := p.require(where.Expr, box, types.Bool, "WHERE")
	if err != nil {
		return nil, err
	}
	return func(tt *txnTable, visit func(string, tree.Datums) error) (count int, err error) {
		for _, entry := range tt.unique.Items() {
			tags, err := decodeRow(tt.desc, []byte(entry.rowKey))
			if err != nil {
				return 0, err
			}
			hit, err := p.filter([]tree.Datums{tags}, cond, box)
			if err == nil && len(hit) > 0 {
				count++
				err = visit(entry.key, tags)
			}
			if err != nil {
				return 0, err
			}
		}
		return count, nil
	}, nil
}

// forgetDevices removes the tags of devices that a DELETE names without a time. Its rows are gone already.
func (p *planner) forgetDevices(where *tree.Where, box *rowBox) (func(*txnTable) error, error) {
	devices, err := p.devices(where, box)
	return func(tt *txnTable) error {
		_, err := devices(tt, func(key string, _ tree.Datums) error {
			tt.unique.Delete(uniqueEntry{key: key})
			tt.write(key, nil, kv.Any)
			return nil
		})
		return err
	}, err
}

// createSeries makes the table that CREATE TABLE … TAGS describes.
func (p *planner) createSeries(n *createSeries) (*relation, error) {
	db, name, err := p.qualify(&n.Table)
	if err != nil {
		return nil, err
	}
	t := &tableDesc{Database: db, Name: name, PKName: "primary", Series: &series{Points: n.points}}
	for i, def := range n.Defs {
		d, ok := def.(*tree.ColumnTableDef)
		if !ok {
			return nil, refuse("%T in a time series table", def)
		}
		if t.column(string(d.Name)) >= 0 {
			return nil, pgerror.Newf(pgcode.DuplicateColumn, "duplicate column name: %q", d.Name)
		}
		c, err := p.newColumn(d, i)
		if err != nil {
			return nil, err
		}
		t.Columns = append(t.Columns, c)
		if i >= n.metrics {
			t.Series.Tags = append(t.Series.Tags, i)
		}
	}
	t.NextCol = len(t.Columns)
	first := &t.Columns[0]
	if family := first.typ.Family(); family != types.TimestampFamily && family != types.TimestampTZFamily {
		return nil, pgerror.Newf(pgcode.DatatypeMismatch, "column %s: the 1st column's type in timeseries table must be TimestampTZ", first.Name)
	}
	first.typ = types.MakeTimestampTZ(first.typ.Precision())
	first.Type = first.typ.SQLString()
	t.Primary = []int{0}
	for _, tag := range n.device {
		o := t.column(tag)
		switch {
		case o < n.metrics:
			return nil, pgerror.Newf(pgcode.InvalidName, "primary tag %s is not a tag", tag)
		case !t.Columns[o].NotNull:
			return nil, pgerror.Newf(pgcode.NotNullViolation, "tag %s can not be a nullable tag as primary tag", tag)
		}
		t.Series.Device = append(t.Series.Device, o)
	}
	if n.keep != nil {
		t.Series.Lifetime, t.Series.Retentions = n.keep.seconds(), n.keep.String()
	}
	return effect("CREATE TABLE", func() error { return p.saveTable(&n.CreateTable, t) }), nil
}

func (t *tableDesc) createSeries() string {
	var lines, tags, device []string
	for _, c := range t.Columns {
		line := "\n\t" + ident(c.Name) + " " + c.Type
		if t.isTag(c) {
			tags = append(tags, line+pick(c.NotNull, " NOT NULL", ""))
		} else {
			lines = append(lines, line+pick(c.NotNull, " NOT NULL", " NULL"))
		}
	}
	for _, id := range t.Series.Device {
		device = append(device, ident(t.Columns[t.ordinal(id)].Name))
	}
	return fmt.Sprintf("CREATE TABLE %s (%s\n) TAGS (%s ) PRIMARY TAGS(%s)\n\tretentions %s", ident(t.Name), strings.Join(lines, ","), strings.Join(tags, ","),
		strings.Join(device, ", "), pick(t.Series.Retentions != "", t.Series.Retentions, fmt.Sprintf("%ds", t.Series.Lifetime)))
}

// series compiles the statements that only time series tables know; nil for others.
func (p *planner) series(ast tree.Statement) (*relation, error) {
	switch n := ast.(type) {
	case *createSeries:
		return p.createSeries(n)
	case *setRetentions:
		t, err := p.lookupObject(n.Table)
		if err == nil && t.Series == nil {
			err = pgerror.Newf(pgcode.WrongObjectType, "can not set retentions on relational table %q", t.Name)
		}
		return effect("ALTER TABLE", func() error {
			return p.edit(n.Table, false, func(_ *catalog, t *tableDesc) error {
				next := *t.Series
				next.Lifetime, next.Retentions = n.keep.seconds(), n.keep.String()
				t.Series = &next
				return nil
			})
		}), err
	case *tree.CreateIndex:
		t, err := p.lookup(&n.Table)
		if err == nil && (t.Series == nil || n.Unique || n.Name == "") {
			err = refuse("CREATE INDEX of anything but tags, or without a name")
		}
		return effect("CREATE INDEX", func() error {
			return p.edit(n.Table.ToUnresolvedObjectName(), false, func(_ *catalog, t *tableDesc) error {
				index := uniqueIndex{Name: string(n.Name)}
				if slices.ContainsFunc(t.Indexes, func(old uniqueIndex) bool { return old.Name == index.Name }) {
					return pick(n.IfNotExists, nil, fmt.Errorf("duplicate index name: %q", index.Name))
				}
				for _, c := range n.Columns {
					o := t.column(string(c.Column))
					if o < 0 || !t.isTag(t.Columns[o]) {
						return pgerror.Newf(pgcode.UndefinedColumn, "tag %q does not exist", c.Column)
					}
					if t.Columns[o].typ.Family() == types.StringFamily {
						return pgerror.Newf(pgcode.FeatureNotSupported, "creating index on tag %q with type varchar/varbytes is not supported in timeseries table", c.Column)
					}
					index.Columns = append(index.Columns, t.Columns[o].ID)
				}
				t.Indexes = append(slices.Clip(t.Indexes), index)
				return nil
			})
		}), err
	case *tree.ShowConstraints: // in brackets: see parseProduct
		name := n.Table.ToTableName()
		return p.series(&showSeries{what: "TAG VALUES", table: name})
	case *showSeries:
		t, err := p.lookup(&n.table)
		if err == nil && t.Series == nil {
			err = pgerror.Newf(pgcode.WrongObjectType, "%s is not a time series table", t.Name)
		}
		if err == nil {
			err = p.mayTable(t, "SELECT")
		}
		if err != nil {
			return nil, err
		}
		return p.showSeries(n.what, t), nil
	}
	return nil, nil
}

func (p *planner) showSeries(what string, t *tableDesc) *relation {
	switch what {
	case "RETENTIONS":
		return list("name retentions sample", func(add func(...any)) error {
			add(t.Name, t.Series.typed(), nil)
			return nil
		})
	case "TAGS":
		return list("tag type is_primary:b nullable:b", func(add func(...any)) error {
			for _, id := range t.Series.Tags {
				c := t.Columns[t.ordinal(id)]
				add(c.Name, c.Type, slices.Contains(t.Series.Device, id), !c.NotNull)
			}
			return nil
		})
	}
	first := t.ordinal(t.Series.Tags[0])
	rel := &relation{cols: p.tableRelation(t, t.Name).cols[first:]}
	rel.rows = func() (out []tree.Datums, err error) {
		var devices []uniqueEntry
		for _, part := range t.parts() {
			tt, err := p.txn.table(p.ctx, part)
			if err != nil {
				return nil, err
			}
			devices = append(devices, tt.unique.Items()...)
		}
		slices.SortFunc(devices, func(a, b uniqueEntry) int { return strings.Compare(a.key, b.key) })
		for _, device := range devices {
			vals, err := decodeRow(t, []byte(device.rowKey))
			if err != nil {
				return nil, err
			}
			out = append(out, vals[first:])
		}
		return out, nil
	}
	return rel
}
