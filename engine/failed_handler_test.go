package engine_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
)

// failingHandler records the calls that a session makes to it, and makes one of them fail.
type failingHandler struct {
	recorder
	calls  []string
	at     int // 1-based index of the failing call, or 0
	tables bool
}

var errGone = errors.New("the client disconnected")

func (h *failingHandler) note(call string) error {
	if h.calls = append(h.calls, call); len(h.calls) == h.at {
		return errGone
	}
	return nil
}

func (h *failingHandler) sink(call string, s types.Schema) (connect.Sink, error) {
	if err := h.note(call + " " + strings.Join(s.Names(), ",")); err != nil {
		return nil, err
	}
	return &failingSink{h: h}, nil
}

func (h *failingHandler) Rows(s types.Schema) (connect.Sink, error)   { return h.sink("rows", s) }
func (h *failingHandler) Stream(s types.Schema) (connect.Sink, error) { return h.sink("stream", s) }
func (h *failingHandler) Table(s types.Schema) (connect.Sink, error) {
	if !h.tables {
		return nil, nil
	}
	return h.sink("table", s)
}

func (h *failingHandler) Text(text string) error {
	first, _, _ := strings.Cut(text, " ")
	return h.note("text " + strings.TrimSpace(first))
}

func (h *failingHandler) Done(engine.Summary) { h.calls = append(h.calls, "done") }

type failingSink struct{ h *failingHandler }

func (s *failingSink) Write(cols []arrow.Array, rows int) error {
	text := "write"
	for i := range rows {
		for c, col := range cols {
			text += []string{" ", ","}[min(c, 1)] + col.ValueStr(i)
		}
	}
	return s.h.note(text)
}
func (s *failingSink) Flush() error  { return s.h.note("flush") }
func (s *failingSink) Commit() error { return s.h.note("commit") }
func (s *failingSink) Abort() error  { s.h.calls = append(s.h.calls, "abort"); return nil }
func (*failingSink) Bytes() int64    { return 0 }

// TestFailedCallsOfHandler fails each Handler call in turn. The statement must return that error
// and make no further calls, except to abort a started result.
func TestFailedCallsOfHandler(t *testing.T) {
	t.Chdir(t.TempDir())
	text := "k,n\na,1\nb,2\na,3\nb,x\n"
	check(t, os.WriteFile("n.csv", []byte(text[:16]), 0o600))
	check(t, os.WriteFile("o.csv", []byte("k,n\na,1\n"), 0o600))
	const table = "FROM './n.csv' FOLLOW AGGREGATE sum(n) AS s BY k SORT k"
	for _, tc := range []struct {
		text   string
		tables bool
		want   string
	}{
		{text: "DESCRIBE './n.csv'", want: "rows column_name,column_type|write k,STRING n,INT|commit"},
		{text: "FROM './n.csv'", want: "rows k,n|write a,1 b,2 a,3|commit|done"},
		{text: "FROM './n.csv' FILTER n > 5", want: "rows k,n|commit|done"},
		{text: "FROM range(2)", want: "rows value|write 0 1|commit|done"},
		{text: "EXPLAIN FROM range(2)", want: "text --"},
		{text: "EXPLAIN ANALYZE FROM range(2)", want: "text --|done"},
		{text: "SUMMARIZE (FROM './n.csv' TRANSFORM n)",
			want: "rows column_name,column_type,min,max,approx_unique,avg,std,q25,q50,q75,count,null_percentage|write n,INT,1,3,3,2.0,1.0,1.5,2.0,2.5,3,0|commit|done"},
		{text: "FROM './n.csv' FOLLOW FILTER n < 3",
			want: "stream k,n|write a,1|flush|write b,2|flush|flush|commit|done"},
		{text: table, tables: true, want: "table k,s|write a,1|commit|table k,s|write a,1 b,2|commit|table k,s|write a,4 b,2|commit|done"},
		{text: table, want: "stream k,s|write a,1|flush|write b,2|flush|write a,4|flush|commit|done"},
	} {
		run := func(at int) (*failingHandler, error) {
			mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
			defer mem.AssertSize(t, 0)
			h := &failingHandler{at: at, tables: tc.tables}
			e := engine.New(engine.WithCuts(engine.Config{Parallelism: 1, Alloc: mem},
				func(string) []int64 { return []int64{8, 12, 16} }))
			return h, errors.Join(e.NewSession(nil).Run(t.Context(), "test", "SET checkpoint_interval = 0s; "+tc.text,
				h), e.Close())
		}
		whole, err := run(0)
		if got := strings.Join(whole.calls, "|"); err != nil || got != tc.want {
			t.Errorf("%s: %v\n%s, not\n%s", tc.text, err, got, tc.want)
		}
		for at, call := range whole.calls {
			if call == "done" {
				continue
			}
			h, err := run(at + 1)
			want := slices.Clone(whole.calls[:at+1])
			if begins := strings.HasPrefix(call, "rows") || strings.HasPrefix(call, "stream") ||
				strings.HasPrefix(call, "table"); !begins && !strings.HasPrefix(call, "text") && call != "commit" {
				want = append(want, "abort")
			}
			if !errors.Is(err, errGone) || !slices.Equal(h.calls, want) {
				t.Errorf("%s: %s fails: %v, and the calls are\n%q, not\n%q", tc.text, call, err, h.calls, want)
			}
		}
	}
}
