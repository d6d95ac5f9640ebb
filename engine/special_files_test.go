//go:build unix

package engine_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/enginetest"
)

// pipeWith creates a FIFO that yields the given text and then closes. The returned function waits
// for the writer.
func pipeWith(t *testing.T, name, text string) (wait func()) {
	t.Helper()
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Skip("no pipes here:", err)
	}
	var writer sync.WaitGroup
	writer.Go(func() { _ = os.WriteFile(name, []byte(text), 0o600) }) // the reader may close the pipe early
	return writer.Wait
}

// If a pipe cannot be read as requested, the query fails with the reason and does not read the pipe
// again.
func TestRefusedPipes(t *testing.T) {
	for _, tc := range []struct{ text, verbs, wrong string }{
		{"PAR1", "(format = 'parquet') FOLLOW", "format parquet must be read in full"},
		{"", "(format = 'csv') FOLLOW", "is empty"},
		{"n\n" + strings.Repeat("1234567890\n", 100_000) + "0.5\n", "(format = 'csv') AGGREGATE sum(n)",
			"value '0.5' is not a valid INT"},
	} {
		t.Chdir(t.TempDir())
		wait := pipeWith(t, "p", tc.text)
		if _, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './p' "+tc.verbs); !isError(err, tc.wrong) {
			t.Errorf("%s: %v", tc.verbs, err)
		}
		wait()
	}
}

func TestStreamIntoPipe(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("n.csv", []byte("n\n1\n"), 0o600))
	if err := syscall.Mkfifo("p.csv", 0o600); err != nil {
		t.Skip("no pipes here:", err)
	}
	read := make(chan []byte)
	go func() {
		got, _ := os.ReadFile("p.csv")
		read <- got
	}()
	_, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './n.csv' FOLLOW LIMIT 1 INTO './p.csv'")
	check(t, err)
	if got := string(<-read); got != "n\n1\n" {
		t.Errorf("%q", got)
	}
}

// Globs and table listings ignore hidden files and FIFOs.
func TestSpecialFilesAreNoTables(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, errors.Join(os.Mkdir("d", 0o700), os.WriteFile("d/a.csv", []byte("n\n1\n"), 0o600),
		os.WriteFile("d/.b.jsonl", []byte("{}\n"), 0o600)))
	if err := errors.Join(syscall.Mkfifo("p.csv", 0o600), syscall.Mkfifo("d/p.csv", 0o600)); err != nil {
		t.Skip("no pipes here:", err)
	}
	if got, err := (places.Local{}).Glob("./d/*.csv"); err != nil || !slices.Equal(got, []string{"./d/a.csv"}) {
		t.Errorf("a pattern matches %q, %v", got, err)
	}
	got, err := engine.New(engine.Config{}).NewSession(nil).UserTables(t.Context(), false)
	if err != nil || len(got) != 1 || got[0].Name != "d" || got[0].Bytes != 4 {
		t.Errorf("the tables are %+v, %v", got, err)
	}
}

// A socket file is not a pipe and cannot be opened.
func TestFollowedSocket(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := syscall.Mknod("s", syscall.S_IFSOCK|0o600, 0); err != nil {
		t.Skip("no such files here:", err)
	}
	if _, err := enginetest.Run(t, engine.Config{}, nil, "test", "FROM './s' FOLLOW"); !isError(err,
		"./s: cannot be read") {
		t.Error(err)
	}
}
