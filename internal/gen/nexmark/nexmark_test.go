package nexmark_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/internal/gen/nexmark"
)

func lines(t *testing.T, events int64, seed uint64) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := nexmark.Lines(&b, events, seed); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestAsTheCrate compares the first events with a checksum of the output of the Rust crate nexmark
// 0.2.0 with default settings. The query tests compare 100,000 events.
func TestAsTheCrate(t *testing.T) {
	const want = "ca93c42992f9acaa2e34a53ddc2e05e83346a1a53c3ca4b23b656f393b657326"
	got := lines(t, 2000, 1)
	if sum := fmt.Sprintf("%x", sha256.Sum256(got)); sum != want {
		t.Errorf("the sum is %s; the first lines are\n%.2000s", sum, got)
	}
}

func TestSeeds(t *testing.T) {
	if a, b := lines(t, 100, 7), lines(t, 200, 7); !bytes.HasPrefix(b, a) {
		t.Error("more events begin otherwise")
	}
	if bytes.Equal(lines(t, 100, 1), lines(t, 100, 2)) {
		t.Error("another seed gives the same events")
	}
}

// TestNumbers checks that Count and Number are consistent with KindOf.
func TestNumbers(t *testing.T) {
	var seen [3]int64
	for n := range int64(1000) {
		for k := nexmark.Person; k <= nexmark.Bid; k++ {
			if got := nexmark.Count(k, n); got != seen[k] {
				t.Fatalf("%d events of kind %d before event %d, want %d", got, k, n, seen[k])
			}
		}
		k := nexmark.KindOf(n)
		if got := nexmark.Number(k, seen[k]); got != n {
			t.Fatalf("event %d of kind %d is number %d, want %d", seen[k], k, got, n)
		}
		seen[k]++
	}
	if seen != [3]int64{20, 60, 920} {
		t.Errorf("of 1000 events there are %d", seen)
	}
}
