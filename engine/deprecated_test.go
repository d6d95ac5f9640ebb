package engine_test

import (
	"context"
	"errors"
	"os"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

type (
	oldInfo     = sdfs.Info     //nolint:staticcheck // deprecated on purpose
	oldEmbedded = sdfs.Embedded //nolint:staticcheck // deprecated on purpose
)

// These are signatures from earlier releases that apidiff cannot check, because it does not follow
// aliases across packages.
var (
	_ func(*engine.Engine, context.Context, string) ([]oldInfo, error)      = (*engine.Engine).Files
	_ func(*engine.Engine, context.Context) (*oldEmbedded, error)           = (*engine.Engine).Store
	_ func(*engine.Session, context.Context, string) ([]oldInfo, error)     = (*engine.Session).Files
	_ func(*engine.Session, context.Context, string, int) engine.Completion = (*engine.Session).Complete
	_ []engine.Item                                                         = engine.Completion{}.Items
	_                                                                       = engine.FileListing([]oldInfo{})
)

func TestDeprecatedJobFields(t *testing.T) {
	t.Chdir(t.TempDir())
	const text = "n\n1\n2\n"
	if err := os.WriteFile("n.csv", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cuts := func(string) []int64 { return []int64{int64(len(text))} }
	e := engine.New(engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: "store"}}, cuts))
	var last engine.Streamed
	job := engine.Job{
		Text: "FROM './n.csv' FOLLOW INTO 'job.csv'", Folder: "system/jobs/1/",
		Tell: func(s engine.JobStatus) { last = s.Streamed },
	}
	if err := errors.Join(e.RunJob(t.Context(), job), e.Close()); err != nil || last.Read != 2 {
		t.Errorf("Tell got %+v: %v", last, err)
	}
}

func TestDeprecatedOpener(t *testing.T) {
	ctx := t.Context()
	store, err := sdfs.Open(ctx, sdfs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	write := func(o connect.Options) error {
		opener := engine.NewOpener(store.Store, &dag.Graph{}, false)
		sink, err := opener.NewSink(ctx, "a.csv", types.Schema{{Name: "n", Type: types.INT}}, o)
		if err == nil {
			err = sink.Commit()
		}
		if err != nil {
			return err
		}
		return store.Commit(ctx, opener.Writers()...)
	}
	if err := write(connect.Options{Format: "csv"}); err != nil {
		t.Fatal(err)
	}
	found, err := engine.Find(ctx, store.Store, "*.csv")
	if err != nil || len(found) != 1 {
		t.Fatalf("Find returned %v, %v", found, err)
	}
	stale := connect.Options{Format: "csv", Over: new(found[0].Version + 1)} //nolint:staticcheck // deprecated on purpose
	if err := write(stale); !errors.Is(err, sdfs.ErrConflict) {
		t.Errorf("replacing another version: %v, want a conflict", err)
	}
}
