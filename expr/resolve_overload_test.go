package expr

import (
	"slices"
	"testing"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
)

// TestImplicitConversions checks that only widening casts are implicit.
func TestImplicitConversions(t *testing.T) {
	numbers := []types.Type{types.INT8, types.INT16, types.INT32, types.INT, types.DecimalOf(38, 3), types.FLOAT}
	all := append(slices.Clone(numbers), types.FLOAT32, types.BOOL, types.STRING, types.BYTES, types.DATE,
		types.DATETIME, types.TIMESTAMP, types.INTERVAL)
	for _, from := range all {
		wider := []types.Type{from}
		if at := slices.IndexFunc(numbers, from.Equal); at >= 0 {
			wider = numbers[at:]
		}
		switch from.Kind {
		case types.Float32:
			wider = append(wider, types.FLOAT)
		case types.Date:
			wider = append(wider, types.DATETIME, types.TIMESTAMP)
		case types.Datetime:
			wider = append(wider, types.TIMESTAMP)
		}
		for _, to := range all {
			if _, got := functions.ConversionCost(functions.Arg{T: from},
				to); got != slices.ContainsFunc(wider, to.Equal) {
				t.Errorf("%s as %s: %t", from, to, got)
			}
		}
	}
}
