package prefix_test

import (
	"slices"
	"testing"

	"github.com/rainsql/rainsql/internal/prefix"
)

// TestResultsStayUnchanged checks that extending a slice twice, or appending to a result, does not
// change earlier results.
func TestResultsStayUnchanged(t *testing.T) {
	var b prefix.Buffer[int]
	base := b.Extend(b.Extend([]int{1, 2}, 3))
	first := b.Extend(base, 4)
	if !prefix.IsShared(first, base) {
		t.Error("the latest result was copied")
	}
	second, appended := b.Extend(base, 5), append(base, 6)
	for want, got := range map[int][]int{4: first, 5: second, 6: appended} {
		if !slices.Equal(got, []int{1, 2, 3, want}) {
			t.Errorf("got %v, want it to end with %d", got, want)
		}
	}
}
