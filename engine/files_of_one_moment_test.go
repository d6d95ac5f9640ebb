package engine_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/stores"
)

// replaceBoth atomically replaces a.csv and b.csv with files that contain only the value n.
func replaceBoth(t *testing.T, s *sdfs.Store, n int) {
	t.Helper()
	var writers []*sdfs.Writer
	for _, name := range []string{"a.csv", "b.csv"} {
		w, err := s.Create(t.Context(), name, sdfs.Replace)
		if err == nil {
			_, err = fmt.Fprintf(w, "n\n%d\n", n)
		}
		check(t, err)
		writers = append(writers, w)
	}
	check(t, s.Commit(t.Context(), writers...))
}

// TestFilesOfOneMoment runs a query that reads two files, and atomically replaces both files at
// each of the query's store calls in turn. The query must see either both old versions or both new
// ones.
func TestFilesOfOneMoment(t *testing.T) {
	for _, query := range []string{
		"FROM 'a.csv' UNION ALL (FROM 'b.csv')",
		"FROM 'a.csv' AS a CROSS JOIN 'b.csv' AS b TRANSFORM a.n || ' ' || b.n AS n",
		"FROM '?.csv'",
		"FROM 'a.csv' UNION ALL (FROM 'b.csv') INTO 'out.csv'; FROM 'out.csv'",
		"FROM 'a.csv' UNION ALL (FROM 'b.csv') INTO 'c.csv' (mode = 'append'); FROM 'c.csv'",
	} {
		for at, calls := 1, 1; at <= calls; at++ {
			cfg := Store(disks.New())
			own, err := sdfs.Open(t.Context(), cfg.Store)
			check(t, err)
			replaceBoth(t, own.Store, 1)
			store, gate := stores.NewGated(own,
				sdfs.BlockSizes{Block: cfg.Store.BlockBytes, Small: cfg.Store.SmallBytes})
			called := ""
			gate.SetGate(func(n int, call string) error {
				if n == at {
					called = call
					replaceBoth(t, own.Store, 2)
				}
				return nil
			})
			out, err := enginetest.Run(t, engine.Config{
				Files: store, Parallelism: 1, Remote: true, Run: (&fakeCluster{files: store}).run,
			}, nil, "test", query)
			calls = max(calls, gate.Calls())
			if got := strings.Fields(out); err != nil || !isOfOneMoment(got) {
				t.Errorf("%s, replaced at call %d, %s: %q, %v", query, at, called, got, err)
			}
			check(t, errors.Join(store.Close(), own.Close()))
		}
	}
}

// isOfOneMoment reports whether a result consists of the header and either both old values or both
// new values.
func isOfOneMoment(words []string) bool {
	return slices.Equal(words, []string{"n", "1", "1"}) || slices.Equal(words, []string{"n", "2", "2"})
}
