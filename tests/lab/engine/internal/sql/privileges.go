// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/privilege"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"

	"kwdbstandin/internal/kv"
)

// grants are the privileges on one object by their holder, without those that everything has: root's and admin's.
type grants map[string][]string

func init() { privilege.ByName["EXECUTE"] = 10 } // the product's own, which the library's grammar looks up here

func privilegeNames(list privilege.List) (out []string) {
	for name, k := range privilege.ByName {
		if slices.Contains(list, k) {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}

// changed is a holder's privileges after GRANT or REVOKE. Who loses one of ALL keeps the others as single ones.
func changed(have, privs []string, give bool) []string {
	all := slices.Contains(privs, "ALL")
	whole := slices.Contains(have, "ALL")
	switch {
	case give && (all || whole):
		return []string{"ALL"}
	case give:
		have = append(slices.Clone(have), privs...)
		slices.Sort(have)
		return slices.Compact(have)
	case all:
		return nil
	case whole:
		have = slices.Sorted(maps.Keys(privilege.ByName))
		privs = append(slices.Clone(privs), "ALL")
	}
	return slices.DeleteFunc(slices.Clone(have), func(x string) bool { return slices.Contains(privs, x) })
}

// edit is the grants after a change for all grantees.
func (g grants) edit(grantees tree.NameList, privs []string, give bool, id uint64) (grants, error) {
	next := maps.Clone(g)
	if next == nil {
		next = grants{}
	}
	for _, who := range grantees {
		name := string(who)
		if name == "root" || name == "admin" {
			switch {
			case give:
				continue
			case slices.Contains(privs, "ALL"):
				return nil, fmt.Errorf("user %s does not have privileges over system object with ID=%d", name, id)
			}
			return nil, fmt.Errorf("user %s must have exactly ALL privileges on system object with ID=%d", name, id)
		}
		if next[name] = changed(next[name], privs, give); len(next[name]) == 0 {
			delete(next, name)
		}
	}
	return next, nil
}

// show calls add for each holder and privilege in the product's order.
func (g grants) show(super []string, only tree.NameList, add func(who, priv string)) {
	all := grants{"admin": super, "root": super}
	maps.Copy(all, g)
	for _, who := range slices.Sorted(maps.Keys(all)) {
		if len(only) > 0 && !slices.Contains(only, tree.Name(who)) {
			continue
		}
		for _, priv := range all[who] {
			add(who, priv)
		}
	}
}

// super is what root and admin hold on the database.
func (d *database) super() []string {
	if d.Name == "system" {
		return []string{"GRANT", "SELECT"}
	}
	return []string{"ALL"}
}

// grantedTo names the objects on which any of these users holds something.
func (c *catalog) grantedTo(names []string) (on []string) {
	holds := func(g grants) bool {
		return slices.ContainsFunc(names, func(n string) bool { return n == "root" || n == "admin" || len(g[n]) > 0 })
	}
	for _, name := range slices.Sorted(maps.Keys(c.databases)) {
		if holds(c.databases[name].Grants) {
			on = append(on, ident(name))
		}
	}
	for _, t := range slices.SortedFunc(maps.Values(c.tables), func(a, b *tableDesc) int { return int(a.ID) - int(b.ID) }) {
		if holds(t.Grants) {
			on = append(on, ident(t.Database)+".public."+ident(t.Name))
		}
	}
	return on
}

// privileges compiles GRANT, REVOKE and what shows them; nil for others.
func (p *planner) privileges(ast tree.Statement) (*relation, error) {
	switch n := ast.(type) {
	case *tree.Grant:
		return p.grant(n.Targets, n.Grantees, privilegeNames(n.Privileges), true, "GRANT")
	case *tree.Revoke:
		return p.grant(n.Targets, n.Grantees, privilegeNames(n.Privileges), false, "REVOKE")
	case *tree.ShowGrants:
		return p.showGrants(n)
	}
	return nil, nil
}

func (p *planner) grant(targets tree.TargetList, grantees tree.NameList, privs []string, give bool, tag string) (*relation, error) {
	if len(targets.Databases)+len(targets.Tables) == 0 {
		return nil, refuse("%s on anything but databases and tables", tag)
	}
	return effect(tag, func() error {
		return p.change(func(c *catalog) (w []kv.Write, err error) {
			at := *p
			at.cat = c
			for _, g := range grantees {
				if c.users[string(g)] == nil && g != "public" {
					return nil, fmt.Errorf("user or role %s does not exist", g)
				}
			}
			asked := append([]string{"GRANT"}, privs...) // nobody gives what he does not hold
			for _, name := range targets.Databases {
				d, err := c.database(string(name))
				if err != nil {
					return nil, err
				}
				if err := at.mayDatabase(d, asked...); err != nil {
					return nil, err
				}
				for _, priv := range privs {
					if d.Name == "system" && !slices.Contains(d.super(), priv) {
						return nil, pgerror.Newf(pgcode.InsufficientPrivilege, "user %s does not have %s privilege on database system", p.sess.user, priv)
					}
				}
				next := *d
				if next.Grants, err = d.Grants.edit(grantees, privs, give, d.ID); err != nil {
					return nil, err
				}
				w = append(w, c.put(keyDatabase+d.Name, next))
			}
			for _, pattern := range targets.Tables {
				ts, err := at.tables(pattern)
				if err != nil {
					return nil, err
				}
				for _, t := range ts {
					if err := at.mayTable(t, asked...); err != nil {
						return nil, err
					}
					next := t.clone()
					if next.Grants, err = t.Grants.edit(grantees, privs, give, t.ID); err != nil {
						return nil, err
					}
					w = append(w, c.put(tableKey(t.ID), next))
				}
			}
			return w, nil
		})
	}), nil
}

func (p *planner) showGrants(n *tree.ShowGrants) (*relation, error) {
	if n.Targets == nil {
		return nil, refuse("SHOW GRANTS without ON")
	}
	if len(n.Targets.Databases) > 0 {
		return list("database_name schema_name grantee privilege_type", func(add func(...any)) error {
			for _, name := range slices.Sorted(slices.Values(n.Targets.Databases)) {
				d, err := p.cat.schemaOf(string(name))
				if err != nil {
					return err
				}
				for _, schema := range p.schemas() {
					d.Grants.show(d.super(), n.Grantees, func(who, priv string) { add(d.Name, schema, who, priv) })
				}
			}
			return nil
		}), nil
	}
	var ts []*tableDesc
	for _, pattern := range n.Targets.Tables {
		more, err := p.tables(pattern)
		if err != nil {
			return nil, err
		}
		ts = append(ts, more...)
	}
	slices.SortFunc(ts, func(a, b *tableDesc) int { return strings.Compare(a.Database+"\x00"+a.Name, b.Database+"\x00"+b.Name) })
	return list("database_name schema_name table_name grantee privilege_type", func(add func(...any)) error {
		for _, t := range p.visible(slices.Compact(ts)) {
			t.Grants.show([]string{"ALL"}, n.Grantees, func(who, priv string) { add(t.Database, "public", t.Name, who, priv) })
		}
		return nil
	}), nil
}

func (p *planner) schemas() []string {
	return []string{"information_schema", p.internalSchema(), "pg_catalog", "public"}
}

// admin is whether nothing binds the session's user.
func (p *planner) admin() bool {
	u := p.sess.user
	return u == "root" || u == "node" || slices.Contains(p.cat.roles(u), "admin")
}

func (p *planner) adminOnly(action string) error {
	if p.admin() {
		return nil
	}
	return pgerror.Newf(pgcode.InsufficientPrivilege, "only users with the admin role are allowed to %s", action)
}

// mayRead is whether the session's user may read an internal view: most are for admins.
func (p *planner) mayRead(view string) error {
	switch view {
	case "ranges":
		view = "ranges_no_leases" // on which it is built
	case "cluster_settings", "cluster_transactions", "gossip_liveness", "gossip_nodes", "kv_node_status", "kv_store_status", "ranges_no_leases":
	default:
		return nil
	}
	return p.adminOnly("read " + p.internalSchema() + "." + view)
}

// may is whether the session's user holds the privileges, by himself, by a role or as anybody does.
func (p *planner) may(g grants, kind, name string, privs ...string) error {
	if p.admin() {
		return nil
	}
	holders := p.holders()
	for _, priv := range privs {
		if !slices.ContainsFunc(holders, func(h string) bool { return slices.Contains(g[h], priv) || slices.Contains(g[h], "ALL") }) {
			return pgerror.Newf(pgcode.InsufficientPrivilege, "user %s does not have %s privilege on %s %s", p.sess.user, priv, kind, name)
		}
	}
	return nil
}

// sees is whether the session's user holds anything on an object, and so may know of it.
func (p *planner) sees(g grants, kind, name string) error {
	if p.admin() || slices.ContainsFunc(p.holders(), func(h string) bool { return len(g[h]) > 0 }) {
		return nil
	}
	return pgerror.Newf(pgcode.InsufficientPrivilege, "user %s has no privileges on %s %s", p.sess.user, kind, name)
}

func (p *planner) visible(ts []*tableDesc) []*tableDesc {
	return slices.DeleteFunc(ts, func(t *tableDesc) bool { return p.sees(t.Grants, "", "") != nil })
}

// holders are the names under which the session's user may hold a privilege.
func (p *planner) holders() []string { return append(p.cat.roles(p.sess.user), p.sess.user, "public") }

func (p *planner) mayDatabase(d *database, privs ...string) error {
	return p.may(d.Grants, "database", d.Name, privs...)
}
func (p *planner) mayTable(t *tableDesc, privs ...string) error {
	return p.may(t.Grants, "relation", t.Name, privs...)
}

func (p *planner) mayEditUsers() error {
	if p.admin() {
		return nil
	}
	for _, name := range append(p.cat.roles(p.sess.user), p.sess.user) {
		if u := p.cat.users[name]; u != nil {
			if _, ok := u.Options["CREATEROLE"]; ok {
				return nil
			}
		}
	}
	return pgerror.Newf(pgcode.InsufficientPrivilege, "user %s does not have CREATEROLE privilege", p.sess.user)
}

// mayGrantRole wants an admin, or who has the role with the admin option; for the role admin only the latter.
func (p *planner) mayGrantRole(role string) error {
	if role != "admin" && p.admin() {
		return nil
	}
	for _, name := range append(p.cat.roles(p.sess.user), p.sess.user) {
		if u := p.cat.users[name]; u != nil && u.Roles[role] {
			return nil
		}
	}
	return pgerror.Newf(pgcode.InsufficientPrivilege, pick(role == "admin", "%s is not a role admin for role %s", "%s is not a superuser or role admin for role %s"), p.sess.user, role)
}
