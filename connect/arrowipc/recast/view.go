package recast

import (
	"unicode/utf8"
	"unsafe"
)

// A View is an element of an Arrow view array. It starts with the value's length. A value of at
// most 12 bytes follows inline. For a longer value, the view holds a 4-byte prefix, a buffer index
// and an offset.
type View struct {
	Size   int32
	prefix [4]byte
	Buf    int32
	Off    int32
}

const (
	// InlineMax is the maximum length of a value that is stored inline in its view.
	InlineMax = 12
	// ViewSize is the size of a View in bytes.
	ViewSize = int(unsafe.Sizeof(View{}))
	// DictShare is the minimum ratio of rows to dictionary values at which a batch stays
	// dictionary-encoded. With a larger dictionary, processing it would cost more than it saves.
	DictShare = 2
)

// ViewOf returns the view of value v, which is stored at offset off in buffer buf.
func ViewOf(v []byte, buf, off int32) View {
	w := View{Size: int32(len(v))}
	if len(v) <= InlineMax {
		copy(w.Inline(), v)
		return w
	}
	copy(w.prefix[:], v)
	w.Buf, w.Off = buf, off
	return w
}

// Set is like ViewOf, but writes the view in place, which is faster in a loop.
func (v *View) Set(value []byte, buf, off int32) {
	if len(value) > InlineMax {
		v.Size, v.prefix, v.Buf, v.Off = int32(len(value)), [4]byte(value), buf, off
		return
	}
	*v = View{Size: int32(len(value))}
	copy(v.Inline(), value)
}

// Inline returns the view's storage for a short value. The slice aliases v.
func (v *View) Inline() []byte { return unsafe.Slice(&v.prefix[0], InlineMax) }

// Slice reinterprets b as a slice of T that shares its memory. Leftover bytes are ignored.
func Slice[T any](b []byte) []T {
	var t T
	n := len(b) / int(unsafe.Sizeof(t))
	if n == 0 {
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&b[0])), n)
}

// IsASCII reports whether b contains only ASCII, which implies that it is valid UTF-8.
func IsASCII(b []byte) bool {
	for ; len(b) >= 64; b = b[64:] {
		w := (*[8]uint64)(unsafe.Pointer(&b[0]))
		if (w[0]|w[1]|w[2]|w[3]|w[4]|w[5]|w[6]|w[7])&0x8080808080808080 != 0 {
			return false
		}
	}
	for len(b) >= 8 {
		if *(*uint64)(unsafe.Pointer(&b[0]))&0x8080808080808080 != 0 {
			return false
		}
		b = b[8:]
	}
	for _, c := range b {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
