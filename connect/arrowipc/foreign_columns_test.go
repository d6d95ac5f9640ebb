package arrowipc

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc/internal/flat"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/expr/types"
)

// streamOf uses arrow-go to write the columns as a stream. The columns are named a, b and so on.
func streamOf(t *testing.T, options []ipc.Option, cols ...arrow.Array) []byte {
	t.Helper()
	record := recordOf(cols...)
	var out bytes.Buffer
	w := ipc.NewWriter(&out, append(options, ipc.WithSchema(record.Schema()))...)
	if err := errors.Join(w.Write(record), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func recordOf(cols ...arrow.Array) arrow.RecordBatch {
	fields := make([]arrow.Field, len(cols))
	for i, c := range cols {
		fields[i] = arrow.Field{Name: string(rune('a' + i)), Type: c.DataType(), Nullable: true}
	}
	return array.NewRecordBatch(arrow.NewSchema(fields, nil), cols, int64(cols[0].Len()))
}

func columnOf(t *testing.T, typ arrow.DataType, values string) arrow.Array {
	t.Helper()
	col, _, err := array.FromJSON(memory.DefaultAllocator, typ, strings.NewReader(values))
	if err != nil {
		t.Fatalf("%s: %v", typ, err)
	}
	return col
}

// numbersAs reinterprets 8-byte integers as a column of the given type, without validating them.
func numbersAs(typ arrow.DataType, values ...int64) arrow.Array {
	return array.MakeFromData(array.NewData(typ, len(values),
		[]*memory.Buffer{nil, memory.NewBufferBytes(le64(values...))}, nil, 0, 0))
}

// TestValuesBeyondTheirType reads values just inside and just outside the range of their type, both
// as top-level columns and inside each kind of nested column.
func TestValuesBeyondTheirType(t *testing.T) {
	const day, seconds = 86_400_000_000, math.MaxInt64 / 1_000_000_000
	clock, duration := arrow.FixedWidthTypes.Time64us, arrow.FixedWidthTypes.Duration_s
	within := map[string]func(a arrow.Array) arrow.Array{
		"alone": func(a arrow.Array) arrow.Array { return a },
		"in a structure": func(a arrow.Array) arrow.Array {
			typ := arrow.StructOf(arrow.Field{Name: "x", Type: a.DataType()})
			return array.MakeFromData(array.NewData(typ, 1, []*memory.Buffer{nil}, []arrow.ArrayData{a.Data()}, 0, 0))
		},
		"in a list": func(a arrow.Array) arrow.Array {
			offsets := memory.NewBufferBytes(le32(0, 1))
			return array.MakeFromData(array.NewData(arrow.ListOf(a.DataType()), 1, []*memory.Buffer{nil, offsets},
				[]arrow.ArrayData{a.Data()}, 0, 0))
		},
		"in a run": func(a arrow.Array) arrow.Array {
			return array.NewRunEndEncodedArray(columnOf(t, arrow.PrimitiveTypes.Int64, "[1]"), a, 1, 0)
		},
		"in a dictionary": func(a arrow.Array) arrow.Array {
			typ := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: a.DataType()}
			return array.NewDictionaryArray(typ, columnOf(t, typ.IndexType, "[0]"), a)
		},
	}
	for _, c := range []struct {
		typ   arrow.DataType
		value int64
		want  string // a substring expected in the row; empty if an error is expected
	}{
		{clock, 0, "00:00:00"}, {clock, day, "24:00:00"}, {clock, day + 1, ""}, {clock, -1, ""},
		{duration, -seconds, "-"}, {duration, -seconds - 1, ""}, {duration, seconds + 1, ""},
	} {
		for name, wrap := range within {
			rows, err := damage.Read(t, Open, streamOf(t, nil, wrap(numbersAs(c.typ, c.value))))
			if (err != nil) != (c.want == "") || !strings.Contains(fmt.Sprint(rows), c.want) ||
				err != nil && !strings.Contains(err.Error(), "is out of range for") {
				t.Errorf("%d as %s, %s: %q, %v", c.value, c.typ, name, rows, err)
			}
		}
	}
}

// TestUnsignedCodes checks that an unsigned 8-bit dictionary index may exceed 127.
func TestUnsignedCodes(t *testing.T) {
	values := make([]int64, 256)
	values[200] = 7
	typ := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Uint8, ValueType: arrow.PrimitiveTypes.Int64}
	col := array.NewDictionaryArray(typ, columnOf(t, typ.IndexType, "[200, 0]"), numbersAs(typ.ValueType, values...))
	if rows, err := damage.Read(t, Open, streamOf(t, nil, col)); err != nil || fmt.Sprint(rows) != "[[7] [0]]" {
		t.Error(rows, err)
	}
}

// TestUncompressedBuffers checks that a buffer with a declared size of -1 in a compressed record
// batch is read as uncompressed.
func TestUncompressedBuffers(t *testing.T) {
	cols := []arrow.Array{
		numbersAs(arrow.PrimitiveTypes.Int64, 1, 2), columnOf(t, arrow.BinaryTypes.String, `["ab", "c"]`),
	}
	data := streamOf(t, []ipc.Option{ipc.WithLZ4(), ipc.WithMinSpaceSavings(0.99)}, cols...)
	if !bytes.Contains(data, le64(-1, 1, 2)) {
		t.Fatal("the numbers are compressed")
	}
	if rows, err := damage.Read(t, Open, data); err != nil || fmt.Sprint(rows) != "[[1 ab] [2 c]]" {
		t.Error(rows, err)
	}
	longer := bytes.Replace(data, le32(0, 2, 3), le32(0, 2, 4), 1)
	if rows, err := damage.Read(t, Open, longer); err == nil ||
		!strings.Contains(err.Error(), "offsets past the end of its values") {
		t.Errorf("a text that ends behind its buffer: %q, %v", rows, err)
	}
}

// TestColumnBehindUnion reads a column that follows an unsupported union column. Sparse and dense
// unions have different numbers of buffers.
func TestColumnBehindUnion(t *testing.T) {
	fields, codes := []arrow.Field{
		{Name: "n", Type: arrow.PrimitiveTypes.Int32, Nullable: true},
	}, []arrow.UnionTypeCode{0}
	for _, typ := range []arrow.DataType{arrow.SparseUnionOf(fields, codes), arrow.DenseUnionOf(fields, codes)} {
		data := streamOf(t, nil, columnOf(t, typ, "[[0, 5], [0, 6]]"), numbersAs(arrow.PrimitiveTypes.Int64, 1, 2))
		// the columns option may declare a type for the union column without causing an error
		src := open(t, data, connect.Options{Columns: types.Schema{{Name: "a", Type: types.INT}}})
		if got, err := conntest.Read(src, 0, checked(t), []connect.Column{{Index: 1}}, 0); err != nil ||
			fmt.Sprint(got.Rows) != "[[1] [2]]" {
			t.Errorf("%s: %v, %v", typ, got.Rows, err)
		}
	}
}

// TestTypesOfSchemas opens streams without rows and checks the outcome for each Arrow type: it is
// mapped to an RQL type, its column is rejected, or the whole stream is rejected.
func TestTypesOfSchemas(t *testing.T) {
	nested := func(depth int) (typ arrow.DataType) {
		for typ = arrow.PrimitiveTypes.Int64; depth > 0; depth-- {
			typ = arrow.ListOf(typ)
		}
		return typ
	}
	text := arrow.BinaryTypes.String
	for _, c := range []struct {
		typ  arrow.DataType
		want string
	}{
		{&arrow.Decimal128Type{Precision: 1}, "DECIMAL(1,0)"},
		{&arrow.Decimal128Type{Precision: 2, Scale: 2}, "DECIMAL(2,2)"},
		{&arrow.Decimal128Type{Precision: 2, Scale: 3}, "DECIMAL(2,3) is not supported"},
		{&arrow.Decimal128Type{Precision: 2, Scale: -1}, "DECIMAL(2,-1) is not supported"},
		{&arrow.FixedSizeBinaryType{}, "BYTES"},
		{&arrow.FixedSizeBinaryType{ByteWidth: 16}, "BYTES"},
		{arrow.RunEndEncodedOf(arrow.PrimitiveTypes.Int64, text), "STRING"},
		{arrow.RunEndEncodedOf(arrow.PrimitiveTypes.Int8, text), `f: the run ends of column "a" are not integers`},
		{nested(maxDepth), "LIST<LIST<"},
		{nested(maxDepth + 1), "f: the schema is nested more than"},
	} {
		var out bytes.Buffer
		if err := ipc.NewWriter(&out, ipc.WithSchema(arrow.NewSchema([]arrow.Field{{Name: "a", Type: c.typ}}, nil))).
			Close(); err != nil {
			t.Fatal(err)
		}
		src, err := Open(t.Context(), conntest.File{Data: out.Bytes()}, "f", connect.Options{})
		got := fmt.Sprint(err)
		if err == nil {
			got = cmp.Or(src.(*Source).cols[0].unsupported, src.Schema()[0].Type.String())
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%.60s: %.100s, want %s", c.typ, got, c.want)
		}
	}
	const mapType = 17 // type number in Schema.fbs
	if err := (&field{name: "a"}).setType(mapType, flat.Table{}); err == nil {
		t.Error("a map without entries has a type")
	}
}

// TestWrongBufferCounts corrupts the buffer count that a record batch declares for a column.
func TestWrongBufferCounts(t *testing.T) {
	const long = `"a text of more than twelve bytes"`
	oneBuffer := append(le32(1), le64(1)...) // the vector of variadic buffer counts
	for _, c := range []struct {
		typ    arrow.DataType
		values string
		count  int64
	}{
		{arrow.BinaryTypes.StringView, "[" + long + "]", -1},
		{arrow.BinaryTypes.StringView, "[" + long + "]", math.MaxInt64},
		{arrow.ListOf(arrow.BinaryTypes.StringView), "[[" + long + "]]", -1},
	} {
		data := streamOf(t, nil, columnOf(t, c.typ, c.values), numbersAs(arrow.PrimitiveTypes.Int64, 7))
		src := open(t, data, connect.Options{}).(*Source)
		m, err := readMessage(input{in: src.in, read: new(int64)}, src.start)
		if err != nil {
			t.Fatal(err)
		}
		copy(data[int(src.start)+bytes.Index(data[src.start:m.body], oneBuffer)+4:], le64(c.count))
		// Read only the second column, whose buffers follow those of the first.
		if got, err := conntest.Read(src, 0, checked(t), []connect.Column{{Index: 1}}, 0); !errors.Is(err, errShape) {
			t.Errorf("%s with %d buffers: %v, %v", c.typ, c.count, got.Rows, err)
		}
	}
}

// TestDictionariesOfFiles tests a file with a dictionary after corrupting the file's index.
func TestDictionariesOfFiles(t *testing.T) {
	record := recordOf(columnOf(t, &arrow.DictionaryType{
		IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String,
	}, `["x", "y"]`))
	var out bytes.Buffer
	w, err := ipc.NewFileWriter(&out, ipc.WithSchema(record.Schema()))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Write(record), w.Close()); err != nil {
		t.Fatal(err)
	}
	for want, change := range map[string]func(s *Source){
		"the index points to a message that is not a dictionary": func(s *Source) { s.dicts = s.blocks },
		`column "a" has a duplicate dictionary`: func(s *Source) {
			s.dicts = slices.Repeat(s.dicts, 2)
		},
	} {
		src := open(t, out.Bytes(), connect.Options{}).(*Source)
		change(src)
		if got, err := conntest.Read(src, 0, checked(t), conntest.Columns(src), 0); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%v, %v, want %s", got.Rows, err, want)
		}
	}
}

// TestEmptyValues reads columns of empty strings and empty lists, whose buffers are empty or
// absent.
func TestEmptyValues(t *testing.T) {
	for _, c := range []struct {
		typ          arrow.DataType
		values, want string
	}{
		{arrow.BinaryTypes.StringView, `["", "a"]`, `[[""] ["a"]]`},
		{arrow.BinaryTypes.String, `["", ""]`, `[[""] [""]]`},
		{arrow.ListOf(arrow.PrimitiveTypes.Int64), `[[], []]`, `[["[]"] ["[]"]]`},
	} {
		for name, options := range map[string][]ipc.Option{
			"plain": nil, "lz4": {ipc.WithLZ4()}, "zstd": {ipc.WithZstd()},
		} {
			rows, err := damage.Read(t, Open, streamOf(t, options, columnOf(t, c.typ, c.values)))
			if err != nil || fmt.Sprintf("%q", rows) != c.want {
				t.Errorf("%s, %s: %q, %v", c.typ, name, rows, err)
			}
		}
	}
}

// TestRowOfErrorInStream checks that the row number in an error is relative to the stream, not to
// the record batch.
func TestRowOfErrorInStream(t *testing.T) {
	record := recordOf(columnOf(t, arrow.BinaryTypes.String, `["aa", "bb"]`))
	var out bytes.Buffer
	w := ipc.NewWriter(&out, ipc.WithSchema(record.Schema()))
	last := recordOf(columnOf(t, arrow.BinaryTypes.String, `["cc", "d-d"]`))
	if err := errors.Join(w.Write(record), w.Write(record), w.Write(last), w.Close()); err != nil {
		t.Fatal(err)
	}
	rows, err := damage.Read(t, Open, bytes.Replace(out.Bytes(), []byte("d-d"), []byte("d\xFFd"), 1))
	if err == nil || !strings.HasPrefix(err.Error(), "broken:6: ") {
		t.Errorf("%q, %v", rows, err)
	}
}

// TestUUIDs checks that 16-byte values with the arrow.uuid extension type are read as UUID strings.
func TestUUIDs(t *testing.T) {
	col := columnOf(t, &arrow.FixedSizeBinaryType{ByteWidth: 16}, `["AAECAwQFBgcICQoLDA0ODw=="]`) // the bytes 0 to 15
	notes := arrow.NewMetadata([]string{"ARROW:extension:name"}, []string{"arrow.uuid"})
	schema := arrow.NewSchema([]arrow.Field{{Name: "a", Type: col.DataType(), Metadata: notes}}, nil)
	var out bytes.Buffer
	w := ipc.NewWriter(&out, ipc.WithSchema(schema))
	if err := errors.Join(w.Write(array.NewRecordBatch(schema, []arrow.Array{col}, 1)), w.Close()); err != nil {
		t.Fatal(err)
	}
	if rows, err := damage.Read(t, Open, out.Bytes()); err != nil ||
		fmt.Sprint(rows) != "[[00010203-0405-0607-0809-0a0b0c0d0e0f]]" {
		t.Error(rows, err)
	}
}

// TestNumbersInTypes checks invalid type parameters. It finds the one byte in which the schemas of
// two types differ, and sets that byte to a value that arrow-go never writes.
func TestNumbersInTypes(t *testing.T) {
	streamWithoutRows := func(typ arrow.DataType) []byte {
		var out bytes.Buffer
		if err := ipc.NewWriter(&out, ipc.WithSchema(arrow.NewSchema([]arrow.Field{{Name: "a", Type: typ}}, nil))).
			Close(); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	number := arrow.PrimitiveTypes.Int64
	for _, c := range []struct {
		typ, other arrow.DataType
		number     byte
		want       string
	}{
		{arrow.FixedSizeListOf(1, number), arrow.FixedSizeListOf(2, number), 0, "LIST<INT>"},
		{arrow.FixedWidthTypes.Duration_us, arrow.FixedWidthTypes.Duration_ns, 4, `unknown time unit in column "a"`},
		{arrow.FixedWidthTypes.Timestamp_us, arrow.FixedWidthTypes.Timestamp_ns, 4, `unknown time unit in column "a"`},
	} {
		data := streamWithoutRows(c.typ)
		for i, b := range streamWithoutRows(c.other) {
			if data[i] != b {
				data[i] = c.number
			}
		}
		src, err := Open(t.Context(), conntest.File{Data: data}, "f", connect.Options{})
		got := fmt.Sprint(err)
		if err == nil {
			got = cmp.Or(src.(*Source).cols[0].unsupported, src.Schema()[0].Type.String())
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s with %d: %s, want %s", c.typ, c.number, got, c.want)
		}
	}
}
