package functions

import "testing"

// TestDecodeURLEnds checks that decodeURL does not read past the end of its input, even if the
// column's buffer continues with more digits.
func TestDecodeURLEnds(t *testing.T) {
	for n, want := range []string{"", "5", "50", "50%", "50%4", "50A"} {
		if got := string(decodeURL(nil, []byte("50%41")[:n])); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}
