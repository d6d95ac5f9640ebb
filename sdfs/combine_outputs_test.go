package sdfs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

// wanted returns the number of live bytes on disk.
func wanted(s *EmbeddedStore) int64 {
	s.local.freeUnusedBlocks()
	u := s.Usage()
	return u.DiskBytes - u.DeadBytes
}

// fill checks the given error and writes the content to w.
func fill(t *testing.T, w *Writer, err error, content string) *Writer {
	t.Helper()
	if err == nil {
		_, err = w.Write([]byte(content))
	}
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func openTiny(t *testing.T) *EmbeddedStore {
	t.Helper()
	s, err := Open(t.Context(), tiny(disks.New()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// TestSharedSync checks that committing any number of small files takes two syncs, one for the
// blocks and one for the log.
func TestSharedSync(t *testing.T) {
	disk := disks.New()
	s, err := Open(t.Context(), Config{FS: disk})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for round, want := range []int{-1, 2} { // the first round also creates a segment
		var list []*Writer
		for i := range 9 {
			w, err := s.Create(t.Context(), fmt.Sprintf("f%d", i), Replace)
			list = append(list, fill(t, w, err, fmt.Sprintf("round %d of %d", round, i)))
		}
		var syncs atomic.Int64
		disk.SetHook(func(op disks.Op) disks.Fault {
			if op.Kind == "sync" {
				syncs.Add(1)
			}
			return disks.Fault{}
		})
		if err := s.Commit(t.Context(), list...); err != nil {
			t.Fatal(err)
		}
		disk.SetHook(nil)
		if n := int(syncs.Load()); want >= 0 && n != want {
			t.Errorf("%d syncs, not %d", n, want)
		}
		got, err := readAllFiles(s)
		if err != nil || got["f8"] != fmt.Sprintf("round %d of 8", round) || len(got) != 9 {
			t.Errorf("%q, %v", got, err)
		}
	}
}

// Pieces are joined in order of position, regardless of the commit order and of whether End was
// called on them first.
func TestPieces(t *testing.T) {
	ctx := t.Context()
	s := openTiny(t)
	want := contents{}
	for _, mode := range []Mode{MustNotExist, Replace, Append} {
		parts := []string{"head\n", "", text("a", 10), text("b", 9000), text("c", 3), ""}
		list := make([]*Writer, len(parts))
		for i, part := range parts {
			var err error
			if i == 0 {
				list[i], err = s.Create(ctx, "f", mode)
			} else {
				list[i], err = s.CreatePiece(ctx, "f", int64(10*i))
			}
			fill(t, list[i], err, part)
			if i%2 == 1 {
				if err := list[i].End(); err != nil {
					t.Fatal(err)
				}
				if _, err := list[i].Write([]byte("x")); !errors.Is(err, ErrClosed) {
					t.Errorf("written after End: %v", err)
				}
			}
		}
		other, err := s.Create(ctx, "other", Replace)
		fill(t, other, err, "other")
		slices.Reverse(list)
		if err := s.Commit(ctx, append(list, other)...); err != nil {
			t.Fatal(err)
		}
		if mode == Append {
			want["f"] += strings.Join(parts, "")
		} else {
			want["f"] = strings.Join(parts, "")
		}
		want["other"] = "other"
		mustHold(t, s, want)
	}
}

// If a file is replaced while pieces of it are being written, the commit fails and the blocks are
// freed.
func TestPiecesRefused(t *testing.T) {
	ctx := t.Context()
	s := openTiny(t)
	if err := s.Append(ctx, "f", []byte("old")); err != nil {
		t.Fatal(err)
	}
	first, err := s.Create(ctx, "f", Append)
	fill(t, first, err, "a")
	w, err := write(ctx, s, "f", "new", Replace)
	if err == nil {
		err = w.Commit(ctx)
	}
	if err != nil {
		t.Fatal(err)
	}
	before := wanted(s)
	second, err := s.CreatePiece(ctx, "f", 1)
	fill(t, second, err, text("b", 9000))
	if err := second.End(); err != nil {
		t.Fatal(err)
	}
	if wanted(s) < before+9000 {
		t.Error("it is not on disk")
	}
	if err := s.Commit(ctx, second, first); !errors.Is(err, ErrConflict) {
		t.Error(err)
	}
	mustHold(t, s, contents{"f": "new"})
	third, err := s.CreatePiece(ctx, "f", 1)
	fill(t, third, err, text("c", 9000))
	if err := errors.Join(third.End(), third.Abort(), third.Abort()); err != nil {
		t.Fatal(err)
	}
	mustHave(t, s, before)
}

// mustHave checks that the store is healthy and holds exactly the given number of live bytes.
func mustHave(t *testing.T, s *EmbeddedStore, bytes int64) {
	t.Helper()
	report, err := s.Check(t.Context(), nil)
	if err != nil || len(report.Faults) > 0 || len(report.Orphans) > 0 {
		t.Error(report, err)
	}
	if got := wanted(s); got != bytes {
		t.Errorf("%d bytes are wanted on disk, not %d", got, bytes)
	}
}

// inFolder writes files to a directory, marking empty ones as placeholders.
func inFolder(ctx context.Context, t *testing.T, s *EmbeddedStore, f Folder, parts ...string) error {
	t.Helper()
	var list []*Writer
	for i, part := range parts {
		w, err := s.CreateInFolder(ctx, f, i, ".csv")
		if err != nil {
			return err
		}
		list = append(list, w)
		if fill(t, w, nil, part); part == "" {
			w.Spare()
		}
	}
	slices.Reverse(list)
	return s.Commit(ctx, list...)
}

func TestFolders(t *testing.T) {
	ctx := t.Context()
	s := openTiny(t)
	want := contents{"d": "no folder", "dd/x": "another folder"}
	for name, content := range want {
		if err := s.Append(ctx, name, []byte(content)); err != nil {
			t.Fatal(err)
		}
	}
	step := func(mode Mode, change map[string]string, parts ...string) {
		t.Helper()
		if err := inFolder(ctx, t, s, Folder{Name: "d/", Mode: mode}, parts...); err != nil {
			t.Fatal(err)
		}
		if mode == Replace {
			maps.DeleteFunc(want, func(name, _ string) bool { return strings.HasPrefix(name, "d/") })
		}
		maps.Copy(want, change)
		mustHold(t, s, want)
	}
	step(MustNotExist, map[string]string{"d/part-00000.csv": "a", "d/part-00001.csv": "b"}, "a", "b")
	if err := inFolder(ctx, t, s, Folder{Name: "d/", Mode: MustNotExist}, "c"); !errors.Is(err, ErrExists) {
		t.Error(err)
	}
	step(Append, map[string]string{"d/part-00002.csv": "c", "d/part-00003.csv": "d"}, "c", "d")
	if err := s.Rename(ctx, "d/part-00003.csv", "d/part-00041.json.gz"); err != nil {
		t.Fatal(err)
	}
	want["d/part-00041.json.gz"] = want["d/part-00003.csv"]
	delete(want, "d/part-00003.csv")
	for name := range map[string]bool{
		"d/e/part-99999.csv": true, "d/part-": true, "d/part-x": true, "d/part-99999999999999999999": true,
	} {
		want[name] = "x"
		if err := s.Append(ctx, name, []byte("x")); err != nil {
			t.Fatal(err)
		}
	}
	step(Append, map[string]string{"d/part-00042.csv": "e"}, "e")
	step(Append, map[string]string{"d/part-00044.csv": "f"}, "", "f") // the first file was empty
	step(Replace, map[string]string{"d/part-00001.csv": "b2"}, "", "b2")
	step(Replace, map[string]string{"d/part-00000.csv": ""}, "")
	step(Replace, map[string]string{"d/part-00000.csv": text("a", 9000)}, text("a", 9000), "")
}

// If another writer adds a file to a directory while the directory is being written, that file is
// kept and none of the written files appear.
func TestFolderRefused(t *testing.T) {
	ctx := t.Context()
	s := openTiny(t)
	f := Folder{Name: "d/", Mode: MustNotExist}
	one, err := s.CreateInFolder(ctx, f, 0, ".csv")
	fill(t, one, err, text("a", 9000))
	two, err := s.CreateInFolder(ctx, f, 1, ".csv")
	fill(t, two, err, "b")
	if err := s.Append(ctx, "d/x", []byte("x")); err != nil {
		t.Fatal(err)
	}
	before := wanted(s)
	if err := s.Commit(ctx, one, two); !errors.Is(err, ErrExists) {
		t.Error(err)
	}
	mustHold(t, s, contents{"d/x": "x"})
	mustHave(t, s, before)
	for _, name := range []string{"/", "d//", "../"} {
		if _, err := s.CreateInFolder(ctx, Folder{Name: name}, 0, ".csv"); !errors.Is(err, ErrName) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Outputs from FinishWriters are combined in the same way as by Commit.
func TestTogether(t *testing.T) {
	ctx := t.Context()
	s := openTiny(t)
	first, err := s.Create(ctx, "f", Replace)
	fill(t, first, err, "head\n")
	second, err := s.CreatePiece(ctx, "f", 7)
	fill(t, second, err, "tail\n")
	list, err := s.FinishWriters(ctx, second, first)
	if err != nil {
		t.Fatal(err)
	}
	e, err := s.CombineOutputs(ctx, list)
	if err != nil || e.Kind != namespace.Replace || e.Name != "f" || len(e.Blocks) != 2 {
		t.Fatalf("%+v, %v", e, err)
	}
	if err := s.backend.Propose(ctx, e); err != nil {
		t.Fatal(err)
	}
	mustHold(t, s, contents{"f": "head\ntail\n"})
}

// TestUnchanged checks that a commit with RequireUnchanged fails if and only if another writer
// committed first.
func TestUnchanged(t *testing.T) {
	s := openTiny(t)
	ctx := t.Context()
	for _, before := range []string{"none", "empty", "some"} {
		if before != "none" {
			w, err := s.Create(ctx, before, Replace)
			fill(t, w, err, map[string]string{"some": "0"}[before])
			if err := w.Commit(ctx); err != nil {
				t.Fatal(err)
			}
		}
		var writers []*Writer
		for i := range 3 {
			w, err := s.Create(ctx, before, Append)
			fill(t, w, err, "x")
			if i != 1 {
				w.RequireUnchanged()
			}
			writers = append(writers, w)
		}
		if err := errors.Join(writers[0].Commit(ctx), writers[1].Commit(ctx)); err != nil {
			t.Error(before, err)
		}
		if err := writers[2].Commit(ctx); !errors.Is(err, ErrConflict) {
			t.Error(before, err)
		}
	}
	mustHold(t, s, contents{"none": "xx", "empty": "xx", "some": "0xx"})
}

// TestFolderReplacedChanged checks that replacing a directory fails if one of its files was
// appended to after being listed.
func TestFolderReplacedChanged(t *testing.T) {
	ctx := t.Context()
	s := openTiny(t)
	f := Folder{Name: "d/", Mode: Replace}
	if err := inFolder(ctx, t, s, f, "old", "old"); err != nil {
		t.Fatal(err)
	}
	w, err := s.CreateInFolder(ctx, f, 0, ".csv")
	list, err := s.FinishWriters(ctx, fill(t, w, err, "new"))
	if err != nil {
		t.Fatal(err)
	}
	e, err := s.CombineOutputs(ctx, list)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Append(ctx, "d/part-00001.csv", []byte("+")); err != nil {
		t.Fatal(err)
	}
	if err := s.backend.Propose(ctx, e); !errors.Is(err, ErrConflict) {
		t.Error(err)
	}
	mustHold(t, s, contents{"d/part-00000.csv": "old", "d/part-00001.csv": "old+"})
}

// TestFoldersTogether checks that one of two concurrent replacements of a directory fails,
// regardless of which one has more files.
func TestFoldersTogether(t *testing.T) {
	ctx := t.Context()
	s := openTiny(t)
	f := Folder{Name: "d/", Mode: Replace}
	for _, before := range [][]string{nil, {"old"}, {"old", "old", "old", "old"}} {
		for _, order := range [][]int{{0, 1}, {1, 0}} {
			for name := range map[string]bool{
				"d/part-00000.csv": true, "d/part-00001.csv": true, "d/part-00002.csv": true, "d/part-00003.csv": true,
			} {
				if err := s.Remove(ctx, name); err != nil && !errors.Is(err, ErrNotFound) {
					t.Fatal(err)
				}
			}
			if err := inFolder(ctx, t, s, f, before...); err != nil {
				t.Fatal(err)
			}
			var entries []namespace.Entry
			results := []contents{
				{"d/part-00000.csv": "a", "d/part-00001.csv": "a", "d/part-00002.csv": "a"}, {"d/part-00000.csv": "b"},
			}
			for _, parts := range results {
				var writers []*Writer
				for i := range len(parts) {
					w, err := s.CreateInFolder(ctx, f, i, ".csv")
					writers = append(writers, fill(t, w, err, parts["d/part-00000.csv"]))
				}
				list, err := s.FinishWriters(ctx, writers...)
				if err != nil {
					t.Fatal(err)
				}
				e, err := s.CombineOutputs(ctx, list)
				if err != nil {
					t.Fatal(err)
				}
				entries = append(entries, e)
			}
			if err := s.backend.Propose(ctx, entries[order[0]]); err != nil {
				t.Error(err)
			}
			if err := s.backend.Propose(ctx, entries[order[1]]); !errors.Is(err, ErrConflict) &&
				!errors.Is(err, ErrNotFound) {
				t.Error(err)
			}
			mustHold(t, s, results[order[0]])
		}
	}
}

// TestConditionsOfPieces checks that only an unconditional append is merged into the previous
// entry. Any other entry would lose its kind or condition.
func TestConditionsOfPieces(t *testing.T) {
	first := WriterOutput{Entry: namespace.Entry{Kind: namespace.Append, Name: "a"}}
	for name, tc := range map[string]struct {
		second  namespace.Entry
		entries int
	}{
		"an append":       {namespace.Entry{Kind: namespace.Append}, 1},
		"a replacement":   {namespace.Entry{Kind: namespace.Replace}, 2},
		"to a file":       {namespace.Entry{Kind: namespace.Append, File: 1}, 2},
		"to a generation": {namespace.Entry{Kind: namespace.Append, Generation: 1}, 2},
		"to a version":    {namespace.Entry{Kind: namespace.Append, Version: 1}, 2},
	} {
		tc.second.Name = "a"
		if got := joinPieces([]WriterOutput{first, {Entry: tc.second}}); len(got) != tc.entries {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestWriterEndsOnce checks that a second End fails and that the file can still be committed.
func TestWriterEndsOnce(t *testing.T) {
	s := openTiny(t)
	w, err := s.Create(t.Context(), "a", Replace)
	if err := fill(t, w, err, "rows").End(); err != nil {
		t.Fatal(err)
	}
	if err := w.End(); !errors.Is(err, ErrClosed) {
		t.Errorf("the second end: %v", err)
	}
	err = w.Commit(t.Context())
	if got, rerr := readAllFiles(s); err != nil || rerr != nil || got["a"] != "rows" {
		t.Errorf("%q, %v, %v", got, err, rerr)
	}
}

// TestFolderThatExists checks that in MustNotExist mode, creating the first file of an existing
// directory fails immediately.
func TestFolderThatExists(t *testing.T) {
	s := openTiny(t)
	if err := s.Append(t.Context(), "out/old", []byte("x")); err != nil {
		t.Fatal(err)
	}
	if _, err := s.CreateInFolder(t.Context(), Folder{Name: "out/", Mode: MustNotExist}, 0,
		".csv"); !errors.Is(err, ErrExists) {
		t.Error(err)
	}
}
