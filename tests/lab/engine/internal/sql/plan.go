// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"errors"
	"log"
	"math/rand/v2"
	"net"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
)

// How old a schema may be for reads and row writes; a name it does not know is looked up again before it is an error.
const schemaAge = time.Second

// connected peeks at the socket: false once the client has closed it.
func (s *session) connected() bool {
	tcp, ok := s.conn.(syscall.Conn)
	if !ok {
		return true
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return false
	}
	alive := true
	err = raw.Control(func(fd uintptr) {
		var b [1]byte
		n, _, err := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		alive = !(n == 0 && err == nil) && !errors.Is(err, syscall.ECONNRESET)
	})
	return alive && !errors.Is(err, net.ErrClosed)
}

func endsTxn(st tree.Statement) bool {
	switch st.(type) {
	case *tree.CommitTransaction, *tree.RollbackTransaction:
		return true
	}
	return false
}

// newPlanner prepares typing and evaluation of one statement.
func (s *session) newPlanner(ctx context.Context, cat *catalog, t *txn) *planner {
	sema := tree.MakeSemaContext()
	sema.SearchPath = s.data.SearchPath
	loc := s.data.DataConversion.Location
	sema.Location = &loc
	p := &planner{sess: s, ctx: ctx, cat: t.catalog(cat), txn: t, sema: &sema, eval: s.evalContext(ctx, t.at)}
	p.eval.Planner = evalPlanner{p}
	return p
}

func (p *planner) placeholders(n int, hints tree.PlaceholderTypes, args tree.QueryArguments) error {
	if len(hints) < n {
		hints = append(hints, make(tree.PlaceholderTypes, n-len(hints))...)
	}
	if err := p.sema.Placeholders.Init(n, hints[:n]); err != nil {
		return err
	}
	p.sema.Placeholders.Values = args
	p.eval.Placeholders = &p.sema.Placeholders
	return nil
}

// unpanic turns a panic of the evaluator into an error of its statement: a session's bug is no reason to lose the node.
func unpanic(err *error) {
	if r := recover(); r != nil {
		*err = pgerror.Newf(pgcode.Internal, "internal error: %v", r)
		log.Printf("sql: %v\n%s", r, debug.Stack())
	}
}

// prepare types a statement: its parameters and its result columns.
func (s *session) prepare(ctx context.Context, p *prepared) (err error) {
	defer unpanic(&err)
	hints := make(tree.PlaceholderTypes, p.stmt.n)
	for i := range hints {
		if i < len(p.hints) {
			hints[i] = typeOfOID(p.hints[i])
		}
	}
	if controls(p.stmt.ast) {
		return nil
	}
	for age := schemaAge; ; age = 0 {
		cat, err := s.srv.cat.get(ctx, age)
		if err != nil {
			return err
		}
		t := s.txn
		if t == nil {
			t = s.srv.begin(false, true)
		}
		ast, err := p.stmt.fresh()
		if err != nil {
			return err
		}
		pl := s.newPlanner(ctx, cat, t)
		if err := pl.placeholders(p.stmt.n, hints, nil); err != nil {
			return err
		}
		if err := pl.travel(asOf(ast)); err != nil {
			return err
		}
		rel, err := pl.statement(ast)
		if err == nil {
			err = pl.sema.Placeholders.Types.AssertAllSet()
		}
		if err != nil {
			if age > 0 && mayBeStale(err) {
				continue
			}
			return err
		}
		p.types, p.cols = pl.sema.Placeholders.Types, rel.cols
		return nil
	}
}

func mayBeStale(err error) bool {
	switch codeOf(err) {
	case pgcode.UndefinedTable, pgcode.UndefinedColumn, pgcode.InvalidCatalogName, pgcode.InvalidSchemaName, pgcode.InsufficientPrivilege:
		return true
	}
	return errors.Is(err, errStaleCatalog)
}

// controls says whether a statement only steers the session's transaction.
func controls(st tree.Statement) bool {
	switch st.(type) {
	case *tree.BeginTransaction:
		return true
	}
	return endsTxn(st)
}

// run executes one statement to its end, including the commit of an implicit transaction, again after conflicts.
func (s *session) run(ctx context.Context, st *statement, pr *prepared, args tree.QueryArguments) (rel *relation, rows []tree.Datums, err error) {
	began := time.Now()
	defer func() {
		_, inserts := st.ast.(*tree.Insert)
		s.srv.count.Took(began, inserts, err != nil)
	}()
	err = s.within(ctx, func(ctx context.Context) error {
		if s.txn != nil && s.txn.failed && !endsTxn(st.ast) {
			return errAborted
		}
		if controls(st.ast) {
			rel, err = s.control(ctx, st.ast)
			return err
		}
		age := schemaAge
		for attempt := 0; ; attempt++ {
			rel, rows, err = s.once(ctx, st, pr, args, age)
			switch {
			case errors.Is(err, errRetry):
				if err := sleep(ctx, time.Duration(rand.IntN(1+min(attempt, 20)))*time.Millisecond); err != nil {
					return err
				}
			case err != nil && age > 0 && mayBeStale(err):
				age = 0
			default:
				return err
			}
		}
	})
	return rel, rows, err
}

func (s *session) once(ctx context.Context, st *statement, pr *prepared, args tree.QueryArguments, age time.Duration) (_ *relation, _ []tree.Datums, err error) {
	defer unpanic(&err)
	switch st.ast.(type) {
	case *tree.Select, *tree.ParenSelect, *tree.Insert, *tree.Update, *tree.Delete:
	default:
		age = 0
	}
	cat, err := s.srv.cat.get(ctx, age)
	if err != nil {
		return nil, nil, err
	}
	t := s.txn
	if t == nil {
		t = s.srv.begin(false, s.readOnly)
	}
	ast, err := st.fresh()
	if err != nil {
		return nil, nil, err
	}
	if sel, ok := ast.(*tree.Select); ok && sel.Limit == nil && cat.settings["sql.auto_limit.quantity"] > "0" {
		if _, ok := sel.Select.(*tree.SelectClause); ok {
			sel.Limit = &tree.Limit{Count: tree.NewStrVal(cat.settings["sql.auto_limit.quantity"])}
		}
	}
	p := s.newPlanner(ctx, cat, t)
	var hints tree.PlaceholderTypes
	if pr != nil {
		hints = append(hints, pr.types...)
	}
	if err := p.placeholders(st.n, hints, args); err != nil {
		return nil, nil, err
	}
	if err := p.travel(asOf(ast)); err != nil {
		return nil, nil, err
	}
	rel, err := p.statement(ast) // names are judged before rights, as the product does
	if err != nil {
		return nil, nil, err
	}
	if rel.writesSeries { // they know no transactions, not even read-only ones (recordings/rows.txt)
		t = s.srv.begin(false, false)
		p.txn = t
	}
	if err := p.mayWrite(ast, rel); err != nil {
		return nil, nil, err
	}
	rows, err := rel.rows()
	if err != nil {
		return nil, nil, err
	}
	if !t.explicit {
		err = t.commit(ctx)
	}
	return rel, rows, err
}

// mayWrite refuses what a read-only cluster or transaction does not allow. Such a transaction may change users and zones (recordings/objects.txt).
func (p *planner) mayWrite(ast tree.Statement, rel *relation) error {
	writes, readOnly := tree.CanWriteData(ast) || tree.CanModifySchema(ast), p.txn.readOnly
	switch ast.(type) {
	case *tree.SetClusterSetting:
		return nil // setCluster has its own rules
	case *tree.SetZoneConfig, *tree.CreateRole, *tree.DropRole, *tree.AlterRole:
		writes, readOnly = true, p.txn.asOf != 0
	case *tree.AlterTable, *tree.DropTable, *setRetentions:
		readOnly = readOnly && !p.txn.explicit // change refuses them; the product's error depends on the kind of table
	case *tree.Insert:
		if rel.writesSeries && p.sealed() {
			if len(p.sema.Placeholders.Values) > 0 {
				return refuse("closing the connection after a ts insert with arguments in a read-only cluster")
			}
			return errors.New("cannot execute ts insert in a read-only transaction")
		}
	}
	switch {
	case writes && readOnly:
		return pgerror.Newf(pgcode.ReadOnlySQLTransaction, "cannot execute %s in a read-only transaction", ast.StatementTag())
	case writes && p.sealed():
		return errors.New("cannot execute CREATE,INSERT,UPDATE,UPSERT,DELETE,DROP,ALTER,TRUNCATE,RENAME in a read-only transaction")
	}
	return nil
}

// control runs BEGIN, COMMIT and their kin.
func (s *session) control(ctx context.Context, ast tree.Statement) (*relation, error) {
	done := func(tag string) (*relation, error) { return &relation{tag: tag}, nil }
	needTxn := func() error {
		if s.txn == nil {
			return errors.New("there is no transaction in progress")
		}
		return nil
	}
	switch n := ast.(type) {
	case *tree.BeginTransaction:
		if s.txn != nil {
			return nil, errors.New("there is already a transaction in progress")
		}
		t := s.srv.begin(true, s.readOnly)
		if e := n.Modes.AsOf.Expr; e != nil {
			at, err := s.newPlanner(ctx, nil, t).moment(e)
			if err != nil {
				return nil, err
			}
			t.goTo(at)
		}
		switch n.Modes.ReadWriteMode {
		case tree.ReadOnly:
			t.readOnly = true
		case tree.ReadWrite:
			t.readOnly = t.asOf != 0
		}
		s.txn = t
		return done("BEGIN")
	case *tree.CommitTransaction:
		if err := needTxn(); err != nil {
			return nil, err
		}
		t := s.txn
		s.txn = nil
		if t.failed {
			return done("ROLLBACK")
		}
		if err := t.commit(ctx); err != nil {
			return nil, err
		}
		return done("COMMIT")
	case *tree.RollbackTransaction:
		if err := needTxn(); err != nil {
			return nil, err
		}
		s.txn = nil
		return done("ROLLBACK")
	}
	return nil, refuse("%s", ast.StatementTag())
}

// statement compiles any statement that yields rows or an effect.
func (p *planner) statement(ast tree.Statement) (*relation, error) {
	switch n := ast.(type) {
	case *tree.Select:
		return p.selectStmt(n)
	case *tree.Insert:
		return p.insert(n)
	case *tree.Update:
		return p.update(n)
	case *tree.Delete:
		return p.delete(n)
	case *tree.Truncate:
		return p.truncate(n)
	case *tree.Explain:
		if set, ok := n.Statement.(*tree.SetClusterSetting); ok {
			return p.explainSetting(set)
		}
	}
	for _, compile := range []func(tree.Statement) (*relation, error){p.series, p.ddl, p.routines, p.databases, p.users, p.privileges, p.show, p.settings} {
		if rel, err := compile(ast); rel != nil || err != nil {
			return rel, err
		}
	}
	return nil, refuse("%s", ast.StatementTag())
}

// effect is a statement without rows.
func effect(tag string, run func() error) *relation {
	return &relation{tag: tag, rows: func() ([]tree.Datums, error) { return nil, run() }}
}

// listing is a computed table; columns are "name type" pairs in the short words of colTypes.
func listing(columns [][2]string, rows func() ([]tree.Datums, error)) *relation {
	rel := &relation{rows: rows}
	for _, c := range columns {
		rel.cols = append(rel.cols, col{name: c[0], typ: colTypes[c[1]]})
	}
	return rel
}

var colTypes = map[string]*types.T{"s": types.String, "i": types.Int, "b": types.Bool, "f": types.Float, "d": types.Decimal, "t": types.Timestamp, "y": types.Bytes,
	"j": types.Jsonb, "i[]": types.IntArray, "s[]": types.StringArray, "v": types.Interval}
