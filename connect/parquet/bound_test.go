package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// readWithinBound pushes a connect.Bound down to the reader and returns the rows whose first column
// does not exceed that bound.
func readWithinBound(t *testing.T, data []byte, most int64, batch int) (rows [][]string, err error) {
	t.Helper()
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	src := open(t, data, connect.Options{})
	defer src.Close()
	bound := &connect.Bound{}
	bound.Tighten(most)
	scan := connect.Scan{
		Columns: conntest.Columns(src), Where: []connect.Condition{{Index: 0, Op: connect.LessEqual, Value: bound}},
		BatchRows: batch, Alloc: mem,
	}
	splits, err := src.Splits(0)
	if err != nil {
		return nil, err
	}
	for _, s := range splits {
		reader, err := src.Open(t.Context(), s, scan)
		if err != nil {
			return nil, err
		}
		defer reader.Close()
		for {
			b, err := reader.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return nil, err
			}
			for i := range b.Rows {
				if v, ok := vec.ValueAt(b.Columns[0], i).(int64); ok && v <= most {
					rows = append(rows, conntest.Row(b.Columns, i))
				}
			}
			b.Release()
		}
	}
	return rows, nil
}

// TestRowsWithinBound reads columns of each type with a bound that only a few rows satisfy. The
// matching rows must have the correct values.
func TestRowsWithinBound(t *testing.T) {
	const rows = 600
	r := rand.New(rand.NewPCG(14, 15))
	mem, schema := checked(t), append(types.Schema{{Name: "key", Type: types.INT}}, damage.Every()...)
	key := vec.NewFixedBuilder[int64](mem, arrow.PrimitiveTypes.Int64, rows)
	for i := range key.Values {
		key.Values[i] = int64(r.IntN(1000))
	}
	keys := key.Finish()
	defer keys.Release()
	cols := append([]arrow.Array{keys}, damage.Table(t, mem, 9, damage.Every(), rows)...)
	want := damage.Text(cols)
	data := writeTable(t, schema, cols, rows, rows/2)
	for _, batch := range []int{100, 300} {
		for _, most := range []int64{-1, 3, 20} {
			got, err := readWithinBound(t, data, most, batch)
			if err != nil {
				t.Fatal(err)
			}
			var within [][]string
			for i, row := range want {
				if vec.ValueAt(keys, i).(int64) <= most {
					within = append(within, row)
				}
			}
			if !slices.EqualFunc(got, within, slices.Equal) {
				t.Errorf("batches of %d, up to %d: %d rows, want %d, or others", batch, most, len(got), len(within))
			}
		}
	}
}

// TestDamageWithinBound flips a bit in each page in turn and reads only the rows within a bound.
// The result must be either the correct rows or an error.
func TestDamageWithinBound(t *testing.T) {
	const rows, most = 400, 3
	mem, schema := checked(t), append(types.Schema{{Name: "key", Type: types.INT}}, damage.Every()...)
	key := vec.NewFixedBuilder[int64](mem, arrow.PrimitiveTypes.Int64, rows)
	for i := range key.Values {
		key.Values[i] = int64(i * 7 % 200)
	}
	keys := key.Finish()
	defer keys.Release()
	data := writeTable(t, schema,
		append([]arrow.Array{keys}, damage.Table(t, mem, 9, damage.Every(), rows)...), rows, 0)
	want, err := readWithinBound(t, data, most, 100)
	if err != nil || len(want) != 8 {
		t.Fatalf("%d rows, %v", len(want), err)
	}
	pages := len(data) - 8 - int(binary.LittleEndian.Uint32(data[len(data)-8:]))
	noticed, tries := 0, 0
	for at := 4; at < pages; at += pages / 150 {
		broken := bytes.Clone(data)
		broken[at] ^= 4
		got, err := readWithinBound(t, broken, most, 100)
		if tries++; err != nil {
			noticed++
		} else if !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("byte %d: %q, want %q", at, got, want)
		}
	}
	if noticed < tries/2 {
		t.Errorf("only %d of %d were noticed", noticed, tries)
	}
}
