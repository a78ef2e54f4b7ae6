// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"slices"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"

	"kwdbstandin/internal/kv"
)

// edit changes one table's descriptor.
func (p *planner) edit(n *tree.UnresolvedObjectName, ifExists bool, fn func(c *catalog, t *tableDesc) error) error {
	return p.change(func(c *catalog) ([]kv.Write, error) {
		at := *p
		at.cat = c
		t, err := at.lookupObject(n)
		if err != nil {
			if ifExists {
				return nil, nil
			}
			return nil, err
		}
		if err := p.mayTable(t, "CREATE"); err != nil {
			return nil, err
		}
		next := t.clone()
		if err := fn(c, next); err != nil {
			return nil, err
		}
		return []kv.Write{c.put(tableKey(t.ID), next)}, nil
	})
}

// alterTable adds columns without a default, which needs no rewriting of rows; the rest is refused.
func (p *planner) alterTable(n *tree.AlterTable) (*relation, error) {
	if _, err := p.lookupObject(n.Table); err != nil && !n.IfExists {
		return nil, err
	}
	for _, cmd := range n.Cmds {
		c, ok := cmd.(*tree.AlterTableAddColumn)
		if !ok || c.IfNotExists || c.ColumnDef.PrimaryKey.IsPrimaryKey || c.ColumnDef.Unique || c.ColumnDef.HasDefaultExpr() ||
			c.ColumnDef.IsSerial || c.ColumnDef.Nullable.Nullability == tree.NotNull {
			return nil, refuse("ALTER TABLE with anything but RENAME TO, and ADD COLUMN of a plain column")
		}
	}
	return effect("ALTER TABLE", func() error {
		return p.edit(n.Table, n.IfExists, func(_ *catalog, t *tableDesc) error {
			for _, cmd := range n.Cmds {
				def := cmd.(*tree.AlterTableAddColumn).ColumnDef
				if t.column(string(def.Name)) >= 0 {
					return pgerror.Newf(pgcode.DuplicateColumn, "column %q of relation %q already exists", def.Name, t.Name)
				}
				col, err := p.newColumn(def, t.NextCol)
				if err != nil {
					return err
				}
				t.NextCol++
				end := len(t.Columns)
				if t.Series != nil {
					end = t.ordinal(t.Series.Tags[0])
				}
				t.Columns = slices.Insert(t.Columns, end, col)
			}
			return nil
		})
	}), nil
}

func (p *planner) renameTable(n *tree.RenameTable) error {
	return p.edit(n.Name, n.IfExists, func(c *catalog, t *tableDesc) error {
		tn := n.NewName.ToTableName()
		db, name, err := p.qualify(&tn)
		if err != nil {
			return err
		}
		if t.Series != nil && c.databases[db].Engine != engineSeries {
			return pgerror.Newf(pgcode.WrongObjectType, "can not change ts table %s to relational database %s", t.Name, db)
		}
		if db != t.Database { // a name without a database means the current one
			return refuse("moving a table to another database")
		}
		if c.tables[t.Database+"."+name] != nil {
			return pgerror.Newf(pgcode.DuplicateRelation, "relation %q already exists", name)
		}
		if _, ok := c.zones["TABLE "+t.full()]; ok {
			return refuse("renaming a table with a zone configuration")
		}
		t.Name = name
		return nil
	})
}
