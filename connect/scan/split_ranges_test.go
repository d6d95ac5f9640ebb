package scan

import (
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// The last row of a file may get longer as the file grows. The ranges of the splits that contain it
// are therefore cached only after a later row has started.
func TestLastRowMayGrow(t *testing.T) {
	s := &Source{Format: Format{Schema: types.Schema{{Name: "t", Type: types.INT}}}}
	s.ranges.known = connect.NewSplitRanges()
	split := func(i int) connect.Split {
		return connect.Split{Ordinal: i, Offset: int64(i) * 10, Length: 10}
	}
	for _, c := range []struct{ split, rows, known int }{
		{1, 5, 0}, {2, 0, 0}, {0, 2, 1}, {3, 1, 3}, {4, 0, 3}, {6, 3, 5},
	} {
		s.LearnRange(split(c.split), 0, c.rows, int64(c.split), int64(c.split)+5)
		known := 0
		for i := range 8 {
			least, most, ok := s.KnownRange(split(i), 0)
			if ok {
				known++
			}
			if ok && (least != int64(i) || most != int64(i)+5) {
				t.Errorf("split %d: %d to %d", i, least, most)
			}
		}
		if known != c.known {
			t.Errorf("behind split %d: %d are known, not %d", c.split, known, c.known)
		}
	}
	if _, _, ok := s.KnownRange(connect.Split{Offset: 10, Length: 9}, 0); ok {
		t.Error("a split of another length is known")
	}
}
