package engine_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/participle/v2/lexer"
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

func TestStatementOutcomes(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, errors.Join(os.Mkdir("sales", 0o700), os.Mkdir("other", 0o700)))
	for name, text := range map[string]string{
		"sales/1.csv": "n\n1\n", "sales/2.csv": "n\n2\n", "other/1.jsonl": "{}\n", "a[1].csv": "n\n5\n",
		"a1.csv": "n\n6\n",
	} {
		check(t, os.WriteFile(name, []byte(text), 0o600))
	}
	e := engine.New(Store(disks.New()))
	store, err := e.Store(t.Context())
	check(t, err)
	put(t, store.Store, "system/logs/a.jsonl", "{\"own\":1}\n", sdfs.Replace)
	for _, tc := range []struct{ text, want, wrong string }{
		{text: "SELECT sum(n) AS s FROM sales", want: "s\n3\n"},
		{text: "SELECT * FROM nothing", wrong: "\"nothing\""},
		{text: "FROM './a[1].csv'", want: "n\n5\n"},
		{text: "FROM system.functions FILTER name = 'lower' TRANSFORM name, category",
			want: "name,category\nlower,text\n"},
		{text: "FROM system.logs", wrong: "system.logs"},
		{text: "FROM 'system/logs/**/*.jsonl'", want: "own\n1\n"},
		{text: "EXPLAIN ANALYZE FROM range(2) TRANSFORM ('x' || value)::INT", wrong: "cannot read 'x0' as INT"},
		{text: "FROM './a1.csv' FOLLOW INTO", wrong: "test:1:"},
		{text: "FROM './a1.csv' FOLLOW INTO 'out.csv' (mode)", wrong: "test:1:"},
		{text: "FROM './a1.csv' FOLLOW INTO 'out.csv' (mode = )", wrong: "test:1:"},
	} {
		if got, err := ask(t, e, tc.text); got != tc.want || !isError(err, tc.wrong) {
			t.Errorf("%s: %q, %v", tc.text, got, err)
		}
	}
	check(t, e.Close())
}

// A runtime error includes the statement's position, unless the statement is the whole script.
func TestPlaceOfFailedStatement(t *testing.T) {
	s := engine.New(engine.Config{}).NewSession(nil)
	for want, at := range map[string]lexer.Position{
		"column": {Line: 1, Column: 1}, "f:3:1: column": {Line: 3, Column: 1}, "f:1:9: column": {Line: 1, Column: 9},
	} {
		at.Filename = "f"
		if err := s.RunPart(t.Context(), at, "FROM range(1) TRANSFORM ('x' || value)::INT", &recorder{}); err == nil ||
			!strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v: %v", at, err)
		}
	}
}

// INSERT reports only the rows that it adds, whether it appends to the file or rewrites it.
func TestInsertedRowsAreCounted(t *testing.T) {
	e := engine.New(Store(prepareDisk(t, "FROM range(3) TEE INTO 'c.csv' TEE INTO 'p.parquet' TEE INTO 'a.arrow' INTO 'from.parquet'")))
	for _, table := range []string{"c", "p"} {
		h := &recorder{}
		check(t, e.NewSession(nil).Run(t.Context(), "test",
			"INSERT INTO "+table+" SELECT * FROM 'from.parquet' UNION ALL SELECT 7", h))
		if got := h.rows(); !slices.Equal(got, []int64{4}) {
			t.Errorf("%s: %v rows", table, got)
		}
	}
	check(t, e.Close())
}

// EXPLAIN ANALYZE really writes files, so later statements see the types inferred from those files.
func TestAnalyzedScriptReadsItsFiles(t *testing.T) {
	e := engine.New(Store(disks.New()))
	const text = "FROM range(3) TRANSFORM value::STRING AS s INTO 'x.csv'; FROM 'x.csv' AGGREGATE sum(s) AS total"
	check(t, e.NewSession(nil).ExplainScript(t.Context(), "test", text, true, "", &recorder{}))
	check(t, e.Close())
}

// closedPager is a handler that simulates a pager that has exited by the time the last rows arrive.
type closedPager struct {
	recorder
	connect.Sink
}

func (p *closedPager) Rows(types.Schema) (connect.Sink, error) { return p, nil }
func (*closedPager) Write([]arrow.Array, int) error            { return nil }
func (*closedPager) Commit() error                             { return connect.ErrEnough }

// It is not an error if the caller stops reading just as the result ends.
func TestReaderLeavesAtTheEnd(t *testing.T) {
	h := &closedPager{}
	if err := engine.New(engine.Config{}).NewSession(nil).Run(t.Context(), "test", "FROM range(2)", h); err != nil ||
		len(h.sums) != 1 {
		t.Errorf("%v, %v", err, h.sums)
	}
}
