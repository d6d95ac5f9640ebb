package parquet

import (
	"flag"
	"testing"

	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

var rewrite = flag.Bool("rewrite", false, "write down what the tests give now")

// TestWrongFigures corrupts each byte of some small files in turn.
func TestWrongFigures(t *testing.T) {
	damage.CompareWrongFigures(t, *rewrite, Open, 1,
		damage.Sample{Name: "numbers", Data: smallFileWith(false, func(*smallFile) {})},
		damage.Sample{
			Name: "texts in a dictionary",
			Data: smallFileWith(false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.Plain, 1, 3, 2)),
		})
}
