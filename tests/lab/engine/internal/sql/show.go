// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
)

// datum turns plain Go values into row values; nil is NULL.
func datum(v any) tree.Datum {
	switch v := v.(type) {
	case nil:
		return tree.DNull
	case string:
		return tree.NewDString(v)
	case *string:
		if v == nil {
			return tree.DNull
		}
		return tree.NewDString(*v)
	case int:
		return tree.NewDInt(tree.DInt(v))
	case int64:
		return tree.NewDInt(tree.DInt(v))
	case uint64:
		return tree.NewDInt(tree.DInt(v))
	case bool:
		return tree.MakeDBool(tree.DBool(v))
	case float64:
		return tree.NewDFloat(tree.DFloat(v))
	case time.Time:
		if v.IsZero() {
			return tree.DNull
		}
		return tree.MakeDTimestamp(v.UTC(), time.Microsecond)
	case []byte:
		return tree.NewDBytes(tree.DBytes(v))
	case []int:
		a := tree.NewDArray(types.Int)
		for _, n := range v {
			_ = a.Append(tree.NewDInt(tree.DInt(n)))
		}
		return a
	case []string:
		a := tree.NewDArray(types.String)
		for _, s := range v {
			_ = a.Append(tree.NewDString(s))
		}
		return a
	case tree.Datum:
		return v
	}
	return tree.NewDString(fmt.Sprint(v))
}

func datums(vs ...any) tree.Datums {
	out := make(tree.Datums, len(vs))
	for i, v := range vs {
		out[i] = datum(v)
	}
	return out
}

func columns(spec string) (out [][2]string) {
	for _, c := range strings.Fields(spec) {
		name, typ, ok := strings.Cut(c, ":")
		if !ok {
			typ = "s"
		}
		out = append(out, [2]string{name, typ})
	}
	return out
}

// list is listing over rows of plain values.
func list(spec string, rows func(add func(...any)) error) *relation {
	return listing(columns(spec), func() (out []tree.Datums, err error) {
		err = rows(func(vs ...any) { out = append(out, datums(vs...)) })
		return out, err
	})
}

const jobColumns = "job_id:i job_type description statement user_name status running_status created:t started:t finished:t modified:t errord:t " +
	"fraction_completed:f error coordinator_id:i total_num_of_ex:i total_num_of_success:i total_num_of_fail:i time_of_last_success:t"

func (p *planner) jobs(add func(...any)) {
	for _, running := range []bool{true, false} {
		for _, j := range p.cat.jobs {
			if (j.Status == "running") != running || !p.admin() && j.User != p.sess.user {
				continue
			}
			modified, coordinator := j.Ended, any(nil)
			if modified.IsZero() {
				modified = j.Created
			}
			if j.Coordinator > 0 {
				coordinator = j.Coordinator
			}
			add(j.ID, j.Type, j.Description, "", j.User, j.Status, nil, j.Created, j.Started, j.Ended, modified, nil, 0.0, "", coordinator, j.Execs,
				pick(running, 0, j.Succeeded), j.Failed, j.Ended)
		}
	}
}

func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

// show compiles the SHOW statements; nil for others.
func (p *planner) show(ast tree.Statement) (*relation, error) {
	switch n := ast.(type) {
	case *tree.ShowTables:
		db := p.sess.database
		if n.ExplicitCatalog {
			db = string(n.CatalogName)
		} else if n.ExplicitSchema && n.SchemaName != "public" {
			db = string(n.SchemaName)
		}
		if _, err := p.cat.schemaOf(db); err != nil {
			return nil, err
		}
		return list("table_name table_type", func(add func(...any)) error {
			for _, t := range p.visible(p.cat.sortedTables()) {
				if t.Database == db {
					add(t.Name, t.kind())
				}
			}
			return nil
		}), nil
	case *tree.ShowSyntax:
		return list("field message", func(add func(...any)) error {
			parsed, err := parseSQL(n.Statement)
			if codeOf(err) == pgcode.FeatureNotSupported {
				return err
			}
			if err != nil {
				add("error", err.Error())
				add("code", codeOf(err))
			}
			for _, each := range parsed {
				add("sql", each.sql) // the product prints it in its own notation
			}
			return nil
		}), nil
	case *tree.ShowUsers, *tree.ShowRoles:
		return p.systemListing("users", "username options member_of:s[]", func(add func(...any)) {
			for _, name := range slices.Sorted(maps.Keys(p.cat.users)) {
				u := p.cat.users[name]
				add(u.Name, u.shownOptions(), slices.Sorted(maps.Keys(u.Roles)))
			}
		})
	case *tree.ShowRoleGrants:
		return p.systemListing("role_members", "role_name member is_admin:b", func(add func(...any)) {
			p.members(func(role, member string, admin bool) {
				if (n.Roles == nil || slices.Contains(n.Roles, tree.Name(role))) && (n.Grantees == nil || slices.Contains(n.Grantees, tree.Name(member))) {
					add(role, member, admin)
				}
			})
		})
	case *tree.ShowZoneConfig:
		return p.showZones(n)
	}
	return nil, nil
}

func (t *tableDesc) kind() string { return pick(t.Series != nil, "TIME SERIES TABLE", "BASE TABLE") }

func (t *tableDesc) create() string {
	if t.Series != nil {
		return t.createSeries()
	}
	var lines []string
	names := func(ids []int) string {
		var out []string
		for _, id := range ids {
			out = append(out, ident(t.Columns[t.ordinal(id)].Name)+" ASC")
		}
		return strings.Join(out, ", ")
	}
	for _, c := range t.Columns {
		if c.Hidden {
			continue
		}
		line := "\t" + ident(c.Name) + " " + c.Type + pick(c.NotNull, " NOT NULL", " NULL")
		if c.Default != "" {
			line += " DEFAULT " + c.Default
		}
		lines = append(lines, line)
	}
	if !t.Columns[t.ordinal(t.Primary[0])].Hidden {
		lines = append(lines, fmt.Sprintf("\tCONSTRAINT %q PRIMARY KEY (%s)", t.PKName, names(t.Primary)))
	}
	for _, u := range t.Unique {
		lines = append(lines, fmt.Sprintf("\tUNIQUE INDEX %s (%s)", ident(u.Name), names(u.Columns)))
	}
	for _, u := range t.Indexes {
		lines = append(lines, fmt.Sprintf("\tINDEX %s (%s)", ident(u.Name), names(u.Columns)))
	}
	for _, c := range t.Checks {
		lines = append(lines, fmt.Sprintf("\tCONSTRAINT %s CHECK (%s)", ident(c.Name), c.Expr))
	}
	return "CREATE TABLE " + ident(t.Name) + " (\n" + strings.Join(lines, ",\n") + "\n)"
}

func ident(s string) string { n := tree.Name(s); return n.String() }

func (p *planner) showZones(n *tree.ShowZoneConfig) (*relation, error) {
	const spec = "target raw_config_sql"
	if n.ZoneSpecifier == (tree.ZoneSpecifier{}) {
		return list(spec, func(add func(...any)) error {
			for _, z := range p.cat.listed() {
				add(shownTarget(z.target), z.zone.sql(z.target))
			}
			return nil
		}), nil
	}
	chain, err := p.zoneChain(&n.ZoneSpecifier)
	if err != nil {
		return nil, err
	}
	return list(spec, func(add func(...any)) error {
		z, shown := p.cat.effective(chain...)
		add(shownTarget(shown), z.sql(shown))
		return nil
	}), nil
}
