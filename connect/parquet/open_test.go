package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestOpenErrors checks the error messages for files that cannot be opened.
func TestOpenErrors(t *testing.T) {
	_, files := samples(t)
	whole := files["none-v1.parquet"]
	huge := bytes.Clone(whole)
	binary.LittleEndian.PutUint32(huge[len(huge)-8:], 1<<31)
	sealed := append(bytes.Clone(whole[:len(whole)-4]), "PARE"...)
	for want, data := range map[string][]byte{
		"f: not a Parquet file: it has only 0 bytes":                               nil,
		"f: not a Parquet file; specify":                                           []byte("a,b,c\n1,2,3\n4,5,6\n"),
		"f: the Parquet file has no footer":                                        whole[:len(whole)/2],
		"f: the footer declares a size of 2147483648 bytes, but the file has only": huge,
		"f: encrypted files are not supported":                                     sealed,
	} {
		if _, err := Open(t.Context(), conntest.File{Data: data}, "f", connect.Options{}); err == nil ||
			!strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if _, err := Open(t.Context(), conntest.File{Data: whole, Stream: true}, "f", connect.Options{}); err == nil ||
		!strings.Contains(err.Error(), "cannot read Parquet from a pipe") {
		t.Error(err)
	}
}

func branch(name string, rep meta.Repetition, l meta.Logical, children int32) meta.Element {
	return meta.Element{Name: name, Repetition: rep, Logical: l, Children: children}
}

func value(name string, rep meta.Repetition, p meta.Physical, l meta.Logical) meta.Element {
	return meta.Element{Name: name, Repetition: rep, Physical: p, Logical: l, IsLeaf: true}
}

// TestSchemas checks legacy and unsupported schemas against the rules in LogicalTypes.md of the
// Parquet specification.
func TestSchemas(t *testing.T) {
	decimal := value("d", meta.Optional, meta.ByteArray, meta.Decimal)
	decimal.Precision = 39
	deep := []meta.Element{}
	for range 150 {
		deep = append(deep, branch("g", meta.Optional, meta.None, 1))
	}
	deep = append(deep, value("v", meta.Optional, meta.Int64, meta.None))
	for _, c := range []struct {
		name  string
		elems []meta.Element
		want  string // the type, or a prefix of the error
	}{
		{"two levels", []meta.Element{
			branch("l", meta.Optional, meta.List, 1), value("element", meta.Repeated, meta.Int32, meta.None),
		}, "LIST<INT32>"},
		{"three levels", []meta.Element{
			branch("l", meta.Optional, meta.List, 1), branch("list", meta.Repeated, meta.None, 1),
			value("element", meta.Optional, meta.Int32, meta.None),
		}, "LIST<INT32>"},
		{"two fields", []meta.Element{
			branch("l", meta.Optional, meta.List, 1), branch("e", meta.Repeated, meta.None, 2),
			value("a", meta.Required, meta.Int32, meta.None), value("b", meta.Required, meta.Double, meta.None),
		}, "LIST<STRUCT<a INT32, b FLOAT>>"},
		{"array", []meta.Element{
			branch("l", meta.Optional, meta.List, 1), branch("array", meta.Repeated, meta.None, 1),
			value("a", meta.Required, meta.Int32, meta.None),
		}, "LIST<STRUCT<a INT32>>"},
		{"tuple", []meta.Element{
			branch("l", meta.Optional, meta.List, 1), branch("l_tuple", meta.Repeated, meta.None, 1),
			value("a", meta.Required, meta.Int32, meta.None),
		}, "LIST<STRUCT<a INT32>>"},
		{"bare", []meta.Element{value("l", meta.Repeated, meta.Boolean, meta.None)}, "LIST<BOOL>"},
		{"map", []meta.Element{
			branch("m", meta.Optional, meta.Map, 1), branch("kv", meta.Repeated, meta.None, 2),
			value("k", meta.Required, meta.ByteArray, meta.String), value("v", meta.Optional, meta.Int64, meta.None),
		}, "LIST<STRUCT<key STRING, value INT>>"},
		{"old list of lists", []meta.Element{
			branch("l", meta.Optional, meta.List, 1), branch("e", meta.Repeated, meta.List, 1),
			value("v", meta.Repeated, meta.Int32, meta.None),
		}, "LIST<LIST<INT32>>"},
		{"repeated field of an element", []meta.Element{
			branch("l", meta.Optional, meta.List, 1), branch("e", meta.Repeated, meta.None, 1),
			value("v", meta.Repeated, meta.Int32, meta.None),
		}, "LIST<STRUCT<v LIST<INT32>>>"},
		{"bare structures", []meta.Element{
			branch("l", meta.Repeated, meta.None, 1), value("v", meta.Required, meta.Int32, meta.None),
		}, "LIST<STRUCT<v INT32>>"},
		{"map without values", []meta.Element{
			branch("m", meta.Optional, meta.Map, 1), branch("kv", meta.Repeated, meta.None, 1),
			value("k", meta.Required, meta.Int32, meta.None),
		}, "LIST<STRUCT<k INT32>>"},
		{"short interval", []meta.Element{
			{Name: "b", IsLeaf: true, Physical: meta.FixedByteArray, Logical: meta.Interval, Length: 11},
		}, "logical type 24 is not compatible"},
		{"long half float", []meta.Element{
			{Name: "b", IsLeaf: true, Physical: meta.FixedByteArray, Logical: meta.Float16, Length: 4},
		}, "logical type 25 is not compatible"},
		{"short UUID", []meta.Element{
			{Name: "b", IsLeaf: true, Physical: meta.FixedByteArray, Logical: meta.UUID, Length: 8},
		}, "logical type 5 is not compatible"},
		{"widest", []meta.Element{
			{Name: "b", IsLeaf: true, Physical: meta.FixedByteArray, Length: 256 << 20},
		}, "BYTES"},
		{"two refused fields", []meta.Element{
			branch("s", meta.Optional, meta.None, 2), value("t", meta.Optional, meta.ByteArray, meta.Date),
			value("u", meta.Optional, meta.ByteArray, meta.Date),
		}, "field t: logical type"},
		{"json", []meta.Element{value("j", meta.Optional, meta.ByteArray, meta.JSON)}, "JSON"},
		{"wide decimal", []meta.Element{decimal}, "DECIMAL(39,0) is not supported"},
		{"decimal of all digits behind the point", []meta.Element{
			{Name: "d", IsLeaf: true, Physical: meta.Int32, Logical: meta.Decimal, Precision: 2, Scale: 2},
		}, "DECIMAL(2,2)"},
		{"decimal of more", []meta.Element{
			{Name: "d", IsLeaf: true, Physical: meta.Int32, Logical: meta.Decimal, Precision: 2, Scale: 3},
		}, "DECIMAL(2,3) is not supported: the precision must be between 1 and 38, and the scale between 0 and the precision"},
		{"decimal of less", []meta.Element{
			{Name: "d", IsLeaf: true, Physical: meta.Int64, Logical: meta.Decimal, Precision: 2, Scale: -1},
		}, "DECIMAL(2,-1) is not supported"},
		{"decimal of none", []meta.Element{{Name: "d", IsLeaf: true, Physical: meta.Int64, Logical: meta.Decimal}},
			"DECIMAL(0,0) is not supported"},
		{"too wide", []meta.Element{{Name: "b", IsLeaf: true, Physical: meta.FixedByteArray, Length: 256<<20 + 1}},
			"invalid value size of 268435457 bytes"},
		{"without width", []meta.Element{{Name: "b", IsLeaf: true, Physical: meta.FixedByteArray}},
			"invalid value size of 0 bytes"},
		{"foreign", []meta.Element{
			{Name: "g", IsLeaf: true, Physical: meta.ByteArray, Logical: meta.Foreign, LogicalName: "GEOMETRY"},
		}, "type GEOMETRY is not supported"},
		{"within", []meta.Element{
			branch("s", meta.Optional, meta.None, 1), value("t", meta.Optional, meta.ByteArray, meta.Date),
		}, "field t: logical type 9 is not compatible"},
		{"no fields", []meta.Element{branch("s", meta.Optional, meta.None, 0)},
			"structs without fields are not supported"},
		{"deep", deep, "field g: "},
	} {
		elems := append([]meta.Element{branch("root", meta.Required, meta.None, 1)}, c.elems...)
		cols, _, err := newTree(elems)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		for n := 1; n < len(elems); n++ {
			if _, _, err := newTree(elems[:n]); err == nil || err.Error() != "the schema is truncated" {
				t.Errorf("%s, cut off behind %d elements: %v", c.name, n, err)
			}
		}
		got := cols[0].unsupported
		if got == "" {
			got = cols[0].typ.String()
		}
		if c.want != "" && !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
	for want, elems := range map[string][]meta.Element{
		"the schema has 2 extra fields": {branch("root", meta.Required, meta.None, 1),
			value("a", meta.Optional, meta.Int32, meta.None), value("b", meta.Optional, meta.Int32, meta.None),
			value("c", meta.Optional, meta.Int32, meta.None)},
		"the schema is nested more than 1000 levels deep": append([]meta.Element{branch("root", meta.Required,
			meta.None, 1)}, slices.Repeat(deep[:1], 2000)...),
		"the schema root is not a group": {value("a", meta.Optional, meta.Int32, meta.None)},
	} {
		if _, _, err := newTree(elems); err == nil || err.Error() != want {
			t.Errorf("%v, not %s", err, want)
		}
	}
}

// TestTwoLevelList reads the legacy list layout, which has no definition level for NULL elements.
func TestTwoLevelList(t *testing.T) {
	mem := checked(t)
	b := vec.NewFixedBuilder[int64](mem, arrow.PrimitiveTypes.Int64, 3)
	copy(b.Values, []int64{10, 20, 30})
	vals := b.Finish()
	defer vals.Release()
	var out damage.Out
	sink, err := NewSink(&out, types.Schema{{Name: "l", Type: types.ListOf(types.INT)}}, connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s := sink.(*Sink)
	s.elems = []meta.Element{
		branch("schema", meta.Required, meta.None, 1), branch("l", meta.Optional, meta.List, 1),
		value("array", meta.Repeated, meta.Int64, meta.None),
	}
	s.leaves[0].maxDef = 2
	if err := s.put([]byte(magic)); err != nil {
		t.Fatal(err)
	}
	// The rows are [10, 20], [], NULL and [30].
	if err := s.leaves[0].append(vals, valueSlots{
		idx: []int32{0, 1, -1, -1, 2}, rep: []uint8{0, 1, 0, 0, 0}, def: []uint8{2, 2, 1, 0, 2},
	}); err != nil {
		t.Fatal(err)
	}
	s.rows = 4
	if err := sink.Commit(); err != nil {
		t.Fatal(err)
	}
	src := open(t, out.Bytes(), connect.Options{})
	got, err := conntest.Read(src, 0, mem, conntest.Columns(src), 0)
	if err != nil {
		t.Fatal(err)
	}
	compare(t, got.Rows, [][]string{{"[10,20]"}, {"[]"}, {conntest.Null}, {"[30]"}})
}

// fits reports whether value v is valid for a column of the given logical type. The column is
// stored as type T and read as type R.
func fits[T encoding.Fixed, R vec.FixedWidth](t *testing.T, p meta.Physical, l meta.Logical, v T) bool {
	t.Helper()
	r, err := readingOf(value("v", meta.Optional, p, l))
	if err != nil {
		t.Fatal(err)
	}
	_, ok := r.column(nil).(*fixedColumn[T, R]).convert(v)
	return ok
}

// TestValuesBeyondTheirType checks that the extreme values of each logical type are accepted and
// that the values just beyond them are rejected.
func TestValuesBeyondTheirType(t *testing.T) {
	const day, most = 86_400_000, math.MaxInt64 / 1000
	for _, c := range []struct {
		logical     meta.Logical
		least, last int64
		fits        func(v int64) bool
	}{
		{meta.Int8, -128, 127, func(v int64) bool { return fits[int32, int8](t, meta.Int32, meta.Int8, int32(v)) }},
		{meta.Int16, -32768, 32767, func(v int64) bool {
			return fits[int32, int16](t, meta.Int32, meta.Int16, int32(v))
		}},
		{meta.Uint8, 0, 255, func(v int64) bool { return fits[int32, int16](t, meta.Int32, meta.Uint8, int32(v)) }},
		{meta.Uint16, 0, 65535, func(v int64) bool { return fits[int32, int32](t, meta.Int32, meta.Uint16, int32(v)) }},
		{meta.TimeMillis, 0, day, func(v int64) bool {
			return fits[int32, int64](t, meta.Int32, meta.TimeMillis, int32(v))
		}},
		{meta.TimeMicros, 0, day * 1000, func(v int64) bool {
			return fits[int64, int64](t, meta.Int64, meta.TimeMicros, v)
		}},
		{meta.TimestampMillis, -most, most, func(v int64) bool {
			return fits[int64, int64](t, meta.Int64, meta.TimestampMillis, v)
		}},
	} {
		for v, want := range map[int64]bool{c.least - 1: false, c.least: true, c.last: true, c.last + 1: false} {
			if got := c.fits(v); got != want {
				t.Errorf("logical type %d takes %d: %t", c.logical, v, got)
			}
		}
	}
}

// tailOnly is a scan.Input in which only the last bytes are readable.
type tailOnly struct{ conntest.File }

func (f tailOnly) ReadAt(p []byte, off int64) (int, error) {
	if off < f.Size()-tailBytes {
		return 0, syscall.EIO
	}
	return f.File.ReadAt(p, off)
}

// TestFailedReadOfLongFooter checks that if a long footer needs a second read and that read fails,
// an I/O error is reported rather than damage.
func TestFailedReadOfLongFooter(t *testing.T) {
	data := smallFileWith(true, func(f *smallFile) { f.elems[0].Name = strings.Repeat("a", tailBytes) })
	if _, err := Open(t.Context(), tailOnly{conntest.File{Data: data}}, "f", connect.Options{}); !errors.Is(err,
		syscall.EIO) {
		t.Error(err)
	}
}
