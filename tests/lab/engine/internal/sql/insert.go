// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"slices"

	"github.com/auxten/postgresql-parser/pkg/sql/parser"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
)

// insert compiles INSERT, with ON CONFLICT DO NOTHING too, and UPSERT.
func (p *planner) insert(n *tree.Insert) (*relation, error) {
	privs, passes, upsert := []string{"INSERT"}, false, false
	if c := n.OnConflict; c != nil {
		passes, upsert = c.DoNothing && c.Columns == nil, c.IsUpsertAlias()
		if privs = append(privs, "SELECT"); upsert {
			privs = append(privs, "UPDATE")
		} else if !passes {
			return nil, refuse("ON CONFLICT with anything but DO NOTHING")
		}
	}
	if n.With != nil || n.Rows.Select == nil {
		return nil, refuse("INSERT with WITH or DEFAULT VALUES")
	}
	t, err := p.target(n.Table, privs...)
	if err != nil {
		return nil, err
	}
	target, src, err := p.source(n, t)
	if err != nil {
		return nil, err
	}
	defaults, err := p.defaults(t)
	if err != nil {
		return nil, err
	}
	check, err := p.checker(t)
	if err != nil {
		return nil, err
	}
	if upsert {
		if err := p.cat.quiet(t, "UPDATE"); err != nil {
			return nil, err
		}
	}
	parts := t.parts()
	if t.Series != nil {
		if parts = nil; passes || upsert {
			return nil, refuse("ON CONFLICT and UPSERT of time series")
		}
	}
	return p.write("INSERT 0", t, parts, n.Returning, func(tt *txnTable) (int, error) {
		rows, err := src.rows()
		if err != nil {
			return 0, err
		}
		count := 0
		for _, given := range rows {
			vals, err := p.newRow(t, target, given, defaults)
			if err != nil {
				return 0, err
			}
			if t.Series != nil {
				if err = p.record(t, vals); err == nil && slices.ContainsFunc(target, func(o int) bool { return !t.isTag(t.Columns[o]) }) {
					err = check(vals)
				}
				if err != nil {
					return 0, err
				}
				count++
				continue
			}
			var old *row
			if upsert {
				if old, err = tt.like(vals); err != nil {
					return 0, err
				}
				if old != nil && len(n.Columns) > 0 { // columns that were not named keep what they hold
					merged := slices.Clone(old.vals)
					for _, o := range target {
						merged[o] = vals[o]
					}
					vals = merged
				}
			} else if passes {
				if taken, err := tt.taken(vals); err != nil {
					return 0, err
				} else if taken {
					continue
				}
			}
			if err := check(vals); err != nil {
				return 0, err
			}
			if err := tt.put(old, vals); err != nil {
				return 0, err
			}
			count++
		}
		return count, nil
	})
}

// source is the columns that an INSERT names, or all, and the rows for them.
func (p *planner) source(n *tree.Insert, t *tableDesc) (target []int, src *relation, err error) {
	for _, c := range n.Columns {
		o := t.column(string(c))
		if o < 0 {
			return nil, nil, pgerror.Newf(pgcode.UndefinedColumn, "column %q does not exist", c)
		}
		if slices.Contains(target, o) {
			return nil, nil, pgerror.Newf(pgcode.Syntax, "multiple assignments to the same column %q", c)
		}
		target = append(target, o)
	}
	if len(n.Columns) == 0 {
		for o, c := range t.Columns {
			if !c.Hidden {
				target = append(target, o)
			}
		}
	}
	want := make([]*types.T, len(target))
	for k, o := range target {
		want[k] = t.Columns[o].typ
	}
	if v, ok := n.Rows.Select.(*tree.ValuesClause); ok && n.Rows.OrderBy == nil && n.Rows.Limit == nil {
		if t.Series != nil && slices.ContainsFunc(v.Rows, func(row tree.Exprs) bool { return computesInteger(row, want) }) {
			return nil, nil, refuse("a text or a calculation for an integer of a time series")
		}
		src, err = p.values(v, want)
	} else {
		src, err = p.selectStmt(n.Rows)
	}
	if err != nil {
		return nil, nil, err
	}
	if got := len(src.cols); got > len(target) || got < len(target) && len(n.Columns) > 0 {
		expressions := pick(got == 1, "1 expression", fmt.Sprintf("%d expressions", got))
		return nil, nil, pgerror.Newf(pgcode.Syntax, "INSERT has more %s than %s, %s for %d targets", pick(got > len(target), "expressions", "target columns"),
			pick(got > len(target), "target columns", "expressions"), expressions, len(target))
	}
	for k, c := range src.cols {
		if err := assignable(c.typ, t.Columns[target[k]]); err != nil {
			return nil, nil, err
		}
	}
	return target[:len(src.cols)], src, nil
}

// computesInteger tells whether a row has a text or a calculation where an integer belongs. The product's time series take neither.
func computesInteger(row tree.Exprs, want []*types.T) bool {
	for k, e := range row[:min(len(row), len(want))] {
		switch e.(type) {
		case *tree.StrVal, *tree.BinaryExpr:
			if want[k].Family() == types.IntFamily {
				return true
			}
		}
	}
	return false
}

// defaults are the columns' default values, nil for NULL.
func (p *planner) defaults(t *tableDesc) ([]tree.TypedExpr, error) {
	out := make([]tree.TypedExpr, len(t.Columns))
	for i, c := range t.Columns {
		if c.Default == "" {
			continue
		}
		e, err := parser.ParseExpr(c.Default)
		if err != nil {
			return nil, err
		}
		if out[i], err = p.typed(e, &rowBox{}, c.typ); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// newRow has the given values where they belong, and defaults elsewhere.
func (p *planner) newRow(t *tableDesc, target []int, given tree.Datums, defaults []tree.TypedExpr) (vals tree.Datums, err error) {
	vals = make(tree.Datums, len(t.Columns))
	for k, o := range target {
		if vals[o], err = adjust(given[k], t.Columns[o].typ, t.Columns[o].Name); err != nil {
			return nil, err
		}
	}
	for o, c := range t.Columns {
		if vals[o] != nil {
			continue
		}
		vals[o] = tree.DNull
		if defaults[o] != nil {
			if vals[o], err = p.assign(defaults[o], c); err != nil {
				return nil, err
			}
		}
	}
	return vals, nil
}
