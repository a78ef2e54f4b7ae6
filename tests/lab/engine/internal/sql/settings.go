// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgcode"
	"github.com/auxten/postgresql-parser/pkg/sql/pgwire/pgerror"
	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/sql/types"
	"github.com/auxten/postgresql-parser/pkg/util/humanizeutil"

	"kwdbstandin/internal/build"
	"kwdbstandin/internal/kv"
)

const serverVersion = "9.5.0"

// clusterSetting kinds as the product shows them: d duration, z bytes, b bool, i int, s string, e choice, m version.
type clusterSetting struct{ name, kind, value, about string }

// clusterSettings are those that operations read or write (recordings/catalogue.txt has their defaults); any other is unknown here.
var clusterSettings = []clusterSetting{
	{"capacity.stats.period", "i", "60", "period of computing capacity, the valid value is [1, 10000], default value is 60 (seconds)"},
	{"cluster.organization", "s", "", "organization name"},
	{"cluster.preserve_downgrade_option", "s", "", "disable (automatic or manual) cluster version upgrade from the specified version until reset"},
	{"cluster.secret", "s", "", "cluster specific secret"},
	{readOnlySetting, "b", "false", "the read-only mode"},
	{"diagnostics.reporting.enabled", "b", "false", "enable reporting diagnostic metrics"},
	{"kv.allocator.ts_consider_rebalance.enabled", "b", "true", "if set to true, ts range will be rebalanced background"},
	{"kv.allocator.ts_store_dead_rebalance.enabled", "b", "true", "if set to true, when the store dead, ts range will be rebalanced background"},
	{"kv.kvserver.ts_split_interval", "i", "10", "the interval of range splitting"},
	{"kv.rangefeed.enabled", "b", "true", "if set, rangefeed registration is enabled"},
	{"kv.snapshot_rebalance.max_rate", "z", "16 MiB", "the rate limit (bytes/sec) to use for rebalance and upreplication snapshots"},
	{"kv.snapshot_recovery.max_rate", "z", "16 MiB", "the rate limit (bytes/sec) to use for recovery snapshots"},
	{"lab.decommission.stuck", "b", "false", "fault of this stand-in: no decommission makes progress"},
	{"lab.entries_behind", "i", "0", "fault of this stand-in: each store reports that its followers lack so many Raft entries"},
	{"lab.failing_receivers", "s", "", "fault of this stand-in: node, …; these nodes cannot write the rows of a time series that they receive"},
	{"lab.range_size", "i", "0", "fault of this stand-in: each range of a table is reported with so many bytes more"},
	{"lab.replica_away", "s", "", "fault of this stand-in: range:node, …; that node's replica stays away and none takes its place"},
	{"lab.replica_move_interval", "d", "2.5s", "fault of this stand-in: pause between two moves of one leader"},
	{labJob, "s", "", "fault of this stand-in: a job of this type is running, e.g. SCHEMA CHANGE"},
	{"server.host_based_authentication.configuration", "s", "", "host-based authentication configuration to use during connection authentication"},
	{"server.rest.timeout", "i", "60", "time out for restful api(in minutes)"},
	{"server.shutdown.drain_wait", "d", "0s", "the amount of time a server waits in an unready state before proceeding with the rest of the shutdown process"},
	{"server.shutdown.lease_transfer_wait", "d", "5s", "the amount of time a server waits to transfer range leases before proceeding with the rest of the shutdown process"},
	{"server.shutdown.query_wait", "d", "10s", "the server will wait for at least this amount of time for active queries to finish"},
	{"server.sql_connections.max_limit", "i", "200", "the maximum number of SQL connections"},
	{"server.time_until_store_dead", "d", "30m0s", "the time after which if there is no new gossiped information about a store, it is considered dead"},
	{"server.user_login.timeout", "d", "10s", "timeout after which client authentication times out if some system range is unavailable (0 = no timeout)"},
	{"server.web_session_timeout", "d", "168h0m0s", "the duration that a newly created web session will be valid"},
	{"sql.auto_limit.quantity", "i", "0", "quantity of autolimit"},
	{"sql.stats.automatic_collection.enabled", "b", "true", "automatic statistics collection mode"},
	{isolationSetting, "e", "serializable", "default cluster transactions isolation"},
	{"ts.force_sync_file.enabled", "b", "false", "force to sync data files of time series"},
	{"ts.raft_log.sync_period", "d", "0s", "the period of syncing the raft log of time series ranges"},
	{"ts.wal.checkpoint_interval", "d", "1m0s", "time between two checkpoints of time series"},
	{"ts.wal.wal_level", "i", "2", "ts WAL level, default 2(flush)"},
	{"version", "m", "", "set the active cluster version in the format '<major>.<minor>'"},
}

const readOnlySetting = "default_transaction_read_only.enabled"

// sealed tells whether the cluster refuses this session's writes, as the product does in conn_executor_exec.go.
func (p *planner) sealed() bool {
	return p.cat.settings[readOnlySetting] == "true" && !strings.HasPrefix(p.sess.vars["application_name"], "$ internal")
}

const isolationSetting = "sql.txn.cluster_transaction_isolation"

// committed tells whether the session's transactions are READ COMMITTED. They cannot read the past.
func (s *session) committed() bool {
	own, ok := s.vars["default_transaction_isolation"]
	return strings.EqualFold(pick(ok, own, s.srv.Setting(isolationSetting)), "READ COMMITTED")
}

func findSetting(name string) (*clusterSetting, error) {
	i := slices.IndexFunc(clusterSettings, func(c clusterSetting) bool { return c.name == strings.ToLower(name) })
	if i < 0 {
		return nil, pgerror.Newf(pgcode.Uncategorized, "unknown cluster setting '%s'", name)
	}
	return &clusterSettings[i], nil
}

// settingTypes are what SET takes for each kind; a size is a text.
var settingTypes = map[string]*types.T{"b": types.Bool, "d": types.Interval, "e": types.String, "i": types.Int, "s": types.String, "m": types.String, "z": types.String}

// setting is the text that is shown, which is not always the stored one: sizes are rounded.
func (c *catalog) setting(d *clusterSetting) string {
	v, ok := c.settings[d.name]
	if !ok {
		return d.value
	}
	return d.shown(v)
}

func (d *clusterSetting) shown(stored string) string {
	if n, err := humanizeutil.ParseBytes(stored); d.kind == "z" && err == nil {
		return humanizeutil.IBytes(n)
	}
	return stored
}

// Setting is a cluster setting's canonical text as this node knows it (at most one second old while a quorum answers), for the node's own
// use, e.g. server.shutdown.drain_wait.
func (s *Server) Setting(name string) string {
	d, err := findSetting(name)
	if err != nil {
		return ""
	}
	s.cat.mu.Lock()
	defer s.cat.mu.Unlock()
	if s.cat.cur == nil {
		return d.value
	}
	return s.cat.cur.setting(d)
}

// canonical checks a new value and returns the text that is stored; the refusals are the product's.
func (p *planner) canonical(d *clusterSetting, v tree.Datum) (string, error) {
	bad := func(format string, args ...any) (string, error) {
		return "", pgerror.Newf(pgcode.Uncategorized, format, args...)
	}
	if v == tree.DNull {
		return bad("cannot use unknown tree.dNull value for %s setting", map[string]string{"b": "bool", "d": "duration", "i": "int", "z": "byte size"}[d.kind])
	}
	text := textValue(v)
	switch d.kind {
	case "b":
		return v.String(), nil
	case "i":
		n := int64(*v.(*tree.DInt))
		if d.name == "server.sql_connections.max_limit" && (n < 4 || n > 50000) {
			return bad("cannot set %s to a value out of [4, 50000]: %d", d.name, n)
		}
	case "d":
		iv := v.(*tree.DInterval).Duration
		if iv.Months > 0 || iv.Days > 0 {
			return bad("cannot use day or month specifiers: %s", v)
		}
		dur := time.Duration(iv.Nanos())
		if d.name == "server.time_until_store_dead" && dur < 75*time.Second {
			return bad("cannot set %s to less than 1m15s: %s", d.name, dur)
		}
		if dur < 0 {
			return bad("cannot set %s to a negative duration: %s", d.name, dur)
		}
		return dur.String(), nil
	case "z":
		n, err := humanizeutil.ParseBytes(text)
		switch {
		case err != nil:
			return bad("%v", err)
		case n < 1:
			return bad("%d is not positive", n)
		}
		return strconv.FormatInt(n, 10), nil
	case "m":
		return p.newVersion(text)
	}
	if d.name == hbaSetting {
		return text, checkHBA(text)
	}
	if d.name == "cluster.preserve_downgrade_option" && text != "" {
		if active := p.cat.settings["version"]; text != active {
			return "", pgerror.Newf(pgcode.Uncategorized, "cannot set cluster.preserve_downgrade_option to %s (cluster version is %s)", text, active)
		}
	}
	return text, nil
}

func (p *planner) newVersion(want string) (string, error) {
	active, exec := p.cat.settings["version"], p.sess.srv.opt.Version
	switch {
	case build.VersionLess(want, active):
		return "", pgerror.Newf(pgcode.Uncategorized, "versions cannot be downgraded (attempting to downgrade from %s to %s)", active, want)
	case build.VersionLess(exec, want):
		return "", pgerror.Newf(pgcode.Uncategorized, "cannot upgrade to %s: node running %s", want, exec)
	}
	nodes, err := p.sess.srv.store.Nodes(p.ctx)
	if err != nil {
		return "", err
	}
	for _, n := range nodes {
		if n.InGossip && !n.Decommissioning && n.ServerVersion != "" && build.VersionLess(n.ServerVersion, want) {
			return "", pgerror.Newf(pgcode.Uncategorized, "cannot upgrade to %s: node %d is running %s", want, n.ID, n.ServerVersion)
		}
	}
	return want, nil
}

// session variables that are kept and shown but steer nothing here
var plainVars = map[string]string{
	"application_name": "", "bytea_output": "hex", "client_encoding": "UTF8", "client_min_messages": "notice", "datestyle": "ISO, MDY", "default_int_size": "8",
	"default_tablespace": "", "default_transaction_isolation": "serializable", "distsql": "auto", "experimental_enable_temp_tables": "off", "extra_float_digits": "0",
	"idle_in_transaction_session_timeout": "0", "intervalstyle": "postgres", "lock_timeout": "0", "row_security": "off", "search_path": "public",
	"sql_safe_updates": "false", "standard_conforming_strings": "on", "synchronize_seqscans": "on", "tracing": "off", "transaction_isolation": "serializable",
	"transaction_priority": "normal", "tsinsert_direct": "on",
}

func (s *session) setVar(name, value string) error {
	switch name {
	case "database":
		s.database = value
	case "statement_timeout":
		if ms, err := strconv.ParseInt(value, 10, 64); err == nil {
			s.timeout = time.Duration(ms) * time.Millisecond
		} else if iv, err := tree.ParseDInterval(value); err == nil {
			s.timeout = time.Duration(iv.Duration.Nanos()) + time.Duration(iv.Duration.Days)*24*time.Hour
		} else {
			return pgerror.Newf(pgcode.InvalidParameterValue, "invalid value for parameter %q: %q", name, value)
		}
		if s.timeout < 0 {
			s.timeout = 0
			return pgerror.Newf(pgcode.InvalidParameterValue, "cannot set statement_timeout to a negative duration")
		}
	case "default_transaction_read_only", "transaction_read_only":
		b, err := tree.ParseDBool(value)
		if err != nil {
			return pgerror.Newf(pgcode.InvalidParameterValue, "parameter %q requires a Boolean value", name)
		}
		if name == "transaction_read_only" {
			if s.txn != nil {
				s.txn.readOnly = bool(*b)
			}
			return nil
		}
		s.readOnly = bool(*b)
	case "timezone":
		if strings.EqualFold(value, "default") {
			value = "UTC"
		}
		loc, err := time.LoadLocation(value)
		if err != nil {
			return pgerror.Newf(pgcode.InvalidParameterValue, "cannot find time zone %q", value)
		}
		s.data.DataConversion.Location = loc
	case "client_encoding":
		if v := strings.ToUpper(strings.NewReplacer("-", "", "_", "").Replace(strings.Trim(value, "'"))); v != "UTF8" && v != "UNICODE" {
			return refuse("client encoding %s", value)
		}
	case "experimental_enable_hash_sharded_indexes":
		return refuse("hash-sharded indexes")
	case "search_path":
		if value != "public" {
			return refuse("search_path other than public")
		}
	case "server_version", "server_version_num", "node_id", "session_id", "transaction_status", "session_user", "is_superuser", "integer_datetimes", "server_encoding", "max_index_keys":
		return pgerror.Newf(pgcode.CantChangeRuntimeParam, "parameter %q cannot be changed", name)
	default:
		if _, ok := plainVars[name]; !ok {
			return pgerror.Newf(pgcode.UndefinedObject, "unrecognized configuration parameter %q", name)
		}
		s.vars[name] = value
		if digits, err := strconv.Atoi(value); err == nil && name == "extra_float_digits" {
			s.data.DataConversion.ExtraFloatDigits = digits
		}
	}
	return nil
}

func onOff(b bool) string { return pick(b, "on", "off") }

func (s *session) getVar(name string) (string, error) {
	switch name {
	case "database":
		return s.database, nil
	case "statement_timeout":
		return strconv.FormatInt(s.timeout.Milliseconds(), 10), nil
	case "default_transaction_read_only":
		return onOff(s.readOnly), nil
	case "transaction_read_only":
		return onOff(s.txn != nil && s.txn.readOnly || s.txn == nil && s.readOnly), nil
	case "timezone":
		return s.data.DataConversion.Location.String(), nil
	case "server_version":
		return serverVersion, nil
	case "server_version_num":
		return "90500", nil
	case "server_encoding":
		return "UTF8", nil
	case "integer_datetimes", "is_superuser":
		return "on", nil
	case "max_index_keys":
		return "32", nil
	case "node_id":
		return strconv.Itoa(s.nodeID()), nil
	case "session_id":
		return fmt.Sprintf("%08x%08x%016x", s.secret, s.pid, s.nodeID()), nil
	case "session_user":
		return s.user, nil
	case "transaction_status":
		switch {
		case s.txn == nil:
			return "NoTxn", nil
		case s.txn.failed:
			return "Aborted", nil
		}
		return "Open", nil
	}
	if v, ok := s.vars[name]; ok {
		return v, nil
	}
	if v, ok := plainVars[name]; ok {
		return v, nil
	}
	return "", pgerror.Newf(pgcode.UndefinedObject, "unrecognized configuration parameter %q", name)
}

// settings compiles SET, RESET, SHOW of variables and cluster settings; nil for others.
func (p *planner) settings(ast tree.Statement) (*relation, error) {
	switch n := ast.(type) {
	case *tree.SetVar:
		name := strings.ToLower(n.Name)
		var words []string
		for _, e := range n.Values {
			if _, ok := e.(tree.DefaultVal); ok {
				v := map[string]string{"database": "defaultdb", "statement_timeout": "0", "default_transaction_read_only": "off", "timezone": "UTC"}[name]
				words = append(words, pick(v != "", v, plainVars[name]))
				continue
			}
			if u, ok := e.(*tree.UnresolvedName); ok { // SET x = y: the word itself
				words = append(words, u.Parts[0])
				continue
			}
			d, err := p.constant(e, types.String)
			if err != nil {
				return nil, err
			}
			words = append(words, strings.Trim(textValue(d), "'"))
		}
		value := strings.Join(words, ", ")
		if name == "database" {
			if _, err := p.cat.database(value); err != nil && value != "" {
				return nil, err
			}
		}
		for short, long := range map[string]string{"t": "on", "f": "off"} {
			if value == short {
				value = long
			}
		}
		return effect("SET", func() error { return p.sess.setVar(name, value) }), nil
	case *tree.ShowVar:
		name := strings.ToLower(n.Name)
		if _, err := p.sess.getVar(name); err != nil {
			return nil, err
		}
		rel := listing([][2]string{{name, "s"}}, func() ([]tree.Datums, error) {
			v, err := p.sess.getVar(name)
			return []tree.Datums{{tree.NewDString(v)}}, err
		})
		return rel, nil
	case *tree.SetClusterSetting:
		return p.setCluster(n)
	case *tree.ShowClusterSetting:
		if err := p.adminOnly("SHOW CLUSTER SETTING"); err != nil {
			return nil, err
		}
		d, err := findSetting(n.Name)
		if err != nil {
			return nil, fmt.Errorf("unknown setting: %q", n.Name)
		}
		kind := map[string]string{"b": "b", "i": "i", "d": "v"}[d.kind]
		rel := listing([][2]string{{d.name, pick(kind != "", kind, "s")}}, nil)
		rel.rows = func() ([]tree.Datums, error) {
			text := p.cat.setting(d)
			switch d.kind {
			case "b":
				return []tree.Datums{{tree.MakeDBool(text == "true")}}, nil
			case "i":
				n, err := tree.ParseDInt(text)
				return []tree.Datums{{n}}, err
			case "d":
				iv, err := tree.ParseDInterval(text)
				return []tree.Datums{{iv}}, err
			}
			return []tree.Datums{{tree.NewDString(text)}}, nil
		}
		return rel, nil
	case *tree.ShowClusterSettingList:
		if err := p.adminOnly("SHOW CLUSTER SETTINGS"); err != nil {
			return nil, err
		}
		return p.clusterSettings(columns("variable value setting_type public:b description"), n.All), nil
	}
	return nil, nil
}

// clusterSettings lists them as SHOW and the internal view do; `version` has its own place and is left out, as in the product.
func (p *planner) clusterSettings(columns [][2]string, all bool) *relation {
	return listing(columns, func() (out []tree.Datums, err error) {
		for i := range clusterSettings {
			d := &clusterSettings[i]
			public := !strings.HasPrefix(d.name, "lab.")
			if d.kind == "m" || !public && !all {
				continue
			}
			out = append(out, tree.Datums{tree.NewDString(d.name), tree.NewDString(p.cat.setting(d)), tree.NewDString(d.kind), datum(public), tree.NewDString(d.about)})
		}
		return out, nil
	})
}

// explainSetting checks the type of the value, as the product does, and stores nothing.
func (p *planner) explainSetting(n *tree.SetClusterSetting) (*relation, error) {
	if _, err := p.setCluster(n); err != nil {
		return nil, err
	}
	return list("tree field description", func(add func(...any)) error { add("set cluster setting", "", ""); return nil }), nil
}

func (p *planner) setCluster(n *tree.SetClusterSetting) (*relation, error) {
	if err := p.adminOnly("SET CLUSTER SETTING"); err != nil {
		return nil, err
	}
	d, err := findSetting(n.Name)
	if err != nil {
		return nil, err
	}
	_, reset := n.Value.(tree.DefaultVal)
	if reset = reset || n.Value == nil; reset && d.kind == "m" {
		return nil, pgerror.Newf(pgcode.Uncategorized, "cannot RESET this cluster setting")
	}
	box := &rowBox{}
	var value tree.TypedExpr
	if !reset {
		e := n.Value
		if u, ok := e.(*tree.UnresolvedName); ok {
			e = tree.NewStrVal(u.Parts[0])
		}
		if value, err = p.require(e, box, settingTypes[d.kind], "SET CLUSTER SETTING "+d.name); err != nil {
			return nil, err
		}
	}
	return effect("SET CLUSTER SETTING", func() error {
		switch {
		case p.txn.explicit:
			return fmt.Errorf("SET CLUSTER SETTING cannot be used inside a transaction")
		case p.sealed() && d.name != readOnlySetting:
			return fmt.Errorf("cannot SET CLUSTER SETTING in a read-only transaction except %q;", readOnlySetting)
		case p.txn.readOnly:
			return pgerror.Newf(pgcode.ReadOnlySQLTransaction, "cannot execute SET CLUSTER SETTING in a read-only transaction")
		}
		stored := ""
		if !reset {
			err := p.boxed(box, func() error {
				v, err := value.Eval(p.eval)
				if err == nil {
					stored, err = p.canonical(d, v)
				}
				return err
			})
			if err != nil {
				return err
			}
		}
		err := p.sess.srv.cat.change(p.ctx, func(c *catalog) ([]kv.Write, error) {
			if !reset {
				return append(c.labJob(d.name, stored, p.sess.nodeID()), c.putSetting(d.name, stored)...), nil
			}
			if _, ok := c.settings[d.name]; !ok {
				return nil, nil
			}
			return append(c.labJob(d.name, "", p.sess.nodeID()), c.putSetting(d.name, nil)...), nil
		})
		if err != nil {
			return err
		}
		p.sess.srv.activate()
		return p.sess.srv.store.SetSetting(p.ctx, d.name, d.shown(stored)) // empty after a reset: the store has defaults of its own
	}), nil
}
