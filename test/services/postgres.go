package services

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// PostgresDir returns the directory of PostgreSQL's programs, and skips the test if they are not
// installed. The variable RAINSQL_TEST_POSTGRES overrides the search.
func PostgresDir(t testing.TB) string {
	t.Helper()
	if dir := os.Getenv("RAINSQL_TEST_POSTGRES"); dir != "" {
		return dir
	}
	if path, err := exec.LookPath("initdb"); err == nil {
		return filepath.Dir(path)
	}
	debian, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(debian) == 0 {
		t.Skip("PostgreSQL is not installed; set RAINSQL_TEST_POSTGRES to the directory of initdb")
	}
	return filepath.Dir(debian[len(debian)-1])
}

// Postgres is a server that allows logical replication. The superuser "test" needs no password, but
// all other users do.
type Postgres struct {
	Addr string
	URL  string // connects to the database "postgres" as the user "test"

	process process
	command func() *exec.Cmd
}

// StartPostgres starts a server with the given additional settings, such as "max_wal_size=32MB".
func StartPostgres(t testing.TB, settings ...string) *Postgres {
	t.Helper()
	programs := PostgresDir(t)
	dir, err := os.MkdirTemp("", "rainsql-postgres-") // other users cannot enter the parent of t.TempDir
	check(t, err)
	port := freePort(t)
	p := &Postgres{
		Addr: address(port), URL: "postgres://test@" + address(port) + "/postgres", process: process{t: t, dir: dir},
	}
	t.Cleanup(func() {
		p.Kill()
		check(t, os.RemoveAll(dir))
	})
	attr, err := unprivileged(dir)
	check(t, err)
	command := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(programs, name),
			append([]string{"-D", filepath.Join(dir, "data")}, args...)...)
		cmd.Dir, cmd.SysProcAttr = dir, attr
		return cmd
	}
	initdb := command("initdb", "--username=test", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync")
	if out, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	const access = "host all test 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"
	check(t, os.WriteFile(filepath.Join(dir, "data", "pg_hba.conf"), []byte(access), 0o600))
	// A killed server cannot remove its shared memory segments, so keep them in its directory.
	args := []string{
		fmt.Sprint("--port=", port), "--listen_addresses=127.0.0.1", "--unix_socket_directories=",
		"--wal_level=logical",
		"--dynamic_shared_memory_type=mmap", "--TimeZone=UTC", "--max_replication_slots=30", "--max_wal_senders=30",
	}
	for _, s := range settings {
		args = append(args, "--"+s)
	}
	p.command = func() *exec.Cmd { return command("postgres", args...) }
	p.Start()
	return p
}

// Start starts the server again after Kill.
func (p *Postgres) Start() {
	p.process.t.Helper()
	p.process.start(p.command, func() error {
		_, err := p.Try("SELECT 1")
		return err
	})
}

// Kill crashes the server.
func (p *Postgres) Kill() { p.process.kill() }

// Try runs statements in one transaction on a new connection, and returns the rows of the last one.
// Each row is a line of comma-separated values without quotes, in which NULL is empty.
func (p *Postgres) Try(sql string) (string, error) {
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, p.URL+"?sslmode=disable")
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx) //nolint:errcheck // the results have been read
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 {
		return "", err
	}
	var text strings.Builder
	for _, row := range results[len(results)-1].Rows {
		text.Write(bytes.Join(row, []byte{','}))
		text.WriteByte('\n')
	}
	return text.String(), nil
}

// Run is like Try, but fails the test after an error.
func (p *Postgres) Run(t testing.TB, sql string) string {
	t.Helper()
	rows, err := p.Try(sql)
	if err != nil {
		t.Fatalf("%.500s: %v", sql, err)
	}
	return rows
}
