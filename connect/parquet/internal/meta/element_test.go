package meta

import (
	"bytes"
	"testing"

	"github.com/rainsql/rainsql/connect/parquet/internal/thrift"
)

func elementOf(fields func(w *thrift.Writer)) (Element, error) {
	w := &thrift.Writer{}
	w.Begin()
	fields(w)
	w.End()
	r := thrift.NewReader(w.Buf)
	return readElement(r, thrift.Struct), r.Err()
}

// TestConvertedTypes reads columns that have only a deprecated converted type. The numbers come
// from parquet.thrift.
func TestConvertedTypes(t *testing.T) {
	for number, want := range map[int32]Logical{
		-1: Foreign, 0: String, 1: Map, 2: Map, 3: List, 4: Enum, 5: Decimal, 6: Date, 7: TimeMillis, 8: TimeMicros,
		9: TimestampMillis, 10: TimestampMicros,
		11: Uint8, 12: Uint16, 13: Uint32, 14: Uint64, 15: Int8, 16: Int16, 17: PlainInt32, 18: PlainInt64, 19: JSON,
		20: BSON, 21: Interval, 22: Foreign,
	} {
		e, err := elementOf(func(w *thrift.Writer) { w.I32(6, number) })
		if err != nil || e.Logical != want || (want == Foreign) != (e.LogicalName != "") {
			t.Errorf("converted type %d: %d %q, not %d, %v", number, e.Logical, e.LogicalName, want, err)
		}
	}
}

// TestElementBounds checks that the smallest and largest valid value of each field are accepted,
// and that values outside that range are rejected.
func TestElementBounds(t *testing.T) {
	for _, tc := range []struct {
		what        string
		field       int16
		first, last int32
	}{
		{"physical type", 1, 0, 7},
		{"repetition", 3, 0, 2},
		{"children", 5, 0, 1 << 30},
	} {
		for n, valid := range map[int32]bool{
			tc.first - 1: false, tc.first: true, tc.last: true, tc.last + 1: tc.field == 5,
		} {
			if _, err := elementOf(func(w *thrift.Writer) { w.I32(tc.field, n) }); (err == nil) != valid {
				t.Errorf("%s %d: %v", tc.what, n, err)
			}
		}
	}
	for children, valid := range map[int32]bool{0: true, 1: false} {
		if _, err := elementOf(func(w *thrift.Writer) { w.I32(1, 1); w.I32(5, children) }); (err == nil) != valid {
			t.Errorf("a column with %d children: %v", children, err)
		}
	}
}

// TestLogicalTypes reads columns that have a logical type. The numbers come from parquet.thrift,
// which defines a struct for each type.
func TestLogicalTypes(t *testing.T) {
	const failed = Logical(255)
	read := func(kind int16, fields func(w *thrift.Writer)) (Element, Logical) {
		e, err := elementOf(func(w *thrift.Writer) {
			w.I32(6, 0) // a converted type, which the logical type overrides
			w.Struct(10)
			w.Struct(kind)
			fields(w)
			w.End()
			w.End()
		})
		if err != nil {
			return e, failed
		}
		return e, e.Logical
	}
	for kind, want := range map[int16]Logical{
		1: String, 2: Map, 3: List, 4: Enum, 5: Decimal, 6: Date, 9: Foreign, 11: Unknown, 12: JSON, 13: BSON, 14: UUID,
		15: Float16, 16: Foreign, 17: Foreign, 18: Foreign, 19: Foreign,
	} {
		e, got := read(kind, func(*thrift.Writer) {})
		name := map[int16]string{
			9: "logical type 9", 16: "VARIANT", 17: "GEOMETRY", 18: "GEOGRAPHY", 19: "logical type 19",
		}[kind]
		if got != want || e.LogicalName != name {
			t.Errorf("logical type %d: %d %q, not %d %q", kind, got, e.LogicalName, want, name)
		}
	}
	if e, got := read(5, func(w *thrift.Writer) {
		w.I32(1, 2)
		w.I32(2, 9)
	}); got != Decimal || e.Scale != 2 || e.Precision != 9 {
		t.Errorf("DECIMAL(9,2) is %+v", e)
	}
	for kind, first := range map[int16]Logical{7: TimeMillis, 8: TimestampMillis} {
		for unit := range int16(5) {
			for _, utc := range []bool{false, true} {
				e, got := read(kind, func(w *thrift.Writer) {
					w.Bool(1, utc)
					w.Struct(2)
					if unit > 0 {
						w.Struct(unit)
						w.End()
					}
					w.End()
				})
				want := first + Logical(unit) - 1
				if unit == 0 || unit == 4 {
					want = failed
				}
				if got != want || got != failed && e.LocalTime == utc {
					t.Errorf("logical type %d in unit %d: %d, not %d; without a zone: %t",
						kind, unit, got, want, e.LocalTime)
				}
			}
		}
	}
	for bits, want := range map[int8][2]Logical{
		8: {Uint8, Int8}, 16: {Uint16, Int16}, 32: {Uint32, PlainInt32}, 64: {Uint64, PlainInt64}, 24: {failed, failed},
	} {
		for i, signed := range []bool{false, true} {
			if _, got := read(10, func(w *thrift.Writer) { w.I8(1, bits); w.Bool(2, signed) }); got != want[i] {
				t.Errorf("integers of %d bits, signed: %t: %d, not %d", bits, signed, got, want[i])
			}
		}
	}
}

// TestDecimalForOldReaders checks that the scale and the precision are also written to fields 7 and
// 8, for readers that do not support logical types.
func TestDecimalForOldReaders(t *testing.T) {
	var got thrift.Writer
	writeElement(&got, Element{
		Name: "a", IsLeaf: true, Physical: Int32, Logical: Decimal, Precision: 9, Scale: 2,
	}, false)
	// In the compact protocol, 0x15 starts an i32 field with an ID delta of 1, and 0x25 starts one
	// with a delta of 2. Zigzag encoding doubles the values.
	want := []byte{'a', 0x25, 2 * 5, 0x15, 2 * 2, 0x15, 2 * 9}
	if !bytes.Contains(got.Buf, want) {
		t.Errorf("% x lacks % x", got.Buf, want)
	}
}
