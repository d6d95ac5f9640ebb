package vec

import (
	"math"
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// A string can be represented by the two 64-bit words of its view. The first word holds the length
// and the first four bytes. The second holds the remaining eight bytes of a short string. For a
// long string, the meaning of the second word depends on where the string is stored. A TextHeap
// uses it to record the string's location.

// IsLong reports whether the string with the given first word is longer than InlineMax.
func IsLong(head uint64) bool { return int32(uint32(head)) > inlineMax }

func wordsOf(v view) (head, tail uint64) {
	w := *(*[2]uint64)(unsafe.Pointer(&v))
	return w[0], w[1]
}

// TextWords returns the two words of a string. The second word is 0 for a long string.
func TextWords(text []byte) (head, tail uint64) {
	v := view{size: int32(min(len(text), math.MaxInt32))}
	if len(text) > inlineMax {
		copy(v.prefix[:], text)
	} else {
		copy(v.inline(), text)
	}
	return wordsOf(v)
}

// Words writes the two words of each row in [from, to) to dst, advancing by stride words per row.
// For a long string, the second word is the row index. The boolean result reports whether any
// string was long. The words of a NULL row are undefined.
func (r *StringReader) Words(dst []uint64, stride, from, to int) (long bool) {
	if r.views != nil && r.codes != nil {
		for i, code := range r.codes[from:to] {
			var head, tail uint64
			if uint(code) < uint(len(r.views)) { // the code of a NULL row may be out of range
				head, tail = wordsOf(r.views[code])
			}
			if IsLong(head) {
				tail, long = uint64(from+i), true
			}
			dst[i*stride], dst[i*stride+1] = head, tail
		}
		return long
	}
	if r.views == nil {
		for i := from; i < to; i++ {
			at := (i - from) * stride
			dst[at], dst[at+1] = TextWords(r.At(i))
			if IsLong(dst[at]) {
				dst[at+1], long = uint64(i), true
			}
		}
		return long
	}
	for i, v := range r.views[from:to] {
		head, tail := wordsOf(v)
		if IsLong(head) {
			tail, long = uint64(from+i), true
		}
		dst[i*stride], dst[i*stride+1] = head, tail
	}
	return long
}

// A TextHeap stores the bytes of long strings. The caller stores each string's two words (see
// TextWords) separately. Only Mem must be set before use.
type TextHeap struct {
	Mem    memory.Allocator
	blocks []*memory.Buffer
	used   int // bytes used in the last block
	bytes  int64
}

// hugeBlock is the block size of a large heap. It is the size of a huge page.
const hugeBlock = 2 << 20

// Bytes returns the total size of the heap's blocks.
func (h *TextHeap) Bytes() int64 { return h.bytes }

// Add copies a long string into the heap and returns its second word.
func (h *TextHeap) Add(text []byte) (tail uint64) {
	last := len(h.blocks) - 1
	if last < 0 || h.used+len(text) > h.blocks[last].Len() {
		size := max(min(firstBlock<<min(len(h.blocks), 8), maxBlock), len(text))
		if h.bytes >= 2*hugeBlock {
			size = max(size, hugeBlock)
		}
		b := memory.NewResizableBuffer(h.Mem)
		b.Resize(size)
		h.blocks, h.used, h.bytes = append(h.blocks, b), 0, h.bytes+int64(size)
		last++
	}
	at := h.used
	h.used += copy(h.blocks[last].Bytes()[at:], text)
	_, tail = wordsOf(view{buf: int32(last), off: int32(at)})
	return tail
}

// At returns a string that was stored with Add.
func (h *TextHeap) At(head, tail uint64) []byte {
	buf, off := uint32(tail), int(tail>>32)
	return h.blocks[buf].Bytes()[off : off+int(uint32(head))]
}

// Column builds a column of n strings from the words returned by the row callback. The words must
// be 0 for NULL. Long strings share memory with the heap and must have been added in row order.
func (h *TextHeap) Column(dt arrow.DataType, n int, row func(i int) (head, tail uint64), nulls *Nulls) arrow.Array {
	heads := memory.NewResizableBuffer(h.Mem)
	heads.Resize(n * sizeOf(view{}))
	words := cast[[2]uint64](heads.Bytes())
	first, last := uint32(0), uint32(0) // range of blocks that the rows refer to
	some := false
	for i := range n {
		head, tail := row(i)
		if IsLong(head) {
			last = uint32(tail)
			if !some {
				first, some = last, true
			}
			tail -= uint64(first)
		}
		words[i] = [2]uint64{head, tail}
	}
	valid, num := nulls.take()
	bufs := []*memory.Buffer{valid, heads}
	if some {
		for _, b := range h.blocks[first : last+1] {
			b.Retain()
			bufs = append(bufs, b)
		}
	}
	return finish(dt, n, num, bufs, nil)
}

// Release frees all strings and resets the heap for reuse.
func (h *TextHeap) Release() {
	for _, b := range h.blocks {
		b.Release()
	}
	h.blocks, h.used, h.bytes = nil, 0, 0
}
