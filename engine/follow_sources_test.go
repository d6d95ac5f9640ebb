//go:build unix

package engine_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// TestFollowedFormats appends to a file in several steps while a query follows it. In the test
// data, ~ separates the steps. A LIMIT ends the query after the expected number of rows, so any
// duplicate shows up in the result.
func TestFollowedFormats(t *testing.T) {
	folder := t.TempDir()
	var all sync.WaitGroup // run cases concurrently, because they mostly sleep
	defer all.Wait()
	access := func(path string) string {
		return `10.0.0.2 - - [10/Mar/2026:13:55:37 +0000] "GET ` + path + ` HTTP/1.1" 200 10 "-" "curl/8"` + "\n"
	}
	for i, tc := range []struct{ file, query, want string }{
		{access("/a") + "~" + access("/b") + "~" + access("/c"),
			"(format = 'combined') FOLLOW TRANSFORM path, _line AS l LIMIT 3", "path,l\n/a,1\n/b,2\n/c,3\n"},
		{"level=info n=1\n~level=warn n=2\nlev~el=warn n=3\n", "(format = 'logfmt') FOLLOW LIMIT 3",
			"level,n\ninfo,1\nwarn,2\nwarn,3\n"},
		{"Mar  1 10:00:00 h app[1]: one\n~Mar  1 10:00:01 h app[1]: two\n",
			"(format = 'syslog') FOLLOW TRANSFORM message, _line AS l LIMIT 2", "message,l\none,1\ntwo,2\n"},
		{`{"a":1}{"a":2} ~{"a":3}{"a"~:4}`, "(format = 'json') FOLLOW LIMIT 4", "a\n1\n2\n3\n4\n"},
		// An incomplete row neither stops the query nor affects the inferred names and types.
		{"{\"id\":1,\"v\":1}\n{\"id\":2,\"v~\":2}\n", "(format = 'jsonl') FOLLOW LIMIT 2", "id,v\n1,1\n2,2\n"},
		{"id,v\n1,1\n2~,2\n", "(format = 'csv') FOLLOW LIMIT 2", "id,v\n1,1\n2,2\n"},
		{"id,v\n1,10\n2,-~5\n", "(format = 'csv') FOLLOW EXTEND typeof(v) AS t LIMIT 2",
			"id,v,t\n1,10,INT\n2,-5,INT\n"},
		{"id,a~t\n3,2026-01-01 10:09:00\n", "(format = 'csv') FOLLOW LIMIT 1", "id,at\n3,2026-01-01T10:09:00Z\n"},
		{"~id,v\n~1,2\n", "(format = 'csv') FOLLOW EXTEND typeof(v) AS t LIMIT 1", "id,v,t\n1,2,INT\n"},
	} {
		for _, pipe := range []bool{false, true} {
			path := filepath.Join(folder, fmt.Sprint("f", i, pipe))
			all.Go(func() {
				parts := strings.Split(tc.file, "~")
				if pipe {
					if err := syscall.Mkfifo(path, 0o600); err != nil {
						t.Log("no pipes here:", err)
						return
					}
				} else if parts[0] != "" {
					if err := os.WriteFile(path, []byte(parts[0]), 0o600); err != nil {
						t.Error(err)
					}
					parts = parts[1:]
				}
				written := make(chan error)
				go func() {
					f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
					for _, part := range parts {
						time.Sleep(150 * time.Millisecond) // let the query read the previous part
						if err == nil {
							_, err = f.WriteString(part)
						}
					}
					time.Sleep(150 * time.Millisecond)
					_ = f.Close()
					written <- err
				}()
				got, err := enginetest.Run(t, engine.Config{}, nil, "test",
					"SET time_limit = 20s; FROM '"+path+"' "+tc.query)
				if err != nil || got != tc.want {
					t.Errorf("%.20q, pipe %v: %q, not %q: %v", tc.file, pipe, got, tc.want, err)
				}
				if err := <-written; err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// If a JSON array is rewritten with more elements, only the new elements are emitted.
func TestRewrittenArray(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(text string) {
		if err := os.WriteFile("new", []byte(text), 0o600); err != nil {
			t.Error(err)
		}
		if err := os.Rename("new", "a.json"); err != nil {
			t.Error(err)
		}
	}
	write("[\n  {\"a\": 1},\n  {\"a\": 2}\n]\n")
	go func() {
		time.Sleep(200 * time.Millisecond)
		write("[\n  {\"a\": 1},\n  {\"a\": 2},\n  {\"a\": 3}\n]\n")
	}()
	got, err := enginetest.Run(t, engine.Config{}, nil, "test", "SET time_limit = 20s; FROM './a.json' FOLLOW LIMIT 3")
	if want := "a\n1\n2\n3\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}

// A CSV file that appears while the query runs must match the dialect and columns of the earlier
// files.
func TestLaterFiles(t *testing.T) {
	for _, tc := range []struct{ later, why string }{
		{"id;v\n7;70\n", `has the delimiter ";", but earlier files have ","`},
		{"price,amount\n7,70\n", "has none of the expected columns id, v; its columns are price, amount"},
		{"v,id\n70,7\n", ""},
	} {
		t.Run(tc.later[:2], func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := os.WriteFile("a.csv", []byte("id,v\n1,1\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			time.AfterFunc(200*time.Millisecond, func() { _ = os.WriteFile("b.csv", []byte(tc.later), 0o600) })
			got, err := enginetest.Run(t, engine.Config{}, nil, "test",
				"SET time_limit = 20s; FROM './*.csv' FOLLOW LIMIT 2")
			switch {
			case tc.why != "" && (err == nil || !strings.Contains(err.Error(), tc.why)):
				t.Errorf("%v, without %q", err, tc.why)
			case tc.why == "" && (err != nil || got != "id,v\n1,1\n7,70\n"):
				t.Errorf("%q, %v", got, err)
			}
		})
	}
}

// FOLLOW FROM END skips existing rows, except for a row that is only partially written. Files that
// appear later are read from the start.
func TestFromEnd(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("id\n1\n2\n3"), 0o600); err != nil {
		t.Fatal(err)
	}
	go func() {
		time.Sleep(300 * time.Millisecond)
		f, err := os.OpenFile("a.csv", os.O_WRONLY|os.O_APPEND, 0o600)
		if err == nil {
			_, _ = f.WriteString("0\n4\n")
			_ = f.Close()
		}
		time.Sleep(100 * time.Millisecond)
		_ = os.WriteFile("b.csv", []byte("id\n9\n"), 0o600)
	}()
	got, err := enginetest.Run(t, engine.Config{}, nil, "test",
		"SET time_limit = 20s; FROM './*.csv' FOLLOW FROM END LIMIT 3")
	if want := "id\n30\n4\n9\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}

// Each statement of a script follows a file from the start.
func TestFollowedTwice(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("id\n1\n2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := enginetest.Run(t, engine.Config{}, nil, "test",
		"FROM './a.csv' FOLLOW LIMIT 1; FROM './a.csv' FOLLOW LIMIT 2")
	if want := "id\n1\nid\n1\n2\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}

// FROM END reads all rows of a file that did not exist when the query started.
func TestFromEndOfFuture(t *testing.T) {
	t.Chdir(t.TempDir())
	time.AfterFunc(200*time.Millisecond, func() { _ = os.WriteFile("a.csv", []byte("id\n1\n2\n"), 0o600) })
	got, err := enginetest.Run(t, engine.Config{}, nil, "test",
		"SET time_limit = 20s; FROM './a.csv' FOLLOW FROM END LIMIT 2")
	if want := "id\n1\n2\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}
