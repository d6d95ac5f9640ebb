package arrowipc

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/internal/damage"
)

func le32(list ...int32) (b []byte) {
	for _, v := range list {
		b = binary.LittleEndian.AppendUint32(b, uint32(v))
	}
	return b
}

func le64(list ...int64) (b []byte) {
	for _, v := range list {
		b = binary.LittleEndian.AppendUint64(b, uint64(v))
	}
	return b
}

// TestBadColumns corrupts the offsets and indexes of each layout and checks that every
// out-of-bounds reference is reported.
func TestBadColumns(t *testing.T) {
	const long = "a text of more than twelve bytes"
	view := func(size, buf, off int32) []byte { return append(append(le32(size), long[:4]...), le32(buf, off)...) }
	size := int32(len(long))
	const ascend, beyond, missing, code, runs, short = "offsets that are not in ascending order",
		"offsets past the end of its values", "refers to bytes outside its buffers",
		"a dictionary index that is out of range", "run ends that are not in ascending order",
		"is shorter than its declared length"
	i32, text := arrow.PrimitiveTypes.Int32, arrow.BinaryTypes.String
	for _, c := range []struct {
		typ    arrow.DataType
		values string
		old    []byte
		bad    map[string]string // maps replacement bytes to the expected error
	}{
		{text, `["aa", "bbb", "c"]`, le32(0, 2, 5, 6), map[string]string{
			string(le32(0, 5, 2, 6)): ascend, string(le32(-1, 2, 5, 6)): ascend, string(le32(0, 2, 5, 99)): beyond,
			string(le32(0, 2, 5, 5)): "", string(le32(0, 0, 0, 0)): ""}},
		{text, `["aa", "b-b", "c"]`, []byte("b-b"),
			map[string]string{"b\xFFb": "broken:2: column \"c\": text is not valid UTF-8", "ccc": ""}},
		{arrow.BinaryTypes.LargeString, `["aa", "bbb", "c"]`, le64(0, 2, 5, 6),
			map[string]string{string(le64(0, 5, 2, 6)): ascend, string(le64(0, 2, 5, 1<<40)): beyond}},
		{arrow.BinaryTypes.StringView, `["aa", "` + long + `"]`, view(size, 0, 0), map[string]string{
			string(view(size, 1, 0)): missing, string(view(size, -1, 0)): missing, string(view(size, 0, 1)): missing,
			string(view(size, 0, -1)): missing, string(view(size+1, 0, 0)): missing, string(view(-size, 0, 0)): missing,
			string(view(size-1, 0, 1)): "", string(view(5, 9, 9)): ""}},
		{arrow.ListOf(i32), `[[7, 8], [], [9]]`, le32(0, 2, 2, 3), map[string]string{
			string(le32(0, 2, 1, 3)): ascend, string(le32(0, 2, 2, 4)): beyond, string(le32(0, 0, 0, 3)): "",
		}},
		{arrow.LargeListOf(i32), `[[7, 8], [], [9]]`, le64(0, 2, 2, 3),
			map[string]string{string(le64(0, 2, 1, 3)): ascend, string(le64(0, 2, 2, 4)): beyond}},
		{arrow.ListViewOf(i32), `[[7, 8, 9], [5, 5], [9]]`, le32(0, 3, 5), map[string]string{
			string(le32(0, 3, 6)): beyond, string(le32(-1, 3, 5)): beyond, string(le32(0, 5, 5)): beyond,
			string(le32(1, 1, 1)): "",
		}},
		{arrow.ListViewOf(i32), `[[7, 8, 9], [5, 5], [9]]`, le32(3, 2, 1), map[string]string{
			string(le32(3, 2, 2)): beyond, string(le32(3, -2, 1)): beyond, string(le32(6, 0, 0)): "",
			string(le32(7, 0, 0)): beyond,
		}},
		{&arrow.DictionaryType{IndexType: i32, ValueType: text}, `["x", "y", "y", "x", "y"]`, le32(0, 1, 1, 0, 1),
			map[string]string{
				string(le32(0, 1, 2, 0, 1)): code, string(le32(0, 1, 1, 0, -1)): code,
				string(le32(1, 1, 1, 1, 1)): ""}},
		{arrow.RunEndEncodedOf(i32, text), `["x", "x", "y", "y", "y", "z"]`, le32(2, 5, 6), map[string]string{
			string(le32(2, 2, 6)): runs, string(le32(0, 5, 6)): runs, string(le32(5, 2, 6)): runs,
			string(le32(2, 4, 5)): short, string(le32(1, 2, 7)): ""}},
	} {
		col, _, err := array.FromJSON(memory.DefaultAllocator, c.typ, strings.NewReader(c.values))
		if err != nil {
			t.Fatalf("%s: %v", c.typ, err)
		}
		schema := arrow.NewSchema([]arrow.Field{{Name: "c", Type: c.typ, Nullable: true}}, nil)
		var out bytes.Buffer
		w := ipc.NewWriter(&out, ipc.WithSchema(schema))
		if err := w.Write(array.NewRecordBatch(schema, []arrow.Array{col}, int64(col.Len()))); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if n := bytes.Count(out.Bytes(), c.old); n != 1 {
			t.Errorf("%s: the numbers are there %d times", c.typ, n)
			continue
		}
		for bad, want := range c.bad {
			if len(bad) != len(c.old) {
				t.Fatalf("%s: %d bytes for %d", c.typ, len(bad), len(c.old))
			}
			rows, err := damage.Read(t, Open, bytes.Replace(out.Bytes(), c.old, []byte(bad), 1))
			if want == "" && (err != nil || len(rows) != col.Len()) ||
				want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("%s with %x for %x: %q, %v, want %q", c.typ, bad, c.old, rows, err, want)
			}
		}
	}
}
