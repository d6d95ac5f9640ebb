package frame

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A link holds both ends of a stream.
type link struct {
	mem memory.Allocator
	e   *Encoder
	d   *Decoder
}

func newLink(t testing.TB, mem memory.Allocator, ts ...types.Type) *link {
	t.Helper()
	e, err := NewEncoder(mem, ts)
	if err != nil {
		t.Fatal(err)
	}
	d, err := NewDecoder(mem, ts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		e.Release()
		d.Release()
	})
	return &link{mem: mem, e: e, d: d}
}

// received encodes a message and returns it as a received frame.
func (l *link) received(t testing.TB, m Message) *Frame {
	t.Helper()
	f, err := l.e.Encode(m)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	return f.Copy(l.mem)
}

// pass sends a message and releases its batch. It returns the decoded message and the frame's size.
func (l *link) pass(t testing.TB, m Message) (Message, int) {
	t.Helper()
	f := l.received(t, m)
	if m.Batch != nil {
		m.Batch.Release()
	}
	defer f.Release()
	out, err := l.d.Decode(f)
	if err != nil {
		t.Fatal(err)
	}
	return out, f.Len()
}

// valuesOf returns a column's values as Go literals.
func valuesOf(a arrow.Array) []any {
	out := make([]any, a.Len())
	for i := range out {
		out[i] = vec.ValueAt(a, i)
	}
	return out
}

// agreeInType checks that the declared types of nested columns match the types of their children,
// which may be dictionary-encoded.
func agreeInType(t testing.TB, a arrow.Array) {
	t.Helper()
	inner := map[arrow.Array]arrow.DataType{}
	switch a := a.(type) {
	case *array.List:
		inner[a.ListValues()] = a.DataType().(*arrow.ListType).Elem()
	case *array.Struct:
		for i := range a.NumField() {
			inner[a.Field(i)] = a.DataType().(*arrow.StructType).Field(i).Type
		}
	}
	for k, named := range inner {
		if !arrow.TypeEqual(named, k.DataType()) {
			t.Fatalf("%s has %s in it", a.DataType(), k.DataType())
		}
		agreeInType(t, k)
	}
}

// same compares batches value by value.
func same(t testing.TB, got, want *op.Batch) {
	t.Helper()
	if got.Rows != want.Rows || got.Split != want.Split || len(got.Cols) != len(want.Cols) {
		t.Fatalf("a batch of %d rows of split %d, %d columns; want %d of %d, %d",
			got.Rows, got.Split, len(got.Cols), want.Rows, want.Split, len(want.Cols))
	}
	for c := range want.Cols {
		if g, w := valuesOf(got.Cols[c]), valuesOf(want.Cols[c]); !reflect.DeepEqual(g, w) {
			t.Fatalf("column %d is\n%v\nwant\n%v", c+1, g, w)
		}
		agreeInType(t, got.Cols[c])
		for i := range want.Rows {
			if !vec.Equal(got.Cols[c], i, want.Cols[c], i) {
				t.Fatalf("column %d: row %d is not what was sent", c+1, i)
			}
		}
	}
}

// TestRandom sends batches of every type and layout, including sliced and nested arrays.
func TestRandom(t *testing.T) {
	for seed := range uint64(400) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			mem := checked(t)
			r := rand.New(rand.NewPCG(seed, 1))
			ts := randomTypes(r)
			l := newLink(t, mem, ts...)
			for range 4 {
				b := randomBatch(t, r, mem, ts, r.IntN(3)*r.IntN(40))
				want := b.Retain()
				m, _ := l.pass(t, Message{Consumer: 3, Producer: 9, Kind: Batch, Split: b.Split, Batch: b})
				if m.Consumer != 3 || m.Producer != 9 || m.Kind != Batch {
					t.Errorf("comes as %+v", m)
				}
				same(t, m.Batch, want)
				for i, c := range m.Batch.Cols {
					if !l.d.cols[i].matchesType(c.DataType()) {
						t.Errorf("column %d of %s comes as %s", i+1, ts[i], c.DataType())
					}
				}
				m.Batch.Release()
				want.Release()
			}
		})
	}
}

// TestEveryScalar covers every scalar type deterministically.
func TestEveryScalar(t *testing.T) {
	mem := checked(t)
	r := rand.New(rand.NewPCG(7, 7))
	for _, typ := range scalars {
		for _, typ := range []types.Type{
			typ, types.ListOf(typ), types.StructOf(types.Field{Name: "x", Type: typ}), types.ListOf(types.ListOf(typ)),
		} {
			for range 10 {
				l := newLink(t, mem, typ)
				b := randomBatch(t, r, mem, []types.Type{typ}, 1+r.IntN(70))
				want := b.Retain()
				m, _ := l.pass(t, Message{Kind: Batch, Split: b.Split, Batch: b})
				same(t, m.Batch, want)
				m.Batch.Release()
				want.Release()
			}
		}
	}
}

func TestSigns(t *testing.T) {
	mem := checked(t)
	l := newLink(t, mem, types.INT)
	for _, m := range []Message{
		{Consumer: 1, Producer: 2, Kind: EndSplit, Split: 77},
		{Consumer: 0, Producer: 64, Kind: Close, Split: -1},
		{Kind: Error, Split: -1, Text: "a file ended 🌧"},
		{Kind: Error, Split: -1},
		{Consumer: 3, Producer: 4, Kind: Credit, Split: 1},
		{Consumer: 3, Producer: 4, Kind: Credit, Split: MaxCredit},
		{Consumer: 5, Producer: 6, Kind: Enough, Split: -1},
	} {
		if got, _ := l.pass(t, m); !reflect.DeepEqual(got, m) {
			t.Errorf("%+v comes as %+v", m, got)
		}
	}
	for _, n := range []int{-1, 0, MaxCredit + 1} {
		if _, err := newLink(t, l.mem).e.Encode(Message{Kind: Credit, Split: n}); err == nil ||
			err.Error() != fmt.Sprintf("frame: invalid credit %d", n) {
			t.Errorf("err = %v", err)
		}
	}
	long, _ := l.pass(t, Message{Kind: Error, Text: strings.Repeat("日本語!", 3000)})
	if want := strings.Repeat("日本語!", 3000)[:len(long.Text)]; long.Text != want || len(long.Text) < MaxText-3 {
		t.Errorf("a long error comes as %d bytes", len(long.Text))
	}
	if bad, _ := l.pass(t, Message{Kind: Error, Text: "bad \xff text"}); bad.Text != "bad \uFFFD text" {
		t.Errorf("an error that is no text comes as %q", bad.Text)
	}
}

func TestNoColumns(t *testing.T) {
	l := newLink(t, checked(t))
	m, _ := l.pass(t, Message{Kind: Batch, Split: 4, Batch: &op.Batch{Rows: 1000, Split: 4}})
	if m.Batch.Rows != 1000 || m.Batch.Split != 4 || len(m.Batch.Cols) != 0 {
		t.Errorf("comes as %+v", m.Batch)
	}
}

// TestNullsOfAnyType sends NULL-typed arrays for columns of other types.
func TestNullsOfAnyType(t *testing.T) {
	mem := checked(t)
	l := newLink(t, mem, types.INT, types.STRING, types.ListOf(types.STRING))
	m, _ := l.pass(t, Message{
		Kind: Batch, Batch: &op.Batch{
			Rows: 3, Cols: []arrow.Array{array.NewNull(3), array.NewNull(3), array.NewNull(3)},
		},
	})
	defer m.Batch.Release()
	for i, c := range m.Batch.Cols {
		if id := c.DataType().ID(); id != l.d.cols[i].dt.ID() || c.NullN() != 3 {
			t.Errorf("comes as %s with %d NULLs", id, c.NullN())
		}
	}
}

func TestRefused(t *testing.T) {
	mem := checked(t)
	ints := func(n int) arrow.Array {
		a, err := vec.FromLiteral(mem, int64(1), types.INT, n)
		if err != nil {
			t.Fatal(err)
		}
		return a
	}
	for want, b := range map[string]*op.Batch{
		"frame: a batch with a selection must be compacted before it is sent": {Rows: 2, Sel: []int32{1},
			Cols: []arrow.Array{ints(2)}},
		"frame: batch has 2 columns, expected 1": {Rows: 2,
			Cols: []arrow.Array{ints(2), ints(2)}},
		"frame: column 1 (INT): has 3 rows, but the batch has 2": {Rows: 2,
			Cols: []arrow.Array{ints(3)}},
		"frame: batch of 4194305 rows is too large to send": {Rows: MaxRows + 1},
		"frame: missing batch":                              nil,
		"frame: column 1 (INT): unexpected Arrow type list<item: int64, nullable>": {Rows: 0,
			Cols: []arrow.Array{array.MakeArrayOfNull(mem, arrow.ListOf(arrow.PrimitiveTypes.Int64), 0)}},
	} {
		e, err := NewEncoder(mem, []types.Type{types.INT})
		if err != nil {
			t.Fatal(err)
		}
		if b != nil && b.Rows > MaxRows {
			b.Cols = []arrow.Array{array.NewNull(b.Rows)}
		}
		for range 2 { // repeat the call, because the error must be sticky
			if _, err = e.Encode(Message{Kind: Batch, Batch: b}); err == nil || err.Error() != want {
				t.Errorf("err = %v, want %s", err, want)
			}
		}
		e.Release()
		if b != nil {
			b.Release()
		}
	}
}

// TestRefusedTypes creates links with invalid types.
func TestRefusedTypes(t *testing.T) {
	deep := types.INT
	for range maxDepth {
		deep = types.ListOf(deep)
	}
	field := func(t types.Type) types.Type { return types.StructOf(types.Field{Name: "x", Type: t}) }
	for _, c := range []struct {
		t    types.Type
		want string
	}{
		{deep, ""},
		{types.ListOf(deep), "nested more than 64 levels deep"},
		{field(deep), "nested more than 64 levels deep"},
		{types.Type{Kind: types.List}, "frame: column 1: list has no element type"},
		{types.ListOf(types.Type{Kind: types.List}), "frame: column 1[]: list has no element type"},
		{field(types.Type{Kind: types.List}), "frame: column 1.x: list has no element type"},
	} {
		if _, err := NewDecoder(memory.DefaultAllocator, []types.Type{c.t}); (err == nil) != (c.want == "") ||
			err != nil && !strings.HasSuffix(err.Error(), c.want) {
			t.Errorf("%.60s: %v, want %s", c.t, err, c.want)
		}
	}
}

// TestArraysOfAColumn checks which Arrow types are accepted for each plan type.
func TestArraysOfAColumn(t *testing.T) {
	codes := func(dt arrow.DataType) arrow.DataType {
		return &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: dt}
	}
	a, b := types.Field{Name: "a", Type: types.INT}, types.Field{Name: "b", Type: types.INT}
	for _, c := range []struct {
		t       types.Type
		yes, no []arrow.DataType
	}{
		{types.INT, []arrow.DataType{arrow.PrimitiveTypes.Int64},
			[]arrow.DataType{arrow.PrimitiveTypes.Int32, arrow.PrimitiveTypes.Float64, arrow.BinaryTypes.StringView}},
		{types.STRING, []arrow.DataType{
			arrow.BinaryTypes.String, arrow.BinaryTypes.LargeString, arrow.BinaryTypes.StringView,
			codes(arrow.BinaryTypes.StringView),
		},
			[]arrow.DataType{
				arrow.BinaryTypes.Binary, arrow.BinaryTypes.BinaryView, codes(arrow.BinaryTypes.BinaryView),
				codes(arrow.PrimitiveTypes.Int64), arrow.PrimitiveTypes.Int64,
			}},
		{types.BYTES, []arrow.DataType{
			arrow.BinaryTypes.Binary, arrow.BinaryTypes.LargeBinary, arrow.BinaryTypes.BinaryView,
			codes(arrow.BinaryTypes.BinaryView),
		},
			[]arrow.DataType{
				arrow.BinaryTypes.String, arrow.BinaryTypes.StringView, codes(arrow.BinaryTypes.StringView),
			}},
		{types.DecimalOf(10, 2), []arrow.DataType{types.DecimalOf(10, 2).Arrow(), types.DecimalOf(9, 2).Arrow()},
			[]arrow.DataType{
				types.DecimalOf(11, 2).Arrow(), types.DecimalOf(10, 3).Arrow(), types.DecimalOf(10, 1).Arrow(),
				arrow.PrimitiveTypes.Int64,
			}},
		{types.TIMESTAMP, []arrow.DataType{&arrow.TimestampType{Unit: arrow.Microsecond}},
			[]arrow.DataType{&arrow.TimestampType{Unit: arrow.Second}, arrow.PrimitiveTypes.Int64}},
		{types.StructOf(a, b), []arrow.DataType{types.StructOf(b, a).Arrow()},
			[]arrow.DataType{types.StructOf(a).Arrow(), arrow.PrimitiveTypes.Int64}},
	} {
		l, err := newColumnLayout("x", c.t, 0)
		if err != nil {
			t.Fatal(err)
		}
		for i, dt := range append(c.yes, c.no...) {
			if got := l.matchesType(dt); got != (i < len(c.yes)) {
				t.Errorf("%s may come as %s: %v", c.t, dt, got)
			}
		}
	}
}

// An oversized batch is rejected before anything is copied.
func TestTooLarge(t *testing.T) {
	mem := checked(t)
	typ := types.DecimalOf(38, 0)
	buf := memory.NewBufferBytes(make([]byte, MaxRows*16)) // this buffer is never accessed
	data := array.NewData(typ.Arrow(), MaxRows, []*memory.Buffer{nil, buf}, nil, 0, 0)
	defer data.Release()
	b := &op.Batch{Rows: MaxRows}
	var ts []types.Type
	for range 4 {
		ts, b.Cols = append(ts, typ), append(b.Cols, array.MakeFromData(data))
	}
	defer b.Release()
	if _, err := newLink(t, mem, ts...).e.Encode(Message{Kind: Batch, Batch: b}); err == nil ||
		!strings.HasSuffix(err.Error(), "bytes is too large to send") {
		t.Errorf("err = %v", err)
	}
}
