package shippedlogs

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/internal/logline"
	"github.com/rainsql/rainsql/sdfs"
)

func TestNames(t *testing.T) {
	at := time.Date(2026, 12, 20, 17, 38, 59, 7, time.UTC)
	for _, s := range []struct {
		log, name string
		span      Span
		from      time.Time
	}{
		{"/var/log/app.log", "system/logs/n1/var/log/app.log/2026-12-20.jsonl", Day, at.Truncate(24 * time.Hour)},
		{"/a b/é%[1].log", "system/logs/n1/a b/é%25%5B1%5D.log/2026-12-20T17.jsonl", Hour, at.Truncate(time.Hour)},
		{"/C:/x\n\xff", "system/logs/n1/C%3A/x%0A%FF/2026-12-20T17.30.jsonl", Minutes, at.Truncate(10 * time.Minute)},
	} {
		f := NewFile("n1", s.log, at, s.span)
		if got := f.Name(); got != s.name || sdfs.CheckName(got) != nil {
			t.Errorf("%q: %q, %v", s.log, got, sdfs.CheckName(got))
		}
		if back, ok := Parse(s.name); !ok || back != f || !back.From.Equal(s.from) {
			t.Errorf("%q: %+v, %v", s.name, back, ok)
		}
		if name := Position("n1", s.log+"*"); sdfs.CheckName(name) != nil {
			t.Error(sdfs.CheckName(name))
		}
	}
	for _, name := range []string{
		"x", "system/logs/n1", "system/logs/n1/2026-12-20.jsonl", "system/logs/n1/a/b.jsonl",
		"system/logs/n1/a/2026-12-20",
	} {
		if f, ok := Parse(name); ok {
			t.Errorf("%q: %+v", name, f)
		}
	}
}

func TestTimes(t *testing.T) {
	for _, at := range []time.Time{
		time.Date(1990, 1, 2, 3, 4, 5, 6789, time.UTC), time.Date(2026, 12, 31, 23, 59, 59, 999_999_000, time.UTC),
		time.Date(2026, 10, 20, 0, 0, 0, 0, time.UTC),
	} {
		if got, want := string(appendTime(nil, at)), at.Format("2006-01-02T15:04:05.000000Z"); got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
}

type text struct{ *strings.Reader }

func (text) Close() error { return nil }
func (text) Forget(int64) {}

// TestRowsAreRead checks that no log content can produce a shipped row that makes other rows
// unreadable.
func TestRowsAreRead(t *testing.T) {
	lines := []string{
		"plain", "", "\x00\x7f\t\\ \" \u2028", "\xff",
		`{"msg":"\ud800 \u0000","a":"\ud800","b":1e999,"c":12345678901234567890123}`, `{"":1,"":2}`,
		`{"a":` + strings.Repeat("[", 90) + strings.Repeat("]", 90) + `}`, `a=\x b="\q"`,
		`{"time":1,"node":"other","file":{},"line":"x"}`, strings.Repeat("long ", 100_000),
	}
	var all []byte
	messages := make([]string, len(lines))
	for i, line := range lines {
		l := logline.Parse([]byte(line), time.Now())
		messages[i] = string(l.Message)
		all = Row{Number: int64(i + 1), Line: l}.Append(all)
	}
	src, err := json.Open(context.Background(), text{strings.NewReader(string(all))}, "x", "jsonl", connect.Options{
		Columns: Schema, PlanningNotes: connect.PlanningNotes{KnownColumns: Schema},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close() //nolint:errcheck // read-only
	splits, err := src.Splits(0)
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	for _, split := range splits {
		scan := connect.Scan{Alloc: memory.DefaultAllocator}
		for i := range Schema {
			scan.Columns = append(scan.Columns, connect.Column{Index: i})
		}
		r, err := src.Open(context.Background(), split, scan)
		if err != nil {
			t.Fatal(err)
		}
		for {
			b, err := r.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			for i := range b.Rows {
				if got := b.Columns[4].ValueStr(i); got == "(null)" {
					t.Errorf("row %d has lost its number", rows+i)
				}
				if got := b.Columns[5].ValueStr(i); got != messages[rows+i] {
					t.Errorf("row %d has the message %.80q, not %.80q", rows+i, got, messages[rows+i])
				}
			}
			rows += b.Rows
			b.Release()
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
	if rows != len(lines) {
		t.Errorf("%d rows of %d lines", rows, len(lines))
	}
}
