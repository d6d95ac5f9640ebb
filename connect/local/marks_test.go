package local

import (
	"fmt"
	"os"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestMarksOfOthers checks that a mark from an earlier release is honored only if it names a
// temporary file in the same directory.
func TestMarksOfOthers(t *testing.T) {
	for rows, want := range map[string]string{".a.0123abcd.tmp": "1\n", "rows.csv": "1\n2\n", "d/rows.tmp": "1\n2\n"} {
		t.Chdir(t.TempDir())
		if err := os.Mkdir("d", 0o700); err != nil {
			t.Fatal(err)
		}
		leave(t, "a", "1\n2\n")
		leave(t, rows, "2\n")
		leave(t, markPath("a"), "2 "+rows+"\n")
		store(t, "a", "9\n", connect.Append)
		holds(t, "a", want+"9\n")
		if want != "1\n" {
			holds(t, rows, "2\n")
		}
	}
}

// TestKilledAppendOfNoRows kills an append that has no rows, and checks that rows that another
// program adds afterward are read.
func TestKilledAppendOfNoRows(t *testing.T) {
	for mark, rows := range map[string]string{fmt.Sprintf(markEnd, 1): "", "1 .a.0123abcd.tmp\n": ".a.0123abcd.tmp"} {
		t.Chdir(t.TempDir())
		leave(t, "a", "1\n2\n")
		leave(t, markPath("a"), mark)
		if rows != "" {
			leave(t, rows, "")
		}
		f, err := Open("a", "a")
		if err != nil {
			t.Fatalf("%q: %v", mark, err)
		}
		if err := f.Close(); err != nil || f.Size() != 4 {
			t.Errorf("%q: %d bytes, %v", mark, f.Size(), err)
		}
	}
}

// TestTemporaryFileOfMark checks that a temporary file from an earlier release is kept only if a
// mark names it.
func TestTemporaryFileOfMark(t *testing.T) {
	t.Chdir(t.TempDir())
	const named, other = ".a.0123abcd.tmp", ".a.0123abce.tmp"
	leave(t, named, "2\n")
	for mark, want := range map[string]bool{"2 " + named + "\n": true, "2\n" + fmt.Sprintf(markEnd, 2): false} {
		leave(t, markPath("a"), mark)
		if got := holdsKilledAppend("a", named); got != want || holdsKilledAppend("a", other) {
			t.Errorf("%q: the named file is needed: %t, or the other one is", mark, got)
		}
	}
}
