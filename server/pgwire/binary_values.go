package pgwire

import (
	"encoding/binary"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// PostgreSQL's epoch is 2000-01-01. These are its offsets from the Unix epoch.
const (
	epochDays   = 10_957
	epochMicros = epochDays * microsPerDay
)

var network = binary.BigEndian

// binaryEncoder returns an encoder for a column in PostgreSQL's binary format.
func binaryEncoder(column arrow.Array, t types.Type) encoder {
	switch a := column.(type) {
	case *array.Dictionary:
		value := binaryEncoder(a.Dictionary(), t)
		return func(dst []byte, i int) []byte { return value(dst, a.GetValueIndex(i)) }
	case *array.Boolean:
		return func(dst []byte, i int) []byte {
			if a.Value(i) {
				return append(dst, 1)
			}
			return append(dst, 0)
		}
	case *array.Int8:
		return func(dst []byte, i int) []byte { return network.AppendUint16(dst, uint16(a.Value(i))) }
	case *array.Int16:
		return func(dst []byte, i int) []byte { return network.AppendUint16(dst, uint16(a.Value(i))) }
	case *array.Int32:
		return func(dst []byte, i int) []byte { return network.AppendUint32(dst, uint32(a.Value(i))) }
	case *array.Int64:
		if t.Catalog != "" { // an OID is 4 bytes
			return func(dst []byte, i int) []byte { return network.AppendUint32(dst, uint32(a.Value(i))) }
		}
		return func(dst []byte, i int) []byte { return network.AppendUint64(dst, uint64(a.Value(i))) }
	case *array.Float32:
		return func(dst []byte, i int) []byte {
			return network.AppendUint32(dst, math.Float32bits(withPlainNaN(a.Value(i), plainNaN32)))
		}
	case *array.Float64:
		return func(dst []byte, i int) []byte {
			return network.AppendUint64(dst, math.Float64bits(withPlainNaN(a.Value(i), plainNaN)))
		}
	case *array.Decimal128:
		var digits []byte
		return func(dst []byte, i int) []byte {
			digits = text.AppendDecimal(digits[:0], a.Value(i), t.Scale)
			return appendNumeric(dst, digits, t.Scale)
		}
	case *array.Date32:
		return func(dst []byte, i int) []byte { return network.AppendUint32(dst, uint32(a.Value(i)-epochDays)) }
	case *array.Timestamp:
		return func(dst []byte, i int) []byte { return network.AppendUint64(dst, uint64(a.Value(i)-epochMicros)) }
	case *array.MonthDayNanoInterval:
		return func(dst []byte, i int) []byte {
			v := a.Value(i)
			dst = network.AppendUint64(dst, uint64(v.Nanoseconds/1000))
			return network.AppendUint32(network.AppendUint32(dst, uint32(v.Days)), uint32(v.Months))
		}
	case *array.StringView:
		if t.Domain != types.NoDomain {
			return domainBinaryEncoder(a, t.Domain)
		}
	case *array.BinaryView:
		return func(dst []byte, i int) []byte { return append(dst, a.Value(i)...) }
	case array.ListLike:
		if !t.Elem.IsNested() {
			return listBinaryEncoder(a, *t.Elem)
		}
	}
	return textEncoder(column, t, nil) // text and JSON are the same in both formats
}

// domainBinaryEncoder returns an encoder for a column of TIMEs or UUIDs.
func domainBinaryEncoder(a *array.StringView, d types.Domain) encoder {
	return func(dst []byte, i int) []byte {
		if d == types.TimeDomain {
			micros, _ := text.ParseTimeOfDay([]byte(a.Value(i)))
			return network.AppendUint64(dst, uint64(micros))
		}
		id, _ := text.ParseUUID([]byte(a.Value(i)))
		return append(dst, id[:]...)
	}
}

// These are the NaN bit patterns that PostgreSQL sends. Go's NaN has an extra bit set.
var (
	plainNaN   = math.Float64frombits(0x7ff8 << 48)
	plainNaN32 = math.Float32frombits(0x7fc0 << 16)
)

func withPlainNaN[T float32 | float64](v, plain T) T {
	if v != v {
		return plain
	}
	return v
}

// appendNumeric appends a decimal string in PostgreSQL's binary numeric format. Digits are grouped
// in fours, aligned at the decimal point, and leading and trailing zero groups are omitted.
func appendNumeric(dst, printed []byte, scale int) []byte {
	negative := printed[0] == '-'
	if negative {
		printed = printed[1:]
	}
	whole := len(printed)
	if scale > 0 {
		whole -= scale + 1
	}
	digit := func(i int) uint16 { // i is relative to the decimal point
		if i += whole; i >= whole {
			i++
		}
		if i < 0 || i >= len(printed) {
			return 0
		}
		return uint16(printed[i] - '0')
	}
	start := len(dst)
	dst = append(dst, make([]byte, 8)...)
	groups, weight, first := 0, 0, -(whole+3)/4
	for g := first; g*4 < scale; g++ {
		v := digit(g*4)*1000 + digit(g*4+1)*100 + digit(g*4+2)*10 + digit(g*4+3)
		if v == 0 && groups == 0 {
			continue
		}
		if groups == 0 {
			weight = -g - 1
		}
		groups++
		dst = network.AppendUint16(dst, v)
	}
	for groups > 0 && dst[len(dst)-1] == 0 && dst[len(dst)-2] == 0 {
		dst, groups = dst[:len(dst)-2], groups-1
	}
	network.PutUint16(dst[start:], uint16(groups))
	network.PutUint16(dst[start+2:], uint16(weight))
	if negative && groups > 0 {
		network.PutUint16(dst[start+4:], 0x4000)
	}
	network.PutUint16(dst[start+6:], uint16(scale))
	return dst
}

func listBinaryEncoder(a array.ListLike, elem types.Type) encoder {
	values := a.ListValues()
	value := binaryEncoder(values, elem)
	return func(dst []byte, i int) []byte {
		from, to := a.ValueOffsets(i)
		if from == to {
			dst = network.AppendUint64(dst, 0)
			return network.AppendUint32(dst, typeOf(elem).oid)
		}
		dst = network.AppendUint32(dst, 1) // number of dimensions
		nulls := len(dst)
		dst = network.AppendUint32(dst, 0)
		dst = network.AppendUint32(dst, typeOf(elem).oid)
		dst = network.AppendUint32(dst, uint32(to-from))
		dst = network.AppendUint32(dst, 1) // lower bound
		for j := from; j < to; j++ {
			if isNull(values, int(j)) {
				dst[nulls+3] = 1
				dst = network.AppendUint32(dst, math.MaxUint32)
				continue
			}
			at := len(dst)
			dst = value(append(dst, 0, 0, 0, 0), int(j))
			network.PutUint32(dst[at:], uint32(len(dst)-at-4))
		}
		return dst
	}
}
