// SPDX-License-Identifier: GPL-3.0-or-later

// Package certs reads a certificate directory as the product does: files by their names, its checks and texts, its refusals at a reload,
// and TLS 1.2 from it.
package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// Default is where the product looks without --certs-dir.
const Default = "${HOME}/.kwbase-certs"

// pair is NAME.crt and, but for CAs, NAME.key. Whether they belong together shows only when they are used.
type pair struct {
	cert, key []byte
	leaf      *x509.Certificate // the first one; nobody looks at the others
	err       error
}

// check says why a pair cannot be used; a missing one has no pair.
func (p *pair) check() error {
	if p == nil {
		return errors.New("not found")
	}
	return p.err
}

// Dir is a certificate directory as it was when it was last read.
type Dir struct {
	path string

	mu          sync.Mutex
	pairs       map[string]*pair // by file name without .crt
	server, web *tls.Config      // kept until the next load, for clients that resume their sessions
}

// Open reads a directory. What is missing is an error only where it is used.
func Open(path string) (*Dir, error) {
	d := &Dir{path: os.ExpandEnv(path)}
	if err := d.Reload(); err != nil {
		return nil, setup(err)
	}
	return d, nil
}

func setup(err error) error { return fmt.Errorf("problem using security settings: %w", err) }

// Explain is the text around every error of this package on the command line. what: in front of the error, or empty.
func Explain(what string, err error) error {
	return fmt.Errorf("cannot load certificates.\nCheck your certificate settings, set --certs-dir, or use --insecure for insecure clusters.\n\n%s%w", what, err)
}

// Reload reads the directory again. One that lost what was good before is refused, and the old one stays.
func (d *Dir) Reload() error {
	pairs, err := d.read()
	if err != nil {
		return fmt.Errorf("problem loading certs directory %s: %w", d.path, err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, kept := range [][2]string{{"ca", "CA cert"}, {"node", "node cert"}} {
		if err := pairs[kept[0]].check(); err != nil && d.pairs[kept[0]].check() == nil {
			return fmt.Errorf("reload would lose valid %s: %w", kept[1], err)
		}
	}
	if node := pairs["node"]; node != nil {
		if node.err != nil {
			return node.err
		}
		if names := d.Users(node.leaf); !slices.Contains(names, "node") {
			return fmt.Errorf("client/server node certificate has principals %q, expected %q", names, "node")
		}
	}
	d.pairs, d.server, d.web = pairs, nil, nil
	return nil
}

func (d *Dir) read() (map[string]*pair, error) {
	entries, err := os.ReadDir(d.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	pairs := map[string]*pair{}
	for _, e := range entries {
		name, found := strings.CutSuffix(e.Name(), ".crt")
		user, client := strings.CutPrefix(name, "client.")
		if !found || e.IsDir() || !client && name != "ca" && name != "node" {
			continue
		}
		p := &pair{}
		if p.err = d.readCertificate(p, e.Name()); p.err == nil && client && !slices.Contains(d.Users(p.leaf), user) {
			p.err = fmt.Errorf("failed to validate certificate 0 in file %s: client certificate has principals %q, expected %q", e.Name(), d.Users(p.leaf), user)
		}
		if p.err == nil && name != "ca" {
			p.key, p.err = readKey(filepath.Join(d.path, name+".key"))
		}
		pairs[name] = p
	}
	return pairs, nil
}

func (d *Dir) readCertificate(p *pair, name string) (err error) {
	p.cert, _ = os.ReadFile(filepath.Join(d.path, name))
	if len(p.cert) == 0 {
		return fmt.Errorf("empty certificate file: %s", name)
	}
	block, _ := pem.Decode(p.cert)
	if block == nil {
		return fmt.Errorf("no certificates found in %s", name)
	}
	if p.leaf, err = x509.ParseCertificate(block.Bytes); err != nil {
		return fmt.Errorf("failed to parse certificate 0 in file %s: %w", name, err)
	}
	return nil
}

func readKey(path string) ([]byte, error) {
	const most = fs.FileMode(0o700)
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("could not stat key file %s: %w", path, err)
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("key file %s is not a regular file", path)
	case info.Mode().Perm()&^most != 0:
		return nil, fmt.Errorf("key file %s has permissions %s, exceeds %s", path, info.Mode().Perm(), most)
	}
	return os.ReadFile(path)
}

// Users are all names a certificate speaks for: its CN and every DNS name.
func (d *Dir) Users(c *x509.Certificate) []string {
	return append([]string{c.Subject.CommonName}, c.DNSNames...)
}

// Expiration is a certificate's end in Unix seconds; 0 means none, or an unusable one.
func (d *Dir) Expiration(name string) int64 {
	if d == nil { // an insecure node
		return 0
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if p := d.pairs[name]; p.check() == nil {
		return p.leaf.NotAfter.Unix()
	}
	return 0
}

// Expired says whether the certificate of a name has run out.
func (d *Dir) Expired(name string) bool {
	if d == nil { // an insecure node
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	p := d.pairs[name]
	return p != nil && p.leaf != nil && p.leaf.NotAfter.Before(time.Now())
}

// pick finds the pair of a name; the caller holds the lock. what: for the error.
func (d *Dir) pick(what, name string) (*pair, error) {
	p := d.pairs[name]
	if err := p.check(); err != nil {
		return nil, fmt.Errorf("problem with %s: %w", what, err)
	}
	return p, nil
}

// config is TLS 1.2 with a pair's certificate.
func config(p *pair) (*tls.Config, error) {
	cert, err := tls.X509KeyPair(p.cert, p.key)
	if err != nil {
		return nil, setup(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12, MaxVersion: tls.VersionTLS12,
		NextProtos: []string{"h2", "http/1.1", "postgresql"}}, nil
}

func pool(ca *pair) *x509.CertPool {
	all := x509.NewCertPool()
	all.AppendCertsFromPEM(ca.cert)
	return all
}

// Server is for the port of SQL and RPC. Ask for each connection: a reload changes it.
func (d *Dir) Server() (*tls.Config, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.server != nil {
		return d.server, nil
	}
	clients, err := d.pick("CA certificate", "ca")
	if err != nil {
		return nil, err
	}
	node, err := d.pick("node certificate", "node")
	if err != nil {
		return nil, err
	}
	cfg, err := config(node)
	if err != nil {
		return nil, err
	}
	cfg.ClientAuth, cfg.ClientCAs = tls.VerifyClientCertIfGiven, pool(clients)
	d.server = cfg
	return cfg, nil
}

// Web is for the HTTP port; it asks for no client certificates.
func (d *Dir) Web() (*tls.Config, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.web != nil {
		return d.web, nil
	}
	ui, err := d.pick("UI certificate", "node")
	if err != nil {
		return nil, err
	}
	cfg, err := config(ui)
	if err != nil {
		return nil, err
	}
	d.web = cfg
	return cfg, nil
}

// Client is for RPC as that user, node or root.
func (d *Dir) Client(user string) (*tls.Config, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	ca, err := d.pick("CA certificate", "ca")
	if err != nil {
		return nil, err
	}
	name, what := "client."+user, "client cert for user "+user
	if user == "node" {
		name, what = "node", "node client certificate"
	}
	own, err := d.pick(what, name)
	if err != nil {
		return nil, err
	}
	cfg, err := config(own)
	if err == nil {
		cfg.RootCAs = pool(ca)
	}
	return cfg, err
}

// Options are those of a connection URL for a user of SQL. Without a certificate of his he needs a password.
func (d *Dir) Options(user string) (url.Values, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, err := d.pick("CA certificate", "ca"); err != nil {
		return nil, err
	}
	options := url.Values{"sslmode": {"verify-full"}, "sslrootcert": {filepath.Join(d.path, "ca.crt")}}
	if name := "client." + user; d.pairs[name].check() == nil {
		options.Set("sslcert", filepath.Join(d.path, name+".crt"))
		options.Set("sslkey", filepath.Join(d.path, name+".key"))
	}
	return options, nil
}

// Authorize says why a peer may not speak to nodes as a node: only the certificates of node and root open that.
func (d *Dir) Authorize(peer tls.ConnectionState) error {
	if len(peer.PeerCertificates) == 0 {
		return errors.New("no client certificates in request")
	}
	if users := d.Users(peer.PeerCertificates[0]); !slices.Contains(users, "node") && !slices.Contains(users, "root") {
		return fmt.Errorf("user %s is not allowed to perform this RPC", users)
	}
	return nil
}
