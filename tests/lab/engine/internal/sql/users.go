// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
	crdberrors "github.com/cockroachdb/errors"
	"golang.org/x/crypto/bcrypt"

	"kwdbstandin/internal/kv"
)

// saltedPassword is what the product hashes: the password, then by an old mistake the hash of nothing, of which bcrypt sees 72 bytes.
func saltedPassword(password string) []byte {
	b := append([]byte(password), sha256.New().Sum(nil)...)
	return b[:min(len(b), 72)]
}

func hashPassword(password string) ([]byte, error) {
	return bcrypt.GenerateFromPassword(saltedPassword(password), bcrypt.DefaultCost)
}

func passwordMatches(hash []byte, password string) bool {
	return bcrypt.CompareHashAndPassword(hash, saltedPassword(password)) == nil
}

// credentials is what a login must know of a user. It reads the system range, and so waits for a quorum as long as ctx lets it.
// validUntil is zero without an end; root may always log in.
func (s *Server) credentials(ctx context.Context, name string) (hash []byte, found, login bool, validUntil time.Time, err error) {
	cat, err := s.cat.get(ctx, 0)
	if err != nil {
		return nil, false, false, validUntil, err
	}
	u := cat.users[tree.Name(name).Normalize()]
	if u == nil {
		return nil, false, false, validUntil, nil
	}
	if u.Name == "root" {
		return u.Hash, true, true, validUntil, nil
	}
	if until := u.Options["VALID UNTIL"]; until != nil {
		if validUntil, err = time.Parse(timestampLayout+"-07:00", *until); err != nil {
			return nil, true, false, validUntil, err
		}
	}
	_, barred := u.Options["NOLOGIN"]
	return u.Hash, true, !barred, validUntil, nil
}

var usernameRE = regexp.MustCompile(`^[\p{Ll}0-9_][---\p{Ll}0-9_.]*$`)

func username(name string) (string, error) {
	const hint = "Usernames are case insensitive, must start with a letter, " +
		"digit or underscore, may contain letters, digits, dashes, periods, or underscores, and must not exceed 63 characters."
	if name == "" {
		return "", errors.New("no username specified")
	}
	name = tree.Name(name).Normalize()
	switch {
	case !usernameRE.MatchString(name):
		return "", crdberrors.WithHint(pgerror.Newf(pgcode.InvalidName, "username %q invalid", name), hint)
	case len(name) > 63:
		return "", crdberrors.WithHint(pgerror.Newf(pgcode.NameTooLong, "username %q is too long", name), hint)
	case name == "node":
		return "", pgerror.Newf(pgcode.ReservedName, "username %q reserved", name)
	}
	return name, nil
}

// text compiles an expression that may be bound; the result evaluates it, nil for NULL.
func (p *planner) text(e tree.Expr, where string) (func() (*string, error), error) {
	box := &rowBox{}
	t, err := p.require(e, box, types.String, where)
	return func() (out *string, err error) {
		err = p.boxed(box, func() error {
			d, err := t.Eval(p.eval)
			if err == nil && d != tree.DNull {
				out = ptr(textValue(d))
			}
			return err
		})
		return out, err
	}, err
}

func (p *planner) userName(e tree.Expr, where string) (func() (string, error), error) {
	text, err := p.text(e, where)
	return func() (string, error) {
		name, err := text()
		if err != nil {
			return "", err
		}
		return username(*or(name, ptr("")))
	}, err
}

// userOptions compiles the options of CREATE and ALTER; the result evaluates them to what is to be done to the user.
func (p *planner) userOptions(opts tree.KVOptions, where string) (func() (func(*user), error), error) {
	words := map[string]bool{}
	values := map[string]func() (*string, error){}
	for _, o := range opts {
		word := strings.ToUpper(string(o.Key))
		if words[word] {
			return nil, pgerror.Newf(pgcode.Syntax, "redundant role options")
		}
		words[word] = true
		if o.Value != nil {
			var err error
			if values[word], err = p.text(o.Value, where); err != nil {
				return nil, err
			}
		}
	}
	if words["CREATEROLE"] && words["NOCREATEROLE"] || words["LOGIN"] && words["NOLOGIN"] {
		return nil, pgerror.Newf(pgcode.Syntax, "conflicting role options")
	}
	return func() (func(*user), error) {
		var hash []byte
		var until *string
		for word, value := range values {
			text, err := value()
			switch {
			case err != nil:
				return nil, err
			case text == nil:
			case word == "VALID_UNTIL":
				t, err := tree.ParseDTimestampTZ(parseTime{p.txn.at}, *text, time.Microsecond)
				if err != nil {
					return nil, err
				}
				until = ptr(t.Time.UTC().Format(timestampLayout + "-07:00"))
			case *text == "":
				return nil, errors.New("empty passwords are not permitted")
			case p.sess.srv.opt.Insecure:
				return nil, pgerror.Newf(pgcode.InvalidPassword, "setting or updating a password is not supported in insecure mode")
			default:
				if hash, err = hashPassword(*text); err != nil {
					return nil, err
				}
			}
		}
		return func(u *user) {
			u.Options = maps.Clone(u.Options)
			if u.Options == nil {
				u.Options = map[string]*string{}
			}
			for word := range words {
				switch word {
				case "PASSWORD":
					u.Hash = hash
				case "VALID_UNTIL":
					u.Options["VALID UNTIL"] = until
				case "LOGIN", "NOCREATEROLE":
					delete(u.Options, map[string]string{"LOGIN": "NOLOGIN", "NOCREATEROLE": "CREATEROLE"}[word])
				default:
					u.Options[word] = nil
				}
			}
		}, nil
	}, nil
}

// shownOptions is the column of SHOW USERS.
func (u *user) shownOptions() string {
	var out []string
	for _, word := range slices.Sorted(maps.Keys(u.Options)) {
		if v := u.Options[word]; v != nil {
			word += "=" + *v
		}
		out = append(out, word)
	}
	return strings.Join(out, ", ")
}

// users compiles what makes, changes and joins users and roles; nil for other statements.
func (p *planner) users(ast tree.Statement) (*relation, error) {
	switch n := ast.(type) {
	case *tree.CreateRole:
		return p.writeUser(n.Name, n.KVOptions, pick(n.IsRole, "CREATE ROLE", "CREATE USER"), func(c *catalog, name string, set func(*user)) (*user, error) {
			switch {
			case name == "public":
				return nil, pgerror.Newf(pgcode.ReservedName, "role name %q is reserved", name)
			case c.users[name] != nil && n.IfNotExists:
				return nil, nil
			case c.users[name] != nil:
				return nil, pgerror.Newf(pgcode.DuplicateObject, "a role/user named %s already exists", name)
			}
			u := &user{Name: name, IsRole: n.IsRole}
			if n.IsRole {
				u.Options = map[string]*string{"NOLOGIN": nil} // until the options say LOGIN
			}
			set(u)
			return u, nil
		})
	case *tree.AlterRole:
		return p.writeUser(n.Name, n.KVOptions, pick(n.IsRole, "ALTER ROLE", "ALTER USER"), func(c *catalog, name string, set func(*user)) (*user, error) {
			old := c.users[name]
			switch {
			case name == "admin":
				return nil, pgerror.Newf(pgcode.InsufficientPrivilege, "cannot edit admin role")
			case old == nil && n.IfExists:
				return nil, nil
			case old == nil:
				return nil, fmt.Errorf("role/user %s does not exist", name)
			}
			next := *old
			set(&next)
			return &next, nil
		})
	case *tree.DropRole:
		return p.dropUsers(n)
	case *tree.GrantRole:
		return p.member(n.Roles, n.Members, "GRANT", func(c *catalog, u *user, role string) error {
			switch {
			case u.Name == role:
				return pgerror.Newf(pgcode.InvalidGrantOperation, "%s cannot be a member of itself", role)
			case slices.Contains(c.roles(role), u.Name):
				return pgerror.Newf(pgcode.InvalidGrantOperation, "making %s a member of %s would create a cycle", u.Name, role)
			}
			u.Roles[role] = u.Roles[role] || n.AdminOption // a plain GRANT does not take the option back
			return nil
		})
	case *tree.RevokeRole:
		return p.member(n.Roles, n.Members, "REVOKE", func(_ *catalog, u *user, role string) error {
			if role == "admin" && u.Name == "root" {
				return pgerror.Newf(pgcode.ObjectInUse, "role/user root cannot be removed from role admin or lose the ADMIN OPTION")
			}
			if _, is := u.Roles[role]; is && n.AdminOption {
				u.Roles[role] = false
			} else {
				delete(u.Roles, role)
			}
			return nil
		})
	}
	return nil, nil
}

func (p *planner) writeUser(e tree.Expr, opts tree.KVOptions, tag string, fn func(*catalog, string, func(*user)) (*user, error)) (*relation, error) {
	if err := p.mayEditUsers(); err != nil {
		return nil, err
	}
	options, err := p.userOptions(opts, tag)
	if err != nil {
		return nil, err
	}
	nameOf, err := p.userName(e, tag)
	if err != nil {
		return nil, err
	}
	return effect(tag, func() error {
		name, err := nameOf()
		if err != nil {
			return err
		}
		set, err := options()
		if err != nil {
			return err
		}
		return p.changeInTxn(func(c *catalog) ([]kv.Write, error) {
			u, err := fn(c, name, set)
			if u == nil || err != nil {
				return nil, err
			}
			return []kv.Write{c.put(keyUser+name, u)}, nil
		})
	}), nil
}

func (p *planner) dropUsers(n *tree.DropRole) (*relation, error) {
	if err := p.mayEditUsers(); err != nil {
		return nil, err
	}
	tag := pick(n.IsRole, "DROP ROLE", "DROP USER")
	var names []func() (string, error)
	for _, e := range n.Names {
		name, err := p.userName(e, tag)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	rel := &relation{tag: tag}
	rel.rows = func() ([]tree.Datums, error) {
		var gone []string
		for _, nameOf := range names {
			name, err := nameOf()
			if err != nil {
				return nil, err
			}
			gone = append(gone, name)
		}
		count := 0
		err := p.changeInTxn(func(c *catalog) (w []kv.Write, err error) {
			if on := c.grantedTo(gone); len(on) > 0 {
				s := pick(len(gone) == 1, "", "s")
				return nil, pgerror.Newf(pgcode.Grouping, "cannot drop role%s/user%s %s: grants still exist on %s", s, s, strings.Join(gone, ", "), strings.Join(on, ", "))
			}
			count = 0
			for _, name := range slices.Compact(slices.Sorted(slices.Values(gone))) {
				switch {
				case c.users[name] != nil:
					w = append(w, c.put(keyUser+name, nil))
					count++
				case !n.IfExists:
					return nil, fmt.Errorf("role/user %s does not exist", name)
				}
			}
			for _, u := range c.users {
				if next := u.without(gone); next != nil && !slices.Contains(gone, u.Name) {
					w = append(w, c.put(keyUser+u.Name, next))
				}
			}
			return w, nil
		})
		if !n.IsRole {
			rel.tag = fmt.Sprintf("%s %d", tag, count)
		}
		return nil, err
	}
	return rel, nil
}

// without is the user after these roles are gone, nil if he was in none.
func (u *user) without(roles []string) *user {
	next := *u
	next.Roles = maps.Clone(u.Roles)
	maps.DeleteFunc(next.Roles, func(role string, _ bool) bool { return slices.Contains(roles, role) })
	if len(next.Roles) == len(u.Roles) {
		return nil
	}
	return &next
}

// member compiles GRANT and REVOKE of roles; fn edits one membership.
func (p *planner) member(roles, members tree.NameList, tag string, fn func(*catalog, *user, string) error) (*relation, error) {
	for _, r := range roles {
		if err := p.mayGrantRole(string(r)); err != nil {
			return nil, err
		}
	}
	for _, name := range append(slices.Clone(roles), members...) {
		if p.cat.users[string(name)] == nil {
			return nil, pgerror.Newf(pgcode.UndefinedObject, "role/user %s does not exist", name)
		}
	}
	return effect(tag, func() error {
		return p.changeInTxn(func(c *catalog) (w []kv.Write, err error) {
			for _, m := range members {
				old := c.users[string(m)]
				if old == nil {
					return nil, pgerror.Newf(pgcode.UndefinedObject, "role/user %s does not exist", m)
				}
				next := *old
				if next.Roles = maps.Clone(old.Roles); next.Roles == nil {
					next.Roles = map[string]bool{}
				}
				for _, r := range roles {
					if err := fn(c, &next, string(r)); err != nil {
						return nil, err
					}
				}
				if !maps.Equal(next.Roles, old.Roles) {
					w = append(w, c.put(keyUser+next.Name, next))
				}
			}
			return w, nil
		})
	}), nil
}

// roles are all that a user is a member of, directly or not.
func (c *catalog) roles(name string) (out []string) {
	queue := []string{name}
	for len(queue) > 0 {
		u := c.users[queue[0]]
		queue = queue[1:]
		if u == nil {
			continue
		}
		for r := range u.Roles {
			if !slices.Contains(out, r) {
				out, queue = append(out, r), append(queue, r)
			}
		}
	}
	return out
}
