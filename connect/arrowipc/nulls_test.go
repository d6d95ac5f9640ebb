package arrowipc

import (
	"bytes"
	"errors"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/expr/types"
)

// TestAllNull checks that the record batch headers of a file are used to determine whether each
// column has any non-NULL value. The headers of a stream are not examined.
func TestAllNull(t *testing.T) {
	const rows, each = 60, 20
	schema, mem := damage.Every(), checked(t)
	for seed := range uint64(12) {
		cols := damage.Table(t, mem, seed, schema, rows)
		for i := range cols {
			if (i+int(seed))%3 > 0 {
				continue
			}
			// The column is either all NULL, or NULL except for the last rows.
			empty := array.MakeArrayOfNull(mem, cols[i].DataType(), rows-int(seed%2)*each)
			parts := []arrow.Array{empty, array.NewSlice(cols[i], int64(empty.Len()), rows)}
			joined, err := array.Concatenate(parts, mem)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range append(parts, cols[i]) {
				p.Release()
			}
			cols[i] = joined
		}
		for _, stream := range []bool{false, true} {
			src := open(t, writeTable(t, schema, cols, each, stream), connect.Options{}).(*Source)
			for i, c := range cols {
				if want := !stream && c.NullN() == rows; src.AllNull(i) != want {
					t.Errorf("seed %d, a stream: %t, %s with %d values: nothing but NULL: %t",
						seed, stream, schema[i].Type, rows-c.NullN(), !want)
				}
			}
		}
	}
}

// TestBytesBelowNull checks that the storage of a NULL string may contain arbitrary bytes, because
// some writers leave such bytes behind.
func TestBytesBelowNull(t *testing.T) {
	for _, valid := range []byte{0b01, 0b11} {
		offsets := []int32{0, 2, 3}
		text := array.NewData(arrow.BinaryTypes.String, 2, []*memory.Buffer{
			memory.NewBufferBytes([]byte{valid}), memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(offsets)),
			memory.NewBufferBytes([]byte("é\xff")),
		}, nil, array.UnknownNullCount, 0)
		column := array.NewStringData(text)
		record := array.NewRecordBatch(arrow.NewSchema([]arrow.Field{{Name: "t", Type: arrow.BinaryTypes.String,
			Nullable: true}}, nil), []arrow.Array{column}, 2)
		var file bytes.Buffer
		w := ipc.NewWriter(&file, ipc.WithSchema(record.Schema()))
		if err := errors.Join(w.Write(record), w.Close()); err != nil {
			t.Fatal(err)
		}
		rows, err := damage.Read(t, Open, file.Bytes())
		if isNull := valid == 0b01; (err == nil) != isNull || isNull && (len(rows) != 2 || rows[0][0] != "é") {
			t.Errorf("valid %b: %v, %v", valid, rows, err)
		}
	}
}

// TestAllNullWithoutCounts checks that a column of type null is reported as all NULL even in a
// stream. Other columns must not be reported as all NULL if a record batch is unreadable.
func TestAllNullWithoutCounts(t *testing.T) {
	if !open(t, streamOf(t, nil, array.NewNull(2)), connect.Options{}).(*Source).AllNull(0) {
		t.Error("a column of type null has a value")
	}
	nulls := columnOf(t, arrow.PrimitiveTypes.Int64, "[null, null]")
	data := writeTable(t, types.Schema{{Name: "a", Type: types.INT}}, []arrow.Array{nulls}, 2, false)
	src := open(t, data, connect.Options{}).(*Source)
	clear(data[src.blocks[0].off:][:src.blocks[0].size])
	if src.AllNull(0) {
		t.Error("a damaged record batch has no value")
	}
}
