package logs

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

func TestLines(t *testing.T) {
	s := &syslog{now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
	for _, tc := range []struct {
		parse      func(dst, line []byte) ([]byte, bool)
		line, want string // the want field is empty if the line should be rejected
	}{
		{accessLine, `::1 - anna [05/Jan/2026:10:00:00 +0100] "GET /a?q=\"x\" HTTP/2.0" 200 12 "-" "curl \x41"`,
			`{"ip":"::1","user":"anna","time":"2026-01-05T09:00:00Z","method":"GET","path":"/a?q=\"x\"","protocol":"HTTP/2.0","status":200,"bytes":12,"agent":"curl A"}`},
		{accessLine, `1.2.3.4 - - [05/Jan/2026:10:00:00 +0000] "-" 408 -`,
			`{"ip":"1.2.3.4","time":"2026-01-05T10:00:00Z","status":408}`},
		{accessLine, `::1 - - [05/Jan/2026:10:00:00 +0000] "GET /\xc3\xA9\x4g\xg4\x@1\n\t\\ HTTP/1.0" 200 -`,
			`{"ip":"::1","time":"2026-01-05T10:00:00Z","method":"GET","path":"/é\\x4g\\xg4\\x@1\n\t\\","protocol":"HTTP/1.0","status":200}`},
		{accessLine, `::1 - - [05/Jan/2026:10:00:00 +0000] "GET /a b" 400 0`,
			`{"ip":"::1","time":"2026-01-05T10:00:00Z","path":"GET /a b","status":400,"bytes":0}`},
		{accessLine, `::1 - - [05/Jan/2026:10:00:00 +0000] "GET HTTP/1.1" 400 0`,
			`{"ip":"::1","time":"2026-01-05T10:00:00Z","path":"GET HTTP/1.1","status":400,"bytes":0}`},
		{accessLine, `::1 - - [05/Jan/2026:10:00:00 +0000] " /a HTTP/1.1" 400 0`,
			`{"ip":"::1","time":"2026-01-05T10:00:00Z","path":" /a HTTP/1.1","status":400,"bytes":0}`},
		{accessLine, `::1 - - [05/Jan/2026:10:00:00 +0000] "-" 200 5 0.013`,
			`{"ip":"::1","time":"2026-01-05T10:00:00Z","status":200,"bytes":5}`},
		{accessLine, `::1 - - [05/Jan/2026:10:00:00 +0000] "-"1200 5`, ""},
		{accessLine, `worker 7 restarted`, ""},
		{accessLine, `1.2.3.4 - - [05/Jan/2026:10:00:00 +0000] "GET`, ""},
		{logfmtLine, `level=info msg="a \"b\"" n=12 f=0.5 code=007 e= done`,
			`{"level":"info","msg":"a \"b\"","n":12,"f":0.5,"code":"007","e":null,"done":true}`},
		{logfmtLine, `version=1.2.3 took=1.5s`, `{"version":"1.2.3","took":"1.5s"}`},
		{logfmtLine, `a=1 b"c=2`, ""},
		{logfmtLine, `a=1 b"c"`, ""},
		{logfmtLine, `just some words`, ""},
		{logfmtLine, `a="open`, ""},
		{s.line, `<34>Oct 11 22:14:15 box su[123]: failed: x`,
			`{"time":"2025-10-11T22:14:15Z","host":"box","app":"su","pid":123,"facility":4,"severity":2,"message":"failed: x"}`},
		{s.line, `Feb  3 01:02:03 box kernel: up`, `{"time":"2026-02-03T01:02:03Z","host":"box","app":"kernel","message":"up"}`},
		{s.line, `<165>1 2003-10-11T22:14:15.003Z box app 7 ID47 - hi`,
			`{"time":"2003-10-11T22:14:15.003Z","host":"box","app":"app","pid":7,"facility":20,"severity":5,"message":"hi"}`},
		{s.line, `2026-01-05T10:00:00+01:00 box app: x`, `{"time":"2026-01-05T09:00:00Z","host":"box","app":"app","message":"x"}`},
		{s.line, `Feb  3 01:02:03 box last message was: up`,
			`{"time":"2026-02-03T01:02:03Z","host":"box","message":"last message was: up"}`},
		{s.line, `Feb  3 01:02:03 box app[7]x: up`, `{"time":"2026-02-03T01:02:03Z","host":"box","app":"app[7]x","message":"up"}`},
		{s.line, `Feb  3 01:02:03 box [7]: up`, `{"time":"2026-02-03T01:02:03Z","host":"box","app":"[7]","message":"up"}`},
		{s.line, `Feb  3 01:02:03.5 box app: up`, ""},
		{s.line, `<1234>Feb  3 01:02:03 box app: up`, ""},
		{s.line, `<a>Feb  3 01:02:03 box app: up`, ""},
		{s.line, `1 2003-10-11T22:14:15Z box app 7 - - hi`, ""},
		{s.line, `a stack trace`, ""},
	} {
		got, ok := tc.parse(nil, []byte(tc.line))
		if ok != (tc.want != "") || ok && string(got) != tc.want {
			t.Errorf("%s\n got %s, %t\nwant %s", tc.line, got, ok, tc.want)
		}
	}
}

func FuzzLines(f *testing.F) {
	f.Add(`1.2.3.4 - - [05/Jan/2026:10:00:00 +0000] "GET / HTTP/1.1" 200 1 "\x4" "`)
	f.Add(`a=1 b="\`)
	f.Add(`<1>1 `)
	s := &syslog{now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
	f.Fuzz(func(t *testing.T, line string) {
		if line == "" {
			return // blank lines never reach the parsers
		}
		for _, parse := range []func(dst, line []byte) ([]byte, bool){accessLine, logfmtLine, s.line} {
			if row, ok := parse(nil, []byte(line)); ok && utf8.ValidString(line) && !json.Valid(row) {
				t.Errorf("%q parses to %q", line, row)
			}
		}
	})
}

// TestIsAccess checks that IsAccess recognizes a line only if the line endings within the bytes
// that IsAccess reads.
func TestIsAccess(t *testing.T) {
	const line = `::1 - - [05/Jan/2026:10:00:00 +0000] "GET / HTTP/1.1" 200 5`
	for text, want := range map[string]bool{
		line: true, line + "\r\n": true, line + " " + strings.Repeat("x", 10_000) + "\n": false, "a,b\n": false,
	} {
		if got := IsAccess(conntest.File{Data: []byte(text)}, 0); got != want {
			t.Errorf("%.80q: %t", text, got)
		}
	}
}

func TestLineEndsOfWindows(t *testing.T) {
	src, err := Open(t.Context(), conntest.File{Data: []byte("n=1\r\n\r\nn=2\r\n")}, "t", "logfmt", connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	if got, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0); err != nil ||
		fmt.Sprint(got.Rows) != "[[1] [2]]" {
		t.Errorf("%q, %v", got.Rows, err)
	}
}

// TestLinesOfOtherForms checks that, with on_error = 'fail', the error for a nonmatching line
// refers to the log format. It tries lines both within and after the sample, and queries that read
// the rows as well as queries that only count them.
func TestLinesOfOtherForms(t *testing.T) {
	const access = `::1 - - [05/Jan/2026:10:00:00 +0000] "GET / HTTP/1.1" 200 5`
	known := connect.PlanningNotes{KnownColumns: types.Schema{{Name: "n", Type: types.INT}}}
	for _, c := range []struct {
		format, line string
		notes        connect.PlanningNotes
	}{
		{format: "combined", line: access}, {format: "syslog", line: "Feb  3 01:02:03 box app: up"},
		{format: "logfmt", line: "n=1"}, {"logfmt", "n=1", known},
	} {
		for _, columns := range [][]connect.Column{nil, {{}}} {
			in := conntest.File{Data: []byte(c.line + "\na stack trace\n")}
			src, err := Open(t.Context(), in, "t", c.format, connect.Options{OnError: "fail", PlanningNotes: c.notes})
			if err == nil {
				_, err = conntest.Read(src, 0, memory.DefaultAllocator, columns, 0)
				src.Close()
			}
			if want := "t:2: the line does not match format " + c.format + "; use on_error = 'skip'"; err == nil ||
				!strings.HasPrefix(err.Error(), want) {
				t.Errorf("%s, %d columns: %v", c.format, len(columns), err)
			}
		}
	}
}

// TestKeyBehindSample checks that a key that first appears after the sample is reported as a wrong
// guess, not as a nonmatching line.
func TestKeyBehindSample(t *testing.T) {
	o := connect.Options{PlanningNotes: connect.PlanningNotes{KnownColumns: types.Schema{{Name: "n", Type: types.INT}}}}
	src, err := Open(t.Context(), conntest.File{Data: []byte("n=1 m=2\n")}, "t", "logfmt", o)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	if _, err := conntest.Scan(src, 0, connect.Scan{
		Columns: conntest.Columns(src), All: true, Alloc: memory.DefaultAllocator,
	}); !errors.Is(err, connect.ErrGuess) {
		t.Error(err)
	}
}
