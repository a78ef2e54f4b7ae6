// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"slices"
	"strings"

	"github.com/auxten/postgresql-parser/pkg/sql/parser"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
)

// target is the table that a write names, if the user has the privileges on it.
func (p *planner) target(e tree.TableExpr, privs ...string) (*tableDesc, error) {
	if a, ok := e.(*tree.AliasedTableExpr); ok && a.As.Alias == "" {
		e = a.Expr
	}
	name, ok := e.(*tree.TableName)
	if !ok {
		return nil, refuse("writing to a table under another name")
	}
	if v, err := p.virtualTable(name); v != nil || err != nil {
		if err == nil {
			err = refuse("writing to %s", name)
		}
		return nil, err
	}
	t, err := p.lookup(name)
	if err != nil {
		return nil, err
	}
	return t, p.mayTable(t, privs...)
}

// assign evaluates an expression for a column: cast where the product casts, adjusted to width and precision.
func (p *planner) assign(e tree.TypedExpr, c columnDesc) (tree.Datum, error) {
	v, err := e.Eval(p.eval)
	if err != nil {
		return nil, err
	}
	return adjust(v, c.typ, c.Name)
}

func assignable(from *types.T, c columnDesc) error {
	if from.Family() != types.UnknownFamily && !from.Equivalent(c.typ) {
		return pgerror.Newf(pgcode.DatatypeMismatch, "value type %s doesn't match type %s of column %q", from, c.typ.SQLString(), c.Name)
	}
	return nil
}

// checker refuses rows with NULL where a column must not have it, and those that do not satisfy a CHECK.
func (p *planner) checker(t *tableDesc) (func(tree.Datums) error, error) {
	box := &rowBox{cols: p.tableRelation(t, t.Name).cols}
	checks := make([]tree.TypedExpr, len(t.Checks))
	for i, c := range t.Checks {
		e, err := parser.ParseExpr(c.Expr)
		if err != nil {
			return nil, err
		}
		if checks[i], err = p.require(e, box, types.Bool, "CHECK"); err != nil {
			return nil, err
		}
	}
	return func(vals tree.Datums) error {
		for i, c := range t.Columns {
			if vals[i] == tree.DNull && (c.NotNull || slices.Contains(t.Primary, c.ID)) {
				return pgerror.Newf(pgcode.NotNullViolation, "null value in column %q violates not-null constraint", c.Name)
			}
		}
		return p.boxed(box, func() error {
			box.row = vals
			for i, c := range checks {
				if d, err := c.Eval(p.eval); err != nil {
					return err
				} else if d == tree.DBoolFalse {
					return pgerror.Newf(pgcode.CheckViolation, "failed to satisfy CHECK constraint (%s)", t.Checks[i].Expr)
				}
			}
			return nil
		})
	}, nil
}

// write is a statement that changes rows of a table. run changes one part of it, and returns how many; without parts it is called once, and finds them itself.
func (p *planner) write(verb string, t *tableDesc, parts []*tableDesc, returning tree.ReturningClause, run func(*txnTable) (int, error)) (*relation, error) {
	if _, counts := returning.(*tree.NoReturningClause); !counts {
		return nil, refuse("RETURNING")
	}
	if err := p.cat.quiet(t, strings.Fields(verb)[0]); err != nil {
		return nil, err
	}
	rel := &relation{writesSeries: t.Series != nil}
	rel.rows = func() ([]tree.Datums, error) {
		total := 0
		if parts == nil {
			parts = []*tableDesc{nil}
		}
		for _, part := range parts {
			var tt *txnTable
			var err error
			if part != nil {
				if tt, err = p.txn.writable(p.ctx, part); err != nil {
					return nil, err
				}
			}
			n, err := run(tt)
			if err != nil {
				return nil, err
			}
			total += n
		}
		rel.tag = fmt.Sprintf("%s %d", verb, total)
		return nil, nil
	}
	return rel, nil
}

// assignments compiles SET; the result computes a row's new values while box holds the old ones.
func (p *planner) assignments(exprs tree.UpdateExprs, t *tableDesc, box *rowBox) (func(tree.Datums) (tree.Datums, error), error) {
	sets := map[int]tree.TypedExpr{}
	for _, u := range exprs {
		if u.Tuple {
			return nil, refuse("SET (…) = …")
		}
		name := u.Names[0]
		o := t.column(string(name))
		if o < 0 {
			return nil, pgerror.Newf(pgcode.UndefinedColumn, "column %q does not exist", name)
		}
		if sets[o] != nil {
			return nil, pgerror.Newf(pgcode.Syntax, "multiple assignments to the same column %q", name)
		}
		e, err := p.typed(u.Expr, box, t.Columns[o].typ)
		if err != nil {
			return nil, err
		}
		if err := assignable(e.ResolvedType(), t.Columns[o]); err != nil {
			return nil, err
		}
		sets[o] = e
	}
	return func(old tree.Datums) (vals tree.Datums, err error) {
		vals = slices.Clone(old)
		err = p.boxed(box, func() (err error) {
			box.row = old
			for o, e := range sets {
				if vals[o], err = p.assign(e, t.Columns[o]); err != nil {
					return err
				}
			}
			return nil
		})
		return vals, err
	}, nil
}

// chosen compiles the WHERE of UPDATE and DELETE to the rows that it means.
func (p *planner) chosen(t *tableDesc, where *tree.Where, order tree.OrderBy, limit *tree.Limit, with *tree.With) (func(*txnTable) ([]*row, error), *rowBox, error) {
	if order != nil || limit != nil || with != nil {
		return nil, nil, refuse("WITH, ORDER BY and LIMIT of UPDATE and DELETE")
	}
	box := &rowBox{cols: p.tableRelation(t, t.Name).cols}
	var cond tree.TypedExpr
	if where != nil {
		var err error
		if cond, err = p.require(where.Expr, box, types.Bool, "WHERE"); err != nil {
			return nil, nil, err
		}
		if t.Series != nil && !t.namesDevicesOrTimes(cond) {
			return nil, nil, refuse("changing a time series by anything but times and equal primary tags")
		}
	}
	return func(tt *txnTable) ([]*row, error) { return p.findPart(tt.desc, cond, box) }, box, nil
}

func (p *planner) update(n *tree.Update) (*relation, error) {
	if len(n.From) > 0 {
		return nil, refuse("UPDATE … FROM")
	}
	if rel, err := p.updateHashes(n); rel != nil || err != nil {
		return rel, err
	}
	t, err := p.target(n.Table, "UPDATE", "SELECT")
	if err != nil {
		return nil, err
	}
	if t.Series != nil {
		return p.updateTags(n, t)
	}
	rows, box, err := p.chosen(t, n.Where, n.OrderBy, n.Limit, n.With)
	if err != nil {
		return nil, err
	}
	changed, err := p.assignments(n.Exprs, t, box)
	if err != nil {
		return nil, err
	}
	check, err := p.checker(t)
	if err != nil {
		return nil, err
	}
	return p.write("UPDATE", t, t.parts(), n.Returning, func(tt *txnTable) (int, error) {
		found, err := rows(tt)
		if err != nil {
			return 0, err
		}
		for _, r := range found {
			vals, err := changed(r.vals)
			if err == nil {
				err = check(vals)
			}
			if err == nil {
				err = tt.put(r, vals)
			}
			if err != nil {
				return 0, err
			}
		}
		return len(found), nil
	})
}

func (p *planner) delete(n *tree.Delete) (*relation, error) {
	t, err := p.target(n.Table, "DELETE", "SELECT")
	if err != nil {
		return nil, err
	}
	rows, box, err := p.chosen(t, n.Where, n.OrderBy, n.Limit, n.With)
	if err != nil {
		return nil, err
	}
	forget := func(*txnTable) error { return nil }
	if t.Series != nil && n.Where != nil {
		if forget, err = p.forgetDevices(n.Where, box); err != nil {
			return nil, err
		}
	}
	return p.write("DELETE", t, t.parts(), n.Returning, func(tt *txnTable) (int, error) {
		found, err := rows(tt)
		if err != nil {
			return 0, err
		}
		if err := tt.clear(found); err != nil {
			return 0, err
		}
		return len(found), forget(tt)
	})
}

func (p *planner) truncate(n *tree.Truncate) (*relation, error) {
	if len(n.Tables) != 1 {
		return nil, refuse("TRUNCATE of several tables")
	}
	t, err := p.target(&n.Tables[0], "DROP")
	if err != nil {
		return nil, err
	}
	if t.Series != nil {
		return nil, refuse("TRUNCATE of time series")
	}
	return effect("TRUNCATE", func() error {
		tt, err := p.txn.writable(p.ctx, t)
		if err != nil {
			return err
		}
		return tt.clear(tt.rows.Items())
	}), nil
}
