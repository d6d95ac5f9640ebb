package engine_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/engine"
)

// countingContext cancels itself on the nth call to Err.
type countingContext struct {
	context.Context
	asked  atomic.Int64
	n      int64
	cancel context.CancelCauseFunc
}

var errCancelled = errors.New("the caller has enough")

func newCountingContext(t *testing.T, n int64) *countingContext {
	ctx, cancel := context.WithCancelCause(t.Context())
	t.Cleanup(func() { cancel(nil) })
	return &countingContext{Context: ctx, n: n, cancel: cancel}
}

func (c *countingContext) Err() error {
	if c.asked.Add(1) == c.n {
		c.cancel(errCancelled)
	}
	return c.Context.Err()
}

// TestCancelledAnywhere runs each session operation repeatedly and cancels it at each of its
// cancellation checks in turn. The operation must either return the cause or complete all of its
// work.
func TestCancelledAnywhere(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("n.csv", []byte("k,n\na,1\nb,2\na,3\n"), 0o600))
	disk := prepareDisk(t, failedDiskSetup)
	check(t, runCounts(Store(disk), nil, nil))
	uses := storeUses()
	for _, text := range []string{
		"EXPLAIN FROM 'in.csv'", "EXPLAIN ANALYZE FROM 'in.csv'",
		"FROM './n.csv' FOLLOW AGGREGATE count(*) AS c BY k SORT k",
		"FROM './n.csv' FOLLOW FILTER n < 3 INTO 'out/' (format = 'csv', roll = '1MB')",
	} {
		uses = append(uses, storeUse{text, "", func(ctx context.Context, s *engine.Session, h *recorder) error {
			return s.Run(ctx, "test", "SET checkpoint_interval = 0s; "+text, h)
		}})
	}
	for _, use := range uses {
		run := func(n int64) (asked int64, out string, err error) {
			ctx, h, disk := newCountingContext(t, n), &recorder{}, disk.Restart(true, 0)
			mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
			defer mem.AssertSize(t, 0)
			cfg := engine.WithCuts(Store(disk), func(string) []int64 { return []int64{8, 12, 16} })
			cfg.Parallelism, cfg.Alloc, cfg.Jobs = 1, mem, &notedJobs{}
			e := engine.New(cfg)
			err = errors.Join(use.do(ctx, e.NewSession(nil), h), e.Close())
			return ctx.asked.Load(), h.String(), err
		}
		asked, want, err := run(0)
		check(t, err)
		for n := int64(1); n <= asked; n++ {
			if _, out, err := run(n); err == nil && out != want || err != nil &&
				!strings.Contains(err.Error(), errCancelled.Error()) && !strings.Contains(err.Error(),
				context.Canceled.Error()) {
				t.Errorf("%s, cancelled as it is asked for the %d. time of %d: %v, %q", use.name, n, asked, err, out)
			}
		}
	}
}

// Without a store directory, statements that need the store explain how to configure it, and file
// searches return nothing.
func TestNoStore(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("n.csv", []byte("n\n1\n2\n"), 0o600))
	uses := []storeUse{{"a file", "", func(ctx context.Context, s *engine.Session, _ *recorder) error {
		_, err := s.StoreFile(ctx, "x")
		return err
	}}, {"no file any more", "", func(ctx context.Context, s *engine.Session, _ *recorder) error {
		return s.RemoveStored(ctx, "x")
	}}}
	for _, text := range []string{
		"FROM './n.csv' INTO 'x.csv'", "FROM './n.csv' INTO 'x/' (format = 'csv')", "FROM './n.csv' INTO 'x/{n}.csv'",
		"CREATE VIEW v AS SELECT 1 AS one", "CREATE TABLE t AS SELECT 1 AS one",
		"FROM './n.csv' FOLLOW INTO 'x.csv'", "FROM './n.csv' FOLLOW INTO 'x/' (format = 'csv', roll = '1m')",
	} {
		uses = append(uses, storeUse{
			text, "", func(ctx context.Context, s *engine.Session, h *recorder) error {
				return s.Run(ctx, "test", text, h)
			},
		})
	}
	for _, tasks := range []int{1, 3} {
		e := engine.New(engine.WithCuts(engine.Config{Parallelism: tasks, SplitBytes: 2},
			func(string) []int64 { return []int64{6} }))
		for _, use := range uses {
			h := &recorder{}
			if err := use.do(t.Context(), e.NewSession(nil), h); err == nil ||
				!strings.Contains(err.Error(),
					"no file store directory is configured; specify one with --data DIR, or use './name' for a local file") || h.String() != "" {
				t.Errorf("%s: %v, %q", use.name, err, h)
			}
		}
		if got, err := ask(t, e, "SHOW FILES; FROM './n.csv' SORT n"); err != nil ||
			got != "name,bytes,blocks,created,modified\nn\n1\n2\n" {
			t.Errorf("%q, %v", got, err)
		}
		check(t, e.Close())
	}
}
