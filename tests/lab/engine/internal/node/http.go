// SPDX-License-Identifier: GPL-3.0-or-later

package node

import (
	"fmt"
	"html/template"
	"io"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"kwdbstandin/internal/kv"
)

// handler is the HTTP face: health from the first moment, everything else once the node is operational, and 404
// elsewhere. The open-source product has no Admin UI; the older one has.
func (n *Node) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/health", n.health)
	late := func(path string, f http.HandlerFunc) {
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			if !n.operational.Load() {
				notFound(w, r)
				return
			}
			f(w, r)
		})
	}
	late("/_admin/v1/health", n.health)
	late("/_status/vars", n.vars)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if n.cfg.Legacy && r.URL.Path == "/" {
			n.adminUI(w, r)
			return
		}
		notFound(w, r)
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("X-Frame-Options", "DENY")
		mux.ServeHTTP(w, r)
	})
}

func notFound(w http.ResponseWriter, _ *http.Request) {
	http.Error(w, "404 page not found", http.StatusNotFound)
}

// health answers 200 as long as the process runs, and with ready=1 only while it can serve.
func (n *Node) health(w http.ResponseWriter, r *http.Request) {
	if ready := r.URL.Query().Get("ready"); ready == "1" || ready == "true" {
		reason := ""
		switch {
		case n.bornExpired: // the product's connection to itself keeps that certificate, whatever is reloaded
			reason = "remote error: tls: expired certificate"
		case !n.operational.Load():
			reason = "node is waiting for cluster initialization"
		case n.draining.Load():
			reason = "node is shutting down"
		case !n.healthy():
			reason = "node is not healthy"
		}
		if reason != "" {
			unavailable(w, reason)
			return
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Grpc-Metadata-Content-Type", "application/grpc")
	fmt.Fprint(w, "{\n\n}")
}

func unavailable(w http.ResponseWriter, reason string) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Trailer", "Grpc-Trailer-Content-Type")
	w.WriteHeader(http.StatusServiceUnavailable)
	fmt.Fprintf(w, "{\n  \"error\": %q,\n  \"message\": %q,\n  \"code\": 14,\n  \"details\": [\n  ]\n}", reason, reason)
	w.Header().Set("Grpc-Trailer-Content-Type", "application/grpc")
}

func (n *Node) vars(w http.ResponseWriter, _ *http.Request) {
	m := n.measure() // the exporter reads live gauges; only the stored figures lag
	up := time.Since(n.startedAt).Seconds()
	livenodes := 0
	if n.healthy() {
		for _, v := range n.views() {
			if v.Live {
				livenodes++
			}
		}
	}
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	store := fmt.Sprintf("{store=\"%d\"}", n.id)
	w.Header().Set("Content-Type", "text/plain")
	if f, ok := w.(http.Flusher); ok {
		f.Flush() // the length is not known before: chunked, as in the product
	}
	family := func(kind, name, labels, help string, value float64) {
		fmt.Fprintf(w, "# HELP %s %s\n# TYPE %s %s\n%s%s %s\n", name, help, name, kind, name, labels, decimal(value))
	}
	gauge := func(name, labels, help string, value float64) { family("gauge", name, labels, help, value) }
	gauge("ranges", store, "Number of ranges", float64(m.Counted))
	gauge("replicas", store, "Number of replicas", float64(m.Ranges))
	gauge("replicas_leaders", store, "Number of raft leaders", float64(m.Leaders))
	gauge("replicas_leaseholders", store, "Number of lease holders", float64(m.Leases))
	gauge("ranges_unavailable", store, "Number of ranges with fewer live replicas than needed for quorum", float64(m.Unavailable))
	gauge("ranges_underreplicated", store, "Number of ranges with fewer live replicas than the replication target",
		float64(m.Underreplicated))
	gauge("capacity", store, "Total storage capacity", float64(m.Capacity))
	gauge("capacity_available", store, "Available storage capacity", float64(m.Available))
	gauge("capacity_used", store, "Used storage capacity", float64(m.Used))
	gauge("livebytes", store, "Number of bytes of live data (keys plus values)", float64(m.LiveBytes))
	gauge("node_id", fmt.Sprintf("{advertise_addr=%q,http_addr=%q,sql_addr=%q}", n.cfg.Advertise, n.cfg.AdvertiseHTTP,
		n.cfg.Advertise), "node ID with labels for advertised RPC and HTTP addresses", float64(n.id))
	gauge("liveness_livenodes", "", "Number of live nodes in the cluster (will be 0 if this node is not itself live)",
		float64(livenodes))
	gauge("requests_slow_lease", store, "Number of requests that have been stuck for a long time acquiring a lease",
		float64(n.slowLeases.Load()))
	gauge("clock_offset_meannanos", "", "Mean clock offset with other nodes", float64(n.clocks.mean().Nanoseconds()))
	for _, c := range [][2]string{{"ca", "ca"}, {"client_ca", "ca-client"}, {"node", "node"}, {"node_client", "client.node"}, {"ui", "ui"}, {"ui_ca", "ca-ui"}} {
		gauge("security_certificate_expiration_"+c[0], "", "Expiration of that certificate. 0 means no certificate or error.",
			float64(n.cfg.Certs.Expiration(c[1])))
	}
	gauge("sql_conns", "", "Number of active sql connections", float64(n.conns()))
	asked := n.statements()
	family("counter", "sql_query_count", "", "Number of SQL queries executed", float64(asked.Executed))
	family("counter", "sql_insert_count", "", "Number of SQL INSERT statements successfully executed", float64(asked.Inserts))
	family("counter", "sql_failure_count", "", "Number of statements resulting in a planning or runtime error", float64(asked.Failed))
	histogram(w, "sql_service_latency", "Latency of SQL request execution", asked.Latency)
	// Not simulated: nothing waits for a disk here.
	gauge("raft_process_applycommitted_latency_sum", store, "Time spent applying committed Raft commands", 0)
	gauge("sys_cpu_user_ns", "", "Total user cpu time", 0)
	gauge("sys_cpu_sys_ns", "", "Total system cpu time", 0)
	gauge("sys_uptime", "", "Process uptime", float64(int(up)))
	gauge("sys_rss", "", "Current process RSS", float64(mem.Sys))
	gauge("sys_goroutines", "", "Current number of goroutines", float64(runtime.NumGoroutine()))
	gauge("build_timestamp", fmt.Sprintf("{tag=%q}", n.cfg.Build), "Build information", 1)
}

// decimal writes a value as the product does: always with a fraction.
func decimal(value float64) string {
	text := strconv.FormatFloat(value, 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return text
}

// histogram leaves out empty buckets, as the product does, so that no two nodes have the same ones.
func histogram(w io.Writer, name, help string, buckets map[int64]uint64) {
	fmt.Fprintf(w, "# HELP %s %s\n# TYPE %s histogram\n", name, help, name)
	count, sum := uint64(0), 0.0
	for _, bound := range slices.Sorted(maps.Keys(buckets)) {
		count += buckets[bound]
		sum += float64(bound) * float64(buckets[bound])
		fmt.Fprintf(w, "%s_bucket{le=\"%s\"} %d\n", name, decimal(float64(bound)), count)
	}
	fmt.Fprintf(w, "%s_bucket{le=\"+Inf\"} %d\n%s_sum %s\n%s_count %d\n", name, count, name, decimal(sum), name, count)
}

var page = template.Must(template.New("ui").Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>Admin UI</title></head><body><h1>Cluster overview</h1>
{{range .}}<p>Node {{.ID}}, {{.Address}}, {{.Build}}, {{if .Live}}live{{else}}not live{{end}}</p>
{{else}}<p>This node waits for the cluster to be initialised.</p>
{{end}}</body></html>
`))

// adminUI is the older product's page, with what this node really knows.
func (n *Node) adminUI(w http.ResponseWriter, _ *http.Request) {
	var nodes []kv.Node
	if n.operational.Load() {
		nodes, _ = n.Nodes(n.ctx)
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_ = page.Execute(w, nodes)
}
