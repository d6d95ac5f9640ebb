package engine_test

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/sdfs"
)

// unpack extracts a gzipped tar archive into dir.
func unpack(t *testing.T, archive, dir string) {
	t.Helper()
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	packed, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(packed); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		name := filepath.Join(dir, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(name, 0o700)
		} else if text, bad := io.ReadAll(r); bad == nil {
			err = os.WriteFile(name, text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// Queries checkpointed by the first release with FOLLOW can resume. The fixture's query has read
// the rows "a,1" and "b,2" from in.csv, and its checkpoint has no grouping metadata.
func TestFirstStreams(t *testing.T) {
	dir := t.TempDir()
	unpack(t, "testdata/streams-format-1.tgz", dir)
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: dir}})
	defer e.Close()
	store, err := e.Store(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []string{"a,5\n", "c,7\n"} {
		if err := store.Append(t.Context(), "in.csv", []byte(row)); err != nil {
			t.Fatal(err)
		}
		for _, query := range []string{
			"AGGREGATE sum(n) AS n, count(*) AS c BY k INTO 'out.csv'", "FILTER n > 1 INTO 'rows.csv'",
		} {
			if err := e.NewSession(nil).Run(t.Context(), "test", "SET time_limit = 300ms; FROM 'in.csv' FOLLOW "+query,
				&recorder{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	for name, want := range map[string]string{
		"out.csv": "k,n,c\na,6,2\nb,2,1\nc,7,1\n", "rows.csv": "k,n\nb,2\na,5\nc,7\n",
	} {
		got, err := enginetest.Run(t, engine.Config{Files: store.Store}, nil, "test", "FROM '"+name+"'")
		if err != nil || got != want {
			t.Errorf("%s has %q, not %q: %v", name, got, want, err)
		}
	}
}

// The fixture comes from a release that stored raw rows instead of aggregate states. Its query has
// read the rows "a,1", "b,2", "a,1" and "a,7" from in.csv. The query resumes twice: first from the
// raw rows, then from its own aggregate states.
func TestKeptRows(t *testing.T) {
	dir := t.TempDir()
	unpack(t, "testdata/streams-rows.tgz", dir)
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: dir}})
	defer e.Close()
	store, err := e.Store(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []string{"a,7\n", "a,7\nb,4\n"} {
		if err := store.Append(t.Context(), "in.csv", []byte(row)); err != nil {
			t.Fatal(err)
		}
		const query = "FROM 'in.csv' FOLLOW AGGREGATE count(DISTINCT n) AS d, median(n) AS m, list(n) AS l, mode(n) AS o, count(*) AS c BY k INTO 'out.jsonl'"
		if err := e.NewSession(nil).Run(t.Context(), "test", "SET time_limit = 500ms; "+query,
			&recorder{}); err != nil {
			t.Fatal(err)
		}
	}
	got, err := enginetest.Run(t, engine.Config{Files: store.Store}, nil, "test", "FROM 'out.jsonl' SORT k")
	if want := "k,d,m,l,o,c\na,2,7.0,\"[1,1,7,7,7]\",7,5\nb,2,3.0,\"[2,4]\",2,2\n"; err != nil || got != want {
		t.Errorf("%q, not %q: %v", got, want, err)
	}
}

// A query's state does not grow with duplicate values.
func TestStateOfValues(t *testing.T) {
	t.Chdir(t.TempDir())
	row := "a,1,x\n"
	if err := os.WriteFile("in.csv", []byte("k,n,s\n"+strings.Repeat(row, 100_000)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, calls := range []string{
		"count(DISTINCT n) AS d, count(*) AS c", "list(DISTINCT s) AS l", "mode(s) AS m", "median(n) AS m",
		"quantile_disc(s, 0.5) AS q", "string_agg(DISTINCT s) AS t",
	} {
		var last engine.JobStatus
		e := engine.New(engine.WithCuts(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}},
			func(string) []int64 { return []int64{300_000, 600_006} }))
		err := e.RunJob(t.Context(), engine.Job{
			Text: "FROM './in.csv' FOLLOW AGGREGATE " + calls + " BY k INTO 'out.jsonl'", Folder: "system/jobs/1/",
			Report: func(s engine.JobStatus) { last = s },
		})
		if err = errors.Join(err, e.Close()); err != nil {
			t.Fatal(err)
		}
		if last.Read != 100_000 || last.State > 10_000 {
			t.Errorf("%s: %d bytes are kept of %d rows", calls, last.State, last.Read)
		}
	}
}
