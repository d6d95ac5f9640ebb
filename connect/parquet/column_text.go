package parquet

import (
	"unicode/utf8"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// textColumn reads byte array values. If all pages of a batch use the chunk's dictionary, the
// result is dictionary-encoded. Otherwise it consists of views into the pages.
type textColumn struct {
	validity
	dt    arrow.DataType
	text  bool // values must be valid UTF-8
	width int  // length of every value; 0 for variable length
	src   encoding.Strings
	hint  int  // expected rows per batch
	views bool // always produce views, as nested columns require

	chunkValues int64 // number of values in the chunk

	// The dictionary is stored twice: as an array, and as views into buffer 0.
	dict      arrow.Array
	dictViews []recast.View
	dictBuf   *memory.Buffer
	bad       map[int32]bool // dictionary entries that are not valid UTF-8
	codes     encoding.Hybrid

	// The following fields hold the state of the current page.
	isCoded bool
	enc     meta.Encoding
	data    []byte
	pageBuf *memory.Buffer

	// The following fields hold the state of the current batch.
	coded bool // the batch is dictionary-encoded so far
	heads *memory.Buffer
	bufs  []*memory.Buffer
	spans []encoding.Span
	idx   []int32
}

func texts(t types.Type, width int) leafReading {
	return leafReading{typ: t, column: func(mem memory.Allocator) columnReader {
		c := &textColumn{validity: validity{mem: mem}, dt: t.Arrow(), text: t.Kind == types.String, width: width}
		c.src.SetWidth(width)
		return c
	}}
}

// ofBytes returns a leafReading that converts each byte array with f.
func ofBytes[R vec.FixedWidth](width int, t types.Type, f func([]byte) (R, bool)) leafReading {
	r := texts(types.BYTES, width)
	r.typ = t
	r.finish = releasingInput(func(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
		return bytesTo(mem, a, t, f)
	})
	return r
}

func isDictionary(enc meta.Encoding) bool {
	return enc == meta.RLEDictionary || enc == meta.PlainDictionary
}

func (c *textColumn) retainsPageData(enc meta.Encoding) bool {
	return enc == meta.Plain || enc == meta.DeltaLengthByteArray
}

func (c *textColumn) reserve(rows int) { c.hint = rows }

func (c *textColumn) dictionary(p *page) error {
	if err := c.src.Page(meta.Plain, p.data, p.values); err != nil {
		return err
	}
	n, size := p.values, max(c.width, 4)
	if c.width == 0 && n > len(p.data)/size || c.width > 0 && n > len(p.data)/c.width {
		return encoding.ErrEnd
	}
	spans := make([]encoding.Span, n)
	if _, err := c.src.Read(spans, nil); err != nil {
		return err
	}
	heads := memory.NewResizableBuffer(c.mem)
	heads.Resize(n * recast.ViewSize)
	views := recast.Slice[recast.View](heads.Bytes())
	setViews(views, p.data, spans, 0, valueOffset(p))
	if c.text && !arePlainValuesUTF8(p.data, spans, c.width) {
		c.bad = map[int32]bool{}
		for i, s := range spans {
			if !utf8.Valid(p.data[s.Off : s.Off+s.Len]) {
				c.bad[int32(i)] = true
			}
		}
	}
	p.buf.Retain()
	c.dictBuf = p.buf
	p.buf.Retain() // the array needs its own reference
	c.dict = newArray(c.dt, n, 0, []*memory.Buffer{nil, heads, p.buf}, nil)
	c.dictViews = views
	return nil
}

// valueOffset returns the offset of the page's values within its buffer.
func valueOffset(p *page) int32 {
	if len(p.data) == 0 {
		return 0
	}
	return int32(uintptr(unsafe.Pointer(&p.data[0])) - uintptr(unsafe.Pointer(&p.buf.Bytes()[0])))
}

func (c *textColumn) page(p *page) error {
	c.dropPage()
	c.isCoded = isDictionary(p.enc)
	if c.isCoded {
		return encoding.Codes(&c.codes, p.data, c.dict != nil)
	}
	c.data, c.enc = p.data, p.enc
	if p.buf != nil {
		p.buf.Retain()
		c.pageBuf = p.buf
	}
	return c.src.Page(p.enc, p.data, p.values)
}

func (c *textColumn) dropPage() {
	if c.pageBuf != nil {
		c.pageBuf.Release()
		c.pageBuf = nil
	}
	c.data = nil
}

func (c *textColumn) skip(valid int) error {
	if c.isCoded {
		return c.codes.Skip(valid)
	}
	return c.src.Skip(valid)
}

// growValues extends the batch by the given number of rows and returns the new elements. If the
// argument named clean is true, the new elements are zeroed.
func growValues[T any](c *textColumn, rows int, clean bool) []T {
	var t T
	size := int(unsafe.Sizeof(t))
	if c.heads == nil {
		c.heads = memory.NewResizableBuffer(c.mem)
		c.heads.Reserve(max(rows, c.hint) * size)
	}
	grow(c.heads, (c.rows+rows)*size)
	vals := recast.Slice[T](c.heads.Bytes())[c.rows : c.rows+rows]
	if clean {
		clear(vals)
	}
	return vals
}

func (c *textColumn) read(rows int, mask []uint8, valid int) error {
	return c.appendRows(rows, mask, valid, nil)
}

func (c *textColumn) readPicked(rows int, mask []uint8, picks *encoding.Picks) error {
	return c.appendRows(rows, mask, len(picks.At), picks)
}

// appendRows implements the read method if the picks argument is nil, and the readPicked method
// otherwise.
func (c *textColumn) appendRows(rows int, mask []uint8, valid int, picks *encoding.Picks) error {
	if rows == 0 {
		return nil // do not choose a layout until there are rows
	}
	if c.rows == 0 {
		c.coded = c.isCoded && !c.views && c.isWorthCoding(max(c.hint, rows))
	} else if c.coded && !c.isCoded {
		c.expand()
	}
	var err error
	switch {
	case c.coded:
		codes := growValues[int32](c, rows, valid < rows)
		if err = c.readCodes(codes[:valid], mask, picks); err == nil && valid < rows {
			spreadValues(codes, mask[:rows], valid)
		}
	case c.isCoded:
		views := growValues[recast.View](c, rows, valid < rows)
		if err = c.gather(views[:valid], mask, picks); err == nil && valid < rows {
			spreadValues(views, mask[:rows], valid)
		}
	default:
		views := growValues[recast.View](c, rows, valid < rows)
		if err = c.readViews(views[:valid], mask, picks); err == nil && valid < rows {
			spreadValues(views, mask[:rows], valid)
		}
	}
	if err != nil {
		return err
	}
	c.clearNulls(rows, mask, valid)
	c.add(rows, mask, valid)
	return nil
}

// These constants determine when a dictionary that is too large for a single batch stays encoded.
// It must have at most maxSharedDictionary times as many values as a batch has rows, and the chunk
// must have at least minUsesPerValue rows for each value. Query functions cache their results for
// such a dictionary.
const (
	maxSharedDictionary = 4
	minUsesPerValue     = 4
)

// isWorthCoding reports whether batches of the given size should be dictionary-encoded.
func (c *textColumn) isWorthCoding(rows int) bool {
	n := c.dict.Len()
	return n*recast.DictShare <= rows || n <= maxSharedDictionary*rows && int64(n)*minUsesPerValue <= c.chunkValues
}

// clearNulls zeroes the elements of NULL rows, because spreadValues leaves stale values in them.
func (c *textColumn) clearNulls(rows int, mask []uint8, valid int) {
	if valid == rows || valid == 0 {
		return
	}
	if c.coded {
		codes := recast.Slice[int32](c.heads.Bytes())[c.rows : c.rows+rows]
		for i, m := range mask[:rows] {
			codes[i] &= -int32(m)
		}
		return
	}
	views := recast.Slice[recast.View](c.heads.Bytes())[c.rows : c.rows+rows]
	for i, m := range mask[:rows] {
		if m == 0 {
			views[i] = recast.View{}
		}
	}
}

func (c *textColumn) finish() arrow.Array {
	heads := c.heads
	if heads == nil {
		heads = memory.NewResizableBuffer(c.mem)
	}
	bufs := c.bufs
	coded := c.coded
	c.heads, c.bufs, c.coded = nil, nil, false
	valid, rows, nulls := c.take()
	if coded {
		dt := &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: c.dt}
		d := array.NewDataWithDictionary(dt, rows, []*memory.Buffer{valid, heads}, nulls, 0,
			c.dict.Data().(*array.Data))
		defer d.Release()
		if valid != nil {
			valid.Release()
		}
		heads.Release()
		return array.NewDictionaryData(d)
	}
	return newArray(c.dt, rows, nulls, append([]*memory.Buffer{valid, heads}, bufs...), nil)
}

func (c *textColumn) release() {
	c.validity.release()
	c.dropPage()
	if c.dict != nil {
		c.dict.Release()
		c.dictBuf.Release()
		c.dict, c.dictBuf, c.dictViews = nil, nil, nil
	}
	if c.heads != nil {
		c.heads.Release()
		c.heads = nil
	}
	for _, b := range c.bufs {
		b.Release()
	}
	c.bufs = nil
}
