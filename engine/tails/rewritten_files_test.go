package tails

import (
	"errors"
	"os"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestReplacedFiles: the user is told once of a file that is written anew again and again, and not of one that is rotated.
func TestReplacedFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name string) {
		if err := os.WriteFile(name, []byte("x\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	rename := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	var r replacedFiles
	told := 0
	read := func(name string) {
		if r.recordRead(name) != "" {
			told++
		}
	}
	write("app.log")
	read("./app.log")
	for _, old := range []string{"app.log.1", "app.log.2", "app.log.3"} {
		rename("app.log", old)
		write("app.log")
		read("./app.log")
	}
	for range 4 {
		write("next")
		rename("next", "stored.csv")
		read("stored.csv") // which is not the local file of that name
	}
	if told != 0 {
		t.Error("a rotated or stored file counts as replaced")
	}
	for i := range 4 {
		write("next")
		rename("next", "app.log")
		if read("./app.log"); (told == 1) != (i > 0) {
			t.Errorf("told %d times after %d replacements", told, i+1)
		}
	}
}

// TestMissingFileIsNotReplaced: a file that is away for a while is the same when it is back.
func TestMissingFileIsNotReplaced(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("d", 0o700); err != nil {
		t.Fatal(err)
	}
	write := func() error {
		return errors.Join(os.WriteFile("next", []byte("x"), 0o600), os.Rename("next", "d/a.csv"))
	}
	var r replacedFiles
	for i, step := range []struct {
		do   func() error
		told bool
	}{{write, false}, {func() error { return os.Rename("d/a.csv", "away") }, false}, {func() error { return os.Rename("away", "d/a.csv") }, false}, {write, false}, {write, true}, {write, false}} {
		if err := step.do(); err != nil {
			t.Fatal(err)
		}
		if told := r.recordRead("./d/a.csv"); (told != "") != step.told {
			t.Errorf("step %d: told %q", i, told)
		}
	}
}

// TestMissingFileNotice: the notice about a file that is waited for has the hint of its error, if that has one.
func TestMissingFileNotice(t *testing.T) {
	for hint, want := range map[string]string{"": "a is not there yet: FOLLOW waits for it", "did you mean b?": "a is not there yet: FOLLOW waits for it (did you mean b?)"} {
		if got := missingFileNotice("a", &connect.Error{Msg: "no file", Hint: hint}); got != want {
			t.Errorf("%q", got)
		}
	}
}
