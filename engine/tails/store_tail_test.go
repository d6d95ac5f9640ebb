package tails_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// Each poll finds the complete new rows, even if files are renamed, and reports which files have
// ended.
func TestFilesOfStore(t *testing.T) {
	at := places.NewStore(sdfs.Config{FS: disks.New()}, nil, false)
	store, err := at.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, rows string, mode sdfs.Mode) {
		t.Helper()
		w, err := store.Create(t.Context(), name, mode)
		if err == nil {
			_, err = w.Write([]byte(rows))
		}
		if err == nil {
			err = w.Commit(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	tail := tails.NewStoreTail(at, "*.csv", of, tails.Positions{}, nil, func(text string) { t.Log(text) })
	look := func(what string, want ...string) {
		t.Helper()
		list, err := tail.FindNewRanges(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		got := []string{}
		for _, p := range list {
			got = append(got, fmt.Sprintf("%s %d-%d %v", p.Name, p.From, p.To, p.Last))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q, not %q", what, got, want)
		}
		tail.MarkRead()
	}
	change := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	look("nothing is there", []string{}...)
	write("a.csv", "id\n1\n2", sdfs.Replace)
	look("a row is not whole", "a.csv 0-5 false")
	look("nothing has changed", []string{}...)
	write("a.csv", "2\n", sdfs.Append)
	write("b.csv", "id\n9\n", sdfs.Replace)
	look("it is, and there is another file", "a.csv 5-8 false", "b.csv 0-5 false")
	write("a.csv", "3\n", sdfs.Append)
	change(store.Rename(t.Context(), "a.csv", "c.csv"))
	look("renamed", "a.csv 0-0 true", "c.csv 8-10 false")
	change(store.Rename(t.Context(), "c.csv", "away"))
	look("renamed to a name outside of the path", "c.csv 0-0 true")
	change(store.Rename(t.Context(), "away", "d.csv"))
	look("renamed back, with nothing new", "away 0-0 true")
	change(store.Rename(t.Context(), "d.csv", "away"))
	look("and away again", "d.csv 0-0 true")
	write("b.csv", "id\n5\n", sdfs.Replace)
	look("replaced", "b.csv 0-5 false")
	write("b.csv", "id\n5\n6\n", sdfs.Replace)
	look("replaced by one with more", "b.csv 5-7 false")
	write("b.csv", "id\n4\n6\n7\n", sdfs.Replace)
	look("replaced by one that begins with another row", "b.csv 0-9 false")
	write("b.csv", "id\n4\n6\n8\n9\n", sdfs.Replace)
	look("replaced by one whose last row was another", "b.csv 0-11 false")
	write("b.csv", "id\n4\n6\n8\n9\n1\n", sdfs.Replace)
	write("b.csv", "id\n4\n6\n8\n9\n1\n2\n", sdfs.Replace)
	look("replaced twice by one with more", "b.csv 11-15 false")
	write("b.csv", "id\n4\n6\n8\n9\n1\n2\n3\n", sdfs.Replace)
	write("b.csv", "id\n7\n7\n7\n7\n7\n7\n7\n7\n", sdfs.Replace)
	look("replaced by one with more, and that by other rows", "b.csv 0-19 false")
	write("b.csv", "id\n3\n", sdfs.Replace)
	write("b.csv", "4\n", sdfs.Append)
	look("replaced by fewer rows, which have grown", "b.csv 0-7 false")
	change(store.Remove(t.Context(), "b.csv"))
	look("removed", "b.csv 0-0 true")
	write("e.csv", "id\n1\n2", sdfs.Replace)
	look("a last row without a line end", "e.csv 0-5 false")
	if bytes, files := tail.Lag(); bytes != 1 || files != 1 {
		t.Errorf("%d bytes of %d files wait", bytes, files)
	}
	look("it may still grow", []string{}...)
	if !tail.EndFiles() || tail.EndFiles() {
		t.Error("the files end once")
	}
	look("it does not", "e.csv 5-6 true")
	write("f.csv", "id\n3\n4", sdfs.Replace)
	look("another one", "f.csv 0-5 false")
	look("its last row", "f.csv 5-6 true")
	write("g.csv", "id\n5\n", sdfs.Replace)
	change(tail.SkipPresent(t.Context()))
	write("g.csv", "6\n", sdfs.Append)
	look("what was there is passed over", "g.csv 5-7 false")
	change(tail.Close())
	change(at.Close())
}
