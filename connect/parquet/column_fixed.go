package parquet

import (
	"fmt"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// fixedColumn reads numbers that are stored as type T into a column of type R.
type fixedColumn[T encoding.Fixed, R vec.FixedWidth] struct {
	validity
	typ      types.Type
	convert  func(T) (R, bool) // nil if R and T have the same representation, or if the field named widen is set
	widen    func([]R, []T)    // bulk conversion that cannot fail; may be nil
	src      encoding.Numbers[T]
	buf      *memory.Buffer
	stored   []T            // scratch space for values before conversion
	dict     *memory.Buffer // the chunk's dictionary
	values   []R            // the dictionary after conversion; empty if values are converted one by one
	rowsHint int
}

// unconverted returns a leafReading for values that need no conversion.
func unconverted[T encoding.Fixed](t types.Type) leafReading {
	return leafReading{typ: t, column: func(mem memory.Allocator) columnReader {
		return &fixedColumn[T, T]{validity: validity{mem: mem}, typ: t}
	}}
}

// converted returns a leafReading that converts each value with f, which returns false if the value
// is out of range.
func converted[T encoding.Fixed, R vec.FixedWidth](t types.Type, f func(T) (R, bool)) leafReading {
	return leafReading{typ: t, column: func(mem memory.Allocator) columnReader {
		return &fixedColumn[T, R]{validity: validity{mem: mem}, typ: t, convert: f}
	}}
}

// widened returns a leafReading that converts values in bulk with f, which cannot fail.
func widened[T encoding.Fixed, R vec.FixedWidth](t types.Type, f func([]R, []T)) leafReading {
	return leafReading{typ: t, column: func(mem memory.Allocator) columnReader {
		return &fixedColumn[T, R]{validity: validity{mem: mem}, typ: t, widen: f}
	}}
}

func decimals[T int32 | int64](to []decimal128.Num, from []T) {
	for i, v := range from {
		to[i] = decimal128.New(int64(v)>>63, uint64(v))
	}
}

func (c *fixedColumn[T, R]) retainsPageData(meta.Encoding) bool { return false }
func (c *fixedColumn[T, R]) page(p *page) error                 { return c.src.Page(p.enc, p.data) }
func (c *fixedColumn[T, R]) reserve(rows int)                   { c.rowsHint = rows }
func (c *fixedColumn[T, R]) skip(valid int) error               { return c.src.Skip(valid) }

func (c *fixedColumn[T, R]) dictionary(p *page) error {
	if c.dict != nil {
		c.dict.Release()
	}
	c.dict = p.buf
	c.dict.Retain()
	if err := c.src.Dictionary(p.data, p.values); err != nil {
		return err
	}
	c.convertDictionary()
	return nil
}

// maxConvertedDictionary is the size in bytes up to which a dictionary is converted in advance. A
// larger dictionary is left in its stored form, which may take less space in the CPU cache.
const maxConvertedDictionary = 64 << 10

// convertDictionary converts each dictionary value once instead of once per row. It gives up if a
// value is out of range, because such a value is an error only if some row uses it.
func (c *fixedColumn[T, R]) convertDictionary() {
	var r R
	stored := c.src.DictionaryValues()
	c.values = nil
	if c.isUnconverted() || len(stored)*int(unsafe.Sizeof(r)) > maxConvertedDictionary {
		return
	}
	if values := make([]R, len(stored)); c.convertAll(values, stored) == len(stored) {
		c.values = values
	}
}

func (c *fixedColumn[T, R]) isUnconverted() bool { return c.convert == nil && c.widen == nil }

// convertAll converts values until one is out of range, and returns how many it has converted.
func (c *fixedColumn[T, R]) convertAll(to []R, stored []T) int {
	if c.widen != nil {
		c.widen(to, stored)
		return len(stored)
	}
	for i, v := range stored {
		var ok bool
		if to[i], ok = c.convert(v); !ok {
			return i
		}
	}
	return len(stored)
}

func (c *fixedColumn[T, R]) read(rows int, mask []uint8, valid int) error {
	return c.appendRows(rows, mask, valid, nil)
}

func (c *fixedColumn[T, R]) readPicked(rows int, mask []uint8, picks *encoding.Picks) error {
	return c.appendRows(rows, mask, len(picks.At), picks)
}

// appendRows implements the read method if the picks argument is nil, and the readPicked method
// otherwise.
func (c *fixedColumn[T, R]) appendRows(rows int, mask []uint8, valid int, picks *encoding.Picks) error {
	var r R
	if c.buf == nil {
		c.buf = memory.NewResizableBuffer(c.mem)
		c.buf.Reserve(max(rows, c.rowsHint) * int(unsafe.Sizeof(r)))
	}
	grow(c.buf, (c.rows+rows)*int(unsafe.Sizeof(r)))
	vals := recast.Slice[R](c.buf.Bytes())[c.rows : c.rows+rows]
	if err := c.readValues(vals[:valid], mask, picks); err != nil {
		return err
	}
	if valid < rows {
		clear(vals[valid:])
		spreadValues(vals, mask[:rows], valid)
	}
	c.add(rows, mask, valid)
	return nil
}

// readValues reads non-NULL values. The mask is used only to find the row number for an error.
func (c *fixedColumn[T, R]) readValues(vals []R, mask []uint8, picks *encoding.Picks) error {
	switch codes := c.src.DictionaryCodes(); {
	case c.isUnconverted():
		return c.readStored(unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(vals))), len(vals)), picks)
	case codes == nil || len(c.values) == 0:
		return c.readOthers(vals, mask, picks)
	case picks != nil:
		return encoding.GatherPicked(codes, c.values, vals, picks)
	default:
		return encoding.Gather(codes, c.values, vals)
	}
}

func (c *fixedColumn[T, R]) readStored(dst []T, picks *encoding.Picks) error {
	switch {
	case picks != nil:
		return c.src.ReadPicked(dst, picks)
	case len(dst) == 0:
		return nil
	}
	return c.src.Read(dst)
}

// readOthers reads and converts values whose stored type differs from R.
func (c *fixedColumn[T, R]) readOthers(vals []R, mask []uint8, picks *encoding.Picks) error {
	step := encoding.Few
	if picks != nil {
		step = len(vals)
	}
	for from := 0; from < len(vals); from += step {
		to := vals[from:min(from+step, len(vals))]
		c.stored = vec.Scratch(c.stored, len(to))
		if err := c.readStored(c.stored, picks); err != nil {
			return err
		}
		if i := c.convertAll(to, c.stored); i < len(to) {
			return &valueError{
				row: rowOfValue(mask, from+i),
				msg: fmt.Sprintf("value %v is out of range for type %s", c.stored[i], c.typ),
			}
		}
	}
	return nil
}

// rowOfValue returns the index of the row that holds the i-th non-NULL value.
func rowOfValue(mask []uint8, i int) int {
	if mask == nil {
		return i
	}
	for row, m := range mask {
		if m != 0 {
			if i == 0 {
				return row
			}
			i--
		}
	}
	return 0
}

func (c *fixedColumn[T, R]) finish() arrow.Array {
	buf := c.buf
	if buf == nil {
		buf = memory.NewResizableBuffer(c.mem)
	}
	c.buf = nil
	valid, rows, nulls := c.take()
	return newArray(c.typ.Arrow(), rows, nulls, []*memory.Buffer{valid, buf}, nil)
}

func (c *fixedColumn[T, R]) release() {
	c.validity.release()
	for _, b := range []**memory.Buffer{&c.buf, &c.dict} {
		if *b != nil {
			(*b).Release()
			*b = nil
		}
	}
}
