package local

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/test/syscalls"
)

// A fileChange describes one file that a commit writes. Its old field is the previous content, or
// "" if the file does not exist.
type fileChange struct {
	name, old, text, want string
	mode                  connect.WriteMode
}

// commits lists the commits that the tests perform. Each writes one or several files, new or
// existing.
var commits = map[string][]fileChange{
	"replace": {{"a", "old\n", "new\n", "new\n", connect.Replace}},
	"create":  {{"a", "", "new\n", "new\n", connect.MustFail}},
	"append":  {{"a", "old", "more\n", "old\nmore\n", connect.Append}},
	"begin":   {{"a", "", "more\n", "more\n", connect.Append}},
	"together": {
		{"a/1", "old\n", "new\n", "new\n", connect.Replace},
		{"a/2", "old\n", "more\n", "old\nmore\n", connect.Append},
		{"b/3", "", "new\n", "new\n", connect.MustFail},
	},
}

// prepareDir changes to a temporary directory that contains the old files.
func prepareDir(t *testing.T, list []fileChange) {
	t.Helper()
	t.Chdir(t.TempDir())
	for _, c := range list {
		if err := os.MkdirAll(filepath.Dir(c.name), 0o700); err != nil {
			t.Fatal(err)
		}
		if c.old != "" {
			leave(t, c.name, c.old)
		}
	}
}

// commit writes files in the same way as a query.
func commit(list []fileChange) error {
	var all Transaction
	write := func(c fileChange) error {
		w, err := all.Create(c.name, c.name, c.mode)
		if err != nil {
			return err
		}
		if c.mode == connect.Append {
			had, err := w.Existing()
			if err != nil {
				return errors.Join(err, w.Abort())
			}
			if had != nil {
				err = had.Close()
			}
			if w.EndLastLine(); err != nil {
				return errors.Join(err, w.Abort())
			}
		}
		if _, err := io.WriteString(w, c.text); err != nil {
			return errors.Join(err, w.Abort())
		}
		return w.Commit()
	}
	for _, c := range list {
		if err := write(c); err != nil {
			return errors.Join(err, all.Abort())
		}
	}
	if err := all.Prepare(); err != nil {
		return errors.Join(err, all.Abort())
	}
	return all.Publish()
}

// contents reads files in the same way as a query. It returns "" for a missing file.
func contents(list []fileChange) ([]string, error) {
	var all Transaction
	texts := make([]string, len(list))
	for i, c := range list {
		f, err := all.Open(c.name, c.name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
		if err := errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		texts[i] = string(text)
	}
	return texts, nil
}

func openFiles(t *testing.T) int {
	t.Helper()
	list, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(list)
}

// expected returns the contents before and after a commit.
func expected(list []fileChange) (old, want []string) {
	for _, c := range list {
		old, want = append(old, c.old), append(want, c.want)
	}
	return old, want
}

// filesBelow returns all files under the current directory.
func filesBelow(t *testing.T) (names []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// checkNext repeats an interrupted commit and checks that no files are left over.
func checkNext(t *testing.T, where string, list []fileChange) {
	t.Helper()
	old, want := expected(list)
	got, err := contents(list)
	switch {
	case err != nil:
		t.Errorf("%s: then %v", where, err)
	case slices.Equal(got, old):
		cleanedDirs.Clear() // simulate a new process
		syscalls.RunWithoutSync(t, func() { err = commit(list) })
		if err != nil {
			t.Errorf("%s: the next commit: %v", where, err)
		}
		if got, err := contents(list); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: after the next commit the files hold %q: %v", where, got, err)
		}
		if names := filesBelow(t); len(names) != len(list) {
			t.Errorf("%s: left behind: %q", where, names)
		}
	case !slices.Equal(got, want):
		t.Errorf("%s: the files hold %q", where, got)
	}
}

// TestFailedCalls fails each system call of a commit in turn. Afterward, the files must be either
// all old or all new. If the commit succeeded, they must be all new.
func TestFailedCalls(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(commits)) {
		list := commits[name]
		for at, more := 1, true; more; at++ {
			prepareDir(t, list)
			before, failed := openFiles(t), ""
			var err error
			syscalls.Run(t, func(n int, call string) syscall.Errno {
				if n == at {
					failed = call
					return syscall.EIO
				}
				return 0
			}, func() { err = commit(list) })
			more = failed != ""
			where := fmt.Sprintf("%s, call %d (%s): %v", name, at, failed, err)
			if n := openFiles(t); n != before {
				t.Errorf("%s: %d files are open, %d before", where, n, before)
			}
			if err == nil {
				_, want := expected(list)
				if got, err := contents(list); err != nil || !slices.Equal(got, want) {
					t.Errorf("%s: the files hold %q: %v", where, got, err)
				}
				if failed == "write" || failed == "sync" || failed == "truncate" {
					t.Errorf("%s: no error", where)
				}
			}
			checkNext(t, where, list)
		}
	}
}

// TestKilledCommits simulates a process crash or disk failure at each system call of a commit.
func TestKilledCommits(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(commits)) {
		list := commits[name]
		for at, more := 1, true; more; at++ {
			prepareDir(t, list)
			more = killedCommit(t, list, at)
			checkNext(t, fmt.Sprintf("%s, killed at call %d", name, at), list)
		}
	}
}

// killedCommit runs a commit and kills it at the given system call, counting only calls that may
// modify the disk. It reports whether the commit reached that call.
func killedCommit(t *testing.T, list []fileChange, at int) (killed bool) {
	t.Helper()
	var err error
	syscalls.Run(t, func(_ int, call string) syscall.Errno {
		if at--; killed {
			return syscall.EIO
		}
		switch call {
		case "stat", "read", "readlink", "seek", "list", "close", "lock":
			at++
		}
		if killed = at == 0; killed {
			return syscall.EIO
		}
		return 0
	}, func() { err = commit(list) })
	if killed != (err != nil) {
		t.Errorf("killed: %v, the commit says %v", killed, err)
	}
	return killed
}

// TestFailedRepairs kills a commit, and then makes each system call of the first subsequent reader
// fail in turn. That reader and the next one must see all old files, all new files, or an error.
func TestFailedRepairs(t *testing.T) {
	list := commits["together"]
	old, want := expected(list)
	done := map[string]bool{} // keyed by the set of remaining files
	for at := 1; ; at++ {
		prepareDir(t, list)
		if !killedCommit(t, list, at) {
			break
		}
		left := anyNumber.ReplaceAllString(fmt.Sprint(filesBelow(t)), "")
		if done[left] {
			continue
		}
		done[left] = true
		killed, err := os.Getwd()
		if err != nil {
			t.Fatal(err)
		}
		for failing, more := 1, true; more; failing++ {
			t.Chdir(t.TempDir())
			if err := os.CopyFS(".", os.DirFS(killed)); err != nil {
				t.Fatal(err)
			}
			failed := ""
			var got []string
			var err error
			syscalls.Run(t, func(n int, call string) syscall.Errno {
				if n == failing && call != "lock" { // some file systems do not support locks
					failed = call
					return syscall.EIO
				}
				more = n >= failing
				return 0
			}, func() { got, err = contents(list) })
			where := fmt.Sprintf("%s are left, call %d (%s): %v", left, failing, failed, err)
			if err == nil && !slices.Equal(got, old) && !slices.Equal(got, want) {
				t.Errorf("%s: the files hold %q", where, got)
			}
			checkNext(t, where, list)
		}
	}
}

// anyNumber matches the variable part of a temporary name.
var anyNumber = regexp.MustCompile(`[0-9a-f]{8}\.tmp`)

// TestLesserDisks checks that commits succeed on file systems and directories that reject some
// kinds of system calls.
func TestLesserDisks(t *testing.T) {
	for name, refused := range map[string]map[string]syscall.Errno{
		"no locks":             {"lock": syscall.ENOLCK},
		"no links":             {"link": syscall.EPERM},
		"no links nor renames": {"link": syscall.EPERM, "rename unless there is one": syscall.EINVAL},
		"no owners":            {"chown": syscall.EPERM, "chmod": syscall.EPERM},
		"no permissions":       {"chmod": syscall.ENOTSUP},
		"cannot be listed":     {"list": syscall.EACCES},
	} {
		for how, list := range commits {
			prepareDir(t, list)
			var err error
			syscalls.Run(t, func(_ int, call string) syscall.Errno { return refused[call] },
				func() { err = commit(list) })
			_, want := expected(list)
			if got, readErr := contents(list); err != nil || readErr != nil || !slices.Equal(got, want) {
				t.Errorf("%s, %s: the files hold %q: %v, %v", name, how, got, err, readErr)
			}
			if names := filesBelow(t); len(names) != len(list) {
				t.Errorf("%s, %s: left behind: %q", name, how, names)
			}
		}
	}
}

// TestUnreadableMark checks that opening a file fails if its append mark is unreadable, since the
// committed size is then unknown.
func TestUnreadableMark(t *testing.T) {
	t.Chdir(t.TempDir())
	store(t, "a", "1\n", connect.Replace)
	if err := os.Mkdir(markPath("a"), 0o700); err != nil {
		t.Fatal(err)
	}
	if f, err := Open("a", "a"); err == nil {
		t.Error("its rows are read", f.Close())
	}
	if err := os.Remove(markPath("a")); err != nil {
		t.Fatal(err)
	}
	f, err := Open("a", "a")
	if err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil || f.Size() != 2 {
		t.Errorf("%d bytes: %v", f.Size(), err)
	}
}

// TestFailedSnapshots fails each system call and each listing while taking a snapshot. The result
// must be an error or files with the right content, and no descriptors may leak.
func TestFailedSnapshots(t *testing.T) {
	files := commits["together"][:2]
	names := []string{files[0].name, files[1].name}
	errLost := errors.New("lost")
	take := func(failing, failingList int) (failed string, err error) {
		prepareDir(t, files)
		before, lists := openFiles(t), 0
		list := func() ([]string, error) {
			if lists++; lists == failingList {
				return nil, errLost
			}
			return names, nil
		}
		var all Transaction
		var s *Snapshot
		syscalls.Run(t, func(n int, call string) syscall.Errno {
			if n == failing {
				failed = call
				return syscall.EIO
			}
			return 0
		}, func() { s, _, err = all.Snapshot(list) })
		where := fmt.Sprintf("call %d (%s), list %d: %v", failing, failed, failingList, err)
		for _, c := range files {
			if f := s.File(c.name); f != nil {
				text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
				if err != nil || string(text) != c.old {
					t.Errorf("%s: %s holds %q, %v", where, c.name, text, err)
				}
			} else if err == nil && failed == "" {
				t.Errorf("%s: %s is not there", where, c.name)
			}
		}
		if err := s.Close(); err != nil {
			t.Errorf("%s: %v", where, err)
		}
		if n := openFiles(t); n != before {
			t.Errorf("%s: %d files are open, %d before", where, n, before)
		}
		return failed, err
	}
	for failing, more := 1, true; more; failing++ {
		failed, err := take(failing, 0)
		if more = failed != ""; !more && err != nil {
			t.Error(err)
		}
	}
	for failingList := 1; failingList <= 2; failingList++ {
		if _, err := take(0, failingList); !errors.Is(err, errLost) {
			t.Errorf("list %d fails: %v", failingList, err)
		}
	}
}
