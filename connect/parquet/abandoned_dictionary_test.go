package parquet

import (
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestAbandonedDictionary writes dictionary-encoded strings to a chunk that switches to plain
// encoding partway through.
func TestAbandonedDictionary(t *testing.T) {
	mem := checked(t)
	const values, rows = 8000, 40_000
	texts, codes, want := array.NewStringBuilder(mem), make([]int32, rows), make([]string, rows)
	for i := range values {
		texts.Append(fmt.Sprint(i, strings.Repeat(" long", 80)))
	}
	dictionary := texts.NewArray()
	texts.Release()
	for i := range codes {
		codes[i] = int32(i % 100) // the input has repeated values, then all new values, then the first values again
		if i >= 2000 && i < 2000+values {
			codes[i] = int32(i - 2000)
		}
		want[i] = dictionary.(*array.String).Value(int(codes[i]))
	}
	col := vec.NewDictionary(mem, codes, dictionary, nil)
	dictionary.Release()
	defer col.Release()
	data := writeTable(t, types.Schema{{Name: "t", Type: types.STRING}}, []arrow.Array{col}, rows, 0)
	src, err := Open(t.Context(), conntest.File{Data: data}, "f", connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	got, err := conntest.Read(src, 0, mem, []connect.Column{{Index: 0}}, 0)
	if err != nil || len(got.Rows) != rows {
		t.Fatal(len(got.Rows), err)
	}
	for i, row := range got.Rows {
		if row[0] != want[i] {
			t.Fatalf("row %d is %.20s, not %.20s", i, row[0], want[i])
		}
	}
}

// TestDistinctFloats32 writes unique 4-byte values, so that the dictionary is abandoned before the
// first page ends.
func TestDistinctFloats32(t *testing.T) {
	const rows = dictTrialValues + 1
	floats := vec.NewFixedBuilder[float32](checked(t), arrow.PrimitiveTypes.Float32, rows)
	want := make([][]string, rows)
	for i := range floats.Values {
		floats.Values[i], want[i] = float32(i), []string{fmt.Sprintf("%d.0", i)}
	}
	col := floats.Finish()
	defer col.Release()
	src := open(t, writeTable(t, types.Schema{{Name: "f", Type: types.FLOAT32}}, []arrow.Array{col}, rows, 0),
		connect.Options{})
	got, err := conntest.Read(src, 0, checkedFor(t, src), conntest.Columns(src), 0)
	if err != nil {
		t.Fatal(err)
	}
	compare(t, got.Rows, want)
}
