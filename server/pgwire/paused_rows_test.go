package pgwire_test

import (
	"errors"
	"io/fs"
	"os"
	"testing"
	"time"

	"github.com/rainsql/rainsql/server/session"
)

// Rows spilled by an idle cursor are read back with their order and types intact.
func TestPausedRows(t *testing.T) {
	defer func(before time.Duration) { session.SpillAfter = before }(session.SpillAfter)
	session.SpillAfter = 0
	c := connect(t, serve(t), "options=-c%20TimeZone%3DEurope/Berlin")
	ask(t, c, `BEGIN; DECLARE c CURSOR FOR SELECT value AS n, [value] AS list, TIMESTAMPTZ '2026-01-01 00:00:00Z' AS at, '{"a": 1}'::json AS doc, 'x'::bytea AS raw FROM range(30000)`)
	const row = "n|list|at|doc|raw\n"
	for _, tt := range []struct{ query, want string }{
		{"FETCH c", row + "0|{0}|2026-01-01 01:00:00+01|{\"a\": 1}|\\x78\nFETCH 1"},
		{"MOVE 9998 FROM c", "MOVE 9998"},
		{"FETCH c", row + "9999|{9999}|2026-01-01 01:00:00+01|{\"a\": 1}|\\x78\nFETCH 1"},
		{"MOVE 19999 FROM c", "MOVE 19999"},
		{"FETCH 2 FROM c", row + "29999|{29999}|2026-01-01 01:00:00+01|{\"a\": 1}|\\x78\nFETCH 1"},
		{"FETCH 2 FROM c", row + "FETCH 0"},
		{"DECLARE d CURSOR FOR SELECT value / (20000 - value) AS x FROM range(100000); FETCH d; MOVE 100 FROM d", "DECLARE CURSOR\nx\n0\nFETCH 1\nMOVE 100"},
		{"DECLARE e CURSOR FOR SELECT value AS x FROM range(1000000000000); FETCH e; CLOSE e", "DECLARE CURSOR\nx\n0\nFETCH 1\nCLOSE CURSOR"},
		{"COMMIT", "COMMIT"},
	} {
		if got := ask(t, c, tt.query); got != tt.want {
			t.Errorf("%s:\n%s\nwant\n%s", tt.query, got, tt.want)
		}
	}
}

// A cursor that is closed before its last row must not write its file, even if the result is small.
func TestAbandonedCursorWritesNothing(t *testing.T) {
	c := connect(t, serve(t), "")
	ask(t, c, "BEGIN; DECLARE c CURSOR FOR FROM range(5) TEE INTO './x.csv'; FETCH 1 FROM c")
	ask(t, c, "SELECT count(*) FROM range(3000000)") // give the cursor's statement a chance to run ahead
	if got := ask(t, c, "FETCH 1 FROM c; ROLLBACK"); got != "value\n1\nFETCH 1\nROLLBACK" {
		t.Fatal(got)
	}
	if _, err := os.Stat("x.csv"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("x.csv was written: %v", err)
	}
}
