package parquet

import (
	"testing"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
)

// TestStorageOfDecimals checks that a DECIMAL uses the narrowest physical type. INT32 holds 9
// digits and INT64 holds 18.
func TestStorageOfDecimals(t *testing.T) {
	for _, c := range []struct {
		typ  types.Type
		want meta.Physical
	}{
		{types.DecimalOf(9, 2), meta.Int32}, {types.DecimalOf(10, 2), meta.Int64},
		{types.DecimalOf(18, 2), meta.Int64}, {types.DecimalOf(19, 2), meta.FixedByteArray},
	} {
		var e meta.Element
		if chooseStorage(c.typ, &e); e.Physical != c.want {
			t.Errorf("%s is stored as %v, not %v", c.typ, e.Physical, c.want)
		}
	}
}
