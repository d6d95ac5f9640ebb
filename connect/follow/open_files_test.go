package follow

import (
	"errors"
	"os"
	"testing"
)

// TestFilesInUseStayOpen checks that a file is closed only after its last read, and that a file
// that cannot be reopened is never evicted.
func TestFilesInUseStayOpen(t *testing.T) {
	l := newLogger(t)
	l.burst("a.log", 1)
	var files openFiles
	open := func() *openFileHandle {
		f, err := os.Open(l.path("a.log"))
		l.check(err)
		return files.put(&content{}, f)
	}
	isOpen := func(h *openFileHandle) bool { _, err := h.f.Stat(); return err == nil }
	only, used, idle := open(), open(), open()
	only.pinned, used.uses = true, 1
	if files.closeOverBudget(); !isOpen(only) || !isOpen(used) || isOpen(idle) {
		t.Errorf("over the budget, open: %t, %t, %t", isOpen(only), isOpen(used), isOpen(idle))
	}
	if files.closeAll(); isOpen(only) || !isOpen(used) {
		t.Errorf("at the end, open: %t, %t", isOpen(only), isOpen(used))
	}
	if (&Follower{}).release(used); isOpen(used) {
		t.Error("the file stays open behind its last read")
	}
}

func TestInputsOfClosedFollower(t *testing.T) {
	l := newLogger(t)
	l.burst("a.log", 5)
	f, err := New(l.path("a.log"), Options{})
	l.check(err)
	list, err := f.FindChanges(t.Context())
	l.check(err)
	in, err := list[0].Open()
	l.check(errors.Join(err, f.Close()))
	defer in.Close()
	if _, err := in.ReadAt(make([]byte, 1), 0); !errors.Is(err, errClosed) {
		t.Errorf("a read: %v", err)
	}
	if _, err := list[0].Open(); !errors.Is(err, errClosed) {
		t.Errorf("another input: %v", err)
	}
}
