// SPDX-License-Identifier: GPL-3.0-or-later

// Package pgclient is the command line's side of the SQL wire protocol: client flags, connection, results as text, errors as the real
// client prints them.
package pgclient

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/spf13/pflag"

	"kwdbstandin/internal/certs"
	"kwdbstandin/internal/render"
)

// Options are the client flags every command has (Sources in the README).
type Options struct {
	Host     string // host, host:port or empty (localhost)
	Port     string // default 26257
	Insecure bool
	CertsDir string
	User     string // default root
	Database string
}

func env(name, fallback string) string {
	if v := os.Getenv("KWBASE_" + name); v != "" {
		return v
	}
	return fallback
}

// AddFlags registers --host, --port, --insecure and --certs-dir with the defaults of the KWBASE_* environment.
func (o *Options) AddFlags(fs *pflag.FlagSet) {
	fs.StringVar(&o.Host, "host", env("HOST", ""), "KwDB node to connect to, <addr/host>[:<port>].")
	fs.StringVarP(&o.Port, "port", "p", env("PORT", "26257"), "port to connect to")
	_ = fs.MarkHidden("port")
	insecure, _ := strconv.ParseBool(env("INSECURE", "false"))
	fs.BoolVar(&o.Insecure, "insecure", insecure, "Connect to an insecure cluster. This is strongly discouraged for production usage.")
	fs.StringVar(&o.CertsDir, "certs-dir", env("CERTS_DIR", certs.Default), "Path to the directory containing SSL certificates and keys.")
}

// AddSQLFlags registers what only `sql` has: --user and --database.
func (o *Options) AddSQLFlags(fs *pflag.FlagSet) {
	fs.StringVarP(&o.User, "user", "u", env("USER", ""), "Database user name.")
	fs.StringVarP(&o.Database, "database", "d", env("DATABASE", ""), "The name of the database to connect to.")
}

// Target is where the client flags lead.
type Target struct {
	Addr, User, Database string // Addr is host:port
	Insecure             bool
	CertsDir             string
}

// Resolve applies the defaults. It looks at no certificate yet.
func (o Options) Resolve() Target {
	host, port := o.Host, o.Port
	t := Target{User: o.User, Database: o.Database, Insecure: o.Insecure, CertsDir: o.CertsDir}
	if h, p, err := net.SplitHostPort(host); err == nil {
		host = h
		if p != "" {
			port = p
		}
	}
	if host == "" {
		host = "127.0.0.1"
		if !t.Insecure { // certificates hold the name
			host = "localhost"
		}
	}
	if port == "" {
		port = "26257"
	}
	if t.User == "" {
		t.User = "root"
	}
	if t.Database == "" {
		t.Database = "defaultdb"
	}
	t.Addr = net.JoinHostPort(strings.Trim(host, "[]"), port)
	return t
}

// secure is what the driver needs for TLS, as options of a URL.
func (t Target) secure() (url.Values, error) {
	if t.Insecure {
		return url.Values{"sslmode": {"disable"}}, nil
	}
	var options url.Values
	dir, err := certs.Open(t.CertsDir)
	if err == nil {
		options, err = dir.Options(t.User)
	}
	if err != nil {
		return nil, certs.Explain("", err)
	}
	if options.Get("sslkey") == "" {
		return nil, fmt.Errorf("no certificate of %s in %s, and this stand-in asks for no password", t.User, t.CertsDir)
	}
	return options, nil
}

// DialError says that no server answered; its text is the real client's.
func DialError(err error) error {
	return fmt.Errorf("cannot dial server.\nIs the server running?\nIf the server is running, check --host client-side and --advertise server-side.\n\n%v", err)
}

// Conn is one SQL session. Close it.
type Conn struct {
	pg   *pgconn.PgConn
	Addr string // host:port dialled
	User string
}

// Connect opens a session within KWBASE_CONNECT_TIMEOUT seconds (default 15).
func Connect(ctx context.Context, o Options) (*Conn, error) {
	t := o.Resolve()
	options, err := t.secure()
	if err != nil {
		return nil, err
	}
	addr := t.Addr
	host, port, _ := net.SplitHostPort(addr)
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, DialError(fmt.Errorf("dial tcp: address tcp/%s: unknown port", port))
	}
	cfg, err := pgconn.ParseConfig((&url.URL{Scheme: "postgresql", Host: addr, RawQuery: options.Encode()}).String())
	if err != nil {
		return nil, err
	}
	cfg.Host, cfg.Port, cfg.User, cfg.Database = host, uint16(n), t.User, t.Database
	cfg.Fallbacks = nil
	cfg.RuntimeParams = map[string]string{"application_name": "$ kwbase sql"}
	cfg.ConnectTimeout = 15 * time.Second
	if s, err := strconv.Atoi(env("CONNECT_TIMEOUT", "15")); err == nil && s > 0 {
		cfg.ConnectTimeout = time.Duration(s) * time.Second
	}
	pg, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		var pgErr *pgconn.PgError
		if errors.As(err, &pgErr) {
			return nil, pgErr
		}
		var op *net.OpError
		var distrust *tls.CertificateVerificationError
		switch {
		case strings.Contains(err.Error(), "server refused TLS connection"):
			return nil, errors.New("cannot establish secure connection to insecure server.\nMaybe use --insecure?\n\npq: SSL is not enabled on the server")
		case errors.As(err, &distrust):
			return nil, errors.New(distrust.Error())
		case errors.As(err, &op) && op.Op == "remote error":
			return nil, fmt.Errorf("SSL authentication error while connecting.\n\n%s", op.Error())
		case errors.Is(err, context.DeadlineExceeded):
			return nil, DialError(fmt.Errorf("dial tcp %s: i/o timeout", addr))
		case errors.As(err, &op) && op.Op == "dial":
			return nil, DialError(op)
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return nil, errors.New("server closed the connection.\nIs this a KwDB node?\nEOF")
		}
		var dns *net.DNSError
		if errors.As(err, &dns) {
			return nil, DialError(fmt.Errorf("dial tcp: %w", dns))
		}
		return nil, DialError(err)
	}
	return &Conn{pg: pg, Addr: addr, User: t.User}, nil
}

// Close ends the session politely, within a second.
func (c *Conn) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.pg.Close(ctx)
}

// Result is one statement's rows.
type Result struct {
	Columns []string
	OIDs    []uint32
	Rows    [][]string // text; NULL is "NULL", booleans are true/false
}

// Aligns gives the real client's alignment per column type.
func (r Result) Aligns() []render.Align {
	out := make([]render.Align, len(r.OIDs))
	for i, oid := range r.OIDs {
		switch oid {
		case pgtype.Int8OID, pgtype.Float8OID:
			out[i] = render.AlignRight
		case pgtype.BoolOID:
			out[i] = render.AlignCenter
		case pgtype.TextOID, pgtype.VarcharOID, pgtype.ByteaOID:
			out[i] = render.AlignLeft
		default:
			out[i] = render.AlignDefault
		}
	}
	return out
}

// Exec sends a batch by the simple protocol and hands each result with columns to each as it ends. tag is the last statement's tag.
// A *pgconn.PgError is the server's refusal.
func (c *Conn) Exec(ctx context.Context, sql string, each func(Result) error) (tag string, err error) {
	m := c.pg.Exec(ctx, sql)
	for m.NextResult() {
		reader := m.ResultReader()
		var res Result
		for _, f := range reader.FieldDescriptions() {
			res.Columns, res.OIDs = append(res.Columns, f.Name), append(res.OIDs, f.DataTypeOID)
		}
		answer := reader.Read()
		if answer.Err != nil {
			break // Close below reports it
		}
		if tag = answer.CommandTag.String(); res.Columns == nil {
			continue
		}
		for _, values := range answer.Rows {
			row := make([]string, len(values))
			for i, v := range values {
				row[i] = text(v, res.OIDs[i])
			}
			res.Rows = append(res.Rows, row)
		}
		if err := each(res); err != nil {
			_ = m.Close()
			return tag, err
		}
	}
	return tag, m.Close()
}

func text(v []byte, oid uint32) string {
	switch {
	case v == nil:
		return "NULL"
	case oid == pgtype.BoolOID && len(v) == 1:
		return strconv.FormatBool(v[0] == 't')
	}
	return string(v)
}

// PrintError writes `ERROR: …` with SQLSTATE, DETAIL and HINT on lines of their own (recordings/commands/sql_syntax.txt).
func PrintError(w io.Writer, err error) {
	var pgErr *pgconn.PgError
	if !errors.As(err, &pgErr) {
		msg := err.Error()
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || pgconn.Timeout(err) || isNetwork(err) {
			msg = "connection lost.\n\n" + msg
		}
		fmt.Fprintf(w, "ERROR: %s\n", msg)
		return
	}
	fmt.Fprintf(w, "ERROR: %s\n", pgErr.Message)
	if pgErr.Code != "" && pgErr.Code != "XXUUU" {
		fmt.Fprintf(w, "SQLSTATE: %s\n", pgErr.Code)
	}
	if pgErr.Detail != "" {
		fmt.Fprintf(w, "DETAIL: %s\n", pgErr.Detail)
	}
	if pgErr.Hint != "" {
		fmt.Fprintf(w, "HINT: %s\n", pgErr.Hint)
	}
}

func isNetwork(err error) bool {
	var ne net.Error
	return errors.As(err, &ne)
}
