// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"

	"kwdbstandin/internal/kv"
)

// ddl compiles statements that change tables and zones; nil for others.
func (p *planner) ddl(ast tree.Statement) (*relation, error) {
	tag := ast.StatementTag()
	switch n := ast.(type) {
	case *tree.CreateTable:
		return p.createTable(n)
	case *tree.DropTable:
		for i := range n.Names {
			t, err := p.lookup(&n.Names[i])
			if err == nil {
				err = p.mayTable(t, "DROP")
			} else if n.IfExists {
				err = nil
			}
			if err != nil {
				return nil, err
			}
		}
		return effect(tag, func() error { return p.dropTables(n) }), nil
	case *tree.AlterTable:
		return p.alterTable(n)
	case *tree.RenameTable:
		if n.IsView || n.IsSequence {
			return nil, refuse("%s", tag)
		}
		return effect(tag, func() error { return p.renameTable(n) }), nil
	case *tree.SetZoneConfig:
		return p.configureZone(n)
	}
	return nil, nil
}

func tableKey(id uint64) string { return fmt.Sprintf("%s%d", keyTable, id) }

// removal is what a table's end writes into the catalog. Its rows stay for as long as the past can be read.
func (c *catalog) removal(t *tableDesc) []kv.Write {
	w := []kv.Write{c.put(tableKey(t.ID), nil)}
	for _, part := range t.parts() {
		w = append(w, c.put(fmt.Sprintf("%s%d", keyDropped, part.Range), time.Now().UTC().Format(time.RFC3339Nano)))
	}
	if _, ok := c.zones["TABLE "+t.full()]; ok {
		w = append(w, c.put(keyZone+"TABLE "+t.full(), nil))
	}
	return w
}

// closeRanges lets nobody write any more into tables whose descriptors are gone already.
func (p *planner) closeRanges(tables []*tableDesc) (failed error) {
	for _, t := range tables {
		for _, part := range t.parts() {
			closed := []kv.Write{{Key: kv.Closed, Value: []byte{1}, Expect: kv.Any}}
			if err := commitRange(p.ctx, p.sess.srv.store, part.Range, closed, nil); err != nil && !errors.Is(err, kv.ErrConflict) {
				failed = err
			}
			p.sess.srv.data.forget(part.Range)
		}
	}
	return failed
}

func (p *planner) dropTables(n *tree.DropTable) error {
	var gone []*tableDesc
	err := p.change(func(c *catalog) ([]kv.Write, error) {
		gone = nil
		var w []kv.Write
		at := *p
		at.cat = c
		for i := range n.Names {
			t, err := at.lookup(&n.Names[i])
			if err != nil {
				if n.IfExists {
					continue
				}
				return nil, err
			}
			gone = append(gone, t)
			w = append(w, c.removal(t)...)
		}
		return w, nil
	})
	if err != nil {
		return err
	}
	return p.closeRanges(gone)
}

// newColumn checks a column definition and its default.
func (p *planner) newColumn(d *tree.ColumnTableDef, id int) (columnDesc, error) {
	c := columnDesc{ID: id, Name: string(d.Name), typ: d.Type}
	switch {
	case d.Computed.Computed, d.References.Table != nil, d.IsSerial, len(d.CheckExprs) > 0, d.Type == nil:
		return c, refuse("computed and SERIAL columns, foreign keys, CHECK, columns without a type")
	case d.Type.Family() == types.CollatedStringFamily, d.Type.Family() == types.TupleFamily, d.Type.Family() == types.OidFamily, d.Type.Family() == types.BitFamily:
		return c, refuse("columns of type %s", d.Type.SQLString())
	}
	c.Type = d.Type.SQLString()
	c.NotNull = d.Nullable.Nullability == tree.NotNull
	if d.HasDefaultExpr() {
		t, err := p.typed(d.DefaultExpr.Expr, &rowBox{}, d.Type)
		if err != nil {
			return c, err
		}
		if err := assignable(t.ResolvedType(), c); err != nil {
			return c, err
		}
		c.Default = tree.AsStringWithFlags(d.DefaultExpr.Expr, tree.FmtParsable)
	}
	return c, nil
}

func (p *planner) createTable(n *tree.CreateTable) (*relation, error) {
	switch {
	case n.As():
		return nil, refuse("CREATE TABLE … AS")
	case n.Temporary, n.Interleave != nil, n.PartitionBy != nil, len(n.StorageParams) > 0:
		return nil, refuse("temporary, interleaved and partitioned tables, storage parameters")
	}
	db, name, err := p.qualify(&n.Table)
	if err != nil {
		return nil, err
	}
	t := &tableDesc{Database: db, Name: name, PKName: "primary"}
	ids := func(elems tree.IndexElemList) ([]int, error) {
		var out []int
		for _, e := range elems {
			o := t.column(string(e.Column))
			if o < 0 {
				return nil, pgerror.Newf(pgcode.UndefinedColumn, "column %q does not exist", e.Column)
			}
			if e.Direction == tree.Descending {
				return nil, refuse("descending index columns")
			}
			if !keyable(t.Columns[o].typ) {
				return nil, refuse("index columns of type %s", t.Columns[o].Type)
			}
			out = append(out, t.Columns[o].ID)
		}
		return out, nil
	}
	unique := func(name tree.Name, at []int) {
		if name == "" {
			name = tree.Name(t.Name)
			for _, id := range at {
				name += "_" + tree.Name(t.Columns[t.ordinal(id)].Name)
			}
			name += "_key"
		}
		t.Unique = append(t.Unique, uniqueIndex{string(name), at})
	}
	primary := func(name tree.Name, at []int) error {
		if t.Primary != nil {
			return pgerror.Newf(pgcode.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name)
		}
		if t.Primary = at; name != "" {
			t.PKName = string(name)
		}
		for _, id := range at {
			t.Columns[t.ordinal(id)].NotNull = true
		}
		return nil
	}
	for _, def := range n.Defs {
		if d, ok := def.(*tree.ColumnTableDef); ok {
			if t.column(string(d.Name)) >= 0 {
				return nil, pgerror.Newf(pgcode.DuplicateColumn, "duplicate column name: %q", d.Name)
			}
			c, err := p.newColumn(d, t.NextCol)
			if err != nil {
				return nil, err
			}
			t.NextCol++
			t.Columns = append(t.Columns, c)
		}
	}
	for _, def := range n.Defs {
		var at []int
		var err error
		switch d := def.(type) {
		case *tree.ColumnTableDef:
			if !d.PrimaryKey.IsPrimaryKey && !d.Unique {
				continue
			}
			if at, err = ids(tree.IndexElemList{{Column: d.Name}}); err == nil && d.PrimaryKey.IsPrimaryKey {
				err = primary("", at)
			} else if err == nil {
				unique(d.UniqueConstraintName, at)
			}
		case *tree.UniqueConstraintTableDef:
			if d.Sharded != nil || d.Interleave != nil || d.PartitionBy != nil {
				return nil, refuse("sharded, interleaved and partitioned indexes")
			}
			if at, err = ids(d.Columns); err == nil && d.PrimaryKey {
				err = primary(d.Name, at)
			} else if err == nil {
				unique(d.Name, at)
			}
		case *tree.IndexTableDef:
			if d.Inverted || d.Sharded != nil || d.Interleave != nil || d.PartitionBy != nil || d.Name == "" {
				return nil, refuse("indexes of other kinds, and those without a name")
			}
			at, err = ids(d.Columns)
			t.Indexes = append(t.Indexes, uniqueIndex{string(d.Name), at})
		case *tree.CheckConstraintTableDef:
			if d.Name == "" {
				return nil, refuse("CHECK without a name")
			}
			t.Checks = append(t.Checks, checkConstraint{string(d.Name), tree.AsStringWithFlags(d.Expr, tree.FmtParsable)})
		case *tree.FamilyTableDef: // a storage layout, without meaning for what is read
		default:
			return nil, refuse("%T in CREATE TABLE", def)
		}
		if err != nil {
			return nil, err
		}
	}
	if t.Primary == nil {
		t.Columns = append(t.Columns, columnDesc{ID: t.NextCol, Name: "rowid", Type: "INT8", Default: "unique_rowid()", NotNull: true, Hidden: true, typ: types.Int})
		t.Primary = []int{t.NextCol}
		t.NextCol++
	}
	if _, err := p.checker(t); err != nil {
		return nil, err
	}
	return effect("CREATE TABLE", func() error { return p.saveTable(n, t) }), nil
}

// saveTable makes the range first: a descriptor never names one that does not exist. A range whose descriptor lost is dropped again.
func (p *planner) saveTable(n *tree.CreateTable, t *tableDesc) error {
	store := p.sess.srv.store
	exists := func(c *catalog) (bool, error) {
		d, err := c.database(t.Database)
		if err != nil {
			return false, err
		}
		if series := t.Series != nil; series != (d.Engine == engineSeries) {
			return false, pgerror.Newf(pgcode.WrongObjectType, "can not create %s database %q",
				pick(series, "timeseries table in relational", "relational table in timeseries"), d.Name)
		}
		if err := p.mayDatabase(d, "CREATE"); err != nil {
			return false, err
		}
		if d.Name == "system" {
			return false, pgerror.Newf(pgcode.InsufficientPrivilege, "user root does not have CREATE privilege on database system")
		}
		if c.tables[t.Database+"."+t.Name] == nil {
			return false, nil
		}
		if n.IfNotExists {
			return true, nil
		}
		return true, pgerror.Newf(pgcode.DuplicateRelation, "relation %q already exists", t.Name)
	}
	if there, err := exists(p.cat); there || err != nil {
		return err
	}
	var id uint64
	err := p.change(func(c *catalog) ([]kv.Write, error) {
		var w kv.Write
		id, w = c.nextID()
		return []kv.Write{w}, nil
	})
	if err != nil {
		return err
	}
	t.ID = id
	wanted, all := p.cat.placement("TABLE "+t.full(), "DATABASE "+t.Database, "RANGE default")
	create := func(first, points int) (id kv.RangeID, err error) {
		for {
			id, err = store.CreateRange(p.ctx, kv.Descriptor{Name: t.full(), Database: t.Database, Table: t.Name, TableID: t.ID,
				Wanted: wanted, Constraints: all, Points: points, FirstPoint: first})
			if !errors.Is(err, kv.ErrUnavailable) {
				return id, err
			}
			if err := sleep(p.ctx, retryPause); err != nil {
				return 0, err
			}
		}
	}
	if t.Series == nil {
		t.Range, err = create(0, 0)
	} else {
		if t.Series.Retentions == "" {
			t.Series.Lifetime = p.cat.databases[t.Database].Retentions
		}
		for point := 0; point < t.Series.Points && err == nil; point += pointsPerRange {
			var id kv.RangeID
			id, err = create(point, min(pointsPerRange, t.Series.Points-point))
			t.Series.Ranges = append(t.Series.Ranges, id)
		}
		t.Range = t.Series.Ranges[0]
	}
	if err != nil {
		return err
	}
	lost := false
	err = p.change(func(c *catalog) ([]kv.Write, error) {
		there, err := exists(c)
		if lost = there || err != nil; lost {
			return nil, err
		}
		t.Grants = c.databases[t.Database].Grants
		return []kv.Write{c.put(tableKey(t.ID), t)}, nil
	})
	if lost {
		for _, part := range t.parts() {
			_ = store.DropRange(context.WithoutCancel(p.ctx), part.Range)
		}
	}
	return err
}

// tables resolves a name or db.* pattern.
func (p *planner) tables(pattern tree.TablePattern) ([]*tableDesc, error) {
	n, err := pattern.NormalizeTablePattern()
	if err != nil {
		return nil, err
	}
	switch n := n.(type) {
	case *tree.TableName:
		t, err := p.lookup(n)
		return []*tableDesc{t}, err
	case *tree.AllTablesSelector:
		db := p.sess.database
		if n.ExplicitCatalog {
			db = string(n.CatalogName)
		} else if n.ExplicitSchema && n.SchemaName != "public" {
			db = string(n.SchemaName)
		}
		if _, err := p.cat.schemaOf(db); err != nil {
			return nil, err
		}
		var out []*tableDesc
		for _, t := range p.cat.sortedTables() {
			if t.Database == db {
				out = append(out, t)
			}
		}
		return out, nil
	}
	return nil, refuse("%T", n)
}
