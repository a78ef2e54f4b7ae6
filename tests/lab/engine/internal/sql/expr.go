// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"slices"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/parser"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
)

// col is one column of a relation, with the names it can be reached by.
type col struct {
	name, table, schema, db string
	typ                     *types.T
	hidden                  bool // left out by `*`
}

// relation is a typed row source; rows runs it. A compiled relation of a prepared statement is never run twice.
type relation struct {
	cols []col
	rows func() ([]tree.Datums, error)
	base *tableDesc // set when it is a plain table, so that WHERE can be used to find rows
	tag  string     // command tag of statements that are no SELECT

	writesSeries bool
}

// rowBox feeds one row at a time to compiled expressions.
type rowBox struct {
	cols []col
	row  tree.Datums
}

func (b *rowBox) IndexedVarEval(i int, _ *tree.EvalContext) (tree.Datum, error) { return b.row[i], nil }
func (b *rowBox) IndexedVarResolvedType(i int) *types.T                         { return b.cols[i].typ }
func (b *rowBox) IndexedVarNodeFormatter(i int) tree.NodeFormatter {
	n := tree.Name(b.cols[i].name)
	return &n
}

// planner compiles and runs one statement.
type planner struct {
	sess *session
	ctx  context.Context
	cat  *catalog
	txn  *txn
	eval *tree.EvalContext
	sema *tree.SemaContext
}

func (p *planner) boxed(b *rowBox, fn func() error) error {
	p.eval.PushIVarContainer(b)
	defer p.eval.PopIVarContainer()
	return fn()
}

// resolver replaces names by columns.
type resolver struct {
	p   *planner
	box *rowBox
	err error
}

func (v *resolver) VisitPost(e tree.Expr) tree.Expr { return e }

func (v *resolver) VisitPre(e tree.Expr) (bool, tree.Expr) {
	if v.err != nil {
		return false, e
	}
	switch t := e.(type) {
	case *tree.UnresolvedName:
		vn, err := t.NormalizeVarName()
		if err != nil {
			v.err = err
			return false, e
		}
		return v.VisitPre(vn)
	case *tree.ColumnItem:
		i, err := v.box.find(t)
		if err != nil {
			v.err = err
			return false, e
		}
		return false, tree.NewTypedOrdinalReference(i, v.box.cols[i].typ)
	case *tree.FuncExpr:
		if t.WindowDef != nil || slices.Contains(missingFunctions, t.Func.String()) {
			v.err = refuse("%s", t)
			return false, e
		}
		if len(t.Exprs) == 1 && isStar(t.Exprs[0]) {
			if def, err := t.Func.Resolve(v.p.sema.SearchPath); err != nil || def.Name != "count" {
				v.err = pgerror.Newf(pgcode.Syntax, `cannot use "*" in this context`)
				return false, e
			}
			c := *t
			c.Func, c.Exprs = tree.WrapFunction("count_rows"), nil
			return true, &c
		}
	case *tree.Subquery:
		v.err = refuse("subqueries outside FROM")
	}
	return true, e
}

func isStar(e tree.Expr) bool {
	switch t := e.(type) {
	case tree.UnqualifiedStar:
		return true
	case *tree.UnresolvedName:
		return t.Star && t.NumParts == 1
	}
	return false
}

func (b *rowBox) find(c *tree.ColumnItem) (int, error) {
	found, source := -1, c.TableName == nil
	for i, k := range b.cols {
		if c.TableName != nil {
			if !matches(c.TableName, k) {
				continue
			}
			source = true
		}
		if k.name != string(c.ColumnName) {
			continue
		}
		if found >= 0 {
			return 0, pgerror.Newf(pgcode.AmbiguousColumn, "column reference %q is ambiguous (candidates: %s.%s, %s.%s)", c.ColumnName,
				b.cols[found].table, c.ColumnName, k.table, c.ColumnName)
		}
		found = i
	}
	switch {
	case !source:
		return 0, pgerror.Newf(pgcode.UndefinedTable, "no data source matches prefix: %s", c.TableName)
	case found < 0:
		return 0, pgerror.Newf(pgcode.UndefinedColumn, "column %q does not exist", tree.ErrString(c))
	}
	return found, nil
}

func matches(n *tree.UnresolvedObjectName, c col) bool {
	if n.Parts[0] != c.table {
		return false
	}
	switch n.NumParts {
	case 2:
		return n.Parts[1] == c.schema || n.Parts[1] == c.db
	case 3:
		return n.Parts[1] == c.schema && n.Parts[2] == c.db
	}
	return true
}

// typed resolves, types and checks an expression over the box's columns.
func (p *planner) typed(e tree.Expr, box *rowBox, want *types.T) (tree.TypedExpr, error) {
	v := &resolver{p: p, box: box}
	e, _ = tree.WalkExpr(v, e)
	if v.err != nil {
		return nil, v.err
	}
	old := p.sema.IVarContainer
	p.sema.IVarContainer = box
	defer func() { p.sema.IVarContainer = old }()
	return tree.TypeCheck(e, p.sema, want)
}

// require is typed for places that accept one type only.
func (p *planner) require(e tree.Expr, box *rowBox, want *types.T, where string) (tree.TypedExpr, error) {
	p.sema.Properties.Derived = tree.ScalarProperties{}
	t, err := p.typed(e, box, want)
	if err != nil {
		return nil, err
	}
	if p.sema.Properties.Derived.SeenAggregate && where != "HAVING" {
		return nil, pgerror.Newf(pgcode.Grouping, "aggregate functions are not allowed in %s", where)
	}
	if got := t.ResolvedType(); got.Family() != types.UnknownFamily && !got.Equivalent(want) {
		return nil, pgerror.Newf(pgcode.DatatypeMismatch, "argument of %s must be type %s, not type %s", where, want, got)
	}
	return t, nil
}

// constant evaluates an expression without columns.
func (p *planner) constant(e tree.Expr, want *types.T) (tree.Datum, error) {
	box := &rowBox{}
	t, err := p.typed(e, box, want)
	if err != nil {
		return nil, err
	}
	var d tree.Datum
	err = p.boxed(box, func() (err error) { d, err = t.Eval(p.eval); return })
	return d, err
}

// evalPlanner is what the evaluator asks of its planner.
type evalPlanner struct{ p *planner }

func (evalPlanner) EvalSubquery(*tree.Subquery) (tree.Datum, error) {
	return nil, refuse("subqueries outside FROM")
}

func (evalPlanner) ParseQualifiedTableName(string) (*tree.TableName, error) {
	return nil, refuse("casts to object identifiers")
}

func (evalPlanner) ResolveTableName(context.Context, *tree.TableName) (tree.ID, error) {
	return 0, refuse("casts to object identifiers")
}

func (evalPlanner) LookupSchema(context.Context, string, string) (bool, tree.SchemaMeta, error) {
	return false, nil, refuse("schemas")
}

func (evalPlanner) ParseType(sql string) (*types.T, error) { return parser.ParseType(sql) }

func (s *session) evalContext(ctx context.Context, txnTime time.Time) *tree.EvalContext {
	c := &tree.EvalContext{SessionData: s.data, NodeID: tree.NodeID(s.srv.store.NodeID()), Context: context.WithValue(ctx, backendKey{}, backend(s))}
	c.SetTxnTimestamp(txnTime)
	c.SetStmtTimestamp(time.Now().UTC())
	return c
}
