package local

import (
	"path/filepath"
	"testing"
)

func TestCommonFolder(t *testing.T) {
	for _, c := range [][3]string{
		{"/a/b", "/a/b", "/a/b"}, {"/a/b/c", "/a/b", "/a/b"}, {"/a/b/c", "/a/long/d", "/a"}, {"/a/b", "/a/bc", "/a"},
		{"/a", "/b", "/"},
	} {
		a, b, want := filepath.FromSlash(c[0]), filepath.FromSlash(c[1]), filepath.FromSlash(c[2])
		if one, other := commonDir(a, b), commonDir(b, a); one != want || other != want {
			t.Errorf("%s and %s: %s, in the other order %s", a, b, one, other)
		}
	}
}
