package local

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// replace writes the given text to the named files in one transaction, and prepares the
// transaction. The caller calls Publish.
func replace(t *testing.T, text string, mode connect.WriteMode, names ...string) *Transaction {
	t.Helper()
	all := &Transaction{}
	for _, name := range names {
		w, err := all.Create(name, name, mode)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		if err == nil {
			err = w.Commit()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := all.Prepare(); err != nil {
		t.Fatal(err)
	}
	return all
}

// readTogether returns the contents of the named files from a single snapshot.
func readTogether(names []string) (list []string, err error) {
	s, _, err := (&Transaction{}).Snapshot(func() ([]string, error) { return names, nil })
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for _, name := range names {
		f := s.File(name)
		if f == nil {
			continue
		}
		text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
		if err != nil {
			return nil, err
		}
		list = append(list, string(text))
	}
	return slices.Compact(list), nil
}

// TestTogether checks that readers see each commit atomically while two writers replace the files.
func TestTogether(t *testing.T) {
	dir := t.TempDir()
	names := []string{filepath.Join(dir, "a", "1"), filepath.Join(dir, "a", "2"), filepath.Join(dir, "b", "3")}
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "a"), 0o700),
		os.Mkdir(filepath.Join(dir, "b"), 0o700)); err != nil {
		t.Fatal(err)
	}
	if err := replace(t, "0", connect.Replace, names...).Publish(); err != nil {
		t.Fatal(err)
	}
	var writers sync.WaitGroup
	done := make(chan struct{})
	for w := range 2 {
		writers.Go(func() {
			for i := range 20 {
				if err := replace(t, strconv.Itoa(100*w+i), connect.Replace, names...).Publish(); err != nil {
					t.Error(err)
				}
			}
		})
	}
	go func() { writers.Wait(); close(done) }()
	for reads := 0; ; reads++ {
		seen, err := readTogether(names)
		if err != nil || len(seen) != 1 {
			t.Fatalf("read %d has the versions %q: %v", reads, seen, err)
		}
		select {
		case <-done:
			return
		default:
		}
	}
}

// TestKilledCommit checks that the next reader finishes a commit whose process was killed while
// publishing.
func TestKilledCommit(t *testing.T) {
	t.Chdir(t.TempDir())
	names := []string{"a", "b", "c"}
	if err := replace(t, "old\n", connect.Replace, "a", "b").Publish(); err != nil {
		t.Fatal(err)
	}
	killed := replace(t, "new\n", connect.Replace, names...)
	journal, err := writeJournal(killed.writers)
	if err == nil {
		err = killed.writers[1].publish()
	}
	if err = errors.Join(err, journal.close(), closeAll(killed.writers)); err != nil { // simulate process exit
		t.Fatal(err)
	}
	if seen, err := readTogether(names); err != nil || !slices.Equal(seen, []string{"new\n"}) {
		t.Errorf("%q: %v", seen, err)
	}
	if left, err := os.ReadDir("."); len(left) != len(names) {
		t.Errorf("left behind: %v: %v", left, err)
	}
}

// TestKilledAppends checks that if a process is killed while appending to several files, the append
// takes effect in all of them or in none.
func TestKilledAppends(t *testing.T) {
	for _, visible := range []bool{false, true} {
		t.Chdir(t.TempDir())
		if err := replace(t, "old\n", connect.Replace, "a", "b").Publish(); err != nil {
			t.Fatal(err)
		}
		killed := replace(t, "more\n", connect.Append, "a", "b")
		want := "old\n"
		if visible {
			want += "more\n"
			journal, err := writeJournal(killed.writers)
			if err = errors.Join(err, killed.writers[0].publish(), journal.close()); err != nil {
				t.Fatal(err)
			}
		}
		if err := closeAll(killed.writers); err != nil {
			t.Fatal(err)
		}
		if seen, err := readTogether([]string{"a", "b"}); err != nil || !slices.Equal(seen, []string{want}) {
			t.Errorf("%q: %v", seen, err)
		}
	}
}

// TestReplacedMeanwhile checks that a read-modify-write fails if the file changed after it was
// read.
func TestReplacedMeanwhile(t *testing.T) {
	t.Chdir(t.TempDir())
	store(t, "a", "1\n", connect.Replace)
	var query Transaction
	f, err := query.Open("a", "a")
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	store(t, "a", "1\n2\n", connect.Replace)
	w, err := query.Create("a", "a", connect.Replace)
	if err == nil {
		err = w.Commit()
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := query.Prepare(); !errors.Is(err, ErrOvertaken) {
		t.Error("the rows of another are lost:", err)
	}
	if err := query.Abort(); err != nil {
		t.Error(err)
	}
	holds(t, "a", "1\n2\n")
}
