// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/lex"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"

	"kwdbstandin/internal/kv"
)

func ptr[T any](v T) *T { return &v }

const (
	defaultMin = int64(134217728)
	defaultMax = int64(536870912)
)

// bornZones are the configurations of a new cluster (recordings/insecure.txt), in the order in which they are listed.
var bornZones = []struct {
	id     int
	target string
	zone   zone
}{
	{0, "RANGE default", born(90000, 3)},
	{1, "DATABASE system", born(90000, 5)},
	{16, "RANGE meta", born(3600, 5)},
	{17, "RANGE system", born(90000, 5)},
	{22, "RANGE liveness", born(600, 5)},
	{25, "TABLE system.public.replication_constraint_stats", zone{GCTTL: ptr(600), Constraints: &constraints{}, Preferences: ptr("[]")}},
	{27, "TABLE system.public.replication_stats", zone{GCTTL: ptr(600), Constraints: &constraints{}, Preferences: ptr("[]")}},
}

func born(ttl, replicas int) zone {
	return zone{MinBytes: ptr(defaultMin), MaxBytes: ptr(defaultMax), GCTTL: &ttl, Replicas: &replicas, Constraints: &constraints{}, Preferences: ptr("[]")}
}

func (c *catalog) zone(target string) (zone, bool) {
	if z, ok := c.zones[target]; ok {
		return z, !z.Discarded
	}
	for _, b := range bornZones {
		if b.target == target {
			if c.alone && b.zone.Replicas != nil {
				b.zone.Replicas = ptr(1) // set at the first boot of start-single-node (recordings/queries.txt)
			}
			return b.zone, true
		}
	}
	return zone{}, false
}

// placement is how many replicas a range of the first of these targets should have, and where.
func (c *catalog) placement(targets ...string) (wanted int, all []kv.Constraint) {
	z, _ := c.effective(targets...)
	wanted = 3
	if z.Replicas != nil {
		wanted = *z.Replicas
	}
	if z.Constraints != nil {
		all = *z.Constraints
	}
	return wanted, all
}

// effective fills a zone from its parents, as SHOW ZONE CONFIGURATION prints it.
func (c *catalog) effective(targets ...string) (zone, string) {
	var z zone
	shown := ""
	for _, t := range targets {
		own, ok := c.zone(t)
		if !ok {
			continue
		}
		if shown == "" {
			shown = t
		}
		z = z.over(own)
	}
	return z, shown
}

// over fills what z leaves open from its parent.
func (z zone) over(parent zone) zone {
	return zone{MinBytes: or(z.MinBytes, parent.MinBytes), MaxBytes: or(z.MaxBytes, parent.MaxBytes), GCTTL: or(z.GCTTL, parent.GCTTL),
		Replicas: or(z.Replicas, parent.Replicas), Constraints: or(z.Constraints, parent.Constraints), Preferences: or(z.Preferences, parent.Preferences)}
}

func or[T any](a, b *T) *T {
	if a != nil {
		return a
	}
	return b
}

func (z zone) sql(target string) string {
	var parts []string
	add := func(format string, v any) { parts = append(parts, "\t"+fmt.Sprintf(format, v)) }
	if z.MinBytes != nil {
		add("range_min_bytes = %d", *z.MinBytes)
	}
	if z.MaxBytes != nil {
		add("range_max_bytes = %d", *z.MaxBytes)
	}
	if z.GCTTL != nil {
		add("gc.ttlseconds = %d", *z.GCTTL)
	}
	if z.Replicas != nil {
		add("num_replicas = %d", *z.Replicas)
	}
	if d := z.tsMerge(target); d > 0 {
		add("ts_merge.days = %s", d)
	}
	if z.Constraints != nil {
		add("constraints = %s", lex.EscapeSQLString(z.Constraints.flow()))
	}
	if z.Preferences != nil {
		add("lease_preferences = '%s'", *z.Preferences)
	}
	return "ALTER " + shownTarget(target) + " CONFIGURE ZONE USING\n" + strings.Join(parts, ",\n")
}

// shownTarget quotes the names in a target where the product does.
func shownTarget(target string) string {
	kind, name, _ := strings.Cut(target, " ")
	if db, table, ok := strings.Cut(name, ".public."); ok && kind == "TABLE" {
		return "TABLE " + ident(db) + ".public." + ident(table)
	}
	return kind + " " + pick(kind == "RANGE", name, ident(name))
}

// tsMerge is the one option of the time series engine; only the default zone has it.
func (z zone) tsMerge(target string) time.Duration {
	if z.Merge != nil {
		return *z.Merge
	}
	if target == "RANGE default" {
		return 240 * time.Hour
	}
	return 0
}

// yaml has null for what is inherited, but an empty list for constraints.
func (z zone) yaml() string {
	gc := " null"
	if z.GCTTL != nil {
		gc = fmt.Sprintf("\n  ttlseconds: %d", *z.GCTTL)
	}
	return fmt.Sprintf("range_min_bytes: %s\nrange_max_bytes: %s\ngc:%s\nnum_replicas: %s\nconstraints: %s\nlease_preferences: []\n",
		orNull(z.MinBytes), orNull(z.MaxBytes), gc, orNull(z.Replicas), or(z.Constraints, &constraints{}).flow())
}

func orNull[T any](v *T) string {
	if v == nil {
		return "null"
	}
	return fmt.Sprint(*v)
}

type shownZone struct {
	id     uint64
	target string
	zone   zone
}

// listed is every configuration that exists.
func (c *catalog) listed() []shownZone {
	var out []shownZone
	seen := map[string]bool{}
	for _, b := range bornZones {
		if z, ok := c.zone(b.target); ok {
			out = append(out, shownZone{uint64(b.id), b.target, z})
		}
		seen[b.target] = true
	}
	var rest []shownZone
	for target, z := range c.zones {
		if seen[target] {
			continue
		}
		s := shownZone{target: target, zone: z}
		kind, name, _ := strings.Cut(target, " ")
		for _, t := range c.tables {
			if kind == "TABLE" && t.full() == name {
				s.id = t.ID
			}
		}
		if d := c.databases[name]; kind == "DATABASE" && d != nil {
			s.id = d.ID
		}
		rest = append(rest, s)
	}
	slices.SortFunc(rest, func(a, b shownZone) int { return int(a.id) - int(b.id) })
	return append(out, rest...)
}

// zoneChain is a specifier's target followed by its parents.
func (p *planner) zoneChain(z *tree.ZoneSpecifier) ([]string, error) {
	switch {
	case z.NamedZone != "":
		name := string(z.NamedZone)
		if !slices.Contains([]string{"default", "meta", "system", "liveness", "timeseries"}, name) {
			return nil, fmt.Errorf("%q is not a built-in zone", name)
		}
		return []string{"RANGE " + name, "RANGE default"}, nil
	case z.Database != "":
		if _, err := p.cat.database(string(z.Database)); err != nil {
			return nil, err
		}
		return []string{"DATABASE " + string(z.Database), "RANGE default"}, nil
	case z.TargetsIndex() || z.TargetsPartition():
		return nil, refuse("zone configurations of indexes and partitions")
	}
	tn := z.TableOrIndex.Table
	db, name, err := p.qualify(&tn)
	if err != nil {
		return nil, err
	}
	target := "TABLE " + db + ".public." + name
	if !isBorn(target) {
		t, err := p.lookup(&tn)
		if err != nil {
			return nil, err
		}
		target = "TABLE " + t.full()
	}
	return []string{target, "DATABASE " + db, "RANGE default"}, nil
}

// configureZone stores a configuration and tells the ranges it reaches how many replicas they should have.
func (p *planner) configureZone(n *tree.SetZoneConfig) (*relation, error) {
	chain, err := p.zoneChain(&n.ZoneSpecifier)
	if err != nil {
		return nil, err
	}
	if !p.admin() {
		return nil, refuse("zones that others than admins configure")
	}
	if n.AllIndexes {
		return nil, refuse("zone configurations of indexes and partitions")
	}
	discard := n.YAMLConfig == tree.DNull
	if discard && chain[0] == "RANGE default" {
		return nil, pgerror.Newf(pgcode.CheckViolation, "cannot remove default zone")
	}
	var edits []func(own *zone, parent zone) error
	box := &rowBox{}
	value := func(e tree.Expr, want *types.T, where string, set func(*zone, tree.Datum) error) error {
		t, err := p.require(e, box, want, where)
		edits = append(edits, func(own *zone, _ zone) error {
			return p.boxed(box, func() error {
				d, err := t.Eval(p.eval)
				if err == nil && d == tree.DNull {
					err = pgerror.Newf(pgcode.InvalidParameterValue, "unsupported NULL value for %q", where)
				}
				if err != nil {
					return err
				}
				return set(own, d)
			})
		})
		return err
	}
	if n.YAMLConfig != nil && !discard {
		err := value(n.YAMLConfig, types.String, "configure zone", func(own *zone, d tree.Datum) error {
			if err := own.read(textValue(d)); codeOf(err) == pgcode.FeatureNotSupported {
				return err
			} else if err != nil {
				return pgerror.Newf(pgcode.CheckViolation, "could not parse zone config: %v", err)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	seen := map[string]bool{}
	for _, o := range n.Options {
		key := string(o.Key)
		set, ok := zoneOptions[key]
		switch {
		case key == "lease_preferences" || key == "constraints":
			return nil, pgerror.Newf(pgcode.FeatureNotSupported, "set zone config constraints and lease_preferences is not supported")
		case !ok:
			return nil, pgerror.Newf(pgcode.InvalidParameterValue, "unsupported zone config parameter: %q", key)
		case seen[key]:
			return nil, pgerror.Newf(pgcode.InvalidParameterValue, "duplicate zone config parameter: %q", key)
		case o.Value == nil:
			edits = append(edits, func(own *zone, parent zone) error { set.inherit(own, parent); return nil })
		default:
			err = value(o.Value, set.typ, key, set.write)
		}
		if seen[key] = true; err != nil {
			return nil, err
		}
	}
	rel := &relation{tag: "CONFIGURE ZONE 1"}
	rel.rows = func() ([]tree.Datums, error) {
		err := p.changeInTxn(func(c *catalog) ([]kv.Write, error) {
			next, there := c.zone(chain[0])
			if discard {
				if rel.tag = "CONFIGURE ZONE 1"; !there {
					rel.tag = "CONFIGURE ZONE 0"
					return nil, nil
				}
				if isBorn(chain[0]) {
					return []kv.Write{c.put(keyZone+chain[0], zone{Discarded: true})}, nil
				}
				return []kv.Write{c.put(keyZone+chain[0], nil)}, nil
			}
			if n.SetDefault || !there {
				next = zone{}
			}
			if n.SetDefault && chain[0] == "RANGE default" {
				next = bornZones[0].zone
			}
			parent, _ := c.effective(chain[1:]...)
			for _, edit := range edits {
				if err := edit(&next, parent); err != nil {
					return nil, err
				}
			}
			if err := p.validate(next, next.over(parent)); err != nil {
				return nil, err
			}
			return []kv.Write{c.put(keyZone+chain[0], next)}, nil
		})
		if err != nil {
			return nil, err
		}
		return nil, p.sess.srv.applyZones(p.ctx)
	}
	return rel, nil
}

func isBorn(target string) bool {
	for _, b := range bornZones {
		if b.target == target {
			return true
		}
	}
	return false
}

// zoneOption is one field of CONFIGURE ZONE USING: written, or copied from the parent as a value of its own.
type zoneOption struct {
	typ     *types.T
	write   func(*zone, tree.Datum) error
	inherit func(own *zone, parent zone)
}

func number[T int | int64](field func(*zone) **T) zoneOption {
	return zoneOption{types.Int, func(z *zone, d tree.Datum) error { *field(z) = ptr(T(*d.(*tree.DInt))); return nil },
		func(own *zone, parent zone) { *field(own) = *field(&parent) }}
}

var zoneOptions = map[string]zoneOption{
	"num_replicas":    number(func(z *zone) **int { return &z.Replicas }),
	"range_min_bytes": number(func(z *zone) **int64 { return &z.MinBytes }),
	"range_max_bytes": number(func(z *zone) **int64 { return &z.MaxBytes }),
	"gc.ttlseconds":   number(func(z *zone) **int { return &z.GCTTL }),
	"ts_merge.days": {types.Interval, func(z *zone, d tree.Datum) error {
		z.Merge = ptr(time.Duration(d.(*tree.DInterval).AsFloat64() * float64(time.Second)))
		return nil
	}, func(own *zone, parent zone) { own.Merge = parent.Merge }},
}
