package pgwire_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/pgwire"
	"github.com/rainsql/rainsql/server/session"
)

func serveWithBudget(t *testing.T, budget *op.Memory) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	access := &session.LocalAccess{Engine: engine.New(engine.Config{}), Budget: budget}
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- pgwire.Serve(ctx, l, access, nil) }()
	t.Cleanup(func() {
		end()
		if err := errors.Join(<-ended, access.Engine.Close()); err != nil || budget.Used() != 0 {
			t.Errorf("%v; %d bytes are still reserved", err, budget.Used())
		}
	})
	return l.Addr().String()
}

// Everything that a connection buffers or retains is charged to the memory budget. Exceeding the
// budget fails the statement but leaves the connection usable.
func TestMemoryOfConnections(t *testing.T) {
	c := connect(t, serveWithBudget(t, op.NewMemory(4<<20)), "")
	isOutOfMemory := func(err error) bool {
		e, ok := errors.AsType[*pgconn.PgError](err)
		return ok && e.Code == "53200"
	}
	exec := func(text string) error {
		_, err := c.Exec(t.Context(), text).ReadAll()
		return err
	}
	padding := "/*" + strings.Repeat("x", 100<<10) + "*/"
	for name, try := range map[string]func(i int) error{
		"a simple query": func(int) error { return exec("SELECT 1" + strings.Repeat(" ", 8<<20)) },
		"many tokens":    func(int) error { return exec(strings.Repeat("END;", 100_000)) },
		"a parameter": func(int) error {
			return c.ExecParams(t.Context(), "SELECT $1::text", [][]byte{make([]byte, 8<<20)}, nil, nil, nil).Read().Err
		},
		"prepared statements": func(i int) error {
			_, err := c.Prepare(t.Context(), fmt.Sprint("s", i), "SELECT 1"+padding, nil)
			return err
		},
		"cursors": func(i int) error {
			return exec(fmt.Sprintf("DECLARE c%d CURSOR WITH HOLD FOR SELECT 1 %s", i, padding))
		},
		"definitions": func(i int) error { return exec(fmt.Sprintf("LET t%d = (FROM range(1) %s)", i, padding)) },
	} {
		var err error
		for i := 0; i < 100 && err == nil; i++ {
			err = try(i)
		}
		if !isOutOfMemory(err) {
			t.Errorf("%s: %v", name, err)
		}
		if got := ask(t, c, "DISCARD ALL") +
			ask(t, c, "SELECT 1 AS x"+strings.Repeat(padding, 5)); got != "DISCARD ALLx\n1\nSELECT 1" {
			t.Errorf("after %s: %s", name, got)
		}
	}
}

// Under memory pressure, an idle cursor spills to disk before the usual timeout without losing
// rows.
func TestIdleCursorUnderPressure(t *testing.T) {
	budget := op.NewProcessMemory(64<<20, 64<<20)
	budget.SetProcessUsage(60 << 20)
	c := connect(t, serveWithBudget(t, budget), "")
	if got := ask(t, c,
		"BEGIN; DECLARE k CURSOR FOR FROM range(100000) SORT value; FETCH 1 FROM k"); !strings.HasSuffix(got, "value\n0\nFETCH 1") {
		t.Fatal(got)
	}
	for deadline := time.Now().
		Add(30 * time.Second); session.SpilledBytes() < 700_000; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d bytes are on disk", session.SpilledBytes())
		}
	}
	if got := ask(t, c, "MOVE 99998 IN k; FETCH 5 FROM k; COMMIT"); got != "MOVE 99998\nvalue\n99999\nFETCH 1\nCOMMIT" {
		t.Error(got)
	}
}

// All parameters of a long statement must be found, even though most of its tokens are discarded.
func TestParametersOfLongStatement(t *testing.T) {
	c := connect(t, serve(t), "")
	text := "SELECT $1::int" + strings.Repeat(" + 0", 100) + " + len([" + strings.Repeat("1, ", 2000) +
		"$2::int]) + $3::int AS n"
	rows := c.ExecParams(t.Context(), text, [][]byte{[]byte("10000"), []byte("7"), []byte("200000")}, nil,
		nil, nil).Read()
	if rows.Err != nil || string(rows.Rows[0][0]) != "212001" {
		t.Errorf("%q, %v", rows.Rows, rows.Err)
	}
}
