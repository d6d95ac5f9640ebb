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
	convert  func(T) (R, bool) // nil if R and T have the same representation, or if the widen field is set
	widen    func([]R, []T)    // bulk conversion that cannot fail; may be nil
	src      encoding.Numbers[T]
	buf      *memory.Buffer
	stored   []T            // scratch space for values before conversion
	dict     *memory.Buffer // the chunk's dictionary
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
	return c.src.Dictionary(p.data, p.values)
}

func (c *fixedColumn[T, R]) read(rows int, mask []uint8, valid int) error {
	var r R
	if c.buf == nil {
		c.buf = memory.NewResizableBuffer(c.mem)
		c.buf.Reserve(max(rows, c.rowsHint) * int(unsafe.Sizeof(r)))
	}
	grow(c.buf, (c.rows+rows)*int(unsafe.Sizeof(r)))
	vals := recast.Slice[R](c.buf.Bytes())[c.rows : c.rows+rows]
	if valid < rows {
		clear(vals)
	}
	if c.convert == nil && c.widen == nil {
		if valid > 0 {
			if err := c.src.Read(unsafe.Slice((*T)(unsafe.Pointer(&vals[0])), valid)); err != nil {
				return err
			}
		}
	} else if err := c.readOthers(vals[:valid], mask); err != nil {
		return err
	}
	if valid < rows {
		spreadValues(vals, mask[:rows], valid)
	}
	c.add(rows, mask, valid)
	return nil
}

// readOthers reads and converts values whose stored type differs from R.
func (c *fixedColumn[T, R]) readOthers(vals []R, mask []uint8) error {
	if c.stored == nil {
		c.stored = make([]T, encoding.Few)
	}
	for from := 0; from < len(vals); from += encoding.Few {
		to := vals[from:min(from+encoding.Few, len(vals))]
		stored := c.stored[:len(to)]
		if err := c.src.Read(stored); err != nil {
			return err
		}
		if c.widen != nil {
			c.widen(to, stored)
			continue
		}
		for i, v := range stored {
			var ok bool
			if to[i], ok = c.convert(v); !ok {
				return &valueError{
					row: rowOfValue(mask, from+i), msg: fmt.Sprintf("value %v is out of range for type %s", v, c.typ),
				}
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
