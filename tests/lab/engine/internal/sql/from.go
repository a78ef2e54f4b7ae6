// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"slices"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
)

// from compiles the FROM list; without any it is one empty row.
func (p *planner) from(tables tree.TableExprs) (*relation, error) {
	if len(tables) == 0 {
		return &relation{rows: func() ([]tree.Datums, error) { return []tree.Datums{{}}, nil }}, nil
	}
	if len(tables) > 1 {
		return nil, refuse("several tables without JOIN")
	}
	return p.tableExpr(tables[0])
}

func (p *planner) tableExpr(e tree.TableExpr) (*relation, error) {
	switch t := e.(type) {
	case *tree.AliasedTableExpr:
		if t.Ordinality || t.Lateral {
			return nil, refuse("WITH ORDINALITY and LATERAL")
		}
		if t.IndexFlags != nil && t.IndexFlags.Index != "primary" {
			return nil, refuse("reading by another index than the primary one")
		}
		rel, err := p.tableExpr(t.Expr)
		if err != nil || t.As.Alias == "" {
			return rel, err
		}
		return alias(rel, t.As)
	case *tree.TableName:
		return p.tableName(t)
	case *tree.Subquery:
		return p.selectStmt(&tree.Select{Select: t.Select})
	case *tree.StatementSource:
		if tree.CanWriteData(t.Statement) {
			return nil, refuse("a write in square brackets")
		}
		return p.statement(t.Statement)
	case *tree.RowsFromExpr:
		return p.rowsFrom(t)
	case *tree.JoinTableExpr:
		return p.join(t)
	}
	return nil, refuse("%T in FROM", e)
}

func alias(r *relation, a tree.AliasClause) (*relation, error) {
	cols := slices.Clone(r.cols)
	n := 0
	for i := range cols {
		cols[i].table, cols[i].schema, cols[i].db = string(a.Alias), "", ""
		if cols[i].hidden {
			continue
		}
		if n < len(a.Cols) {
			cols[i].name = string(a.Cols[n])
			n++
		} else if len(cols) == 1 && len(a.Cols) == 0 && r.tag == "srf" {
			cols[i].name = string(a.Alias)
		}
	}
	if n < len(a.Cols) {
		return nil, pgerror.Newf(pgcode.InvalidColumnReference, "source %q has %d columns available but %d columns specified", a.Alias, n, len(a.Cols))
	}
	return &relation{cols: cols, rows: r.rows, base: r.base}, nil
}

// tableName finds what a name in FROM means: an internal view, or a table.
func (p *planner) tableName(n *tree.TableName) (*relation, error) {
	if rel, err := p.virtualTable(n); rel != nil || err != nil {
		return rel, err
	}
	t, err := p.lookup(n)
	if err == nil {
		err = p.mayTable(t, "SELECT")
	}
	if err != nil {
		return nil, err
	}
	if t.Series != nil && p.sealed() { // the product answers some of these queries
		return nil, refuse("reading a time series in a read-only cluster")
	}
	return p.tableRelation(t, t.Name), nil
}

func (p *planner) tableRelation(t *tableDesc, name string) *relation {
	rel := &relation{base: t}
	for _, c := range t.Columns {
		rel.cols = append(rel.cols, col{name: c.Name, table: name, schema: "public", db: t.Database, typ: c.typ, hidden: c.Hidden})
	}
	rel.rows = func() ([]tree.Datums, error) {
		found, err := p.find(t, nil, &rowBox{})
		out := make([]tree.Datums, len(found))
		for i, r := range found {
			out[i] = r.vals
		}
		return out, err
	}
	return rel
}

// qualify returns database and table of a possibly short name: t, schema.t, db.t, db.schema.t.
func (p *planner) qualify(n *tree.TableName) (db, name string, err error) {
	db, name = p.sess.database, string(n.TableName)
	if n.ExplicitCatalog {
		db = string(n.CatalogName)
		if s := string(n.SchemaName); s != "public" {
			return "", "", unknownTable(n)
		}
	} else if n.ExplicitSchema && n.SchemaName != "public" {
		db = string(n.SchemaName)
	}
	return db, name, nil
}

func unknownTable(n *tree.TableName) error {
	return pgerror.Newf(pgcode.UndefinedTable, "relation %q does not exist", tree.ErrString(n))
}

func (p *planner) lookup(n *tree.TableName) (*tableDesc, error) {
	db, name, err := p.qualify(n)
	if err != nil {
		return nil, err
	}
	if t := p.cat.tables[db+"."+name]; t != nil {
		return t, nil
	}
	return nil, unknownTable(n)
}

func (p *planner) lookupObject(n *tree.UnresolvedObjectName) (*tableDesc, error) {
	tn := n.ToTableName()
	return p.lookup(&tn)
}

// rowsFrom is generate_series, or the one row of any other function.
func (p *planner) rowsFrom(r *tree.RowsFromExpr) (*relation, error) {
	if len(r.Items) != 1 {
		return nil, refuse("ROWS FROM with several functions")
	}
	box := &rowBox{}
	t, err := p.typed(r.Items[0], box, types.Any)
	if err != nil {
		return nil, err
	}
	f, _ := t.(*tree.FuncExpr)
	if f == nil || f.Func.String() != "generate_series" {
		return nil, refuse("functions in FROM other than generate_series")
	}
	rel := &relation{cols: []col{{name: "generate_series", table: "generate_series", typ: types.Int}}, tag: "srf"}
	rel.rows = func() (out []tree.Datums, err error) {
		err = p.boxed(box, func() error {
			first, err := f.Exprs[0].(tree.TypedExpr).Eval(p.eval)
			if err != nil {
				return err
			}
			last, err := f.Exprs[1].(tree.TypedExpr).Eval(p.eval)
			if err != nil || first == tree.DNull || last == tree.DNull {
				return err
			}
			for n := i(first); n <= i(last); n++ {
				out = append(out, tree.Datums{tree.NewDInt(tree.DInt(n))})
			}
			return nil
		})
		return out, err
	}
	return rel, nil
}

// join compiles `left JOIN right ON …`: every pair of rows is tried, for only views are joined.
func (p *planner) join(t *tree.JoinTableExpr) (*relation, error) {
	cond, ok := t.Cond.(*tree.OnJoinCond)
	if !ok || t.JoinType != "" && t.JoinType != tree.AstInner {
		return nil, refuse("joins other than JOIN … ON")
	}
	left, err := p.tableExpr(t.Left)
	if err != nil {
		return nil, err
	}
	right, err := p.tableExpr(t.Right)
	if err != nil {
		return nil, err
	}
	box := &rowBox{cols: append(slices.Clone(left.cols), right.cols...)}
	on, err := p.require(cond.Expr, box, types.Bool, "ON")
	if err != nil {
		return nil, err
	}
	return &relation{cols: box.cols, rows: func() ([]tree.Datums, error) {
		lefts, err := left.rows()
		if err != nil {
			return nil, err
		}
		rights, err := right.rows()
		if err != nil {
			return nil, err
		}
		var pairs []tree.Datums
		for _, l := range lefts {
			for _, r := range rights {
				pairs = append(pairs, append(slices.Clip(l), r...))
			}
		}
		return p.filter(pairs, on, box)
	}}, nil
}
