//go:build linux

package syscalls

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

// TestRun checks that Run intercepts and numbers every file system call of a function, and that it
// can fail a chosen call.
func TestRun(t *testing.T) {
	name := filepath.Join(t.TempDir(), "a")
	for _, failing := range []string{"", "open", "sync", "close", "remove"} {
		var calls []string
		var err error
		Run(t, func(n int, call string) syscall.Errno {
			if calls = append(calls, call); n != len(calls) {
				t.Errorf("call %d has the number %d", len(calls), n)
			}
			if call == failing {
				return syscall.EIO
			}
			return 0
		}, func() {
			f, opened := os.Create(name)
			if err = opened; err == nil {
				err = errors.Join(f.Sync(), f.Close(), os.Remove(name))
			}
		})
		want := []string{"open", "sync", "close", "remove", "remove"}[:map[string]int{"open": 1, "remove": 5}[failing]+
			map[bool]int{true: 4}[failing != "open" && failing != "remove"]]
		if !slices.Equal(calls, want) || errors.Is(err, syscall.EIO) != (failing != "") {
			t.Errorf("%q fails: %q, not %q: %v", failing, calls, want, err)
		}
	}
}
