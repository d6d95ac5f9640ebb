package parquet

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// extremes returns the minimum and maximum of a numeric, date or time column. The result named
// known is false if there are no values, or if there is a NaN and overNaN is not set.
func extremes(a arrow.Array, t types.Type, overNaN bool) (least, most float64, known bool) {
	least, most = math.Inf(1), math.Inf(-1)
	for i := range a.Len() {
		var f float64
		switch v := vec.ValueAt(a, i).(type) {
		case int64:
			f = float64(v)
		case float64:
			f = v
		case arrow.Date32:
			f = float64(v)
		case arrow.Timestamp:
			f = float64(v)
		case decimal128.Num:
			f = v.ToFloat64(int32(t.Scale))
		case nil:
			continue
		default:
			return 0, 0, false
		}
		if math.IsNaN(f) && overNaN {
			continue
		} else if math.IsNaN(f) {
			return 0, 0, false
		}
		least, most = min(least, f), max(most, f)
	}
	return least, most, least <= most
}

// TestStatistics compares the footer statistics with the actual values. For files written by this
// package, they must match exactly. For other files, they must match wherever they are present.
func TestStatistics(t *testing.T) {
	names, files := samples(t)
	const each = 20
	for rows := range 4 {
		name := fmt.Sprint("own of ", rows, " groups")
		files[name] = writeTable(t, damage.Every(),
			damage.Table(t, checked(t), uint64(rows), damage.Every(), rows*each), each, each)
		names = append(names, name)
	}
	for _, name := range names {
		src := open(t, files[name], connect.Options{}).(*Source)
		isOwn := name[:3] == "own"
		splits, err := src.Splits(0)
		if err != nil {
			t.Fatal(err)
		}
		columns := columnsOf(t, src)
		if rows := src.Rows(); int(rows) != columns[0].Len() {
			t.Errorf("%s: %d rows, not %d", name, rows, columns[0].Len())
		}
		sum := int64(0)
		for i, a := range columns {
			typ := src.Schema()[i].Type
			check := func(what string, a arrow.Array, least, most float64, ok bool) {
				t.Helper()
				wantLeast, wantMost, known := extremes(a, typ, !isOwn)
				if ok && (!known || least > wantLeast || most < wantMost) ||
					isOwn && (ok != known || ok && (least != wantLeast || most != wantMost)) {
					t.Errorf("%s, %s of %s: %v to %v, %t, not %v to %v, %t",
						name, what, typ, least, most, ok, wantLeast, wantMost, known)
				}
			}
			least, most, ok := src.ValueRange(i)
			check("column", a, least, most, ok)
			from := int64(0)
			for at, s := range splits {
				rows := int64(0)
				for _, g := range src.groupsOf(s) {
					rows += g.Rows
				}
				part := array.NewSlice(a, from, from+rows)
				least, most, ok := src.SplitRange(s, connect.Column{Index: i})
				check(fmt.Sprint("split ", at), part, least, most, ok)
				part.Release()
				for pseudo, first := range map[connect.Pseudo]int64{
					connect.PseudoOffset: from, connect.PseudoLine: from + 1,
				} {
					if least, most, ok := src.SplitRange(s, connect.Column{Index: -1, Pseudo: pseudo}); !ok ||
						least != float64(first) || most != float64(first+rows-1) {
						t.Errorf("%s, %s of split %d: %v to %v, %t", name, pseudo, at, least, most, ok)
					}
				}
				from += rows
			}
			if src.AllNull(i) && a.NullN() < a.Len() ||
				isOwn && !typ.IsNested() && src.AllNull(i) != (a.NullN() == a.Len()) {
				t.Errorf("%s, column %d of %s has no value: %t", name, i, typ, src.AllNull(i))
			}
			if n := src.BytesOf([]int{i}); a.Len() > 0 && n <= 0 {
				t.Errorf("%s, column %d of %s has %d bytes", name, i, typ, n)
			} else {
				sum += n
			}
		}
		all := make([]int, len(columns))
		for i := range all {
			all[i] = i
		}
		if n := src.BytesOf(all); n != sum || n > int64(len(files[name])) || src.BytesOf(nil) != 0 {
			t.Errorf("%s: %d bytes, the columns have %d", name, n, sum)
		}
		vec.ReleaseAll(columns)
	}
}

// TestDistinctTexts checks the distinct counts that are estimated from the dictionary sizes of
// low-cardinality string columns.
func TestDistinctTexts(t *testing.T) {
	const rows = 20_000
	mem := checked(t)
	for _, n := range []int{1, 3, 10, 100, 2000} {
		text, number := vec.NewViewBuilder(mem, arrow.BinaryTypes.StringView, rows), vec.NewFixedBuilder[int64](mem,
			arrow.PrimitiveTypes.Int64, rows)
		for i := range rows {
			text.AppendString(fmt.Sprintf("%x", uint32(i%n)*0x9e3779b9|1<<31))
			number.Values[i] = int64(i % n)
		}
		cols := []arrow.Array{text.Finish(), number.Finish()}
		src := open(t, writeTable(t, types.Schema{
			{Name: "s", Type: types.STRING}, {Name: "i", Type: types.INT},
		}, cols, rows, 0), connect.Options{}).(*Source)
		vec.ReleaseAll(cols)
		if got, ok := src.DistinctTexts(0); !ok || got < float64(n)/2 || got > 2*float64(n) {
			t.Errorf("%d texts: %v, %t", n, got, ok)
		}
		if got, ok := src.DistinctTexts(1); ok {
			t.Errorf("a column of numbers: %v texts", got)
		}
	}
}

// TestSplits checks that adjacent row groups are merged into one split if they do not exceed the
// target size.
func TestSplits(t *testing.T) {
	const each = 30
	schema := types.Schema{{Name: "s", Type: types.STRING}}
	src := open(t, writeTable(t, schema, damage.Table(t, checked(t), 5, schema, 7*each), each, each),
		connect.Options{}).(*Source)
	for i := range src.groups {
		for _, more := range []int64{-1, 0, 1} {
			target := src.groups[i].offset + src.groups[i].length - src.groups[0].offset + more
			var want []connect.Split
			for _, g := range src.groups {
				if last := len(want) - 1; last >= 0 && g.offset+g.length-want[last].Offset <= target {
					want[last].Length = g.offset + g.length - want[last].Offset
					continue
				}
				want = append(want, connect.Split{
					Ordinal: len(want), File: "f.parquet", Offset: g.offset, Length: g.length,
				})
			}
			if got, err := src.Splits(target); err != nil || !slices.Equal(got, want) {
				t.Errorf("%d bytes: %v, not %v, %v", target, got, want, err)
			}
		}
	}
}

// TestAllNullOfSomeGroups checks that AllNull is true only if every row group is all NULL.
func TestAllNullOfSomeGroups(t *testing.T) {
	build := func(valid ...bool) arrow.Array {
		b := array.NewInt64Builder(memory.DefaultAllocator)
		b.AppendValues([]int64{1, 2, 3, 4, 5, 6}, valid)
		return b.NewArray()
	}
	schema := types.Schema{
		{Name: "late", Type: types.INT}, {Name: "none", Type: types.INT}, {Name: "early", Type: types.INT},
		{Name: "all", Type: types.INT},
	}
	cols := []arrow.Array{
		build(false, false, false, false, true, false), build(false, false, false, false, false, false),
		build(true, false, false, false, false, false), build(true, true, true, true, true, true),
	}
	src := open(t, writeTable(t, schema, cols, 2, 2), connect.Options{}).(*Source)
	defer src.Close()
	if len(src.groups) != 3 {
		t.Fatalf("there are %d row groups", len(src.groups))
	}
	for i, f := range schema {
		if got := src.AllNull(i); got != (f.Name == "none") {
			t.Errorf("column %s has no value: %t", f.Name, got)
		}
	}
}

// TestUnusableStatistics uses columns whose footer bounds do not apply to the values that a query
// sees. Such bounds must neither yield a range nor prune any rows.
func TestUnusableStatistics(t *testing.T) {
	seven, eight := []byte(plainInt32s(7)), []byte(plainInt32s(8))
	bounds, flat := meta.Statistics{Min: seven, Max: eight}, pageV1(2, meta.Plain, plainInt32s(7, 8))
	number := value("a", meta.Required, meta.Int32, meta.None)
	for _, c := range []struct {
		name   string
		elem   meta.Element
		chunk  assembledChunk
		as     types.Schema
		column int
	}{
		{"read as another type", number, assembledChunk{2, flat, bounds},
			types.Schema{{Name: "a", Type: types.DecimalOf(5, 1)}}, 0},
		{"no such column", number, assembledChunk{2, flat, bounds}, nil, 1},
		{"a damaged maximum", number, assembledChunk{
			2, flat, meta.Statistics{Min: []byte(plainInt32s(-7)), Max: eight[:3]},
		}, nil, 0},
		{"a list", value("a", meta.Repeated, meta.Int32, meta.None),
			assembledChunk{
				2, pageV1(2, meta.Plain, levelRuns(0, 0)+levelRuns(1, 1)+plainInt32s(7, 8)), bounds,
			}, nil, 0},
	} {
		src := open(t, assembleFile(1, []meta.Element{c.elem}, nil, assembledGroup{2, []assembledChunk{c.chunk}}),
			connect.Options{Columns: c.as}).(*Source)
		splits, err := src.Splits(0)
		if err != nil {
			t.Fatal(err)
		}
		if least, most, ok := src.ValueRange(c.column); ok {
			t.Errorf("%s: the file has %v to %v", c.name, least, most)
		}
		if least, most, ok := src.SplitRange(splits[0], connect.Column{Index: c.column}); ok {
			t.Errorf("%s: the split has %v to %v", c.name, least, most)
		}
		where := []connect.Condition{{Index: c.column, Op: connect.Greater, Value: int64(70)}}
		if got, err := conntest.Scan(src, 0, connect.Scan{
			Columns: conntest.Columns(src), Where: where, Alloc: checkedFor(t, src),
		}); err != nil || got.Count != 2 {
			t.Errorf("%s: %d rows, %v", c.name, got.Count, err)
		}
	}
}

// TestRangeBesideNulls checks that an all-NULL row group, which has no bounds, does not make the
// range of its split unknown.
func TestRangeBesideNulls(t *testing.T) {
	nulls := assembledChunk{1, pageV1(1, meta.Plain, levelRuns(0)), meta.Statistics{Nulls: 1}}
	seven := assembledChunk{
		1, pageV1(1, meta.Plain, levelRuns(1)+plainInt32s(7)),
		meta.Statistics{Min: []byte(plainInt32s(7)), Max: []byte(plainInt32s(7))},
	}
	elems := []meta.Element{value("a", meta.Optional, meta.Int32, meta.None)}
	src := open(t, assembleFile(1, elems, nil, assembledGroup{1, []assembledChunk{nulls}},
		assembledGroup{1, []assembledChunk{seven}}), connect.Options{}).(*Source)
	splits, err := src.Splits(1 << 20)
	if err != nil {
		t.Fatal(err)
	}
	if least, most, ok := src.SplitRange(splits[0], connect.Column{}); !ok || least != 7 || most != 7 {
		t.Errorf("%v to %v, %t", least, most, ok)
	}
}

// TestAllNullByType checks that the logical type UNKNOWN is all NULL even if the footer has no NULL
// count.
func TestAllNullByType(t *testing.T) {
	chunk := assembledChunk{1, pageV1(1, meta.Plain, levelRuns(0)), meta.Statistics{Nulls: -1}}
	for logical, want := range map[meta.Logical]bool{meta.Unknown: true, meta.None: false} {
		data := assembleFile(1, []meta.Element{value("a", meta.Optional, meta.Int32, logical)}, nil,
			assembledGroup{1, []assembledChunk{chunk}})
		if got := open(t, data, connect.Options{}).(*Source).AllNull(0); got != want {
			t.Errorf("logical type %d: %t", logical, got)
		}
	}
}

// TestBoundsOfLongTexts checks that the minimum and maximum of a string column are written only if
// both are short.
func TestBoundsOfLongTexts(t *testing.T) {
	for _, c := range []struct {
		least, most int // lengths of the bounds
		want        bool
	}{{maxBound, maxBound, true}, {maxBound + 1, 1, false}, {1, maxBound + 1, false}} {
		texts := vec.NewViewBuilder(checked(t), arrow.BinaryTypes.StringView, 2)
		texts.AppendString(strings.Repeat("a", c.least))
		texts.AppendString(strings.Repeat("b", c.most))
		col := texts.Finish()
		src := open(t, writeTable(t, types.Schema{{Name: "s", Type: types.STRING}}, []arrow.Array{col}, 2, 0),
			connect.Options{})
		col.Release()
		where := []connect.Condition{{Op: connect.Equal, Value: "c"}}
		got, err := conntest.Scan(src, 0, connect.Scan{
			Columns: conntest.Columns(src), Where: where, Alloc: checkedFor(t, src),
		})
		if err != nil || (got.Stats.Pruned == 1) != c.want {
			t.Errorf("%+v: %d row groups are pruned, %v", c, got.Stats.Pruned, err)
		}
	}
}

// TestRangeOfOneValue checks that a constant column has a range.
func TestRangeOfOneValue(t *testing.T) {
	seven := []byte(plainInt32s(7))
	chunk := assembledChunk{2, pageV1(2, meta.Plain, plainInt32s(7, 7)), meta.Statistics{Min: seven, Max: seven}}
	data := assembleFile(1, []meta.Element{value("a", meta.Required, meta.Int32, meta.None)}, nil,
		assembledGroup{2, []assembledChunk{chunk}})
	if least, most, ok := open(t, data, connect.Options{}).(*Source).ValueRange(0); !ok || least != 7 || most != 7 {
		t.Errorf("%v to %v, %t", least, most, ok)
	}
}
