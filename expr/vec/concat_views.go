package vec

import (
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// A viewConcatenator concatenates the view headers of several string arrays and shares their data
// buffers.
type viewConcatenator struct {
	heads *memory.Buffer
	views []view // the headers that remain to be written
	bufs  []*memory.Buffer
	at    map[*memory.Buffer]int32
}

func newViewConcatenator(mem memory.Allocator, n int) *viewConcatenator {
	h := unclearedBuffer(mem, n*sizeOf(view{}))
	return &viewConcatenator{heads: h, views: cast[view](h.Bytes()), at: map[*memory.Buffer]int32{}}
}

func (j *viewConcatenator) index(b *memory.Buffer) int32 {
	i, ok := j.at[b]
	if !ok {
		b.Retain()
		i = int32(len(j.bufs))
		j.bufs, j.at[b] = append(j.bufs, b), i
	}
	return i
}

func (j *viewConcatenator) add(a arrow.Array) error {
	n := a.Len()
	dst := j.views[:n]
	j.views = j.views[n:]
	if n == 0 {
		return nil
	}
	if d, ok := a.(*array.Dictionary); ok {
		vals, err := j.headers(d.Dictionary(), make([]view, d.Dictionary().Len()))
		if err != nil {
			return err
		}
		v := ValidityOf(d)
		for i, c := range Codes(d) {
			if v.Null(i) || uint(c) >= uint(len(vals)) {
				dst[i] = view{}
			} else {
				dst[i] = vals[c]
			}
		}
		return nil
	}
	_, err := j.headers(a, dst)
	return err
}

// headers writes the view headers of a non-dictionary array to dst.
func (j *viewConcatenator) headers(a arrow.Array, dst []view) ([]view, error) {
	v := ValidityOf(a)
	bufs := a.Data().Buffers()
	switch a.DataType().ID() {
	case arrow.NULL:
		clear(dst)
	case arrow.STRING_VIEW, arrow.BINARY_VIEW:
		src := Strings(a).views
		index := make([]int32, len(bufs)-2)
		for i, b := range bufs[2:] {
			if b != nil {
				index[i] = j.index(b)
			}
		}
		for i, h := range src {
			if v.Null(i) {
				h = view{}
			} else if h.size > inlineMax {
				h.buf = index[h.buf]
			}
			dst[i] = h
		}
	default:
		r := Strings(a)
		if len(r.data) > math.MaxInt32 {
			return nil, errors.New("cannot convert a string column of more than 2 GiB to views")
		}
		for i := range dst {
			dst[i] = view{}
			if v.Null(i) {
				continue
			}
			b := r.plain(i)
			dst[i].size = int32(len(b))
			if len(b) <= inlineMax {
				copy(dst[i].inline(), b)
				continue
			}
			copy(dst[i].prefix[:], b)
			dst[i].buf = j.index(bufs[2])
			if r.offs != nil {
				dst[i].off = r.offs[i]
			} else {
				dst[i].off = int32(r.offs8[i])
			}
		}
	}
	return dst, nil
}

func (j *viewConcatenator) take(valid *memory.Buffer) []*memory.Buffer {
	return append([]*memory.Buffer{valid, j.heads}, j.bufs...)
}

func (j *viewConcatenator) release() {
	j.heads.Release()
	for _, b := range j.bufs {
		b.Release()
	}
}

// Views converts a plain or dictionary-encoded string column to views that share its memory. Binary
// columns become BinaryView. Any other array is retained and returned unchanged.
func Views(mem memory.Allocator, a arrow.Array) (arrow.Array, error) {
	id := a.DataType().ID()
	if !IsText(a.DataType()) || id == arrow.STRING_VIEW || id == arrow.BINARY_VIEW {
		a.Retain()
		return a, nil
	}
	valid, nulls := copyValidity(mem, a)
	j := newViewConcatenator(mem, a.Len())
	if err := j.add(a); err != nil {
		j.release()
		if valid != nil {
			valid.Release()
		}
		return nil, err
	}
	return finish(viewType(a.DataType()), a.Len(), nulls, j.take(valid), nil), nil
}
