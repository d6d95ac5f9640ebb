package vec

import (
	"fmt"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// A view is the 16-byte header of one value in a view array. It holds the length, followed by
// either up to twelve inline bytes or a prefix, a buffer index and an offset.
type view struct {
	size   int32
	prefix [4]byte
	buf    int32
	off    int32
}

const inlineMax = 12

func (v *view) inline() []byte {
	return unsafe.Slice(&v.prefix[0], inlineMax)[:v.size]
}

// A StringReader reads the values of a STRING or BYTES column in any layout without copying them.
// It borrows the array and may be shared.
type StringReader struct {
	views []view
	bufs  [][]byte
	offs  []int32 // offsets for String and Binary
	offs8 []int64 // offsets for LargeString and LargeBinary
	data  []byte
	codes []int32
	Validity
}

// Strings returns a reader for a column of StringView, BinaryView, String, Binary, their large
// variants, or a dictionary of any of these. It panics on any other layout.
func Strings(a arrow.Array) StringReader {
	var r StringReader
	if d, ok := a.(*array.Dictionary); ok {
		r = Strings(d.Dictionary())
		r.codes = Codes(d)
		r.Validity = ValidityOf(a)
		return r
	}
	r.Validity = ValidityOf(a)
	d := a.Data()
	bufs := d.Buffers()
	switch a.DataType().ID() {
	case arrow.STRING_VIEW, arrow.BINARY_VIEW:
		if d.Len() > 0 {
			r.views = cast[view](bufs[1].Bytes())[d.Offset() : d.Offset()+d.Len()]
		}
		r.bufs = make([][]byte, len(bufs)-2)
		for i, b := range bufs[2:] {
			if b != nil {
				r.bufs[i] = b.Bytes()
			}
		}
	case arrow.STRING, arrow.BINARY:
		if d.Len() > 0 {
			r.offs = cast[int32](bufs[1].Bytes())[d.Offset() : d.Offset()+d.Len()+1]
			r.data = bytesOf(bufs[2])
		}
	case arrow.LARGE_STRING, arrow.LARGE_BINARY:
		if d.Len() > 0 {
			r.offs8 = cast[int64](bufs[1].Bytes())[d.Offset() : d.Offset()+d.Len()+1]
			r.data = bytesOf(bufs[2])
		}
	case arrow.NULL:
	default:
		panic(fmt.Sprintf("vec.Strings: %s is not a string layout", a.DataType()))
	}
	return r
}

func bytesOf(b *memory.Buffer) []byte {
	if b == nil {
		return nil
	}
	return b.Bytes()
}

// At returns the bytes of row i. They must not be modified and are valid only until the array is
// released. The result for a NULL row is unspecified.
func (r *StringReader) At(i int) []byte {
	if r.codes != nil {
		if i = int(r.codes[i]); uint(i) >= uint(len(r.views)) && r.views != nil {
			return nil // the code of a NULL row may be out of range
		}
	}
	if r.views != nil {
		return r.bytesOf(&r.views[i])
	}
	return r.plain(i)
}

func (r *StringReader) bytesOf(v *view) []byte {
	if v.size <= inlineMax {
		return v.inline()
	}
	return r.bufs[v.buf][v.off : v.off+v.size]
}

// InlineMax is the maximum length of a string that is stored inline in a view.
const InlineMax = inlineMax

// Inline returns the inline storage of row i, of which the first n bytes are the value and the rest
// are unspecified. If the value is not stored inline, Inline returns nil and the caller must use
// At.
func (r *StringReader) Inline(i int) (text *[InlineMax]byte, n int) {
	if r.codes != nil {
		i = int(r.codes[i])
	}
	if uint(i) >= uint(len(r.views)) || r.views[i].size > inlineMax {
		return nil, 0
	}
	v := &r.views[i]
	return (*[InlineMax]byte)(unsafe.Pointer(&v.prefix)), int(v.size)
}

func (r *StringReader) plain(i int) []byte {
	switch {
	case uint(i)+1 < uint(len(r.offs)):
		return r.data[r.offs[i]:r.offs[i+1]]
	case uint(i)+1 < uint(len(r.offs8)):
		return r.data[r.offs8[i]:r.offs8[i+1]]
	}
	return nil
}

// Str is like At but returns a string that shares the column's memory.
func (r *StringReader) Str(i int) string {
	b := r.At(i)
	return unsafe.String(unsafe.SliceData(b), len(b))
}

// Len returns the length of row i in bytes without reading its data.
func (r *StringReader) Len(i int) int {
	if r.views == nil {
		return len(r.At(i))
	}
	if r.codes != nil {
		if i = int(r.codes[i]); uint(i) >= uint(len(r.views)) {
			return 0 // the code of a NULL row may be out of range
		}
	}
	return int(r.views[i].size)
}

// EqualTo compares rows with a constant. The length and prefix in the view header decide almost
// every comparison without reading the data buffer.
type EqualTo struct {
	r    *StringReader
	want []byte
	head uint64 // length and prefix
	tail uint64 // remaining eight bytes of an inline value
}

// EqualTo returns a matcher that compares the reader's rows with the given constant.
func (r *StringReader) EqualTo(want []byte) EqualTo {
	v := view{size: int32(len(want))}
	if len(want) <= inlineMax {
		copy(unsafe.Slice(&v.prefix[0], inlineMax), want)
	} else {
		copy(v.prefix[:], want)
	}
	w := (*[2]uint64)(unsafe.Pointer(&v))
	return EqualTo{r: r, want: want, head: w[0], tail: w[1]}
}

// At reports whether row i, which must not be NULL, equals the constant.
func (e *EqualTo) At(i int) bool {
	r := e.r
	if r.views == nil || r.codes != nil {
		return string(r.At(i)) == string(e.want)
	}
	v := &r.views[i]
	w := (*[2]uint64)(unsafe.Pointer(v))
	if w[0] != e.head {
		return false
	}
	if v.size <= inlineMax {
		return w[1] == e.tail
	}
	return string(r.bufs[v.buf][v.off:v.off+v.size]) == string(e.want)
}

// PickShort compares rows with the constant and selects those for which the comparison has the
// wanted result. It writes their positions to the out slice and returns how many it wrote. Position
// i stands for row sel[i], or for row i if sel is nil. NULL rows may be included. ok is false
// unless the column consists of views and the constant is short.
func (e *EqualTo) PickShort(sel []int32, want bool, out []int32) (found int, ok bool) {
	if e.r.views == nil || e.r.codes != nil || len(e.want) > inlineMax {
		return 0, false
	}
	words := unsafe.Slice((*[2]uint64)(unsafe.Pointer(&e.r.views[0])), len(e.r.views))
	head, tail, flip := e.head, e.tail, uint64(0)
	if want {
		flip = 1
	}
	for i := range out {
		row := i
		if sel != nil {
			row = int(sel[i])
		}
		difference := (words[row][0] ^ head) | (words[row][1] ^ tail)
		out[found] = int32(i)
		found += int((difference|-difference)>>63 ^ flip)
	}
	return found, true
}
