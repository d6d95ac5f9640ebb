package engine_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/stores"
)

// shippedLines holds the stored log files of two servers.
var shippedLines = map[string]string{
	"system/logs/n1/var/log/web.log/2026-01-02.jsonl": `{"time":"2026-01-02T10:00:00.000000Z","line":1,"message":"10.0.0.1 - - [02/Jan/2026:10:00:00 +0000] \"GET /a HTTP/1.1\" 200 0 \"-\" \"curl\" 0.000"}
{"time":"2026-01-02T11:00:00.000000Z","level":"error","line":2,"message":"it broke"}
`,
	"system/logs/n1/var/log/web.log/2026-01-03.jsonl": `{"time":"2026-01-03T10:00:00.000000Z","line":3,"message":"10.0.0.1 - - [03/Jan/2026:10:00:00 +0000] \"POST /b HTTP/1.1\" 500 17 \"-\" \"curl\" 0.250"}
`,
	"system/logs/n2/var/log/app.log/2026-01-02.jsonl": `{"time":"2026-01-02T12:00:00.000000Z","level":"info","line":1,"message":"","fields":{"service":"shop","msg":"sold","method":"GET","path":"/c","status":404,"size":5,"duration":1.5}}
`,
	"system/logs/n2/var/log/app.log/2026-01-04.jsonl": "",
}

// The columns of system.logs come from the rows, the file names and the parsed messages. Filters
// can use any of them, and only files that might match are read.
func TestSystemLogs(t *testing.T) {
	e, far := client(t)
	for name, text := range shippedLines {
		put(t, far.files, name, text, sdfs.Replace)
	}
	const all = "1,,n1,/var/log/web.log,web,10.0.0.1,GET,/a,200,0,0.0\n2,error,n1,/var/log/web.log,web,,,,,,\n3,,n1,/var/log/web.log,web,10.0.0.1,POST,/b,500,17,0.25\n1,info,n2,/var/log/app.log,shop,,GET,/c,404,5,1.5\n"
	for _, tc := range []struct {
		query, want string
		files       int
	}{
		{"SORT node, line TRANSFORM line, level, node, file, service, address, method, path, status, bytes, duration",
			"line,level,node,file,service,address,method,path,status,bytes,duration\n" + all, 3},
		{"FILTER status = 404 TRANSFORM text", "text\nsold\n", 3},
		{"FILTER duration = 0 TRANSFORM bytes, duration", "bytes,duration\n0,0.0\n", 3},
		{"FILTER service IN ('shop', 'none') AND node = 'n2' TRANSFORM node, line", "node,line\nn2,1\n", 1},
		{"FILTER method = 'POST' AND file LIKE '%web%' TRANSFORM time", "time\n2026-01-03T10:00:00Z\n", 2},
		{"FILTER time >= TIMESTAMP '2026-01-03 00:00:00' TRANSFORM line, path", "line,path\n3,/b\n", 1},
		{"FILTER node = 'n3' TRANSFORM line", "line\n", 0},
		{"FILTER line > 1 SORT line TRANSFORM line, _line", "line,_line\n2,2\n3,1\n", 3},
		{"AGGREGATE count(*) AS c BY node SORT node", "node,c\nn1,3\nn2,1\n", 3},
		{"FILTER _line = 2 TRANSFORM message", "message\nit broke\n", 3},
		{"AGGREGATE count(*) AS c", "c\n4\n", 3},
	} {
		far.graphs = nil
		got, err := ask(t, e, "FROM system.logs "+tc.query)
		if err != nil || got != tc.want {
			t.Errorf("%s: %v\n%s, not\n%s", tc.query, err, got, tc.want)
		}
		files := 0
		for _, g := range far.graphs {
			for _, in := range g.Inputs {
				files += len(in.Files)
			}
		}
		if files != tc.files {
			t.Errorf("%s: %d files are read, not %d", tc.query, files, tc.files)
		}
	}
}

// A query on system.logs fails with the store's error if any store call fails.
func TestSystemLogsOfBrokenStore(t *testing.T) {
	cfg := Store(disks.New()).Store
	own, err := sdfs.Open(t.Context(), cfg)
	check(t, err)
	store, gate := stores.NewGated(own, sdfs.BlockSizes{Block: cfg.BlockBytes, Small: cfg.SmallBytes})
	for name, text := range shippedLines {
		put(t, store, name, text, sdfs.Replace)
	}
	run := func(at int) (calls []string, err error) {
		gate.SetGate(func(n int, call string) error {
			if calls = append(calls, call); n == at {
				return errBroken
			}
			return nil
		})
		e := engine.New(engine.Config{
			Files: store, Remote: true, Run: (&fakeCluster{files: store}).run, Parallelism: 1,
		})
		_, err = ask(t, e, "FROM system.logs FILTER node = 'n1' TRANSFORM text, status")
		return calls, errors.Join(err, e.Close())
	}
	calls, err := run(0)
	if err != nil || !slices.Contains(calls, "List") {
		t.Fatal(err, calls)
	}
	for at, call := range calls {
		if _, err := run(at + 1); !errors.Is(err, errBroken) {
			t.Errorf("%s, call %d of %d: %v", call, at+1, len(calls), err)
		}
	}
	gate.SetGate(nil)
	check(t, errors.Join(store.Close(), own.Close()))
}

// FOLLOW also reads the log lines that already exist.
func TestFollowedSystemLogs(t *testing.T) {
	e, far := client(t)
	for name, text := range shippedLines {
		put(t, far.files, name, text, sdfs.Replace)
	}
	if got, err := ask(t, e,
		"SET time_limit = 20s; FROM system.logs FOLLOW FILTER node = 'n2' TRANSFORM text LIMIT 1"); err != nil || got != "text\nsold\n" {
		t.Errorf("%q, %v", got, err)
	}
}
