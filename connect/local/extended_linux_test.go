package local

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rainsql/rainsql/connect"
)

// TestReplaceKeepsExtendedAttributes checks that a replaced file keeps its extended attributes, if
// the file system supports them.
func TestReplaceKeepsExtendedAttributes(t *testing.T) {
	t.Chdir(t.TempDir())
	leave(t, "a", "1\n")
	attributes := map[string]string{"user.origin": "survey", "user.empty": ""}
	for name, value := range attributes {
		if err := unix.Setxattr("a", name, []byte(value), 0); errors.Is(err, unix.ENOTSUP) {
			delete(attributes, name)
		} else if err != nil {
			t.Fatal(err)
		}
	}
	store(t, "a", "2\n", connect.Replace)
	holds(t, "a", "2\n")
	for name, want := range attributes {
		value := make([]byte, 64)
		if n, err := unix.Getxattr("a", name, value); err != nil || string(value[:n]) != want {
			t.Errorf("%s: %q, %v", name, value[:max(n, 0)], err)
		}
	}
}
