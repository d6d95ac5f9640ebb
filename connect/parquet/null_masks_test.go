package parquet

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/bitutil"

	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestNullMasks decodes definition levels and checks the resulting validity bitmap and value
// positions. It tries various proportions of NULLs and various alignments.
func TestNullMasks(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	for range 3000 {
		var want, data []uint8
		for share := rng.Float64(); len(want) < 200; {
			level := func() uint8 { return uint8(boolToInt(rng.Float64() < share)) }
			if rng.IntN(2) == 0 { // an RLE run
				n, v := 1+rng.IntN(30), level()
				data, want = append(data, uint8(n<<1), v), append(want, bytes.Repeat([]byte{v}, n)...)
				continue
			}
			groups := 1 + rng.IntN(3)
			data = append(data, uint8(groups<<1|1))
			for range groups {
				b := uint8(0)
				for i := range 8 {
					want = append(want, level())
					b |= want[len(want)-1] << i
				}
				data = append(data, b)
			}
		}
		var h encoding.Hybrid
		if err := h.Reset(slices.Grow(data, encoding.Padding), 1); err != nil {
			t.Fatal(err)
		}
		bitmap := make([]byte, len(want)/8+1)
		for at := 0; at < len(want); {
			n := 1 + rng.IntN(len(want)-at)
			mask, vals := make([]uint8, n, n+encoding.Padding), vec.RowIndexes(n)
			valid, err := encoding.DecodeMask(&h, mask)
			if err != nil || !bytes.Equal(mask, want[at:at+n]) || valid != bytes.Count(mask, []byte{1}) {
				t.Fatalf("got %v with %d values, %v, want %v", mask, valid, err, want[at:at+n])
			}
			setBits(bitmap, at, mask)
			spreadValues(vals, mask, valid)
			for i, m := range mask {
				if bitutil.BitIsSet(bitmap, at+i) != (m == 1) ||
					m == 1 && int(vals[i]) != bytes.Count(mask[:i], []byte{1}) {
					t.Fatalf("row %d of %v has the wrong bit, or value %d", i, mask, vals[i])
				}
			}
			at += n
		}
	}
}
