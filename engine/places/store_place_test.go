package places

import (
	"errors"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// Files are opened by path, but errors use the display name.
func TestNamesInMessages(t *testing.T) {
	const logs = "system/logs/n1/var/log/a.log/2026-01-02.jsonl"
	s, _ := storeWith(t, map[string]string{"a.csv": "n\n1\n", logs: "{\"line\":1}\n"})
	p := s.Place(t.Context())
	in, err := p.Open("a.csv", "shown")
	must(t, err)
	must(t, in.Close())
	src, err := openFile(t.Context(), p, logs, "shown", connect.Options{Format: "jsonl"})
	must(t, err)
	must(t, src.Close())
	wantErrors(t, "shown: no such file", map[string]error{"reading": errorOf(p.Open("b.csv", "shown"))})
	wantErrors(t, "shown: already exists", map[string]error{
		"writing": errorOf(p.Begin("a.csv", "shown", connect.MustFail)),
	})
	target, err := p.Create("a.csv", "shown", connect.Append)
	must(t, err)
	if in, err = target.Existing(); err != nil || in == nil || in.Size() != 4 {
		t.Fatalf("the rows before: %v, %v", in, err)
	}
	must(t, errors.Join(in.Close(), target.Abort()))
}

// IdentifyHead succeeds only if the requested prefix is within the input.
func TestHeadOfGrowingFile(t *testing.T) {
	s, _ := storeWith(t, map[string]string{"a": "1234"})
	in, err := s.Place(t.Context()).Open("a", "a")
	must(t, err)
	for n, want := range map[int64]bool{3: true, 4: true, 5: false} {
		if _, ok := in.(connect.HeadIdentifier).IdentifyHead(n); ok != want {
			t.Errorf("%d bytes: %t", n, ok)
		}
	}
	must(t, in.Close())
}

// A worker does not replace a file that has been rewritten since planning, even if its size is
// unchanged.
func TestReplacementOfChangedFile(t *testing.T) {
	s, open := storeWith(t, map[string]string{"a": "old"})
	info, err := open.Stat(t.Context(), "a")
	must(t, err)
	planned := dag.InputFile{Name: "a", ID: info.ID, Generation: info.Generation, Size: info.Size}
	p := StorePlace{
		ctx: t.Context(), store: s, seen: versionsOf(&dag.Graph{
			Inputs: []dag.Input{{Path: "a", Files: []dag.InputFile{planned}}},
		}),
	}
	w, err := open.Create(t.Context(), "a", sdfs.Replace)
	must(t, err)
	must(t, errors.Join(errorOf(w.Write([]byte("new"))), w.Commit(t.Context())))
	if _, err := p.Create("a", "a", connect.Replace); !errors.Is(err, dag.ErrChanged) {
		t.Error(err)
	}
	info.Size--
	if _, err := p.seen.CheckUnchanged(info); !errors.Is(err, dag.ErrChanged) {
		t.Errorf("a file with fewer bytes than were planned: %v", err)
	}
}

// A target can be checked before its columns are known.
func TestRolledFolderWithUnknownColumns(t *testing.T) {
	s, _ := storeWith(t, nil)
	for _, format := range []string{"csv", "parquet", "text"} {
		if o, err := CheckTarget(s.Place(t.Context()), "out/", connect.Options{Format: format, Roll: "1h"},
			nil); err != nil || o.Format != format {
			t.Errorf("%s: %q, %v", format, o.Format, err)
		}
	}
}

// A planned query sees only the files that planning saw. A glob never counts as an existing file.
func TestExistsAsPlanned(t *testing.T) {
	s, _ := storeWith(t, map[string]string{"later": "1"})
	a, b := dag.InputFile{Name: "a"}, dag.InputFile{Name: "b"}
	inputs := []dag.Input{
		{Path: "a", Files: []dag.InputFile{a}}, {Path: "a*", Files: []dag.InputFile{a}},
		{Path: "*", Files: []dag.InputFile{a, b}},
	}
	p := StorePlace{ctx: t.Context(), store: s, seen: versionsOf(&dag.Graph{Inputs: inputs})}
	for path, want := range map[string]bool{"a": true, "a*": false, "*": false, "later": false} {
		if got := p.Exists(path); got != want {
			t.Errorf("%s exists: %t", path, got)
		}
	}
}

// A failure to open the store is not mistaken for a missing file.
func TestUnopenedStoreIsNotEmpty(t *testing.T) {
	broken := errors.New("it is broken")
	disk := disks.New()
	disk.SetHook(func(disks.Op) disks.Fault { return disks.Fault{Err: broken} })
	s := NewStore(sdfs.Config{FS: disk}, nil, false)
	if _, err := s.Place(t.Context()).Open("a", "a"); !errors.Is(err, broken) {
		t.Error(err)
	}
	must(t, s.Close())
}
