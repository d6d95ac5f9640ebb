//go:build unix

package local

import (
	"os"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestReplaceKeepsAttributes checks that a replaced file keeps its permissions.
func TestReplaceKeepsAttributes(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, "a", "1\n")
	if err := os.Chmod("a", 0o664); err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() == 0 {
		if err := os.Chown("a", 1, 2); err != nil {
			t.Fatal(err)
		}
	}
	before, err := os.Stat("a")
	if err != nil {
		t.Fatal(err)
	}
	store(t, "a", "2\n", connect.Replace)
	after, err := os.Stat("a")
	if err != nil {
		t.Fatal(err)
	}
	if a, b := ownerOf(before), ownerOf(after); a != b || before.Mode() != after.Mode() {
		t.Errorf("%v %v, not %v %v", b, after.Mode(), a, before.Mode())
	}
}

func ownerOf(info os.FileInfo) [2]uint32 {
	s := info.Sys().(*syscall.Stat_t)
	return [2]uint32{s.Uid, s.Gid}
}
