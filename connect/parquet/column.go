package parquet

import (
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/vec"
)

// A columnReader accumulates the values of a leaf, one batch at a time. It is used by one goroutine
// at a time.
type columnReader interface {
	// retainsPageData reports whether arrays will share memory with pages that have the given
	// encoding.
	retainsPageData(enc meta.Encoding) bool
	// dictionary sets the chunk's dictionary. The page method starts reading the values of a data
	// page.
	dictionary(p *page) error
	page(p *page) error
	// reserve sets the expected number of rows in the next batch.
	reserve(rows int)
	// read appends the given number of rows. The argument named valid is the number of non-NULL
	// rows. The mask holds a 1 for each non-NULL row, or is nil if there are no NULLs. The row
	// number in a *valueError is relative to the first appended row.
	read(rows int, mask []uint8, valid int) error
	// readPicked is like the read method, but takes the non-NULL values from a selected subset of
	// the upcoming values. The subset must not be empty.
	readPicked(rows int, mask []uint8, picks *encoding.Picks) error
	// skip discards the given number of non-NULL values.
	skip(valid int) error
	// finish returns the accumulated values as an array that the caller owns, and starts a new
	// batch.
	finish() arrow.Array
	// release frees all buffers. It is idempotent.
	release()
}

// page holds the encoded values of a page, which follow its levels.
type page struct {
	enc    meta.Encoding
	data   []byte         // followed by encoding.Padding readable bytes
	buf    *memory.Buffer // buffer that backs the data field, if the column retains it
	values int            // number of values, including NULLs
}

// A valueError reports a value that is invalid for its column.
type valueError struct {
	row int
	msg string
}

func (e *valueError) Error() string { return e.msg }

// validity builds a validity bitmap. The bitmap is not allocated until the first NULL.
type validity struct {
	mem   memory.Allocator
	buf   *memory.Buffer
	rows  int
	nulls int
}

func (v *validity) add(rows int, mask []uint8, valid int) {
	if v.buf == nil && valid == rows {
		v.rows += rows
		return
	}
	if v.buf == nil {
		v.buf = memory.NewResizableBuffer(v.mem)
	}
	grow(v.buf, int(bitutil.BytesForBits(int64(v.rows+rows))))
	set := v.buf.Bytes()
	if v.nulls == 0 {
		bitutil.SetBitsTo(set, 0, int64(v.rows), true)
	}
	if valid == rows || valid == 0 {
		bitutil.SetBitsTo(set, int64(v.rows), int64(rows), valid > 0)
	} else {
		setBits(set, v.rows, mask[:rows])
	}
	v.rows += rows
	v.nulls += rows - valid
}

// setBits copies a mask of zeros and ones to a bitmap, starting at the given bit.
func setBits(bitmap []byte, at int, mask []uint8) {
	for ; at&7 != 0 && len(mask) > 0; at, mask = at+1, mask[1:] {
		bitutil.SetBitTo(bitmap, at, mask[0] != 0)
	}
	whole := bitmap[at>>3:][:len(mask)/8]
	for i := range whole {
		whole[i] = encoding.PackMask(mask[8*i : 8*i+8])
	}
	for i := 8 * len(whole); i < len(mask); i++ {
		bitutil.SetBitTo(bitmap, at+i, mask[i] != 0)
	}
}

// grow makes b at least n bytes long, increasing its capacity geometrically.
func grow(b *memory.Buffer, n int) {
	if n > b.Cap() {
		b.Reserve(max(n, 2*b.Cap()))
	}
	if n > b.Len() {
		b.ResizeNoShrink(n)
	}
}

// take returns the bitmap and resets the builder.
func (v *validity) take() (buf *memory.Buffer, rows, nulls int) {
	buf, rows, nulls = v.buf, v.rows, v.nulls
	v.buf, v.rows, v.nulls = nil, 0, 0
	return buf, rows, nulls
}

func (v *validity) release() {
	if v.buf != nil {
		v.buf.Release()
	}
	v.buf, v.rows, v.nulls = nil, 0, 0
}

// spreadValues moves the values that are packed at the front of vals to the positions that are set
// in the mask. The other positions keep arbitrary values.
func spreadValues[T any](vals []T, mask []uint8, valid int) {
	// Copy a value for NULL rows too, which avoids an unpredictable branch.
	i, j := len(mask)-1, valid-1
	for ; i > j && j >= 7; i -= 8 {
		m, to, from := (*[8]uint8)(mask[i-7:]), (*[8]T)(vals[i-7:]), (*[8]T)(vals[j-7:])
		k := uint8(7)
		to[7], k = from[k&7], k-m[7]
		to[6], k = from[k&7], k-m[6]
		to[5], k = from[k&7], k-m[5]
		to[4], k = from[k&7], k-m[4]
		to[3], k = from[k&7], k-m[3]
		to[2], k = from[k&7], k-m[2]
		to[1], k = from[k&7], k-m[1]
		to[0], k = from[k&7], k-m[0]
		j -= int(7 - k)
	}
	for ; i > j && j >= 0; i-- {
		vals[i] = vals[j]
		j -= int(mask[i])
	}
}

// newArray builds an array and takes over the caller's references to bufs.
func newArray(dt arrow.DataType, rows, nulls int, bufs []*memory.Buffer, children []arrow.ArrayData) arrow.Array {
	d := array.NewData(dt, rows, bufs, children, nulls, 0)
	defer d.Release()
	for _, b := range bufs {
		if b != nil {
			b.Release()
		}
	}
	return array.MakeFromData(d)
}

// boolColumn reads BOOL values.
type boolColumn struct {
	validity
	src     encoding.Bools
	bits    *memory.Buffer
	scratch []uint8
}

func newBools(mem memory.Allocator) columnReader { return &boolColumn{validity: validity{mem: mem}} }

func (c *boolColumn) retainsPageData(meta.Encoding) bool { return false }
func (c *boolColumn) dictionary(*page) error             { return encoding.Unknown(meta.RLEDictionary) }
func (c *boolColumn) page(p *page) error                 { return c.src.Page(p.enc, p.data) }
func (c *boolColumn) reserve(int)                        {}
func (c *boolColumn) skip(valid int) error               { return c.src.Skip(valid) }

func (c *boolColumn) read(rows int, mask []uint8, valid int) error {
	c.scratch = vec.Scratch(c.scratch, rows)
	if err := c.src.Read(c.scratch[:valid]); err != nil {
		return err
	}
	c.addValues(c.scratch, mask, valid)
	return nil
}

func (c *boolColumn) readPicked(rows int, mask []uint8, picks *encoding.Picks) error {
	c.scratch = vec.Scratch(c.scratch, max(rows, picks.Of))
	if err := c.src.Read(c.scratch[:picks.Of]); err != nil {
		return err
	}
	encoding.Pick(picks, c.scratch, c.scratch)
	c.addValues(c.scratch[:rows], mask, len(picks.At))
	return nil
}

// addValues appends a row for each element of vals. The non-NULL values are packed at the front of
// vals.
func (c *boolColumn) addValues(vals, mask []uint8, valid int) {
	rows := len(vals)
	if valid < rows {
		spreadValues(vals, mask[:rows], valid)
	}
	if c.bits == nil {
		c.bits = memory.NewResizableBuffer(c.mem)
	}
	at := c.rows
	grow(c.bits, int(bitutil.BytesForBits(int64(at+rows))))
	set := c.bits.Bytes()
	for i, v := range vals {
		bitutil.SetBitTo(set, at+i, v != 0)
	}
	c.add(rows, mask, valid)
}

func (c *boolColumn) finish() arrow.Array {
	set := c.bits
	if set == nil {
		set = memory.NewResizableBuffer(c.mem)
	}
	c.bits = nil
	valid, rows, nulls := c.take()
	return newArray(arrow.FixedWidthTypes.Boolean, rows, nulls, []*memory.Buffer{valid, set}, nil)
}

func (c *boolColumn) release() {
	c.validity.release()
	if c.bits != nil {
		c.bits.Release()
		c.bits = nil
	}
}

// width returns the number of bits needed to store levels up to maxLevel.
func width(maxLevel uint8) int { return bits.Len8(maxLevel) }
