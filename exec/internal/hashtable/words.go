package hashtable

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr/vec"
)

// Keys are compared as machine words, one or two per column. Equal values have the same words. NULL
// is all zeros and is distinguished by the key's hash. Strings use the representation of
// vec.StringReader.Words. Nested values are encoded as bytes (see nested.go) and then treated as
// strings.

// keyWords converts the key columns of a batch to words.
type keyWords struct {
	columns []wordColumn
	width   int  // words per key
	long    bool // set if the most recently converted rows include a long string
	words   []uint64
}

// A wordColumn is one key column of a batch.
type wordColumn struct {
	at    int // index of the column's first word in the key
	width int
	null  vec.Validity
	write func(dst []uint64, stride, from, to int) // nil for strings and nested values
	text  vec.StringReader
	rows  *encodedNestedRows
}

// isText reports whether the column uses the string representation.
func (c *wordColumn) isText() bool { return c.write == nil }

// value returns the bytes of a row's string or encoded nested value.
func (c *wordColumn) value(row int) []byte {
	if c.rows != nil {
		return c.rows.at(row)
	}
	return c.text.At(row)
}

// setColumns sets the key columns to read.
func (w *keyWords) setColumns(keys []arrow.Array) {
	w.columns, w.width = w.columns[:0], 0
	for _, k := range keys {
		c := wordColumn{at: w.width, width: 1, null: vec.ValidityOf(k)}
		switch id := k.DataType().ID(); id {
		case arrow.DECIMAL128, arrow.INTERVAL_MONTH_DAY_NANO:
			c.width, c.write = 2, fixedWidthWords(k)
		case arrow.LIST, arrow.STRUCT:
			c.width, c.rows = 2, encodeNested(k)
		default:
			if c.write = fixedWidthWords(k); c.write == nil {
				c.width, c.text = 2, vec.Strings(k)
			}
		}
		w.width += c.width
		w.columns = append(w.columns, c)
	}
}

const (
	// wordRows is the number of keys converted at a time, chosen so that they stay in the CPU
	// cache.
	wordRows = 1024
	// maxEncodedBytes limits the bytes of nested values encoded at a time. The limit is needed
	// because many rows may share one long value, and each row gets its own encoded copy.
	maxEncodedBytes = 4 << 20
)

// writeWords converts a chunk of the rows in [from, n) to words. It returns the end of the chunk.
func (w *keyWords) writeWords(from, n int) (to int) {
	to = min(from+wordRows, n)
	for i := range w.columns {
		if c := &w.columns[i]; c.rows != nil {
			to = c.rows.encode(from, to, c.null)
		}
	}
	w.words = vec.Scratch(w.words, (to-from)*w.width)
	w.long = false
	for i := range w.columns {
		c := &w.columns[i]
		dst := w.words[c.at:]
		switch {
		case c.write != nil:
			c.write(dst, w.width, from, to)
		case c.rows != nil:
			w.long = c.rows.words(dst, w.width, from, to) || w.long
		default:
			w.long = c.text.Words(dst, w.width, from, to) || w.long
		}
		for r := range c.null.From(from).NullRows(to - from) {
			dst[r*w.width], dst[r*w.width+c.width-1] = 0, 0
		}
	}
	return to
}

// fixedWidthWords returns a function that writes the words of a fixed-width column, or nil for
// other columns.
func fixedWidthWords(a arrow.Array) func(dst []uint64, stride, from, to int) {
	switch a.DataType().ID() {
	case arrow.BOOL:
		b := vec.BoolsOf(a)
		return eachWord(func(i int) uint64 {
			if b.At(i) {
				return 1
			}
			return 0
		})
	case arrow.INT8:
		return integerWords(vec.Values[int8](a))
	case arrow.INT16:
		return integerWords(vec.Values[int16](a))
	case arrow.INT32, arrow.DATE32:
		return integerWords(vec.Values[int32](a))
	case arrow.INT64, arrow.TIMESTAMP:
		return integerWords(vec.Values[int64](a))
	case arrow.FLOAT32:
		v := vec.Values[float32](a)
		return eachWord(func(i int) uint64 { return vec.FloatBits(float64(v[i])) })
	case arrow.FLOAT64:
		v := vec.Values[float64](a)
		return eachWord(func(i int) uint64 { return vec.FloatBits(v[i]) })
	case arrow.DECIMAL128:
		v := vec.Values[decimal128.Num](a)
		return eachPair(func(i int) (uint64, uint64) { return uint64(v[i].HighBits()), v[i].LowBits() })
	case arrow.INTERVAL_MONTH_DAY_NANO:
		v := vec.Values[arrow.MonthDayNanoInterval](a)
		return eachPair(func(i int) (uint64, uint64) { return intervalKey(v[i]) })
	case arrow.NULL:
		return eachWord(func(int) uint64 { return 0 })
	}
	return nil
}

func integerWords[T int8 | int16 | int32 | int64](v []T) func(dst []uint64, stride, from, to int) {
	return func(dst []uint64, stride, from, to int) {
		for i, x := range v[from:to] {
			dst[i*stride] = uint64(int64(x))
		}
	}
}

func eachWord(f func(i int) uint64) func(dst []uint64, stride, from, to int) {
	return func(dst []uint64, stride, from, to int) {
		for i := from; i < to; i++ {
			dst[(i-from)*stride] = f(i)
		}
	}
}

func eachPair(f func(i int) (uint64, uint64)) func(dst []uint64, stride, from, to int) {
	return func(dst []uint64, stride, from, to int) {
		for i := from; i < to; i++ {
			at := (i - from) * stride
			dst[at], dst[at+1] = f(i)
		}
	}
}

// intervalKey normalizes an interval so that equal intervals have the same key. A month is 30 days,
// and a day is 24 hours.
func intervalKey(v arrow.MonthDayNanoInterval) (days, nanos uint64) {
	const day = 24 * 60 * 60 * 1_000_000_000
	d := int64(v.Months)*30 + int64(v.Days) + v.Nanoseconds/day
	n := v.Nanoseconds % day
	if n < 0 {
		n += day
		d--
	}
	return uint64(d), uint64(n)
}
