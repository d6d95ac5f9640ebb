package tails_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/analyze"
)

// Each poll finds all complete unread rows, including rows that earlier polls found but did not
// consume. It also finds the last row of a file that has ended.
func TestLocalTail(t *testing.T) {
	t.Chdir(t.TempDir())
	add := func(name, text string) {
		t.Helper()
		f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err == nil {
			_, err = f.WriteString(text)
		}
		if err == nil {
			err = f.Close()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, exact := range []bool{true, false} {
		var notices []string
		of := analyze.Table{
			Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}},
		}
		path := fmt.Sprintf("./%v-*.csv", exact)
		a, b := fmt.Sprintf("./%v-a.csv", exact), fmt.Sprintf("./%v-b.csv", exact)
		from := tails.Positions{Local: map[string]tails.Position{}}
		open := func() *tails.LocalTail {
			tail, err := tails.NewLocalTail(path, of, exact, from, func(text string) {
				notices = append(notices, text)
			})
			if err != nil {
				t.Fatal(err)
			}
			return tail
		}
		tail := open()
		look := func(what string, lag int64, want ...string) {
			t.Helper()
			list, err := tail.FindNewRanges(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			got := []string{}
			for _, r := range list {
				got = append(got, fmt.Sprintf("%s %d-%d %v", r.Name, r.From, r.To, r.Last))
			}
			if !slices.Equal(got, want) {
				t.Errorf("exact ends: %v, %s: %q, not %q", exact, what, got, want)
			}
			if bytes, _ := tail.Lag(); bytes != lag {
				t.Errorf("exact ends: %v, %s: %d bytes wait, not %d", exact, what, bytes, lag)
			}
		}
		look("nothing is there", 0, []string{}...)
		add(a, "id\n1\n2")
		look("a row is not whole", 6, a+" 0-5 false")
		add(a, "2\n")
		add(b, "id\n7\n")
		look("the first rows were not read, and there are more", 13, a+" 0-8 false", b+" 0-5 false")
		tail.MarkRead()
		look("all was read", 0, []string{}...)
		add(a, "3\n4")
		add(b, "8\n")
		look("both have grown", 5, a+" 8-10 false", b+" 5-7 false")
		tail.MarkRead()
		if bytes, files := tail.Lag(); bytes != 1 || files != 2 {
			t.Errorf("exact ends: %v: of %d files %d bytes wait", exact, files, bytes)
		}
		look("a row is not whole still", 0, []string{}...)
		tail.SavePosition(path, from)
		if err := tail.Close(); err != nil {
			t.Fatal(err)
		}
		add(a, "4\n")
		tail = open()
		look("another process goes on", 3, a+" 10-13 false")
		tail.MarkRead()
		if err := os.Rename(a, strings.Replace(a, "./", "./old-", 1)); err != nil {
			t.Fatal(err)
		}
		add(a, "id\n5\n")
		look("rotated", 5, a+" 0-5 false")
		if err := tail.Close(); err != nil || len(notices) > 0 {
			t.Errorf("%v, %q", err, notices)
		}
	}
}

// A new file must have some of the expected columns. A file in a non-appendable format is read once
// it is complete.
func TestNewLocalFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	written := &connect.Reading{Written: &connect.TextLayout{Header: true, Delimiter: ",", Quote: `"`}}
	of := analyze.Table{
		Options: connect.Options{Format: "csv", PlanningNotes: connect.PlanningNotes{Reading: written}},
		Schema:  types.Schema{{Name: "id", Type: types.INT}, {Name: "s", Type: types.STRING}},
	}
	var notices []string
	tail, err := tails.NewLocalTail("./*.csv", of, true, tails.Positions{}, func(text string) {
		notices = append(notices, text)
	})
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("a.csv", "id,s\n1,x\n")
	write("b.csv", "id,more\n2,3\n")
	list, err := tail.FindNewRanges(t.Context())
	if err != nil || len(list) != 2 ||
		!slices.Equal(notices, []string{"./b.csv has new columns, which are ignored: more"}) {
		t.Errorf("%+v, %v, told %q", list, err, notices)
	}
	tail.MarkRead()
	write("c.csv", "other,columns\n1,2\n")
	if list, err := tail.FindNewRanges(t.Context()); err == nil ||
		!strings.Contains(err.Error(), "./c.csv: has none of the expected columns id, s") {
		t.Errorf("%+v, %v", list, err)
	}
	if err := tail.Close(); err != nil {
		t.Error(err)
	}
}

// An unknown home directory is an error. After a canceled poll, the next poll finds all rows.
func TestLocalTailFails(t *testing.T) {
	t.Chdir(t.TempDir())
	of := analyze.Table{Options: connect.Options{Format: "csv"}, Schema: types.Schema{{Name: "id", Type: types.INT}}}
	t.Setenv("HOME", "")
	if tail, err := tails.NewLocalTail("~/*.csv", of, true, tails.Positions{}, nil); err == nil ||
		!strings.Contains(err.Error(), "cannot determine the home directory") {
		t.Errorf("%v, %v", tail, err)
	}
	tail, err := tails.NewLocalTail("./*.csv", of, true, tails.Positions{}, func(text string) { t.Error(text) })
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("empty.csv", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if list, err := tail.FindNewRanges(t.Context()); err != nil || len(list) > 0 {
		t.Errorf("an empty file: %v, %v", list, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := os.WriteFile("a.csv", []byte("id\n1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if list, err := tail.FindNewRanges(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("a look that is not wanted any more: %v, %v", list, err)
	}
	if list, err := tail.FindNewRanges(t.Context()); err != nil || len(list) != 1 {
		t.Errorf("the next look: %v, %v", list, err)
	}
	if err := tail.Close(); err != nil {
		t.Error(err)
	}
}
