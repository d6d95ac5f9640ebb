// Package thrift reads and writes the Thrift compact protocol, which Parquet uses for its footer
// and page headers. It operates on untrusted in-memory data: the declared length of a list or
// string is checked against the remaining bytes before it is used.
package thrift

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Type is the wire type of a value.
type Type byte

// The types of the compact protocol. For a boolean field, the type also encodes the value.
const (
	Stop   Type = 0
	True   Type = 1
	False  Type = 2
	I8     Type = 3
	I16    Type = 4
	I32    Type = 5
	I64    Type = 6
	Double Type = 7
	Binary Type = 8
	List   Type = 9
	Set    Type = 10
	Map    Type = 11
	Struct Type = 12
	UUID   Type = 13
)

// ErrShort indicates that the input ends in the middle of a value. Retrying with more input may
// succeed.
var ErrShort = errors.New("metadata is truncated")

// maxDepth limits nesting. Valid Parquet metadata has fewer than ten levels.
const maxDepth = 32

// A Reader decodes values from a byte slice. After the first error, all calls return zero values,
// so callers need to check Err only once at the end. Returned slices may point into the input.
type Reader struct {
	b     []byte
	pos   int
	depth int
	err   error
}

// NewReader returns a Reader that reads from b.
func NewReader(b []byte) *Reader { return &Reader{b: b} }

// Err returns the first error.
func (r *Reader) Err() error { return r.err }

// Pos returns the number of bytes consumed.
func (r *Reader) Pos() int { return r.pos }

// Fail records err unless an error has already been recorded.
func (r *Reader) Fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

func (r *Reader) byte() byte {
	if r.err != nil {
		return 0
	}
	if r.pos >= len(r.b) {
		r.err = ErrShort
		return 0
	}
	r.pos++
	return r.b[r.pos-1]
}

func (r *Reader) uvarint() uint64 {
	if r.err != nil {
		return 0
	}
	if r.pos < len(r.b) && r.b[r.pos] < 0x80 {
		r.pos++
		return uint64(r.b[r.pos-1])
	}
	v, n := binary.Uvarint(r.b[r.pos:])
	switch {
	case n == 0:
		r.err = ErrShort
		return 0
	case n < 0:
		r.err = errors.New("metadata contains a number larger than 64 bits")
		return 0
	}
	r.pos += n
	return v
}

func (r *Reader) zigzag() int64 {
	u := r.uvarint()
	return int64(u>>1) ^ -int64(u&1)
}

// Int reads an integer of wire type t. A non-integer type is an error.
func (r *Reader) Int(t Type) int64 {
	switch t {
	case I8:
		return int64(int8(r.byte()))
	case I16, I32, I64:
		return r.zigzag()
	}
	r.mismatch(t, "a number")
	return 0
}

// Int32 is like Int but fails if the value does not fit in 32 bits.
func (r *Reader) Int32(t Type) int32 {
	v := r.Int(t)
	if v != int64(int32(v)) {
		r.Fail(fmt.Errorf("metadata value %d does not fit in 32 bits", v))
	}
	return int32(v)
}

// Bool reads a boolean field, whose value is encoded in its type.
func (r *Reader) Bool(t Type) bool {
	if t != True && t != False {
		r.mismatch(t, "a boolean")
	}
	return t == True
}

// Bytes reads a string. The result shares memory with the input.
func (r *Reader) Bytes(t Type) []byte {
	if t != Binary {
		r.mismatch(t, "a string")
		return nil
	}
	n := r.uvarint()
	if r.err != nil {
		return nil
	}
	if n > uint64(len(r.b)-r.pos) {
		r.err = ErrShort
		return nil
	}
	r.pos += int(n)
	return r.b[r.pos-int(n) : r.pos : r.pos]
}

// Fields calls f for each field of a struct. The callback must read or skip the field's value.
func (r *Reader) Fields(t Type, f func(id int16, t Type)) {
	if t != Struct {
		r.mismatch(t, "a struct")
		return
	}
	if !r.enter() {
		return
	}
	defer func() { r.depth-- }()
	var id int16
	for {
		h := r.byte()
		if r.err != nil || Type(h&15) == Stop {
			return
		}
		if delta := int16(h >> 4); delta != 0 {
			id += delta
		} else {
			id = int16(r.zigzag())
		}
		f(id, Type(h&15))
		if r.err != nil {
			return
		}
	}
}

// Elements calls f for each element of a list. The callback must read or skip the element.
func (r *Reader) Elements(t Type, f func(t Type)) {
	if t != List && t != Set {
		r.mismatch(t, "a list")
		return
	}
	elem, n := r.ListHeader()
	if !r.enter() {
		return
	}
	defer func() { r.depth-- }()
	for range n {
		f(elem)
		if r.err != nil {
			return
		}
	}
}

// ListHeader reads the header of a list. It guarantees that at least one byte per element follows.
func (r *Reader) ListHeader() (elem Type, n int) {
	h := r.byte()
	size := uint64(h >> 4)
	if size == 15 {
		size = r.uvarint()
	}
	if r.err == nil && size > uint64(len(r.b)-r.pos) { // each element takes at least one byte
		r.err = ErrShort
	}
	if r.err != nil {
		return 0, 0
	}
	return Type(h & 15), int(size)
}

// Raw skips a value and returns its bytes.
func (r *Reader) Raw(t Type) []byte {
	from := r.pos
	r.Skip(t)
	return r.b[from:r.pos:r.pos]
}

// Skip skips the value of a field.
func (r *Reader) Skip(t Type) {
	switch t {
	case True, False:
	case I8, I16, I32, I64:
		r.Int(t)
	case Double:
		r.jump(8)
	case UUID:
		r.jump(16)
	case Binary:
		r.Bytes(t)
	case List, Set:
		r.Elements(t, r.skipElement)
	case Map:
		r.skipMap()
	case Struct:
		r.skipStruct()
	default:
		r.mismatch(t, "a known type")
	}
}

func (r *Reader) skipStruct() {
	if !r.enter() {
		return
	}
	for h := r.byte(); Type(h&15) != Stop; h = r.byte() {
		if h>>4 == 0 {
			r.uvarint() // the field ID
		}
		if t := Type(h & 15); t >= I16 && t <= I64 {
			r.uvarint()
		} else {
			r.Skip(t)
		}
	}
	r.depth--
}

// skipElement is like Skip, but for a list or map element, where a boolean takes one byte.
func (r *Reader) skipElement(t Type) {
	if t == True || t == False {
		r.byte()
		return
	}
	r.Skip(t)
}

func (r *Reader) skipMap() {
	n := r.uvarint()
	if n == 0 || !r.enter() {
		return
	}
	defer func() { r.depth-- }()
	kv := r.byte()
	if n > uint64(len(r.b)-r.pos) {
		r.Fail(ErrShort)
	}
	for ; n > 0 && r.err == nil; n-- {
		r.skipElement(Type(kv >> 4))
		r.skipElement(Type(kv & 15))
	}
}

func (r *Reader) jump(n int) {
	if r.err == nil && n > len(r.b)-r.pos {
		r.err = ErrShort
	}
	if r.err == nil {
		r.pos += n
	}
}

func (r *Reader) enter() bool {
	if r.err == nil && r.depth >= maxDepth {
		r.err = fmt.Errorf("metadata is nested more than %d levels deep", maxDepth)
	}
	if r.err == nil {
		r.depth++
	}
	return r.err == nil
}

func (r *Reader) mismatch(t Type, want string) {
	r.Fail(fmt.Errorf("metadata has type %d, expected %s", t, want))
}
