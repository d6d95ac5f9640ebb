package engine_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
)

// A query resumes if the directory that holds its files is renamed or moved to another disk. If the
// files are copied instead, the query restarts from scratch.
func TestMovedFolder(t *testing.T) {
	base := t.TempDir()
	t.Chdir(base)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	add := func(name, row string) {
		t.Helper()
		f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		check(err)
		_, err = f.WriteString(row)
		check(errors.Join(err, f.Close()))
	}
	want := ""
	text, out, params := "FROM './x.csv' FOLLOW INTO 'out.csv'", "out.csv", map[string]string{}
	run := func(dir, more string) {
		t.Helper()
		t.Chdir(base + "/" + dir)
		want += more
		e := engine.New(engine.Config{Store: sdfs.Config{Dir: base + "/store"}})
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		done := make(chan error)
		go func() { done <- e.NewSession(params).Run(ctx, "test", text, &recorder{}) }()
		store, err := e.Store(t.Context())
		check(err)
		for size := int64(0); size < int64(len(want)) && ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			if info, err := store.Stat(t.Context(), out); err == nil {
				size = info.Size
			}
		}
		time.Sleep(50 * time.Millisecond) // wait, to verify that no more rows arrive
		cancel()
		<-done
		f, err := store.OpenFile(t.Context(), out)
		check(err)
		got := make([]byte, f.Size())
		_, err = f.ReadAt(got, 0)
		check(errors.Join(err, f.Close(), e.Close()))
		if string(got) != want {
			t.Errorf("%s: %q, not %q", dir, got, want)
		}
		t.Chdir(base)
	}
	check(os.Mkdir("a", 0o700))
	add("a/x.csv", "id\n1\n2\n")
	run("a", "id\n1\n2\n")
	check(os.Rename("a", "b"))
	add("b/x.csv", "3\n")
	run("b", "3\n")
	check(os.CopyFS("c", os.DirFS("b")))
	run("c", "1\n2\n3\n") // the originals still exist, so the copies count as different files
	check(os.RemoveAll("c"))
	check(os.CopyFS("d", os.DirFS("b")))
	check(os.RemoveAll("b"))
	add("d/x.csv", "4\n")
	run("d", "4\n")
	text, out, params["least"] = "FROM './x.csv' FOLLOW FILTER id >= $least::INT INTO 'some.csv'", "some.csv", "2"
	want = ""
	run("d", "id\n2\n3\n4\n")
	check(os.Rename("d", "e"))
	params["least"] = "3" // changing a parameter makes this a different query
	run("e", "3\n4\n")
}
