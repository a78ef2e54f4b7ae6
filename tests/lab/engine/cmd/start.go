// SPDX-License-Identifier: GPL-3.0-or-later

package cmd

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"kwdbstandin/internal/build"
	"kwdbstandin/internal/certs"
	"kwdbstandin/internal/kv"
	"kwdbstandin/internal/node"
)

func init() {
	for _, mode := range []string{"start", "start-single-node"} {
		commands = append(commands, func() *cobra.Command { return newStart(mode) })
	}
}

// newSQLServer makes the SQL layer of a serving node.
var newSQLServer func(store kv.Store, cfg node.Config) node.SQLServer

// startOptions are the flags of the start commands.
type startOptions struct {
	mode                          string
	insecure                      bool
	certsDir, locality            string
	listen, advertise, http, brpc string
	stores, join                  []string
}

func newStart(mode string) *cobra.Command {
	o := &startOptions{mode: mode}
	cmd := &cobra.Command{Use: mode, Args: cobra.NoArgs,
		Short:   "start a node",
		Example: fmt.Sprintf("  %s %s --insecure --store=attrs=ssd,path=/mnt/ssd1 --join=host:port,[host:port]", build.Product, mode),
		RunE:    func(cmd *cobra.Command, args []string) error { return o.run() }}
	f := cmd.Flags()
	f.BoolVar(&o.insecure, "insecure", false, "Start an insecure node, using unencrypted (non-TLS) connections, listening on\n"+
		"all IP addresses (unless --listen-addr is provided).")
	f.StringVar(&o.certsDir, "certs-dir", certs.Default, "Path to the directory containing SSL certificates and keys.")
	f.StringVar(&o.listen, "listen-addr", ":26257", "The address/hostname and port to listen on for intra-cluster communication.")
	f.StringVar(&o.advertise, "advertise-addr", "", "The address/hostname and port to advertise to other nodes.")
	f.StringVar(&o.http, "http-addr", ":8080", "The hostname or IP address to bind to for HTTP requests.")
	if !build.Legacy() {
		f.StringVar(&o.brpc, "brpc-addr", "", "rpc addr for AE")
	}
	f.StringArrayVarP(&o.stores, "store", "s", []string{"kwbase-data"}, "The file path to a storage device.")
	f.StringSliceVarP(&o.join, "join", "j", nil, "The addresses for connecting the node to a cluster.")
	f.StringVar(&o.locality, "locality", "", "An ordered, comma-separated list of key-value pairs that describe the topography of the machine.")
	// Nothing here has a cache.
	f.String("cache", "", "Total size in bytes for caches.")
	f.String("max-sql-memory", "", "Maximum memory capacity available to SQL.")
	return cmd
}

func (o *startOptions) warning() {
	host, _, _ := net.SplitHostPort(o.listen)
	if host == "" || host == "0.0.0.0" {
		host = "any of your IP addresses"
	}
	box(os.Stderr, "WARNING: RUNNING IN INSECURE MODE!\n\n"+
		"- Your cluster is open for any client that can access "+host+".\n"+
		"- Any user, even root, can log in without providing a password.\n"+
		"- Any user, connecting as root, can read or write any data in your cluster.\n"+
		"- There is no network encryption nor authentication, and thus no confidentiality.\n\n"+
		"Check out how to secure your cluster on KWDB website")
}

// shout prints a start error in its box; the ERROR line follows from the caller.
func shout(err error) error {
	if logToStderr.value != "" {
		logError(err)
	}
	box(os.Stderr, "ERROR: ERROR: "+err.Error())
	return errors.New(err.Error()) // only the text: the printer would take a network error for a lost connection
}

func (o *startOptions) run() error {
	if build.Crash != "" {
		fmt.Fprintln(os.Stderr, node.LogLine('F', "server/server.go:1", build.Crash))
		return errors.New(build.Crash)
	}
	if o.mode == "start-single-node" && len(o.join) > 0 {
		err := errors.New("cannot use --join with 'kaiwudb start-single-node', use 'kaiwudb start' or " +
			"'kaiwudb start-single-replica' instead.")
		logError(err)
		return err
	}
	dir, err := o.certificates()
	if err != nil {
		return shout(certs.Explain("failed to start server: ", err))
	}
	store, err := storePath(o.stores)
	if err == nil {
		err = directory(store)
	}
	if err != nil {
		logError(err)
		return err
	}
	if o.insecure {
		o.warning()
	}
	cfg, err := o.config(store)
	if err != nil {
		return shout(fmt.Errorf("failed to start server: %w", err))
	}
	cfg.Certs = dir
	return o.serve(cfg)
}

// certificates reads the directory and tries each of its uses; nil for an insecure node.
func (o *startOptions) certificates() (*certs.Dir, error) {
	if o.insecure {
		return nil, nil
	}
	dir, err := certs.Open(o.certsDir)
	if err != nil {
		return nil, err
	}
	for _, use := range []func() (*tls.Config, error){dir.Server, dir.Web, func() (*tls.Config, error) { return dir.Client("node") }} {
		if _, err := use(); err != nil {
			return nil, err
		}
	}
	return dir, nil
}

// reload reads the certificates again whenever the process is told to.
func reload(dir *certs.Dir, log func(string)) {
	told := make(chan os.Signal, 1)
	signal.Notify(told, syscall.SIGHUP)
	go func() {
		for sig := range told {
			log(node.LogLine('I', "security/certificate_manager.go:228", fmt.Sprintf("received signal %q, triggering certificate reload", sig)))
			if err := dir.Reload(); err != nil {
				log(node.LogLine('W', "security/certificate_manager.go:230", "could not reload certificates: "+err.Error()))
			} else {
				log(node.LogLine('I', "security/certificate_manager.go:232", "successfully reloaded certificates"))
			}
		}
	}()
}

// directory refuses a store path that is a file.
func directory(path string) error {
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return fmt.Errorf("open %s: not a directory", path)
	}
	return nil
}

// split takes an address apart and checks the port; missing parts come from the fallbacks.
func split(flag, addr, host, port string) (string, string, error) {
	h, p, err := net.SplitHostPort(addr)
	if err != nil {
		h, p = strings.Trim(addr, "[]"), ""
	}
	if h == "" {
		h = host
	}
	if p == "" {
		p = port
	}
	if n, err := strconv.Atoi(p); err != nil || n < 0 || n > 65535 {
		return "", "", fmt.Errorf("invalid --%s: address %s: invalid port", flag, p)
	}
	return h, p, nil
}

func (o *startOptions) config(store string) (node.Config, error) {
	cfg := node.Config{StartMode: o.mode, Store: store, Locality: o.locality, Build: build.Tag,
		ServerVersion: build.ServerVersion, Legacy: build.Legacy(), LabDir: labDir, Timing: timing()}
	hostname, _ := os.Hostname()
	listenHost, listenPort, err := split("advertise-addr", o.listen, "", "26257")
	if err != nil {
		return cfg, err
	}
	if o.brpc == "" && o.mode != "start-single-node" && !build.Legacy() {
		return cfg, errors.New("--brpc-addr's port not specified")
	}
	if o.brpc != "" {
		if _, port, err := net.SplitHostPort(o.brpc); err != nil || port == "" {
			return cfg, errors.New("--brpc-addr's port not specified")
		}
	}
	fallback := listenHost
	if fallback == "" || fallback == "0.0.0.0" || fallback == "::" {
		fallback = hostname
	}
	advHost, advPort, err := split("advertise-addr", o.advertise, fallback, listenPort)
	if err != nil {
		return cfg, err
	}
	cfg.Listen, cfg.Advertise = net.JoinHostPort(listenHost, listenPort), net.JoinHostPort(advHost, advPort)
	httpHost, httpPort, err := split("http-addr", o.http, listenHost, "8080")
	if err != nil {
		return cfg, err
	}
	cfg.HTTPListen, cfg.AdvertiseHTTP = net.JoinHostPort(httpHost, httpPort), net.JoinHostPort(advHost, httpPort)
	for _, addr := range o.join {
		h, p, err := split("join", addr, "", "26257")
		if err != nil {
			return cfg, err
		}
		cfg.Join = append(cfg.Join, net.JoinHostPort(h, p))
	}
	return cfg, nil
}

// storePath takes the directory out of `--store` (a path, or fields with path=).
func storePath(stores []string) (string, error) {
	if len(stores) == 0 {
		return "", errors.New("no store specified")
	}
	path := ""
	for i, field := range strings.Split(stores[0], ",") {
		key, value, found := strings.Cut(field, "=")
		switch {
		case !found && i == 0:
			path = field
		case key == "path":
			path = value
		case key == "type" && value == "mem":
			return "", errors.New("in-memory stores are beyond this stand-in")
		}
	}
	if path == "" {
		return "", fmt.Errorf("no path specified in --store=%s", stores[0])
	}
	return filepath.Abs(path)
}

// timing applies the lab's variables (KWDB_LAB_MOVE_INTERVAL).
func timing() node.Timing {
	t := node.DefaultTiming()
	if build.Legacy() {
		t.Expiration = 9 * time.Second
	}
	if d, err := time.ParseDuration(os.Getenv("KWDB_LAB_MOVE_INTERVAL")); err == nil {
		t.Move = d
	}
	return t
}

// logger writes to stderr or to the store's log file, as --logtostderr says.
func logger(store string) func(string) {
	var mu sync.Mutex
	if logToStderr.value != "" {
		return func(line string) {
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprintln(os.Stderr, line)
		}
	}
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		f, err := os.OpenFile(filepath.Join(store, "logs", build.Product+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o640)
		if err != nil {
			return
		}
		defer f.Close()
		fmt.Fprintln(f, line)
	}
}

// say prints a notice for people: boxed on stderr, or as a log line.
func say(log func(string), text string) {
	if logToStderr.value != "" {
		for _, line := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
			log(node.LogLine('I', "cli/start.go:600", line))
		}
		return
	}
	box(os.Stderr, text)
}

func (o *startOptions) serve(cfg node.Config) error {
	// The mirrors of small ranges are all that lives long; a tight collector keeps a node small.
	debug.SetGCPercent(50)
	debug.SetMemoryLimit(256 << 20)
	began := time.Now()
	log := logger(cfg.Store)
	cfg.Log = log
	cfg.OnWaiting = func() {
		say(log, "INFO: initial startup completed.\nNode will now attempt to join a running cluster, or wait for `"+
			build.Product+" init`.\nClient connections will be accepted after this completes successfully.\n"+
			"Check the log file(s) for progress. ")
	}
	cfg.OnNoContact = func() {
		say(log, "WARNING: The server appears to be unable to contact the other nodes in the cluster. Please try:\n\n"+
			"- starting the other nodes, if you haven't already;\n"+
			"- double-checking that the '--join' and '--listen'/'--advertise' flags are set up correctly;\n"+
			"- running the '"+build.Product+" init' command if you are trying to initialize a new cluster.\n\n"+
			"If problems persist, please see on KWDB web site.")
	}
	var n *node.Node
	running := make(chan struct{})
	cfg.OnServing = func(status string) {
		<-running
		o.banner(log, cfg, n, status, began)
	}
	if newSQLServer != nil {
		cfg.NewSQL = func(store kv.Store) node.SQLServer { return newSQLServer(store, cfg) }
	}
	reapOrphans()
	if cfg.Certs != nil {
		reload(cfg.Certs, log)
	}
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGTERM)
	n, err := node.Start(cfg)
	var locked node.StoreLocked
	switch {
	case errors.As(err, &locked):
		return shout(err)
	case err != nil:
		return shout(fmt.Errorf("%s server exited with error: %w", build.Product, err))
	}
	close(running)
	select {
	case err := <-n.Done():
		n.Close()
		if errors.As(err, new(node.DiskFull)) {
			fmt.Fprintln(os.Stderr, node.LogLine('F', "kv/kvserver/store_raft.go:529", err.Error()))
			os.Exit(255)
		}
		if err != nil {
			return shout(fmt.Errorf("%s server exited with error: %w", build.Product, err))
		}
		return nil
	case <-signals:
		return shutdown(n)
	}
}

// bannerWidth is the column of a banner line's value; the product's build line is one off.
func bannerWidth(name string) int {
	if name == "build:" {
		return 22
	}
	return 21
}

func (o *startOptions) banner(log func(string), cfg node.Config, n *node.Node, status string, began time.Time) {
	clusterID, id := n.ClusterInfo()
	now := time.Now().UTC()
	options, flags := url.Values{"sslmode": {"disable"}}, "--insecure"
	if cfg.Certs != nil {
		flags = "--certs-dir=" + o.certsDir
		options, _ = cfg.Certs.Options("root") // the start has looked at the directory
	}
	address := "postgresql://root@" + cfg.Advertise + "?" + options.Encode()
	text := ""
	for _, line := range [][2]string{
		{"build:", fmt.Sprintf("%s @ %s (%s)", build.Tag, build.Time, runtime.Version())},
		{"sql:", address},
		{"RPC client flags:", os.Args[0] + " <client cmd> --host=" + cfg.Advertise + " " + flags},
		{"logs:", filepath.Join(cfg.Store, "logs")}, {"temp dir:", cfg.Store},
		{"external I/O path:", filepath.Join(cfg.Store, "extern")}, {"store[0]:", "path=" + cfg.Store},
		{"storage engine:", "bbolt (lab stand-in)"}, {"ts storage engine:", "none (lab stand-in)"},
		{"status:", status}, {"clusterID:", clusterID},
		{"nodeID:", strconv.Itoa(id)},
	} {
		text += fmt.Sprintf("%-*s%s\n", bannerWidth(line[0]), line[0], line[1])
	}
	text = fmt.Sprintf("KWDB node starting at %s (took %0.1fs)\n", now.Format("2006-01-02 15:04:05.999999999 -0700 MST"),
		time.Since(began).Seconds()) + text
	if o.mode == "start-single-node" && status == "initialized new cluster" {
		say(log, "INFO: Replication was disabled for this cluster.\nWhen/if adding nodes in the future, update zone "+
			"configurations to increase the replication factor.")
	}
	if logToStderr.value == "" {
		fmt.Print(text)
	} else {
		for _, line := range strings.Split(strings.TrimSpace(text), "\n") {
			log(node.LogLine('I', "cli/start.go:815", line))
		}
	}
}

// shutdown drains without limit, as the product does; only SIGKILL is faster.
func shutdown(n *node.Node) error {
	fmt.Println("initiating graceful shutdown of server")
	if !n.Started() {
		fmt.Println("too early to drain; used hard shutdown instead")
		n.Close()
		return nil
	}
	done := make(chan error, 1)
	go func() { done <- n.Drain(n.Context()) }()
	select {
	case <-done:
	case err := <-n.Done():
		if err != nil {
			return shout(err)
		}
	}
	n.Close()
	fmt.Println("server drained and shutdown completed")
	return nil
}
