// SPDX-License-Identifier: GPL-3.0-or-later

package sql

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/auxten/postgresql-parser/pkg/sql/sem/tree"
	"github.com/auxten/postgresql-parser/pkg/util/encoding"

	"kwdbstandin/internal/kv"
)

func (p *planner) internalSchema() string {
	return pick(p.sess.srv.opt.Legacy, "crdb_internal", "kwdb_internal")
}

type rangeInfo struct {
	kv.Descriptor
	sorted []int
	size   int64
	desc   *tableDesc
	end    bound
}

// ranges is the store's ranges joined with the schema's names.
func (p *planner) ranges() ([]rangeInfo, error) {
	rs, err := p.sess.srv.store.Ranges(p.ctx)
	if err != nil {
		return nil, err
	}
	byRange := map[kv.RangeID]*tableDesc{}
	for _, t := range p.cat.tables {
		for _, part := range t.parts() {
			byRange[part.Range] = part
		}
	}
	slices.SortFunc(rs, func(a, b kv.Descriptor) int { return int(a.ID) - int(b.ID) })
	out := make([]rangeInfo, len(rs))
	for i, r := range rs {
		out[i] = rangeInfo{Descriptor: r, sorted: slices.Sorted(slices.Values(r.Replicas)), desc: byRange[r.ID]}
		if t := out[i].desc; t != nil {
			out[i].Database, out[i].Table, out[i].TableID = t.Database, t.Name, t.ID
			out[i].size = p.sess.srv.data.size(r.ID) + p.labNumber("lab.range_size")
		}
	}
	setEnds(out)
	return out, nil
}

func (p *planner) labNumber(setting string) int64 {
	n, _ := strconv.ParseInt(p.sess.srv.Setting(setting), 10, 64)
	return n
}

// feignedBytes is what lab.range_size adds to each store.
func (p *planner) feignedBytes() map[int]int64 {
	out := map[int]int64{}
	if size := p.labNumber("lab.range_size"); size > 0 {
		rs, _ := p.ranges()
		for _, r := range rs {
			for _, id := range r.Replicas {
				out[id] += pick(r.desc != nil, size, 0)
			}
		}
	}
	return out
}

func (p *planner) nodes() []kv.Node {
	ns, err := p.sess.srv.store.Nodes(p.ctx)
	if err != nil {
		return nil
	}
	slices.SortFunc(ns, func(a, b kv.Node) int { return a.ID - b.ID })
	return ns
}

func (p *planner) locality(id int) string {
	for _, n := range p.nodes() {
		if n.ID == id {
			return n.Locality
		}
	}
	return ""
}

func (p *planner) localities(ids []int) []string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = p.locality(id)
	}
	return out
}

// bound is where a range begins: as a key, and as people read it.
type bound struct {
	key  []byte
	text string
}

func (r rangeInfo) start() bound {
	if r.desc == nil {
		return bound{[]byte(r.Name), "/" + strings.ToUpper(r.Name[:min(1, len(r.Name))]) + r.Name[min(1, len(r.Name)):]}
	}
	b := bound{encoding.EncodeUvarintAscending(nil, r.TableID), fmt.Sprintf("/Table/%d", r.TableID)}
	if r.desc.Series != nil {
		if point := slices.Index(r.desc.Series.Ranges, r.ID) * pointsPerRange; point > 0 {
			return bound{encoding.EncodeUvarintAscending(b.key, uint64(point)), fmt.Sprintf("%s/%d", b.text, point)}
		}
	}
	return b
}

// setEnds lets each table's range reach to the next one, as the product's do, so that one that cannot be split has several tables in it.
func setEnds(ranges []rangeInfo) {
	next := bound{[]byte{255, 255}, "/Max"}
	byKey := []*rangeInfo{}
	for i := range ranges {
		byKey = append(byKey, &ranges[i])
	}
	slices.SortFunc(byKey, func(a, b *rangeInfo) int { return bytes.Compare(b.start().key, a.start().key) })
	for _, r := range byKey {
		if r.desc == nil {
			r.end = bound{[]byte(r.Name + "\xff"), r.start().text + "/Max"}
		} else {
			r.end, next = next, r.start()
		}
	}
}

const (
	rangeBounds   = "start_key:y start_pretty end_key:y end_pretty database_name table_name"
	rangeReplicas = " index_name replicas:i[] replica_localities:s[] learner_replicas:i[] split_enforced_until:t"
)

func (p *planner) rangeRow(r rangeInfo) []any {
	start := r.start()
	kind, until := "DEFAULT_RANGE", any(nil)
	if r.desc != nil && r.desc.Series != nil {
		kind, until = "TS_RANGE", time.Unix(0, math.MaxInt64)
	}
	return []any{int64(r.ID), kind, start.key, start.text, r.end.key, r.end.text, r.Database, r.Table, r.TableID, "", r.sorted, p.localities(r.sorted), []int{}, until}
}

// views are the internal tables; their columns are the product's (recordings/catalogue.txt).
var views = map[string]struct {
	spec string
	rows func(p *planner, add func(...any)) error
}{
	"gossip_nodes": {"node_id:i network address advertise_address sql_network sql_address advertise_sql_address attrs:j locality start_mode cluster_name " +
		"server_version build_tag started_at:t is_live:b ranges:i leases:i", func(p *planner, add func(...any)) error {
		for _, n := range p.nodes() {
			if n.InGossip {
				add(n.ID, "tcp", n.Address, n.Address, "tcp", n.SQLAddress, n.SQLAddress, jsonDatum("[]"), n.Locality, n.StartMode, "", n.ServerVersion, n.Build, n.StartedAt,
					n.Live, n.GossipedReplicas, n.Leases)
			}
		}
		return nil
	}},
	"gossip_liveness": {"node_id:i epoch:i expiration draining:b decommissioning:b upgrading:b updated_at:t", func(p *planner, add func(...any)) error {
		for _, n := range p.nodes() {
			add(n.ID, n.Epoch, fmt.Sprintf("%d.%09d,0", n.Expiration.Unix(), n.Expiration.Nanosecond()), n.Draining, n.Decommissioning, n.Upgrading, n.UpdatedAt)
		}
		return nil
	}},
	"kv_store_status": {"node_id:i store_id:i attrs:j capacity:i available:i used:i logical_bytes:i range_count:i lease_count:i writes_per_second:f " +
		"bytes_per_replica:j writes_per_replica:j metrics:j", func(p *planner, add func(...any)) error {
		feigned, sizes := p.feignedBytes(), jsonDatum(fmt.Sprintf(`{"PMax": %d}`, p.labNumber("lab.range_size")))
		for _, n := range p.nodes() {
			if !n.InGossip {
				continue
			}
			add(n.ID, n.ID, jsonDatum("[]"), n.Capacity, n.CapacityAvailable, n.Used, n.LogicalBytes+feigned[n.ID], n.Ranges, n.Leases, 0.0, sizes, jsonDatum("{}"), jsonDatum(p.metrics(n.ID)))
		}
		return nil
	}},
	"ranges_no_leases": {"range_id:i range_type " + rangeBounds + " table_id:i" + rangeReplicas, func(p *planner, add func(...any)) error {
		rs, err := p.ranges()
		for _, r := range rs {
			add(p.rangeRow(r)...)
		}
		return err
	}},
	"ranges": {"range_id:i " + rangeBounds + rangeReplicas + " lease_holder:i lease_holder_qps:f range_size:i", func(p *planner, add func(...any)) error {
		rs, err := p.ranges()
		for _, r := range rs {
			row := slices.Delete(slices.Delete(p.rangeRow(r), 8, 9), 1, 2) // neither table_id nor range_type
			add(append(row, r.Leaseholder, 0.0, r.size)...)
		}
		return err
	}},
	"node_build_info": {"node_id:i field value", func(p *planner, add func(...any)) error {
		id := p.sess.nodeID()
		for _, f := range [][2]string{{"Name", "KaiwuDB"}, {"ClusterID", p.sess.clusterID()}, {"Organization", p.cat.settings["cluster.organization"]},
			{"Build", p.sess.versionText()}, {"Version", p.sess.srv.opt.Build}, {"Channel", "unknown"}} {
			add(id, f[0], f[1])
		}
		return nil
	}},
	"jobs": {jobColumns, func(p *planner, add func(...any)) error { p.jobs(add); return nil }},
	"zones": {"zone_id:i subzone_id:i target range_name database_name table_name index_name partition_name raw_config_yaml raw_config_sql " +
		"full_config_yaml full_config_sql", func(p *planner, add func(...any)) error {
		for _, z := range p.cat.listed() {
			kind, name, _ := strings.Cut(z.target, " ")
			var rangeName, db, table any
			chain := []string{z.target}
			switch kind {
			case "RANGE":
				rangeName = name
			case "DATABASE":
				db = name
			default:
				in, of, _ := strings.Cut(name, ".public.")
				db, table = in, of
				chain = append(chain, "DATABASE "+in)
			}
			if in, ok := db.(string); ok && !p.admin() && p.sees(p.cat.databases[in].Grants, "database", in) != nil {
				continue
			}
			full, _ := p.cat.effective(append(chain, "RANGE default")...)
			add(z.id, 0, shownTarget(z.target), rangeName, db, table, nil, nil, z.zone.yaml(), z.zone.sql(z.target), full.yaml(), full.sql(z.target))
		}
		return nil
	}},
	"create_statements": {"database_id:i database_name schema_name descriptor_id:i descriptor_type descriptor_name create_statement state create_nofks " +
		"alter_statements:s[] validate_statements:s[] zone_configuration_statements:s[]", func(p *planner, add func(...any)) error {
		for _, t := range p.cat.sortedTables() {
			none := []string{}
			add(p.cat.databases[t.Database].ID, t.Database, "public", t.ID, "table", t.Name, t.create(), "PUBLIC", t.create(), none, none, none)
		}
		return nil
	}},
	"audit_policies": {"audit_name target_type target_name target_id:i operations operators condition:i whenever action:i level:i enable:b", func(*planner, func(...any)) error { return nil }},
	"kwdb_streams":   {"name target_table_name options query status create_at:t create_by start_time:t end_time:t error_message", func(*planner, func(...any)) error { return nil }},
	"table_indexes": {"descriptor_id:i descriptor_name index_id:i index_name index_type is_unique:b is_inverted:b", func(p *planner, add func(...any)) error {
		for _, t := range p.cat.sortedTables() {
			for n, index := range t.everyIndex() {
				add(t.ID, t.Name, n+1, index.Name, pick(n == 0, "primary", "secondary"), n <= len(t.Unique), false)
			}
		}
		return nil
	}},
	"index_columns": {"descriptor_id:i descriptor_name index_id:i index_name column_type column_id:i column_name column_direction", func(p *planner, add func(...any)) error {
		for _, t := range p.cat.sortedTables() {
			for n, index := range t.everyIndex() {
				for _, id := range index.Columns {
					add(t.ID, t.Name, n+1, index.Name, "key", id+1, t.Columns[t.ordinal(id)].Name, "ASC")
				}
			}
		}
		return nil
	}},
	"kwdb_retention": {"table_id:i table_name retentions sample lifetime:i", func(p *planner, add func(...any)) error {
		for _, t := range p.visible(p.cat.sortedTables()) {
			if t.Series != nil {
				add(t.ID, t.Name, t.Series.typed(), nil, t.Series.Lifetime)
			}
		}
		return nil
	}},
	// No transaction holds locks here, so nothing waits.
	"cluster_transactions": {"id node_id:i session_id start:t txn_string application_name", func(*planner, func(...any)) error { return nil }},
	"kwdb_tse_info": {"wal_level:i", func(p *planner, add func(...any)) error {
		level, err := strconv.Atoi(p.sess.srv.Setting("ts.wal.wal_level"))
		add(level)
		return err
	}},
	"cluster_queries": {"node_id:i start:t query application_name", func(*planner, func(...any)) error { return nil }}, // statements end at once
	"partitions":      {"table_id:i index_id:i parent_name name columns:i column_names list_value range_value hash_value zone_id:i subzone_id:i", func(*planner, func(...any)) error { return nil }},
	"tables": {"table_id:i parent_id:i name database_name version:i mod_time:t mod_time_logical:d format_version state sc_lease_node_id:i sc_lease_expiration_time:t drop_time:t audit_mode schema_name",
		func(p *planner, add func(...any)) error {
			for _, t := range p.cat.sortedTables() {
				add(t.ID, p.cat.databases[t.Database].ID, t.Name, t.Database, 1, nil, nil, "InterleavedFormatVersion", "PUBLIC", nil, nil, nil, "DISABLED", "public")
			}
			return nil
		}},
}

func jsonDatum(s string) tree.Datum {
	d, err := tree.ParseDJSON(s)
	if err != nil {
		return tree.DNull
	}
	return d
}

// idleMetrics are the first of the product's some two hundred store metrics, those that nothing here moves.
var idleMetrics = strings.Fields("addsstable.applications addsstable.copies addsstable.delay.enginebackpressure addsstable.delay.total addsstable.proposals " +
	"capacity.reserved capacity.tsdb_used compactor.compactingnanos compactor.compactions.failure compactor.compactions.success " +
	"compactor.suggestionbytes.compacted compactor.suggestionbytes.queued compactor.suggestionbytes.skipped follower_reads.success_count gcbytesage intentage " +
	"intentbytes intentcount intentresolver.async.throttled intents.abort-attempts intents.poison-attempts intents.resolve-attempts keycount " +
	"kv.closed_timestamp.max_behind_nanos kv.rangefeed.catchup_scan_nanos leases.error leases.expiration leases.transfers.error leases.transfers.success livecount " +
	"queue.consistency.pending queue.consistency.process.failure queue.consistency.process.success queue.consistency.processingnanos " +
	"queue.gc.info.abortspanconsidered queue.gc.info.abortspangcnum queue.gc.info.abortspanscanned queue.gc.info.intentsconsidered queue.raftsnapshot.pending " +
	"queue.replicate.pending ranges.overreplicated replicas.leaders_not_leaseholders replicas.quiescent replicas.reserved sysbytes syscount")

// metrics is a store's metrics as of the last refresh; before the first they are all zero.
func (p *planner) metrics(id int) string {
	n, _ := p.sess.srv.stats.get(id)
	m := map[string]any{
		"capacity": n.Capacity, "capacity.available": n.CapacityAvailable, "capacity.relational_used": n.Used, "capacity.used": n.Used, "keybytes": n.LogicalBytes / 4,
		"lastupdatenanos": json.RawMessage(strconv.FormatFloat(float64(time.Now().UnixNano()), 'E', -1, 64)), "leases.epoch": n.Leases, "leases.success": n.Leases,
		"livebytes": n.LogicalBytes, "ranges": n.Leases, "ranges.unavailable": n.RangesUnavailable, "ranges.underreplicated": n.RangesUnderreplicated,
		"raftlog.behind": p.labNumber("lab.entries_behind"), "replicas": n.Ranges, "replicas.leaders": n.Leases, "replicas.leaseholders": n.Leases, "valbytes": n.LogicalBytes - n.LogicalBytes/4,
	}
	for _, name := range idleMetrics {
		m[name] = 0
	}
	b, _ := json.Marshal(m)
	return string(b)
}

// virtualTable is an internal view, or nil for names that are tables.
func (p *planner) virtualTable(n *tree.TableName) (*relation, error) {
	if rel, err := p.systemTable(n); rel != nil || err != nil || !n.ExplicitSchema {
		return rel, err
	}
	name, schema, db := string(n.TableName), string(n.SchemaName), p.sess.database
	if n.ExplicitCatalog {
		db = string(n.CatalogName)
	}
	var rel *relation
	switch schema {
	case p.internalSchema():
		if err := p.mayRead(name); err != nil {
			return nil, err
		}
		if name == "cluster_settings" {
			rel = p.clusterSettings(columns("variable value type public:b description"), true)
		} else if v, ok := views[name]; ok {
			rel = list(v.spec, func(add func(...any)) error { return v.rows(p, add) })
		} else if rel = p.routineView(db, name); rel == nil {
			return nil, refuse("%s.%s", schema, name)
		}
	case "information_schema":
		rel = p.informationSchema(db, name)
	case "pg_catalog":
		return nil, refuse("pg_catalog.%s", name)
	case "kwdb_internal", "crdb_internal":
	default:
		return nil, nil
	}
	if rel == nil {
		return nil, unknownTable(n)
	}
	for i := range rel.cols {
		rel.cols[i].table, rel.cols[i].schema, rel.cols[i].db = name, schema, p.sess.database
	}
	return rel, nil
}

func (p *planner) informationSchema(db, name string) *relation {
	switch name {
	case "tables":
		return list("table_catalog table_schema table_name table_type is_insertable_into version:i", func(add func(...any)) error {
			for _, t := range p.visible(p.cat.sortedTables()) {
				if t.Database == db || db == "" {
					add(t.Database, "public", t.Name, t.kind(), "YES", 1)
				}
			}
			for _, name := range slices.Sorted(maps.Keys(views)) {
				add(db, p.internalSchema(), name, "SYSTEM VIEW", "NO", 1)
			}
			for _, name := range slices.Sorted(maps.Keys(routineViews)) {
				add(db, p.internalSchema(), name, "SYSTEM VIEW", "NO", 1)
			}
			return nil
		})
	case "schemata": // there are no other schemas
		return list("catalog_name schema_name", func(add func(...any)) error {
			for _, schema := range p.schemas() {
				add(db, schema)
			}
			return nil
		})
	case "procedure_privileges": // there are no grants on procedures
		return list("grantee procedure_catalog procedure_schema procedure_name privilege_type", func(func(...any)) error { return nil })
	case "columns":
		return list("table_catalog table_schema table_name column_name ordinal_position:i column_default is_nullable data_type is_generated is_hidden kwdb_sql_type", func(add func(...any)) error {
			for _, t := range p.visible(p.cat.sortedTables()) {
				if t.Database != db {
					continue
				}
				for i, c := range t.Columns {
					def := any(nil)
					if c.Default != "" {
						def = c.Default
					}
					add(db, "public", t.Name, c.Name, i+1, def, pick(c.NotNull, "NO", "YES"), c.typ.SQLStandardName(), "NO", pick(c.Hidden, "YES", "NO"), c.Type)
				}
			}
			return nil
		})
	}
	return nil
}
