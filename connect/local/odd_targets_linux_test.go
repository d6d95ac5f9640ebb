package local

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/test/syscalls"
)

func TestNumbersOfDescriptors(t *testing.T) {
	for path, want := range map[string]bool{
		"/dev/fd/0": true, "/proc/self/fd/3": true, "/dev/fd/-1": false, "/dev/fd/x": false,
	} {
		if _, ok := descriptorOf(path); ok != want {
			t.Errorf("%s is an open file: %t", path, ok)
		}
	}
}

// TestTargetThatCannotBeOpened checks that writing to a socket path fails instead of replacing the
// socket.
func TestTargetThatCannotBeOpened(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := syscall.Mknod("s", syscall.S_IFSOCK|0o600, 0); err != nil {
		t.Skip(err)
	}
	if _, err := Create("s", "s", connect.Replace); err == nil || !strings.Contains(err.Error(), "cannot be written") {
		t.Error(err)
	}
}

// TestFailedCloseOfDirectTarget checks that Commit returns the error from closing a pipe.
func TestFailedCloseOfDirectTarget(t *testing.T) {
	r, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer pipe.Close()
	w, err := Create(fmt.Sprint("/dev/fd/", pipe.Fd()), "pipe", connect.Replace)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.f.Close(); err != nil {
		t.Fatal(err)
	}
	if err := w.Commit(); !errors.Is(err, os.ErrClosed) {
		t.Error(err)
	}
}

// TestPipeInSnapshot checks that a snapshot excludes pipes, which can be read only once.
func TestPipeInSnapshot(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := syscall.Mkfifo("p", 0o600); err != nil {
		t.Fatal(err)
	}
	writer, err := os.OpenFile("p", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	s, _, err := (&Transaction{}).Snapshot(func() ([]string, error) { return []string{"p"}, nil })
	if err != nil || s.File("p") != nil {
		t.Errorf("the pipe is held open, or %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// TestJournalOfAnotherUser checks that another user's journal is ignored, because it could name
// arbitrary files.
func TestJournalOfAnotherUser(t *testing.T) {
	t.Chdir(t.TempDir())
	temporary := ".a.rainsql-" + machineDigits() + "abcd.tmp"
	leave(t, "a", "old\n")
	leave(t, temporary, "new\n")
	leave(t, journalName, `[{"from":"`+temporary+`","to":"a"}]`)
	if err := os.Chown(journalName, os.Geteuid()+1, -1); err != nil {
		t.Skip("only root gives files away:", err)
	}
	if got, err := contents([]fileChange{{name: "a"}}); err != nil || got[0] != "old\n" {
		t.Errorf("%q, %v", got, err)
	}
}

// refusing returns a hook that fails every system call with the given name.
func refusing(name string, err syscall.Errno) func(int, string) syscall.Errno {
	return func(_ int, call string) syscall.Errno { return map[string]syscall.Errno{name: err}[call] }
}

// TestFailedReplay injects failures while a journal is replayed. The journal must remain for the
// next reader unless the replay is complete and durable.
func TestFailedReplay(t *testing.T) {
	temporary := ".a.rainsql-" + machineDigits() + "abcd.tmp"
	for _, failing := range []string{"read", "sync", "rename"} {
		t.Chdir(t.TempDir())
		leave(t, "a", "old\n")
		leave(t, temporary, "new\n")
		leave(t, journalName, `[{"from":"`+temporary+`","to":"a"}]`)
		var err error
		syscalls.Run(t, refusing(failing, syscall.EIO), func() { err = finishJournal(journalName) })
		if _, gone := os.Stat(journalName); !errors.Is(err, syscall.EIO) || gone != nil {
			t.Errorf("%s fails: %v, the journal: %v", failing, err, gone)
		}
		if got, err := contents([]fileChange{{name: "a"}}); err != nil || got[0] != "new\n" {
			t.Errorf("%s has failed: %q, %v", failing, got, err)
		}
	}
}

// TestReplayOfReplacedJournal checks that after waiting for one journal, a reader does not replay a
// newer journal whose commit is still in progress.
func TestReplayOfReplacedJournal(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, journalName, "[]")
	first, err := os.Open(journalName)
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	leave(t, "next", "[ ]")
	if err := errors.Join(os.Rename("next", journalName), replayJournal(first, journalName)); err != nil {
		t.Fatal(err)
	}
	holds(t, journalName, "[ ]")
}

// TestJournalWithoutLocks checks that a reader neither waits for nor replays a journal on a file
// system without locks.
func TestJournalWithoutLocks(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, journalName, "[]")
	locks := 0
	var err error
	var locked bool
	syscalls.Run(t, func(_ int, call string) syscall.Errno {
		if call != "lock" {
			return 0
		}
		locks++
		return syscall.ENOLCK
	}, func() { err, locked = finishJournal(journalName), isLocked(journalName) })
	if err != nil || locked || locks != 2 {
		t.Errorf("%v, locked: %t, after %d tries", err, locked, locks)
	}
	holds(t, journalName, "[]")
}

// TestMountedTarget replaces a file that cannot be the target of a rename, such as a file mounted
// into a container.
func TestMountedTarget(t *testing.T) {
	list := commits["replace"]
	for _, refusal := range []syscall.Errno{syscall.EBUSY, syscall.EXDEV} {
		for _, isReadOnly := range []bool{false, true} {
			prepareDir(t, list)
			renamed := false
			var err error
			syscalls.Run(t, func(_ int, call string) syscall.Errno {
				switch {
				case call == "rename":
					renamed = true
					return refusal
				case call == "open" && renamed && isReadOnly:
					return syscall.EROFS
				}
				return 0
			}, func() { err = commit(list) })
			want := list[0].want
			if isReadOnly {
				want = list[0].old
			}
			if holds(t, "a", want); isReadOnly != errors.Is(err, syscall.EROFS) || !isReadOnly && err != nil {
				t.Errorf("%v, read-only: %t: %v", refusal, isReadOnly, err)
			}
		}
	}
}

// TestLinkOnFullDisk checks that ENOSPC from link(2) is reported rather than mistaken for missing
// hard link support.
func TestLinkOnFullDisk(t *testing.T) {
	prepareDir(t, commits["create"])
	var err error
	syscalls.Run(t, refusing("link", syscall.ENOSPC), func() { err = commit(commits["create"]) })
	if names := filesBelow(t); !errors.Is(err, syscall.ENOSPC) || len(names) > 0 {
		t.Errorf("%v, left behind: %q", err, names)
	}
}
