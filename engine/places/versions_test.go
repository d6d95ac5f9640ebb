package places

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// TestVersions opens a file twice during planning. The second open must return the same contents or
// report a change.
func TestVersions(t *testing.T) {
	s, err := sdfs.Open(t.Context(), sdfs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	write := func(text string, mode sdfs.Mode) {
		t.Helper()
		w, err := s.Create(t.Context(), "a", mode)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err == nil {
			err = w.Commit(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	p := StorePlace{
		ctx: t.Context(), store: &Store{given: s.Store, Remote: true}, batch: &storeTransaction{}, seen: NewVersions(),
	}
	read := func(off int64) (string, error) {
		in, err := p.Open("a", "a")
		if err != nil {
			return "", err
		}
		defer in.Close()
		b := make([]byte, 4)
		n, err := in.ReadAt(b, off)
		if in.Size() != 5 {
			t.Errorf("it has %d bytes", in.Size())
		}
		return string(b[:n]), err
	}
	write("12345", sdfs.Replace)
	for range 2 {
		for off, want := range []string{"1234", "2345", "345", "45", "5", "", ""} {
			if got, err := read(int64(off)); got != want || (err != nil) != (len(want) < 4) ||
				err != nil && !errors.Is(err, io.EOF) {
				t.Errorf("from %d: %q, %v", off, got, err)
			}
		}
		write("678", sdfs.Append)
	}
	in, err := p.seen.Inputs([]string{"a"})
	if err != nil || len(in) != 1 || in[0].Files[0].Size != 5 || in[0].Files[0].Generation != 1 {
		t.Errorf("%v, %v", in, err)
	}
	if _, err := p.seen.Inputs([]string{"b"}); err == nil {
		t.Error("a file that was not looked at")
	}
	write("12345", sdfs.Replace)
	if _, err := read(0); !errors.Is(err, dag.ErrChanged) {
		t.Errorf("replaced: %v", err)
	}
}

// An input file of a planned query can be replaced only if it is unchanged. Appending is always
// allowed.
func TestGuardReplacement(t *testing.T) {
	s, err := sdfs.Open(t.Context(), sdfs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	seen := NewVersions()
	for _, changed := range []bool{false, true} {
		if err := s.Append(t.Context(), "a", []byte("row")); err != nil {
			t.Fatal(err)
		}
		if !changed {
			info, err := s.Stat(t.Context(), "a")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := seen.CheckUnchanged(info); err != nil {
				t.Fatal(err)
			}
			seen.closed = true
		}
		for mode, kind := range map[connect.WriteMode]sdfs.Mode{
			connect.Replace: sdfs.Replace, connect.Append: sdfs.Append,
		} {
			w, err := s.Create(t.Context(), "a", kind)
			if err != nil {
				t.Fatal(err)
			}
			if got := seen.guardReplacement(w, mode); errors.Is(got,
				dag.ErrChanged) != (changed && mode == connect.Replace) {
				t.Errorf("changed %t, mode %v: %v", changed, mode, got)
			}
			if err := w.Abort(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// A remote file is read at a single version. If the server reports no version, the size is used
// instead, if known.
func TestPinnedVersions(t *testing.T) {
	for _, tc := range []struct {
		version, laterVersion string
		size, laterSize       int64
		changed               bool
	}{
		{"a", "a", 5, 5, false}, {"a", "b", 5, 5, true}, {"a", "a", 5, 6, true}, {"a", "a", 5, -1, false},
		{"", "", 5, 5, false}, {"", "", 5, 6, true}, {"", "", -1, 0, false}, {"", "b", 5, 5, true},
	} {
		v := NewVersions()
		if err := v.pin("s3://b/x", tc.version, tc.size); err != nil {
			t.Errorf("%+v: %v at first", tc, err)
		}
		if err := errors.Join(v.pin("s3://b/other", "z", 99),
			v.pin("s3://b/x", tc.laterVersion, tc.laterSize)); errors.Is(err, external.ErrChanged) != tc.changed ||
			!tc.changed && err != nil {
			t.Errorf("%+v: %v", tc, err)
		}
		if got := v.versionOf("s3://b/x"); tc.changed && got != tc.version {
			t.Errorf("%+v: %q is read now", tc, got)
		}
	}
}

// A worker accesses only the store, regardless of which paths the graph contains.
func TestWorkerStaysInStore(t *testing.T) {
	s, err := sdfs.Open(t.Context(), sdfs.Config{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	o := NewWorkerOpener(s.Store, &dag.Graph{}, false)
	schema, options := types.Schema{{Name: "n", Type: types.INT}}, connect.Options{Format: "csv"}
	for path, want := range map[string]string{
		"./a.csv":       "a query on a cluster cannot access local files",
		"/etc/hostname": "a query on a cluster cannot access local files",
		"s3://b/a.csv":  "these servers cannot read from external storage",
		"a.csv":         "the query plan lists no files for this path",
	} {
		_, reading := o.OpenSource(t.Context(), path, options)
		_, writing := o.NewSink(t.Context(), path, schema, options)
		_, together := o.NewJoint(t.Context(), path, schema, options, connect.BySplit, []int{0, 1})
		for what, err := range map[string]error{"reading": reading, "writing": writing, "writing together": together} {
			if path == "a.csv" && what != "reading" {
				if err != nil {
					t.Errorf("%s %s: %v", what, path, err)
				}
			} else if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s %s: %v, not %q", what, path, err, want)
			}
		}
	}
	if _, err := o.StartProgram(t.Context(), &connect.Program{Path: "true"}, memory.DefaultAllocator); err == nil {
		t.Error("a program may run")
	}
	if err := o.Abort(); err != nil {
		t.Error(err)
	}
}

// An epoch reads the tables that the previous epoch wrote. The tables respect the total size limit,
// and reads can be canceled.
func TestMemoryTables(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	b := array.NewInt64Builder(mem)
	defer b.Release()
	b.AppendValues([]int64{1, 2, 3}, nil)
	col := b.NewArray()
	defer col.Release()
	schema := types.Schema{{Name: "n", Type: types.INT}}
	first := NewMemoryTables(mem, 0)
	sink := first.newSink("memory:a", schema)
	err := sink.Write([]arrow.Array{col}, 3)
	bytes := first.Size()
	if err := errors.Join(err, sink.Abort()); err != nil || bytes == 0 || first.Size() != 0 {
		t.Fatal(err, bytes, first.Size())
	}
	first.Close()
	for most, fits := range map[int64]bool{0: true, 2*bytes - 1: false, 2 * bytes: true} {
		m := NewMemoryTables(mem, most)
		one, two := m.newSink("memory:a", schema), m.newSink("memory:b", schema)
		err := errors.Join(one.Write([]arrow.Array{col}, 3), one.Commit())
		if _, early := m.Open("memory:a"); err != nil || early == nil {
			t.Errorf("%d bytes: %v, and it is there before the epoch has ended", most, err)
		}
		err = two.Write([]arrow.Array{col}, 3)
		if (err == nil) != fits || err != nil && !strings.Contains(err.Error(), "exceed memory_limit") {
			t.Errorf("%d bytes: %v", most, err)
		}
		if err := two.Abort(); err != nil || m.Size() != bytes {
			t.Errorf("%d bytes: %v, %d are held", most, err, m.Size())
		}
		m.Commit()
		src, err := m.Open("memory:a")
		if err != nil || src.Size() != bytes {
			t.Fatal(err)
		}
		if _, err := m.Open("memory:b"); err == nil {
			t.Error("what was given up can be read")
		}
		ctx, cancel := context.WithCancel(t.Context())
		r, err := src.Open(ctx, connect.Split{}, connect.Scan{Columns: []connect.Column{{}}})
		if err != nil {
			t.Fatal(err)
		}
		batch, err := r.Next()
		if err != nil || batch.Rows != 3 {
			t.Fatal(batch, err)
		}
		batch.Release()
		cancel()
		if _, err := r.Next(); !errors.Is(err, context.Canceled) {
			t.Errorf("the context has ended: %v", err)
		}
		m.Close()
		if m.Size() != 0 {
			t.Errorf("%d bytes are left", m.Size())
		}
	}
}

// A graph carries the file metadata of a glob only if all scans agree on it.
func TestMetadataOfTwoScans(t *testing.T) {
	of := func(length int64) []*multi.FileMetadata { return []*multi.FileMetadata{{Length: length}} }
	for name, tc := range map[string]struct {
		second []*multi.FileMetadata
		kept   int
	}{"the same": {of(5), 1}, "another length": {of(6), 0}, "nothing": {[]*multi.FileMetadata{nil}, 0}} {
		v := NewVersions()
		v.SetParts("*", []dag.InputFile{{Name: "a"}})
		v.RecordMetadata("*", of(5))
		v.RecordMetadata("*", tc.second)
		in, err := v.Inputs([]string{"*"})
		if err != nil || len(in[0].Looks) != tc.kept {
			t.Fatalf("%s: %+v, %v", name, in, err)
		}
		sent := versionsOf(&dag.Graph{Inputs: in})
		sent.RecordMetadata("*", of(9))
		if got := sent.metadata["*"]; !slices.Equal(got, in[0].Looks) {
			t.Errorf("%s: a server has changed the findings to %v", name, got)
		}
	}
}

// Two Versions values differ if a glob matches different files in each of them. A graph requires a
// version for every matched file.
func TestMatchesOfVersions(t *testing.T) {
	one, other := NewVersions(), NewVersions()
	one.recordMatches("*", []string{"a"})
	other.recordMatches("*", []string{"a", "b"})
	if one.Equal(other) {
		t.Error("one more file makes no difference")
	}
	wantErrors(t, "scan of * includes a, which planning did not open",
		map[string]error{"inputs": errorOf(one.Inputs([]string{"*"}))})
}
