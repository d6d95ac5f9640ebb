package functions

import (
	"testing"
	"unicode"
)

// TestFoldRune checks that characters that differ only in case fold to the same character.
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
