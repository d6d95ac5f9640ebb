package functions

import (
	"testing"
	"unicode"
)

// TestFoldRune: characters that differ in their case alone are folded to one, and others are not.
func TestFoldRune(t *testing.T) {
	for r := range rune(0x20000) {
		other := unicode.SimpleFold(r)
		if foldRune(r) != foldRune(other) {
			t.Errorf("%q is %q, and %q is %q", r, foldRune(r), other, foldRune(other))
		}
		if r < unicode.MaxASCII && foldRune(r) != unicode.ToLower(r) {
			t.Errorf("%q is %q", r, foldRune(r))
		}
	}
}
