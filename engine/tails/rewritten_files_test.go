package tails

import (
	"errors"
	"os"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// A repeatedly rewritten file triggers one warning, and a rotated file triggers none.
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
		read("stored.csv") // this name refers to the store, not to the local file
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

// A file that disappears temporarily does not count as replaced.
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
	}{
		{write, false}, {func() error { return os.Rename("d/a.csv", "away") }, false},
		{func() error { return os.Rename("away", "d/a.csv") }, false}, {write, false}, {write, true}, {write, false},
	} {
		if err := step.do(); err != nil {
			t.Fatal(err)
		}
		if told := r.recordRead("./d/a.csv"); (told != "") != step.told {
			t.Errorf("step %d: told %q", i, told)
		}
	}
}

// The notice about a missing file includes the error's hint, if any.
func TestMissingFileNotice(t *testing.T) {
	for hint, want := range map[string]string{
		"":                "a does not exist yet; waiting for it",
		"did you mean b?": "a does not exist yet; waiting for it (did you mean b?)",
	} {
		if got := missingFileNotice("a", &connect.Error{Msg: "no file", Hint: hint}); got != want {
			t.Errorf("%q", got)
		}
	}
}
