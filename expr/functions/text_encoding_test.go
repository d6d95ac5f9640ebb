package functions

import "testing"

// TestDecodeURLEnds: a text is part of a column, whose next bytes may be digits.
func TestDecodeURLEnds(t *testing.T) {
	for n, want := range []string{"", "5", "50", "50%", "50%4", "50A"} {
		if got := string(decodeURL(nil, []byte("50%41")[:n])); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}
