package arrowipc

import (
	"flag"
	"os"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/expr/types"
)

var rewrite = flag.Bool("rewrite", false, "write down what the tests give now")

// smallFile returns a file with three rows in two batches.
func smallFile(t *testing.T) []byte {
	t.Helper()
	mem := checked(t)
	numbers, texts := array.NewInt64Builder(mem), array.NewStringBuilder(mem)
	numbers.AppendValues([]int64{1, 2, 3}, []bool{true, false, true})
	texts.AppendValues([]string{"a", "bc", "def"}, nil)
	cols := []arrow.Array{numbers.NewArray(), texts.NewArray()}
	defer func() {
		for _, c := range cols {
			c.Release()
		}
		numbers.Release()
		texts.Release()
	}()
	return writeTable(t, types.Schema{{Name: "n", Type: types.INT}, {Name: "t", Type: types.STRING}}, cols, 2, false)
}

// TestWrongFigures corrupts each 4-byte word of some small files in turn.
func TestWrongFigures(t *testing.T) {
	deltas, err := os.ReadFile("testdata/delta.arrows")
	if err != nil {
		t.Fatal(err)
	}
	damage.CompareWrongFigures(t, *rewrite, Open, 4, damage.Sample{Name: "file", Data: smallFile(t)},
		damage.Sample{Name: "stream with dictionaries in parts", Data: deltas})
}
