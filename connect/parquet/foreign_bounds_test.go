package parquet

import (
	"encoding/binary"
	"math"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// TestBoundsOfOtherWriters checks pruning with the min/max statistics of various writers, using
// greater-than and equality conditions. A chunk may be skipped only if its statistics prove that no
// value satisfies the condition. For some types and writers, the statistics cannot prove this.
func TestBoundsOfOtherWriters(t *testing.T) {
	le := binary.LittleEndian
	int4 := func(v int32) []byte { return le.AppendUint32(nil, uint32(v)) }
	int8 := func(v int64) []byte { return le.AppendUint64(nil, uint64(v)) }
	double := func(v float64) []byte { return le.AppendUint64(nil, math.Float64bits(v)) }
	text := func(s string) []byte { return []byte(s) }
	whole := func(v int64) any { return v }
	number := func(v int64) any { return decimal128.FromI64(v) }
	known, unknown := []bool{true}, []bool{false}
	between := func(min, max []byte) meta.Statistics {
		return meta.Statistics{Min: min, Max: max, Nulls: -1, NaNs: -1, MaxExact: true}
	}
	old := func(min, max []byte) meta.Statistics {
		return meta.Statistics{OldMin: min, OldMax: max, Nulls: -1, NaNs: -1}
	}
	withNaNs := func(n int64, writer string) (meta.Statistics, string) {
		s := between(double(1), double(2))
		s.NaNs = n
		return s, writer
	}
	cut := between(text("aa"), text("ab"))
	cut.MaxExact = false
	for i, c := range []struct {
		physical      meta.Physical
		logical       meta.Logical
		orders        []bool // whether each column's sort order is known; nil if unspecified
		stats         meta.Statistics
		most, other   any // constants for the greater-than and equality conditions
		greater, same bool
	}{
		{meta.Int64, meta.None, known, between(int8(-3), int8(5)), whole(5), whole(6), true, true},
		{meta.Int64, meta.None, known, between(int8(-3), int8(5)), whole(4), whole(5), false, false},
		{meta.Int64, meta.None, known, between(int8(-3), int8(5)), whole(5), whole(-4), true, true},
		// The minimum is greater than the maximum.
		{meta.Int64, meta.None, known, between(int8(5), int8(-3)), whole(9), whole(9), false, false},
		// The bound has the wrong size.
		{meta.Int64, meta.None, known, between(int8(-3), int4(5)), whole(9), whole(9), false, false},
		{meta.Int64, meta.None, known, between(int4(-3), int8(5)), whole(9), whole(9), false, false},
		{meta.Int32, meta.None, known, between(int4(-3), int8(5)), whole(9), whole(9), false, false},
		{meta.Float, meta.None, known, between(int4(0), double(2)), 2.5, -1.0, false, false},
		{meta.Int64, meta.None, known, between(nil, int8(5)), whole(9), whole(9), false, false},
		{meta.Int64, meta.None, known, between(int8(-3), nil), whole(9), whole(9), false, false},
		{meta.Int64, meta.None, unknown, between(int8(-3), int8(5)), whole(9), whole(9), false, false},
		// deprecated statistics always use signed order
		{meta.Int64, meta.None, unknown, old(int8(-3), int8(5)), whole(5), whole(6), true, true},
		{meta.Int64, meta.None, nil, between(int8(-3), int8(5)), whole(5), whole(6), true, true},
		{meta.Int32, meta.Uint32, known, between(int4(1), int4(-1)), whole(math.MaxUint32),
			whole(math.MaxUint32 + 1), true, true},
		{meta.Int32, meta.Uint32, known, between(int4(1), int4(-1)), whole(math.MaxUint32 - 1), whole(math.MaxUint32),
			false, false},
		{meta.Int32, meta.Uint16, known, between(int4(1), int4(9)), whole(9), whole(10), true, true},
		{meta.Int32, meta.Uint16, nil, between(int4(1), int4(9)), whole(9), whole(10), false, false},
		{meta.Int32, meta.Uint8, nil, old(int4(1), int4(9)), whole(9), whole(10), false, false},
		{meta.Int32, meta.Date, nil, old(int4(1), int4(9)), whole(9), whole(10), true, true},
		{meta.Int64, meta.TimestampMillis, known, between(int8(-1), int8(5)), whole(5000), whole(5001), true, true},
		{meta.Int64, meta.TimestampMillis, known, between(int8(-1), int8(5)), whole(4999), whole(5000), false, false},
		// The bound overflows a TIMESTAMP.
		{meta.Int64, meta.TimestampMillis, known, between(int8(-1), int8(math.MaxInt64/10)), whole(5000), whole(-5000),
			false, false},
		{meta.Int64, meta.TimestampNanos, known, between(int8(-1), int8(5999)), whole(5), whole(6), true, true},
		{meta.Int64, meta.TimestampNanos, known, between(int8(-1), int8(5999)), whole(4), whole(-1), false, false},
		// a NaN could be present and would exceed the maximum
		{meta.Double, meta.None, known, between(double(1), double(2)), 2.5, 0.5, false, true},
		{meta.Double, meta.None, known, between(double(1), double(2)), 2.5, 1.5, false, false},
		{meta.Double, meta.None, known, between(double(1), double(math.NaN())), 2.5, 0.5, false, false},
		{meta.Double, meta.None, known, between(double(math.NaN()), double(2)), 2.5, 0.5, false, false},
		{meta.Double, meta.None, known, between(double(1), int4(2)), 2.5, 0.5, false, false},
		{meta.Double, meta.None, known, between(double(1), double(2)), 2.5, math.NaN(), false, false},
		{meta.Double, meta.None, nil, between(double(1), double(2)), 2.5, 0.5, false, true},
		{meta.Double, meta.None, nil, old(double(1), double(2)), 2.5, 0.5, false, false},
		{meta.ByteArray, meta.String, known, between(text("aa"), text("ab")), "ab", "abc", true, true},
		{meta.ByteArray, meta.String, known, between(text("aa"), text("ab")), "aa", "ab", false, false},
		{meta.ByteArray, meta.String, known, between(text("ab"), text("aa")), "x", "x", false, false},
		{meta.ByteArray, meta.String, known, cut, "ab", "abc", false, false}, // the maximum may be truncated
		{meta.ByteArray, meta.String, known, cut, "ac", "b", true, true},
		{meta.ByteArray, meta.String, nil, between(text("aa"), text("ab")), "x", "x", false, false},
		{meta.ByteArray, meta.String, nil, old(text("aa"), text("ab")), "x", "x", false, false},
		// JSON values are normalized when read
		{meta.ByteArray, meta.JSON, known, between(text("1"), text("2")), "3", "3", false, false},
		{meta.Int32, meta.Decimal, known, between(int4(-3), int4(5)), number(5), number(6), true, true},
		{meta.Int64, meta.Decimal, known, between(int8(-3), int8(5)), number(4), number(5), false, false},
		{meta.Int64, meta.Decimal, known, between(int8(5), int8(-3)), number(9), number(9), false, false},
		{meta.FixedByteArray, meta.Decimal, known, between(text("\xFF\xFD"), text("\x01\x00")), number(256),
			number(-4), true, true},
		{meta.FixedByteArray, meta.Decimal, known, between(text("\xFF\xFD"), text("\x01")), number(256), number(-4),
			false, false},
		{meta.ByteArray, meta.Decimal, known, between(text("\xFF\xFD"), text("\x01\x00")), number(999), number(999),
			false, false},
	} {
		elem := meta.Element{Name: "a", IsLeaf: true, Physical: c.physical, Logical: c.logical, Precision: 4, Length: 2}
		reading, err := readingOf(elem)
		if err != nil {
			t.Fatal(err)
		}
		s, l, m := &Source{fileLayout: &fileLayout{orders: c.orders}}, &leaf{elem: elem, leafReading: reading},
			&meta.Chunk{Values: 3, Stats: c.stats}
		greater := s.excludesChunk(l, connect.Condition{Op: connect.Greater, Value: c.most}, m)
		same := s.excludesChunk(l, connect.Condition{Op: connect.Equal, Value: c.other}, m)
		if greater != c.greater || same != c.same {
			t.Errorf("%d: none is greater than %v: %t, none is %v: %t", i, c.most, greater, c.other, same)
		}
	}
	for _, c := range []struct {
		nans   int64
		writer string
		want   bool
	}{
		{-1, "", false}, {0, "", true}, {2, "", false}, {-1, "rainsql version 1.0.0 (build 0)", true},
		{2, "rainsql version 1.0.0 (build 0)", false}, {-1, "DuckDB version v1.4", true},
		{-1, "parquet-cpp-arrow version 20.0.0", false},
		{-1, "parquet-mr version 1.16.0 (build 0)", true}, {-1, "parquet-mr version 1.17.0 (build 0)", false},
		{-1, "parquet-mr version 2.1.0 (build 0)", false},
	} {
		stats, writer := withNaNs(c.nans, c.writer)
		elem := meta.Element{Name: "a", IsLeaf: true, Physical: meta.Double}
		reading, err := readingOf(elem)
		if err != nil {
			t.Fatal(err)
		}
		s := &Source{fileLayout: &fileLayout{orders: known, createdBy: writer}}
		l := &leaf{elem: elem, leafReading: reading}
		if got := s.excludesChunk(l, connect.Condition{Op: connect.Greater, Value: 2.0},
			&meta.Chunk{Values: 3, Stats: stats}); got != c.want {
			t.Errorf("%d NaN by %q: none is greater than all numbers: %t", c.nans, c.writer, got)
		}
	}
}
