package engine_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/stores"
)

// storeCalls records the calls to a store, in order, with their call sites.
type storeCalls []struct{ call, from string }

func (c *storeCalls) add(call string) {
	var stack [14]uintptr
	*c = append(*c, struct{ call, from string }{call, fmt.Sprint(call, stack[:runtime.Callers(1, stack[:])])})
}

// worthFailing yields the 1-based indexes of the first and last call from each call site. The calls
// in between are omitted, because failing them would have the same effect.
func (c storeCalls) worthFailing(yield func(int, string) bool) {
	first, last := map[string]int{}, map[string]int{}
	for i, call := range c {
		if last[call.from] = i; first[call.from] == 0 {
			first[call.from] = i + 1
		}
	}
	for i, call := range c {
		if (first[call.from] == i+1 || last[call.from] == i) &&
			!yield(i+1, fmt.Sprintf("%s, call %d of %d", call.call, i+1, len(c))) {
			return
		}
	}
}

// A storeUse is a session operation that uses the file store.
type storeUse struct {
	name   string
	spared string // the store calls whose failure the operation may ignore
	do     func(ctx context.Context, s *engine.Session, h *recorder) error
}

// storeUses returns the operations to test: scripts, and the Session methods that other packages
// call.
func storeUses() (list []storeUse) {
	for _, text := range []string{
		"FROM 'in.csv' AGGREGATE count(*) AS n, sum(n) AS sum BY k SORT k",
		"FROM 'more/*.csv' SORT n; FROM 'in.parquet' FILTER n > 37 TRANSFORM s SORT s",
		"SELECT sum(n) AS n FROM few; SELECT sum(n) AS n FROM more; DESCRIBE tab; EXPLAIN FROM 'in.csv' FILTER n > 4", "SUMMARIZE 'in.csv'",
		"SELECT name, bytes FROM system.files ORDER BY name",
		"SELECT table_name, table_type FROM information_schema.tables WHERE table_schema = 'public' ORDER BY table_name",
		"FROM 'in.csv' INTO 'old/{k}.jsonl'", "FROM 'in.csv' TEE INTO 'out.csv' (mode = 'append') INTO 'out.parquet'",
		"FROM 'in.csv' FILTER n > 2 INTO 'out.csv' (key = n)",
		"CREATE TABLE made AS SELECT n, s FROM tab", "INSERT INTO tab (s) VALUES ('more')",
		"CREATE OR REPLACE VIEW few AS SELECT 1 AS one", "DROP VIEW few", "DROP TABLE old",
		"CREATE OR REPLACE JOB counts AS " + countsText,
	} {
		spared := ""
		switch {
		case strings.Contains(text, "key ="):
			spared = "Open" // an upsert is replanned if it failed to see an existing file
		case strings.Contains(text, "JOB"):
			spared = "Read" // the error is reported when the job runs
		}
		list = append(list, storeUse{
			text, spared, func(ctx context.Context, s *engine.Session, h *recorder) error {
				return s.Run(ctx, "test", text, h)
			},
		})
	}
	return append(list,
		storeUse{"the columns of a script", "", func(ctx context.Context, s *engine.Session, h *recorder) error {
			columns, err := s.Schema(ctx, "FROM 'in.csv' INTO 'new.csv'; FROM 'new.csv' JOIN few USING (n) TRANSFORM n, k")
			fmt.Fprint(&h.out, columns)
			return err
		}},
		storeUse{"explained statements", "", func(ctx context.Context, s *engine.Session, h *recorder) error {
			return s.ExplainScript(ctx, "test",
				"FROM 'in.csv' INTO 'new.csv'; FROM 'new.csv' FILTER n > 3", false, "", h)
		}},
		storeUse{"tables and views", "", func(ctx context.Context, s *engine.Session, h *recorder) error {
			tables, err := s.UserTables(ctx, false)
			fmt.Fprint(&h.out, tables)
			return err
		}},
		storeUse{"rows of a client", "", func(ctx context.Context, s *engine.Session, _ *recorder) error {
			sink, err := s.StoreRows(ctx, "sent.parquet", types.Schema{{Name: "n", Type: types.INT}})
			if err != nil {
				return err
			}
			b := array.NewInt64Builder(memory.DefaultAllocator)
			b.AppendValues([]int64{1, 2}, nil)
			if err := sink.Write([]arrow.Array{b.NewArray()}, 2); err != nil {
				return errors.Join(err, sink.Abort())
			}
			return sink.Commit()
		}},
		storeUse{
			"a file of a client that goes", "", func(ctx context.Context, s *engine.Session, _ *recorder) error {
				return s.RemoveStored(ctx, "out.csv")
			},
		},
	)
}

// TestFailedCallsOfStore fails or cancels each file store call in turn. The session must either
// return that error and leave the files unchanged, or complete all of its work.
func TestFailedCallsOfStore(t *testing.T) {
	disk := prepareDisk(t, failedDiskSetup)
	check(t, runCounts(Store(disk), nil, nil))
	before := mergePartFiles(contents(t, disk.Restart(true, 0)))
	broken, stopped := errors.New("the store is broken"), errors.New("the caller has gone")
	for _, remote := range []bool{false, true} {
		for _, use := range storeUses() {
			t.Run(fmt.Sprintf("remote=%t/%s", remote, use.name), func(t *testing.T) {
				outcome := func(at int,
					cancels bool) (calls storeCalls, out string, files map[string]string, err error) {
					disk := disk.Restart(true, 0)
					cfg := Store(disk)
					own, err := sdfs.Open(t.Context(), cfg.Store)
					check(t, err)
					store, gate := stores.NewGated(own,
						sdfs.BlockSizes{Block: cfg.Store.BlockBytes, Small: cfg.Store.SmallBytes})
					ctx, cancel := context.WithCancelCause(t.Context())
					defer cancel(nil)
					gate.SetGate(func(n int, call string) error {
						calls.add(call)
						switch {
						case n != at:
							return nil
						case cancels:
							cancel(stopped)
							return fmt.Errorf("%s has ended: %w", call, context.Canceled)
						}
						return broken
					})
					mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
					defer mem.AssertSize(t, 0)
					ecfg := engine.Config{Files: store, Alloc: mem, Parallelism: 1, Remote: remote, Jobs: &notedJobs{}}
					if remote {
						ecfg.Run = (&fakeCluster{files: store}).run
					}
					e, h := engine.New(ecfg), &recorder{}
					err = use.do(ctx, e.NewSession(nil), h)
					gate.SetGate(nil)
					check(t, errors.Join(e.Close(), store.Close(), own.Close()))
					return calls, h.String(), mergePartFiles(contents(t, disk.Restart(true, 0))), err
				}
				calls, wantOut, after, err := outcome(0, false)
				if err != nil || len(calls) == 0 {
					t.Fatal(calls, err)
				}
				for at, what := range calls.worthFailing {
					for _, cancels := range []bool{false, true} {
						_, out, files, err := outcome(at, cancels)
						what := fmt.Sprintf("%s, cancelled: %t", what, cancels)
						switch want := map[bool]error{false: broken, true: stopped}[cancels]; {
						case err == nil && (use.spared == "" || !strings.HasPrefix(what, use.spared)):
							t.Errorf("%s: there is no error", what)
						case err == nil && (out != wantOut || !maps.Equal(files, after)):
							t.Errorf("%s: there is no error, and the work is not done: %q, %v", what, out, sizes(files))
						case err != nil && !errors.Is(err, want) && !errors.Is(err, context.Canceled):
							t.Errorf("%s: %v", what, err)
						case err != nil && !maps.Equal(files, before) && !maps.Equal(files, after):
							t.Errorf("%s: half of the work is left: %v",
								what, slices.Sorted(slices.Values(sizes(files))))
						}
					}
				}
			})
		}
	}
}
