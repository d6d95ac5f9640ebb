package places

import (
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

var oneColumn = types.Schema{{Name: "n", Type: types.INT}}

// storeWith returns an in-memory store that contains the given files.
func storeWith(t *testing.T, files map[string]string) (*Store, *sdfs.Store) {
	t.Helper()
	s := NewStore(sdfs.Config{FS: disks.New()}, nil, false)
	open, err := s.Open(t.Context())
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	for name, text := range files {
		must(t, open.Append(t.Context(), name, []byte(text)))
	}
	return s, open
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// wantErrors checks that each error contains the given text.
func wantErrors(t *testing.T, text string, errs map[string]error) {
	t.Helper()
	for name, err := range errs {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%s: %v, without %q", name, err, text)
		}
	}
}

// A session confined to the store opens no local files, regardless of the graph.
func TestConfinedSession(t *testing.T) {
	t.Chdir(t.TempDir())
	s, _ := storeWith(t, nil)
	h, o := NewSessionOpener(s.Confine(true), false), connect.Options{Format: "csv"}
	wantErrors(t, "./a.csv: this query is not allowed to access the server's disk", map[string]error{
		"reading":          errorOf(h.OpenSource(t.Context(), "./a.csv", o)),
		"writing":          errorOf(h.NewSink(t.Context(), "./a.csv", oneColumn, o)),
		"writing together": errorOf(h.NewJoint(t.Context(), "./a.csv", oneColumn, o, connect.BySplit, []int{0, 1})),
	})
}

// Without a store, every kind of write reports that the store is missing.
func TestWithoutStore(t *testing.T) {
	p := NewStore(sdfs.Config{}, nil, false).Place(t.Context())
	wantErrors(t, "no file store directory is configured", map[string]error{
		"a file":      errorOf(p.Create("a", "a", connect.Replace)),
		"its first":   errorOf(p.Begin("a", "a", connect.Replace)),
		"later piece": errorOf(p.Piece("a", "a", 1)),
		"in a folder": errorOf(p.FolderFile("a/", ".csv", "a/", 0, connect.Replace)),
	})
}

// Every use of a ~ path reports that the home directory is unknown.
func TestWithoutHome(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HOME", "")
	p, o := Local{}, connect.Options{Format: "csv"}
	epoch := o
	epoch.FixedColumns, epoch.KnownColumns = true, oneColumn
	_, _, following := Open(t.Context(), p, "~/*.csv", epoch)
	wantErrors(t, "cannot determine the home directory", map[string]error{
		"a missing file": p.MissingFileError("~/a.csv"), "a folder": p.CreateFolder("~/d/a.csv"),
		"a sink": errorOf(newSink(p, "~/a.csv", oneColumn, o)), "an epoch": following,
	})
}

func TestFileInPlaceOfFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("7", nil, 0o600))
	sink, err := newSink(Local{}, "./{n}/a.csv", oneColumn, connect.Options{Format: "csv", PartitionBy: []string{"n"}})
	must(t, err)
	b := array.NewInt64Builder(memory.DefaultAllocator)
	b.Append(7)
	if err = sink.Write([]arrow.Array{b.NewArray()}, 1); err == nil {
		err = sink.Commit()
	}
	wantErrors(t, "./7/a.csv: cannot create parent directory", map[string]error{"writing": err})
	must(t, sink.Abort())
}

// A worker opens only the files listed in its graph.
func TestUnplannedFiles(t *testing.T) {
	s, _ := storeWith(t, map[string]string{"a.csv": "n\n1\n"})
	seen := versionsOf(&dag.Graph{})
	wantErrors(t, "is not one of the query's planned input files", map[string]error{
		"the store":      errorOf(StorePlace{ctx: t.Context(), store: s, seen: seen}.Open("a.csv", "a.csv")),
		"another system": errorOf(ExternalPlace{ctx: t.Context(), seen: seen}.Open("s3://b/a.csv", "")),
	})
}
