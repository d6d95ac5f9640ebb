package engine_test

import (
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// widest is a sink that records the size of the largest batch.
type widest struct {
	rows  int
	bytes int64
}

func (w *widest) Rows(types.Schema) (connect.Sink, error) { return w, nil }
func (*widest) Text(string) error                         { return nil }
func (*widest) Notice(string)                             {}
func (*widest) Done(engine.Summary)                       {}
func (*widest) Commit() error                             { return nil }
func (*widest) Abort() error                              { return nil }
func (*widest) Bytes() int64                              { return 0 }

func (w *widest) Write(cols []arrow.Array, rows int) error {
	w.rows += rows
	var n int64
	for _, c := range cols {
		n += vec.Bytes(c)
	}
	w.bytes = max(w.bytes, n)
	return nil
}

// If functions make rows very wide, the rows are sent in small batches, because batches in transit
// between tasks do not count against any memory budget.
func TestWideRows(t *testing.T) {
	for _, src := range []string{
		"FROM range(20000) TRANSFORM repeat('x', 9000) || value::STRING AS t",
		"FROM range(20000) TRANSFORM value, repeat('x', 9000 * (value % 2)) || value::STRING AS t FILTER value >= 0",
		"FROM range(20000) TRANSFORM range(value % 2000) AS l",
	} {
		e := engine.New(engine.Config{Parallelism: 2, MemoryLimit: 1_000_000_000})
		got := &widest{}
		if err := e.NewSession(nil).Run(t.Context(), "test", src, got); err != nil {
			t.Error(src, err)
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
		if got.rows != 20000 || got.bytes > 8<<20 {
			t.Errorf("%s: %d rows, up to %d bytes at once", src, got.rows, got.bytes)
		}
	}
}
