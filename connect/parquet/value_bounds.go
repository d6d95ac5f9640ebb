package parquet

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// maxBound is the length of the longest bound that is written. Longer bounds are omitted.
const maxBound = 256

// valueBounds tracks the minimum and maximum values of a chunk.
type valueBounds struct {
	any    bool
	nan    bool // set if a NaN was seen; the bounds are then omitted, since readers disagree about NaN
	lo, hi int64
	flo    float64
	fhi    float64
	tlo    []byte
	thi    []byte
}

func (b *valueBounds) number(w *leafWriter, v uint64) {
	switch w.elem.Physical {
	case meta.Float:
		b.float(float64(math.Float32frombits(uint32(v))))
	case meta.Double:
		b.float(math.Float64frombits(v))
	case meta.Int32:
		b.integer(int64(int32(v)))
	default:
		b.integer(int64(v))
	}
}

func (b *valueBounds) integer(v int64) {
	if !b.any {
		b.any, b.lo, b.hi = true, v, v
		return
	}
	b.lo, b.hi = min(b.lo, v), max(b.hi, v)
}

func (b *valueBounds) float(v float64) {
	switch {
	case math.IsNaN(v):
		b.nan = true
	case !b.any:
		b.any, b.flo, b.fhi = true, v, v
	case v < b.flo:
		b.flo = v
	case v > b.fhi:
		b.fhi = v
	}
}

func (b *valueBounds) text(w *leafWriter, v []byte) {
	switch {
	case w.elem.Logical == meta.Interval: // intervals have no sort order
	case !b.any:
		b.any = true
		b.tlo, b.thi = bytes.Clone(v), bytes.Clone(v)
	case w.compare(v, b.tlo) < 0:
		b.tlo = append(b.tlo[:0], v...)
	case w.compare(v, b.thi) > 0:
		b.thi = append(b.thi[:0], v...)
	}
}

// compare orders byte array values. DECIMAL values are compared numerically.
func (w *leafWriter) compare(a, b []byte) int {
	if w.elem.Logical != meta.Decimal {
		return bytes.Compare(a, b)
	}
	x, _ := recast.ParseBigEndian(a)
	y, _ := recast.ParseBigEndian(b)
	return x.Cmp(y)
}

func (b *valueBounds) statistics(w *leafWriter) meta.Statistics {
	if !b.any || b.nan {
		return meta.Statistics{}
	}
	le := binary.LittleEndian
	switch w.elem.Physical {
	case meta.Int32:
		return meta.Statistics{Min: le.AppendUint32(nil, uint32(b.lo)), Max: le.AppendUint32(nil, uint32(b.hi))}
	case meta.Int64:
		return meta.Statistics{Min: le.AppendUint64(nil, uint64(b.lo)), Max: le.AppendUint64(nil, uint64(b.hi))}
	case meta.Float, meta.Double:
		// rainsql treats -0 and +0 as equal, but some readers do not.
		if b.flo == 0 {
			b.flo = math.Copysign(0, -1)
		}
		if b.fhi == 0 {
			b.fhi = 0
		}
		if w.elem.Physical == meta.Float {
			return meta.Statistics{
				Min: le.AppendUint32(nil, math.Float32bits(float32(b.flo))),
				Max: le.AppendUint32(nil, math.Float32bits(float32(b.fhi))),
			}
		}
		return meta.Statistics{
			Min: le.AppendUint64(nil, math.Float64bits(b.flo)), Max: le.AppendUint64(nil, math.Float64bits(b.fhi)),
		}
	case meta.ByteArray, meta.FixedByteArray:
		if len(b.tlo) <= maxBound && len(b.thi) <= maxBound {
			return meta.Statistics{Min: b.tlo, Max: b.thi}
		}
	}
	return meta.Statistics{}
}
