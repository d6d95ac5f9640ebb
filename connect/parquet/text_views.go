package parquet

import (
	"encoding/binary"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/vec/simd"
)

// readCodes reads dictionary codes and checks that they are in range.
func (c *textColumn) readCodes(dst []int32, mask []uint8, picks *encoding.Picks) error {
	if picks != nil {
		codes, err := picks.Codes(&c.codes)
		if err != nil {
			return err
		}
		copy(dst, codes)
	} else if err := encoding.Decode(&c.codes, dst); err != nil {
		return err
	}
	if least, most := simd.Bounds(dst); len(dst) > 0 && (least < 0 || int(most) >= c.dict.Len()) {
		return encoding.ErrCode
	}
	if c.bad != nil {
		for i, code := range dst {
			if c.bad[code] {
				return notUTF8(mask, i)
			}
		}
	}
	return nil
}

func notUTF8(present []uint8, i int) error {
	return &valueError{row: rowOfValue(present, i), msg: "text is not valid UTF-8"}
}

// gather reads dictionary codes and converts them directly to views.
func (c *textColumn) gather(dst []recast.View, mask []uint8, picks *encoding.Picks) error {
	if cap(c.idx) < len(dst) {
		c.idx = make([]int32, max(len(dst), 1024))
	}
	idx := c.idx[:len(dst)]
	if err := c.readCodes(idx, mask, picks); err != nil {
		return err
	}
	c.lookUp(dst, idx)
	return nil
}

func (c *textColumn) lookUp(dst []recast.View, codes []int32) {
	buf := c.buffer(c.dictBuf)
	for i, code := range codes {
		if dst[i] = c.dictViews[code]; buf != 0 && dst[i].Size > recast.InlineMax {
			dst[i].Buf = buf
		}
	}
}

// buffer returns the index of buffer b among the batch's buffers, adding it if necessary.
func (c *textColumn) buffer(b *memory.Buffer) int32 {
	for i, have := range c.bufs {
		if have == b {
			return int32(i)
		}
	}
	b.Retain()
	c.bufs = append(c.bufs, b)
	return int32(len(c.bufs) - 1)
}

// expand converts the batch's codes to views. It is needed when the next page is not
// dictionary-encoded.
func (c *textColumn) expand() {
	codes := c.heads
	c.heads, c.coded = nil, false
	rows := c.rows
	c.rows = 0
	views := growValues[recast.View](c, rows, false)
	c.rows = rows
	c.lookUp(views, recast.Slice[int32](codes.Bytes())[:rows])
	codes.Release()
	if c.nulls > 0 {
		set := c.validity.buf.Bytes()
		for i := range views {
			if set[i>>3]>>(i&7)&1 == 0 {
				views[i] = recast.View{}
			}
		}
	}
}

func (c *textColumn) readViews(dst []recast.View, mask []uint8, picks *encoding.Picks) error {
	if len(dst) == 0 {
		return nil
	}
	if cap(c.spans) < len(dst) {
		c.spans = make([]encoding.Span, max(len(dst), 1024))
	}
	spans := c.spans[:len(dst)]
	var own *memory.Buffer
	alloc := func(n int) []byte {
		own = memory.NewResizableBuffer(c.mem)
		own.Resize(n)
		return own.Bytes()
	}
	var arena []byte
	var err error
	if picks != nil {
		arena, err = c.src.ReadPicked(spans, picks, alloc)
	} else {
		arena, err = c.src.Read(spans, alloc)
	}
	if own != nil {
		defer own.Release()
	}
	if err != nil {
		return err
	}
	data, home, base := c.data, c.pageBuf, int32(0)
	if own != nil {
		data, home = arena, own
	} else if home != nil && len(data) > 0 {
		base = valueOffset(&page{data: data, buf: home})
	}
	buf := int32(0)
	if home != nil {
		buf = c.buffer(home)
	}
	setViews(dst, data, spans, buf, base)
	if !c.text || picks == nil && c.enc == meta.Plain && arePlainValuesUTF8(data, spans, c.width) ||
		picks == nil && c.enc != meta.Plain && recast.IsASCII(extentOf(data, spans)) {
		return nil
	}
	for i, s := range spans {
		if !simd.ValidUTF8(data[s.Off : s.Off+s.Len]) {
			return notUTF8(mask, i)
		}
	}
	return nil
}

// extentOf returns the data from the start of the first span to the end of the last one.
func extentOf(data []byte, spans []encoding.Span) []byte {
	last := spans[len(spans)-1]
	return data[spans[0].Off : last.Off+last.Len]
}

// arePlainValuesUTF8 reports whether consecutive plain-encoded values are all valid UTF-8. A length
// prefix that consists of ASCII bytes cannot be mistaken for part of a multibyte character. Values
// that are separated by such prefixes can therefore be validated in a single pass.
func arePlainValuesUTF8(data []byte, spans []encoding.Span, width int) bool {
	for len(spans) > 0 {
		n := 1
		for width == 0 && n < len(spans) && uint32(spans[n].Len)&0x80808080 == 0 {
			n++
		}
		if b := extentOf(data, spans[:n]); !recast.IsASCII(b) && !simd.ValidUTF8(b) {
			return false
		}
		spans = spans[n:]
	}
	return true
}

// inlineMasks holds two masks for each length. They select the bytes that a view stores from the
// first 4 bytes of a value and from the next 8 bytes. The last entry is for values that are not
// stored inline.
var inlineMasks = [recast.InlineMax + 2][2]uint64{
	{0, 0}, {1<<8 - 1, 0}, {1<<16 - 1, 0}, {1<<24 - 1, 0}, {1<<32 - 1, 0},
	{1<<32 - 1, 1<<8 - 1}, {1<<32 - 1, 1<<16 - 1}, {1<<32 - 1, 1<<24 - 1}, {1<<32 - 1, 1<<32 - 1},
	{1<<32 - 1, 1<<40 - 1}, {1<<32 - 1, 1<<48 - 1}, {1<<32 - 1, 1<<56 - 1}, {1<<32 - 1, 1<<64 - 1},
	{1<<32 - 1, 0},
}

// setViews writes a view for each span of the data. The data starts at the given offset in buffer
// buf. The function does not branch on the lengths, because short and long values often alternate
// at random.
func setViews(dst []recast.View, data []byte, spans []encoding.Span, buf, base int32) {
	words := unsafe.Slice((*[2]uint64)(unsafe.Pointer(unsafe.SliceData(dst))), len(dst))[:len(spans)]
	for i, s := range spans {
		if int(s.Off) > len(data)-recast.InlineMax {
			dst[i].Set(data[s.Off:s.Off+s.Len], buf, base+s.Off)
			continue
		}
		v, masks := (*[recast.InlineMax]byte)(data[s.Off:]), &inlineMasks[min(uint32(s.Len), recast.InlineMax+1)]
		location := (uint64(uint32(buf)) | uint64(base+s.Off)<<32) & uint64(int64(recast.InlineMax-s.Len)>>63)
		words[i][0] = uint64(s.Len) | uint64(binary.LittleEndian.Uint32(v[:]))&masks[0]<<32
		words[i][1] = binary.LittleEndian.Uint64(v[4:])&masks[1] | location
	}
}
