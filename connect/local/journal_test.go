package local

import (
	"path/filepath"
	"testing"
)

// TestCommonFolder: a journal lies in the deepest folder that has all files of its commit.
func TestCommonFolder(t *testing.T) {
	for _, c := range [][3]string{{"/a/b", "/a/b", "/a/b"}, {"/a/b/c", "/a/b", "/a/b"}, {"/a/b/c", "/a/long/d", "/a"}, {"/a/b", "/a/bc", "/a"}, {"/a", "/b", "/"}} {
		a, b, want := filepath.FromSlash(c[0]), filepath.FromSlash(c[1]), filepath.FromSlash(c[2])
		if one, other := commonFolder(a, b), commonFolder(b, a); one != want || other != want {
			t.Errorf("%s and %s: %s, in the other order %s", a, b, one, other)
		}
	}
}
