// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"

	"kwdbstandin/internal/kv"
)

// systemTables are those of the product's system database that tell who and what there is. Only admins may read them.
var systemTables = map[string]struct {
	spec string
	rows func(p *planner, add func(...any))
}{
	"users": {"username hashedPassword:y isRole:b", func(p *planner, add func(...any)) {
		for _, name := range slices.Sorted(maps.Keys(p.cat.users)) {
			u := p.cat.users[name]
			add(u.Name, append([]byte{}, u.Hash...), u.IsRole)
		}
	}},
	"role_options": {"username option value", func(p *planner, add func(...any)) {
		for _, name := range slices.Sorted(maps.Keys(p.cat.users)) {
			u := p.cat.users[name]
			for _, option := range slices.Sorted(maps.Keys(u.Options)) {
				add(u.Name, option, u.Options[option])
			}
		}
	}},
	"role_members": {"role member isAdmin:b", func(p *planner, add func(...any)) {
		p.members(func(role, member string, admin bool) { add(role, member, admin) })
	}},
	"descriptor": {"id:i descriptor:y", func(p *planner, add func(...any)) {
		for _, t := range p.cat.sortedTables() {
			add(t.ID, t.message())
		}
	}},
	// What cannot be made here, and so is not there.
	"comments":             {"type:i object_id:i sub_id:i comment", func(*planner, func(...any)) {}},
	"kwdb_streams":         {"id:i name create_by create_at:t status target_table_id:i source_table_id:i job_id:i parameters:j run_info:j", func(*planner, func(...any)) {}},
	"scheduled_jobs":       {"schedule_id:i schedule_name created:t owner next_run:t schedule_state:y schedule_expr schedule_details:y executor_type execution_args:y", func(*planner, func(...any)) {}},
	"user_defined_routine": {"name db_id:i schema_id:i descriptor:y id:i routine_type:i creator create_time:t modification_time:t version:i enabled:b ext:y", func(*planner, func(...any)) {}},
	"settings": {"name value lastUpdated:t valueType", func(p *planner, add func(...any)) {
		for _, name := range slices.Sorted(maps.Keys(p.cat.settings)) {
			if d, err := findSetting(name); err == nil {
				add(name, p.cat.settings[name], p.cat.written[name], d.kind)
			}
		}
	}},
}

// members calls add for each membership by role, then member.
func (p *planner) members(add func(role, member string, admin bool)) {
	for _, role := range slices.Sorted(maps.Keys(p.cat.users)) {
		for _, member := range slices.Sorted(maps.Keys(p.cat.users)) {
			if admin, is := p.cat.users[member].Roles[role]; is {
				add(role, member, admin)
			}
		}
	}
}

// systemListing is a listing made of a system table, for those who may read it.
func (p *planner) systemListing(table, spec string, rows func(add func(...any))) (*relation, error) {
	if err := p.may(nil, "relation", table, "SELECT"); err != nil && table != "comments" {
		return nil, err
	}
	return list(spec, func(add func(...any)) error { rows(add); return nil }), nil
}

func (p *planner) systemTable(n *tree.TableName) (*relation, error) {
	db, name, err := p.qualify(n)
	t, ok := systemTables[name]
	if err != nil || db != "system" {
		return nil, nil
	}
	if !ok {
		return nil, refuse("system.%s", name)
	}
	rel, err := p.systemListing(name, t.spec, func(add func(...any)) { t.rows(p, add) })
	if err != nil {
		return nil, err
	}
	for i := range rel.cols {
		rel.cols[i].table, rel.cols[i].schema, rel.cols[i].db = name, "public", db
	}
	return rel, nil
}

// updateHashes is the one direct write to a system table that is done: UPDATE system.users SET "hashedPassword" = … [WHERE …], with which a
// password gets in without its clear text, in an insecure cluster too. Nil for other updates.
func (p *planner) updateHashes(n *tree.Update) (*relation, error) {
	e := n.Table
	if a, ok := e.(*tree.AliasedTableExpr); ok {
		e = a.Expr
	}
	name, ok := e.(*tree.TableName)
	if !ok {
		return nil, nil
	}
	if db, _, err := p.qualify(name); err != nil || db != "system" {
		return nil, err
	}
	if err := p.may(nil, "relation", string(name.TableName), "UPDATE"); err != nil {
		return nil, err
	}
	users, err := p.systemTable(name)
	if users == nil || err != nil {
		return nil, err
	}
	_, plain := n.Returning.(*tree.NoReturningClause)
	if users.cols[0].table != "users" || len(n.Exprs) != 1 || n.Exprs[0].Tuple || n.Exprs[0].Names[0] != "hashedPassword" || !plain || n.OrderBy != nil || n.Limit != nil {
		return nil, refuse(`writing to system tables, but for UPDATE system.users SET "hashedPassword" = … WHERE …`)
	}
	box := &rowBox{cols: users.cols}
	hash, err := p.require(n.Exprs[0].Expr, box, types.Bytes, "SET")
	if err != nil {
		return nil, err
	}
	var where tree.TypedExpr = tree.DBoolTrue
	if n.Where != nil {
		if where, err = p.require(n.Where.Expr, box, types.Bool, "WHERE"); err != nil {
			return nil, err
		}
	}
	rel := &relation{}
	rel.rows = func() ([]tree.Datums, error) {
		hashes := map[string][]byte{}
		rows, err := users.rows()
		if err != nil {
			return nil, err
		}
		err = p.boxed(box, func() error {
			for _, box.row = range rows {
				if hit, err := where.Eval(p.eval); err != nil {
					return err
				} else if hit != tree.DBoolTrue {
					continue
				}
				d, err := hash.Eval(p.eval)
				if err != nil {
					return err
				}
				hashes[textValue(box.row[0])] = nil
				if b, ok := d.(*tree.DBytes); ok {
					hashes[textValue(box.row[0])] = []byte(*b)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		rel.tag = fmt.Sprintf("UPDATE %d", len(hashes))
		return nil, p.changeInTxn(func(c *catalog) (w []kv.Write, err error) {
			for name, hash := range hashes {
				if old := c.users[name]; old != nil {
					next := *old
					next.Hash = hash
					w = append(w, c.put(keyUser+name, next))
				}
			}
			return w, nil
		})
	}
	return rel, nil
}

// putSetting stores a setting with the time of it, nil to go back to the default.
func (c *catalog) putSetting(name string, value any) []kv.Write {
	if value == nil {
		return []kv.Write{c.put(keySetting+name, nil), c.put(keyWritten+name, nil)}
	}
	return []kv.Write{c.put(keySetting+name, value), c.put(keyWritten+name, time.Now().UTC().Format(time.RFC3339Nano))}
}
