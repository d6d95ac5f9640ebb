package parquet

import (
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// TestRowGroupsOutOfOrder uses a footer that lists the row groups out of file order. Each group
// must be read once, in footer order.
func TestRowGroupsOutOfOrder(t *testing.T) {
	var groups []assembledGroup
	for i := range int32(3) {
		groups = append(groups, assembledGroup{
			1, []assembledChunk{{values: 1, pages: pageV1(1, meta.Plain, plainInt32s(i))}},
		})
	}
	elems := []meta.Element{value("a", meta.Required, meta.Int32, meta.None)}
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		for _, split := range []int64{0, 1 << 20} {
			src := open(t, assembleFile(1, elems, order, groups...), connect.Options{})
			got, err := conntest.Read(src, split, checkedFor(t, src), conntest.Columns(src), 0)
			if want := fmt.Sprintf("[[%d] [%d] [%d]]", order[0], order[1], order[2]); err != nil ||
				fmt.Sprint(got.Rows) != want {
				t.Errorf("splits of %d bytes: %v, %v, want %s", split, got.Rows, err, want)
			}
		}
	}
}
