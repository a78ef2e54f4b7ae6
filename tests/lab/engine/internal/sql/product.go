// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/auxten/postgresql-parser/pkg/sql/lex"
	"github.com/auxten/postgresql-parser/pkg/sql/parser"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
)

// Statements of the product that the 20.1 grammar lacks. The trees they embed give them their class (DDL, rows).
type (
	createDatabase struct {
		tree.CreateDatabase
		series                bool
		retentions, partition *span
		comment               string
	}
	alterTSDatabase struct {
		tree.CreateDatabase
		retentions span
	}
	showCreateDatabase struct {
		tree.ShowDatabases
		name string
	}
	createSeries struct {
		tree.CreateTable // tags are its last columns
		metrics          int
		device           []string
		keep             *span
		points           int
	}
	showSeries struct {
		tree.ShowColumns
		what  string
		table tree.TableName
	}
	setRetentions struct {
		tree.AlterTable
		keep span
	}
)

func (n *createDatabase) StatementTag() string {
	return pick(n.series, "CREATE TS DATABASE", "CREATE DATABASE")
}
func (*alterTSDatabase) StatementTag() string    { return "ALTER TS DATABASE" }
func (*showCreateDatabase) StatementTag() string { return "SHOW CREATE DATABASE" }
func (n *showSeries) StatementTag() string       { return "SHOW " + n.what }

// span is a time as the time series clauses have it: 10d.
type span struct {
	n    int64
	unit string
}

var unitSeconds = map[string]int64{"s": 1, "second": 1, "m": 60, "minute": 60, "h": 3600, "hour": 3600, "d": 86400, "day": 86400, "w": 7 * 86400, "week": 7 * 86400,
	"mon": 30 * 86400, "month": 30 * 86400, "y": 365 * 86400, "year": 365 * 86400}

func (s span) seconds() int64 { return s.n * unitSeconds[s.unit] }
func (s span) String() string { return fmt.Sprint(s.n, s.unit) }

// words are the tokens of a statement that are not read yet.
type words []parser.TokenString

// take reads these words if they come next.
func (w *words) take(want ...string) bool {
	if len(*w) < len(want) {
		return false
	}
	for i, word := range want {
		t := (*w)[i]
		if word == "=" && t.TokenID != '=' || word != "=" && (t.TokenID == lex.SCONST || !strings.EqualFold(t.Str, word)) {
			return false
		}
	}
	*w = (*w)[len(want):]
	return true
}

func (w *words) one(ok func(parser.TokenString) bool) (string, bool) {
	if len(*w) == 0 || !ok((*w)[0]) {
		return "", false
	}
	s := (*w)[0].Str
	*w = (*w)[1:]
	return s, true
}

func (w *words) name() (string, bool) {
	return w.one(func(t parser.TokenString) bool {
		return t.TokenID == lex.IDENT || lex.GetKeywordID(t.Str) == t.TokenID && strings.Contains("UC", lex.KeywordsCategories[t.Str])
	})
}

// word is a name or a text.
func (w *words) word() (string, bool) {
	return w.one(func(t parser.TokenString) bool { return t.TokenID == lex.SCONST || t.TokenID == lex.IDENT })
}

func (w *words) span() (*span, bool) {
	n, ok := w.one(func(t parser.TokenString) bool { return t.TokenID == lex.ICONST })
	if !ok {
		return nil, false
	}
	unit, _ := w.name()
	v, err := strconv.ParseInt(n, 10, 64)
	return &span{v, unit}, err == nil && unitSeconds[unit] > 0
}

// table reads the name of a table.
func (w *words) table() (tree.TableName, bool) {
	end := 1
	for end+1 < len(*w) && (*w)[end].TokenID == '.' {
		end += 2
	}
	if len(*w) < end {
		return tree.TableName{}, false
	}
	name, err := parser.ParseTableName((*w)[:end].sql())
	if err != nil {
		return tree.TableName{}, false
	}
	*w = (*w)[end:]
	return name.ToTableName(), true
}

// sql is the tokens' text, with names and constants in quotes.
func (w words) sql() string {
	var b strings.Builder
	for _, t := range w {
		switch t.TokenID {
		case lex.IDENT:
			b.WriteString(ident(t.Str))
		case lex.SCONST:
			b.WriteString(lex.EscapeSQLString(t.Str))
		default:
			b.WriteString(t.Str)
		}
		b.WriteByte(' ')
	}
	return b.String()
}

// list reads what stands between two parentheses.
func (w *words) list() (words, bool) {
	open := 0
	for i, t := range *w {
		switch t.TokenID {
		case '(':
			open++
		case ')':
			open--
		}
		if open == 0 {
			inside := (*w)[min(1, i):i]
			*w = (*w)[i+1:]
			return inside, i > 0
		}
	}
	return nil, false
}

// seriesTypes gives columns of time series the types that the product chooses: INT is INT4, and times have milliseconds.
func seriesTypes(defs words) (out words) {
	for i, t := range defs {
		word := strings.ToUpper(t.Str)
		precise := i+1 < len(defs) && defs[i+1].TokenID == '('
		switch {
		case t.TokenID == lex.IDENT || t.TokenID == lex.SCONST:
		case word == "INT" || word == "INTEGER":
			t.Str = "INT4"
		case (word == "TIMESTAMP" || word == "TIMESTAMPTZ") && !precise:
			t.Str += "(3)"
		}
		out = append(out, t)
	}
	return out
}

// seriesTable reads CREATE TABLE … TAGS (…) PRIMARY TAGS (…), nil for other tables.
func seriesTable(w words) tree.Statement {
	n := &createSeries{points: defaultPoints}
	start := slices.IndexFunc(w, func(t parser.TokenString) bool { return t.TokenID == '(' })
	if start < 0 {
		return nil
	}
	head := w[:start]
	w = w[start:]
	columns, ok := w.list()
	if !ok || !w.take("tags") {
		return nil
	}
	tags, ok := w.list()
	if !ok || !w.take("primary", "tags") {
		return nil
	}
	device, ok := w.list()
	for ok && len(device) > 0 {
		var name string
		if name, ok = device.name(); ok {
			n.device = append(n.device, name)
			device.take(",")
		}
	}
	for ok && len(w) > 0 {
		switch {
		case w.take("retentions"):
			n.keep, ok = w.span()
		case w.take("with", "hash"):
			points, _ := w.list()
			_, err := fmt.Sscan(points.sql(), &n.points)
			ok = err == nil && n.points > 0
		default:
			ok = false
		}
	}
	columns, tags = seriesTypes(columns), seriesTypes(tags)
	whole, err := parser.ParseOne(head.sql() + "(" + columns.sql() + ", " + tags.sql() + ")")
	values, err2 := parser.ParseOne("CREATE TABLE t (" + columns.sql() + ")")
	if !ok || err != nil || err2 != nil {
		return nil
	}
	n.CreateTable = *whole.AST.(*tree.CreateTable)
	n.metrics = len(values.AST.(*tree.CreateTable).Defs)
	return n
}

// seriesStatement reads the other statements of time series tables.
func seriesStatement(w words) tree.Statement {
	if w.take("alter", "table") {
		table, ok := w.table()
		if ok && w.take("set", "retentions", "=") {
			keep, ok := w.span()
			if ok && len(w) == 0 {
				return &setRetentions{tree.AlterTable{Table: table.ToUnresolvedObjectName()}, *keep}
			}
		}
		return nil
	}
	for what, start := range map[string][]string{"TAG VALUES": {"show", "tag", "values", "from"}, "TAGS": {"show", "tags", "from"}, "RETENTIONS": {"show", "retentions", "on", "table"}} {
		if w.take(start...) {
			table, ok := w.table()
			if !ok || len(w) > 0 {
				return nil
			}
			return &showSeries{what: what, table: table}
		}
	}
	return nil
}

// productStatement reads one statement of the product's own, nil if it is none.
func productStatement(sql string) tree.Statement {
	tokens, ok := parser.Tokens(strings.TrimRight(sql, "; \t\r\n"))
	w := words(tokens)
	if !ok {
		return nil
	}
	if st := routineStatement(sql, w); st != nil {
		return st
	}
	if st := seriesStatement(w); st != nil {
		return st
	}
	if len(w) > 1 && strings.EqualFold(w[1].Str, "table") {
		return seriesTable(w)
	}
	var st tree.Statement
	switch {
	case w.take("show", "create", "database"):
		n := &showCreateDatabase{}
		n.name, ok = w.name()
		st = n
	case w.take("alter", "ts", "database"):
		n := &alterTSDatabase{}
		name, named := w.name()
		n.Name = tree.Name(name)
		if !named || !w.take("set", "retentions", "=") {
			return nil
		}
		keep, is := w.span()
		if ok = is; ok {
			n.retentions = *keep
		}
		st = n
	case w.take("create"):
		n := &createDatabase{series: w.take("ts")}
		if !w.take("database") {
			return nil
		}
		n.IfNotExists = w.take("if", "not", "exists")
		name, named := w.name()
		n.Name, ok = tree.Name(name), named
		if n.series && ok && w.take("retentions") {
			n.retentions, ok = w.span()
		}
		if n.series && ok && w.take("partition", "interval") {
			n.partition, ok = w.span()
		}
		if !n.series && (w.take("with", "encoding") || w.take("encoding")) {
			w.take("=")
			n.Encoding, ok = w.word()
		}
		if ok && w.take("comment") {
			w.take("=")
			n.comment, ok = w.word()
		}
		st = n
	}
	if !ok || len(w) > 0 {
		return nil
	}
	return st
}

// tagValues is found in FROM, where the library's grammar takes only statements of its own. One that is of no other use here stands for it.
var tagValues = regexp.MustCompile(`(?i)\[\s*SHOW\s+TAG\s+VALUES\s+FROM\s`)

// unknownGrammar finds statements of the product that are not simulated, so that they do not pass for syntax errors.
var unknownGrammar = regexp.MustCompile(`(?i)\b((CREATE|ALTER|DROP|PAUSE|RESUME)\s+(STREAM|AUDIT|SCHEDULE|FUNCTION|MATERIALIZED)|` +
	`(ADD|ALTER|DROP|RENAME)\s+TAG|ON\s+PROCEDURE|BY\s+HASHPOINT|SHOW\s+DISTRIBUTION)\b`)

// parseProduct reads a batch that the library refuses, for statements of the product's own; nil if that is not why.
func parseProduct(batch string) (out []*statement) {
	own := false
	for _, sql := range Statements(batch) {
		if st := productStatement(sql); st != nil {
			own = true
			out = append(out, &statement{ast: st, sql: sql, own: true})
			continue
		}
		if own = own || tagValues.MatchString(sql); own {
			sql = tagValues.ReplaceAllString(sql, "[SHOW CONSTRAINTS FROM ")
		}
		parsed, err := parser.ParseOne(sql)
		if err != nil {
			return nil
		}
		out = append(out, &statement{ast: parsed.AST, sql: parsed.SQL, n: parsed.NumPlaceholders})
	}
	if !own {
		return nil
	}
	return out
}
