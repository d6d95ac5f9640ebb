package expr

import (
	"fmt"
	"math"
	"math/big"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestArithmeticAtItsLimits compares INT operators near the limits of int64 with math/big, using
// two columns and a column with a constant on either side. A result that overflows 64 bits must be
// an error.
func TestArithmeticAtItsLimits(t *testing.T) {
	const least, most = math.MinInt64, math.MaxInt64
	values := []int64{
		least, least + 1, -1 << 32, -1<<31 - 1, -3_037_000_500, -2, -1, 0, 1, 2, 3, 3_037_000_499, 3_037_000_500,
		1 << 31, 1 << 32, 1 << 62, most / 2, most/2 + 1, most - 1, most,
	}
	operators := map[string]func(z, a, b *big.Int) *big.Int{
		"+": (*big.Int).Add, "-": (*big.Int).Sub, "*": (*big.Int).Mul, "//": (*big.Int).Quo, "%": (*big.Int).Rem,
	}
	cols := types.Schema{{Name: "a", Type: types.INT}, {Name: "b", Type: types.INT}}
	literal := func(v int64) Expr { return &Literal{Value: v, T: types.INT} }
	for op, reference := range operators {
		for _, a := range values {
			for _, b := range values {
				want, fits := new(big.Int), false
				if b != 0 || op != "//" && op != "%" {
					reference(want, big.NewInt(a), big.NewInt(b))
					fits = want.IsInt64()
				}
				x, y := parse(t, "a", cols...), parse(t, "b", cols...)
				in := Input{
					Rows: 1, Cols: []arrow.Array{
						makeColumn(t, memory.DefaultAllocator, types.INT, fmt.Sprint(a)),
						makeColumn(t, memory.DefaultAllocator, types.INT, fmt.Sprint(b)),
					},
				}
				for _, args := range [][2]Expr{{x, y}, {x, literal(b)}, {literal(a), y}, {literal(a), literal(b)}} {
					e, err := NewCall(op, args[0], args[1])
					if err != nil {
						t.Fatal(err)
					}
					got, err := show(t, memory.DefaultAllocator, e, in, nil)
					if fits != (err == nil) || fits && got[0] != want.String() {
						t.Errorf("%s for %d and %d: %v, %v; want %v", String(e), a, b, got, err, want)
					}
				}
				vec.ReleaseAll(in.Cols)
			}
		}
	}
}
