// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"crypto/md5"
	"fmt"
	"hash/crc32"
	"strings"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
)

// The parser library brings operators, casts and their typing; the functions are ours. Any other is unknown (42883).

// missingFunctions are those of the product that the collection knows, and that are not simulated.
var missingFunctions = strings.Fields("concat_ws encode kwdb_internal.range_stats last last_row nextval pg_get_keywords setval")

type fn = func(*tree.EvalContext, tree.Datums) (tree.Datum, error)

var rowIDLast atomic.Int64

// uniqueRowID is the product's row id: 10 µs ticks since 2015, 15 bits of node. Ascending within a node.
func uniqueRowID(node int) int64 {
	const epoch = 1420070400000000000
	for {
		now := (time.Now().UnixNano() - epoch) / 10000
		last := rowIDLast.Load()
		if now <= last {
			now = last + 1
		}
		if rowIDLast.CompareAndSwap(last, now) {
			return now<<15 | int64(node&0x7fff)
		}
	}
}

// backend is what functions may ask their session; it travels in the EvalContext.
type backend interface {
	versionText() string
	currentDatabase() string
	currentUser() string
	nodeID() int
	clusterID() string
	execVersion() string
	committed() bool
	countRows(ctx context.Context, id, node int) (int, error)
}

type backendKey struct{}

func back(c *tree.EvalContext) backend { return c.Context.Value(backendKey{}).(backend) }

func args(ts ...*types.T) tree.ArgTypes {
	var out tree.ArgTypes
	for i, t := range ts {
		out = append(out, struct {
			Name string
			Typ  *types.T
		}{fmt.Sprintf("a%d", i), t})
	}
	return out
}

func over(ret *types.T, f fn, ts ...*types.T) tree.Overload {
	return tree.Overload{Types: args(ts...), ReturnType: tree.FixedReturnType(ret), Fn: f}
}

func str(s string) (tree.Datum, error) { return tree.NewDString(s), nil }
func num(n int64) (tree.Datum, error)  { return tree.NewDInt(tree.DInt(n)), nil }
func s(d tree.Datum) string            { return string(tree.MustBeDString(d)) }
func i(d tree.Datum) int               { return int(tree.MustBeDInt(d)) }

func define(name string, props tree.FunctionProperties, overloads ...tree.Overload) {
	if tree.FunDefs == nil {
		tree.FunDefs = map[string]*tree.FunctionDefinition{}
	}
	tree.FunDefs[name] = tree.NewFunctionDefinition(name, &props, overloads)
}

// The functions that the collection, tests and examples ask for.
func init() {
	none, impure := tree.FunctionProperties{}, tree.FunctionProperties{Impure: true}

	// session and time
	session := func(name string, f func(backend) string) {
		define(name, none, over(types.String, func(c *tree.EvalContext, _ tree.Datums) (tree.Datum, error) { return str(f(back(c))) }))
	}
	session("version", backend.versionText)
	session("current_database", backend.currentDatabase)
	session("current_user", backend.currentUser)
	session("current_schema", func(backend) string { return "public" })
	session("kwdb_internal.node_executable_version", backend.execVersion)
	for _, schema := range []string{"kwdb_internal", "crdb_internal"} {
		define(schema+".is_admin", none, over(types.Bool, func(*tree.EvalContext, tree.Datums) (tree.Datum, error) {
			return nil, refuse("is_admin")
		}))
		define(schema+".cluster_id", none, over(types.Uuid, func(c *tree.EvalContext, _ tree.Datums) (tree.Datum, error) {
			return tree.ParseDUuidFromString(back(c).clusterID())
		}))
	}
	withZone := over(types.TimestampTZ, func(c *tree.EvalContext, _ tree.Datums) (tree.Datum, error) {
		return c.GetTxnTimestamp(time.Microsecond), nil
	})
	withZone.PreferredOverload = true
	define("now", none, withZone, over(types.Timestamp, func(c *tree.EvalContext, _ tree.Datums) (tree.Datum, error) {
		return c.GetTxnTimestampNoZone(time.Microsecond), nil
	}))
	define("pg_sleep", impure, over(types.Bool, func(c *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		return tree.DBoolTrue, sleep(c.Context, time.Duration(float64(*a[0].(*tree.DFloat))*float64(time.Second)))
	}, types.Float))
	epoch := func(field tree.Datum, t time.Time) (tree.Datum, error) {
		if s(field) != "epoch" {
			return nil, refuse("extract of anything but epoch")
		}
		return tree.NewDFloat(tree.DFloat(float64(t.UnixNano()) / 1e9)), nil
	}
	define("extract", none,
		over(types.Float, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
			return epoch(a[0], a[1].(*tree.DTimestamp).Time)
		}, types.String, types.Timestamp),
		over(types.Float, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
			return epoch(a[0], a[1].(*tree.DTimestampTZ).Time)
		}, types.String, types.TimestampTZ))
	define("cluster_logical_timestamp", impure, over(types.Decimal, func(c *tree.EvalContext, _ tree.Datums) (tree.Datum, error) {
		if back(c).committed() {
			return nil, pgerror.New(pgcode.Internal, "unsupported in read_committed isolation")
		}
		return tree.ParseDDecimal(fmt.Sprintf("%d.0000000000", c.GetTxnTimestamp(time.Nanosecond).UnixNano()))
	}))
	define("unique_rowid", impure, over(types.Int, func(c *tree.EvalContext, _ tree.Datums) (tree.Datum, error) {
		return num(uniqueRowID(back(c).nodeID()))
	}))
	define("get_range_count", impure, over(types.Int, func(c *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		count, err := back(c).countRows(c.Context, i(a[0]), i(a[1]))
		return tree.NewDInt(tree.DInt(count)), err
	}, types.Int, types.Int))

	// strings and bytes
	define("length", none,
		over(types.Int, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
			return num(int64(utf8.RuneCountInString(s(a[0]))))
		}, types.String),
		over(types.Int, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
			return num(int64(len(*a[0].(*tree.DBytes))))
		}, types.Bytes))
	define("replace", none, over(types.String, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		return str(strings.ReplaceAll(s(a[0]), s(a[1]), s(a[2])))
	}, types.String, types.String, types.String))
	define("repeat", none, over(types.String, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		return str(strings.Repeat(s(a[0]), max(i(a[1]), 0)))
	}, types.String, types.Int))
	joined := func(name string, properties tree.FunctionProperties, f func(string) string) {
		define(name, properties, tree.Overload{Types: tree.VariadicType{VarType: types.String}, ReturnType: tree.FixedReturnType(types.String),
			Fn: func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
				var b strings.Builder
				for _, d := range a {
					if d != tree.DNull {
						b.WriteString(s(d))
					}
				}
				return str(f(b.String()))
			}})
	}
	// concat is NULL as soon as one of its texts is, other than in PostgreSQL; md5 leaves them out: seen on 3.2.1.
	joined("concat", none, func(text string) string { return text })
	joined("md5", tree.FunctionProperties{NullableArgs: true}, func(text string) string { return fmt.Sprintf("%x", md5.Sum([]byte(text))) })
	define("crc32ieee", none, over(types.Int, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		return num(int64(crc32.ChecksumIEEE([]byte(s(a[0])))))
	}, types.String))
	define("kwdbdb_internal.pb_to_json", none, over(types.Jsonb, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		if s(a[0]) == "kwbase.sql.sqlbase.Descriptor" {
			return tree.ParseDJSON(string(*a[1].(*tree.DBytes))) // system.descriptor has them as JSON
		}
		return nil, refuse("reading the engine's own messages")
	}, types.String, types.Bytes))

	define("array_to_string", none, over(types.String, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		var texts []string
		for _, element := range tree.MustBeDArray(a[0]).Array {
			texts = append(texts, s(pick(element == tree.DNull, a[2], element)))
		}
		return str(strings.Join(texts, s(a[1])))
	}, types.StringArray, types.String, types.String))
	define("array_length", none, over(types.Int, func(_ *tree.EvalContext, a tree.Datums) (tree.Datum, error) {
		if length := tree.MustBeDArray(a[0]).Len(); length > 0 && i(a[1]) == 1 {
			return num(int64(length))
		}
		return tree.DNull, nil
	}, types.AnyArray, types.Int))
	define("generate_series", tree.FunctionProperties{Class: tree.GeneratorClass}, over(types.Int, func(*tree.EvalContext, tree.Datums) (tree.Datum, error) {
		return nil, refuse("generate_series outside FROM")
	}, types.Int, types.Int))
}
