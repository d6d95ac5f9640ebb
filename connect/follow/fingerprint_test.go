package follow

import (
	"math"
	"strings"
	"testing"
)

// TestOddFingerprints checks that invalid fingerprints from a checkpoint neither match a file nor
// cause large allocations.
func TestOddFingerprints(t *testing.T) {
	in := strings.NewReader("a line of a log\n")
	good, ok := Fingerprint(in, 16)
	if !ok || !good.Matches(in) {
		t.Fatal(good, ok)
	}
	for _, p := range []FileFingerprint{
		{}, {End: 16, Len: -1}, {End: 16, Len: 17}, {End: 15, Len: 16, Sum: good.Sum},
		{End: 17, Len: 16, Sum: good.Sum}, {End: 16, Len: 16}, {End: math.MaxInt64, Len: math.MaxInt64},
	} {
		if p.Matches(in) {
			t.Errorf("%+v matches", p)
		}
	}
}
