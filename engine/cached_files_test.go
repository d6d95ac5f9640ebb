package engine_test

import (
	"context"
	"errors"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// cachingBackend reports every file as cached.
type cachingBackend struct{ sdfs.Backend }

func (b cachingBackend) OpenCached(name string) (sdfs.Content, bool) {
	c, err := b.Open(context.Background(), name)
	return c, err == nil
}

func (cachingBackend) Close() error { return nil }

// A query is planned from cached metadata only if it does nothing but return rows. The cluster must
// then validate the metadata.
func TestPlansFromCachedFiles(t *testing.T) {
	cfg := Store(prepareDisk(t, "FROM range(3) INTO 'a.csv'")).Store
	own, err := sdfs.Open(t.Context(), cfg)
	check(t, err)
	store := sdfs.NewStore(cachingBackend{own.Backend()}, sdfs.BlockSizes{Block: cfg.BlockBytes, Small: cfg.SmallBytes})
	planned := errors.New("it is planned")
	for text, want := range map[string]bool{
		"FROM 'a.csv'":                            true,
		"FROM 'a.csv' INTO 'b.csv'":               false,
		"FROM 'a.csv' TEE INTO 'b.csv'":           false,
		"FROM 'a.csv' TRANSFORM USING EXEC 'cat'": false,
		"FROM 'a.csv' FOLLOW":                     false,
		"FROM 'a.csv'; FROM 'a.csv'":              false,
	} {
		cached := false
		e := engine.New(engine.Config{
			Files: store, Remote: true,
			Run: func(_ context.Context, _ *dag.Graph, rt *task.Runtime, _ *task.Stats) (*task.Report, error) {
				cached = len(rt.Validate) > 0
				return nil, planned
			},
		})
		if _, err := ask(t, e, text); !errors.Is(err, planned) || cached != want {
			t.Errorf("%s: cached: %t, %v", text, cached, err)
		}
		check(t, e.Close())
	}
	check(t, errors.Join(store.Close(), own.Close()))
}
