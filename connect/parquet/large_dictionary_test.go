package parquet

import (
	"fmt"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

func TestDictionaryLargerThanBatch(t *testing.T) {
	const batchRows = 100
	for _, c := range []struct {
		values, rows int
		coded        bool
	}{{150, 3000, true}, {150, 500, false}, {450, 3000, false}} {
		value := func(row int) string { return fmt.Sprint("a long dictionary value ", row%c.values) }
		b := vec.NewViewBuilder(checked(t), types.STRING.Arrow(), c.rows)
		for row := range c.rows {
			b.AppendString(value(row))
		}
		column := b.Finish()
		data := writeTable(t, types.Schema{{Name: "s", Type: types.STRING}}, []arrow.Array{column}, c.rows, 0)
		column.Release()
		src := open(t, data, connect.Options{})
		splits, err := src.Splits(0)
		if err != nil {
			t.Fatal(err)
		}
		r, err := src.Open(t.Context(), splits[0],
			connect.Scan{Columns: []connect.Column{{Index: 0}}, BatchRows: batchRows, Alloc: checkedFor(t, src)})
		if err != nil {
			t.Fatal(err)
		}
		for from := 0; from < c.rows; from += batchRows {
			batch, err := r.Next()
			if err != nil {
				t.Fatal(err)
			}
			if dt := batch.Columns[0].DataType(); (dt.ID() == arrow.DICTIONARY) != c.coded {
				t.Errorf("%d values in %d rows were read as %s", c.values, c.rows, dt)
			}
			got := vec.Strings(batch.Columns[0])
			for i := range batchRows {
				if got.Str(i) != value(from+i) {
					t.Errorf("row %d is %q, want %q", from+i, got.Str(i), value(from+i))
				}
			}
			batch.Release()
		}
		r.Close()
	}
}
