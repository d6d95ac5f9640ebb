package arrowipc

import (
	"fmt"
	"math"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
)

func (r *fieldData) isNull(i int) bool {
	return r.valid != nil && !bitutil.BitIsSet(r.valid.Bytes(), i)
}

// check validates the buffers of a field. It must not be called for a field that uses views or
// run-end encoding.
func (r *fieldData) check() error {
	switch r.f.layout {
	case bits:
		if r.b[0].Len() < int(bitutil.BytesForBits(int64(r.n))) {
			return shortColumnError(r.f)
		}
	case fixed:
		if int64(r.b[0].Len()) < int64(r.n)*int64(r.f.width) {
			return shortColumnError(r.f)
		}
	case offsets32:
		return checkText[int32](r)
	case offsets64:
		return checkText[int64](r)
	}
	return nil
}

// offsetsOf returns the n+1 offsets of a field, after checking that they are nondecreasing and at
// most maxOffset.
func offsetsOf[T int32 | int64](r *fieldData, maxOffset int64) ([]T, error) {
	offs := recast.Slice[T](r.b[0].Bytes())
	if r.n == 0 {
		return []T{0}, nil
	}
	if len(offs) < r.n+1 {
		return nil, shortColumnError(r.f)
	}
	offs = offs[:r.n+1]
	last := T(0)
	for _, o := range offs {
		if o < last {
			return nil, fmt.Errorf("column %q has offsets that are not in ascending order", r.f.name)
		}
		last = o
	}
	if int64(last) > maxOffset {
		return nil, fmt.Errorf("column %q has offsets past the end of its values", r.f.name)
	}
	return offs, nil
}

func checkText[T int32 | int64](r *fieldData) error {
	data := r.b[1].Bytes()
	offs, err := offsetsOf[T](r, int64(len(data)))
	if err != nil || !r.f.text {
		return err
	}
	whole := data[offs[0]:offs[len(offs)-1]]
	if recast.IsASCII(whole) {
		return nil
	}
	for i := range r.n {
		if v := data[offs[i]:offs[i+1]]; !utf8.Valid(v) && !r.isNull(i) {
			return &valueError{row: i, msg: "text is not valid UTF-8"}
		}
	}
	return nil
}

// A valueError reports a value that is invalid for its column.
type valueError struct {
	row int
	msg string
}

func (e *valueError) Error() string { return e.msg }

// checkViews enforces the engine's invariants for Arrow string views. Each view must be within its
// buffer, its prefix must match its data, inline values must be zero-padded, and NULLs must be
// empty. A view that is out of bounds is an error. Views that violate only the other invariants are
// rewritten.
func (r *fieldData) checkViews(mem memory.Allocator) error {
	heads := recast.Slice[recast.View](r.b[0].Bytes())
	if len(heads) < r.n {
		return shortColumnError(r.f)
	}
	heads = heads[:r.n]
	var own *memory.Buffer
	clean := func(i int, v recast.View) {
		if own == nil {
			own = memory.NewResizableBuffer(mem)
			own.Resize(r.n * recast.ViewSize)
			copy(own.Bytes(), r.b[0].Bytes())
		}
		recast.Slice[recast.View](own.Bytes())[i] = v
	}
	var err error
	for i := range heads {
		v := &heads[i]
		if r.isNull(i) {
			if *v != (recast.View{}) {
				clean(i, recast.View{})
			}
			continue
		}
		var data []byte
		if data, err = r.viewData(v); err != nil {
			break
		}
		if w := recast.ViewOf(data, v.Buf, v.Off); w != *v {
			clean(i, w)
		}
		if r.f.text && !utf8.Valid(data) {
			err = &valueError{row: i, msg: "text is not valid UTF-8"}
			break
		}
	}
	if own != nil {
		r.b[0].Release()
		r.b[0] = own
	}
	return err
}

func (r *fieldData) viewData(v *recast.View) ([]byte, error) {
	if v.Size >= 0 && v.Size <= recast.InlineMax {
		return v.Inline()[:v.Size], nil
	}
	if v.Size < 0 || v.Buf < 0 || int(v.Buf) >= len(r.b)-1 || v.Off < 0 || int(v.Off)+int(v.Size) > r.b[v.Buf+1].Len() {
		return nil, fmt.Errorf("column %q refers to bytes outside its buffers", r.f.name)
	}
	return r.b[v.Buf+1].Bytes()[v.Off : v.Off+v.Size], nil
}

// code returns the dictionary index of row i, or -1 if it is out of range.
func (r *fieldData) code(i int) int {
	d := r.f.dict
	b := r.b[0].Bytes()[i*d.width:]
	var v int64
	switch {
	case d.width == 4:
		v = int64(int32(uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2])<<16 | uint32(b[3])<<24))
		if !d.signed {
			v &= math.MaxUint32
		}
	case d.width == 1 && d.signed:
		v = int64(int8(b[0]))
	case d.width == 1:
		v = int64(b[0])
	case d.width == 2 && d.signed:
		v = int64(recast.Slice[int16](b[:2])[0])
	case d.width == 2:
		v = int64(recast.Slice[uint16](b[:2])[0])
	default:
		v = recast.Slice[int64](b[:8])[0]
	}
	if v < 0 || v >= int64(r.dict.Len()) {
		return -1
	}
	return int(v)
}

func (r *fieldData) checkCodes() error {
	if int64(r.b[0].Len()) < int64(r.n)*int64(r.f.dict.width) {
		return shortColumnError(r.f)
	}
	for i := range r.n {
		if r.code(i) < 0 && !r.isNull(i) {
			return fmt.Errorf("column %q has a dictionary index that is out of range", r.f.name)
		}
	}
	return nil
}

// checkChildren verifies that the list elements referenced by a field all exist.
func (r *fieldData) checkChildren() (err error) {
	switch r.f.layout {
	case list32:
		_, err = offsetsOf[int32](r, int64(r.children[0].n))
	case list64:
		_, err = offsetsOf[int64](r, int64(r.children[0].n))
	case listView32:
		return checkListView[int32](r)
	case listView64:
		return checkListView[int64](r)
	case fixedList:
		if int64(r.n)*int64(r.f.width) > int64(r.children[0].n) {
			return shortColumnError(r.f)
		}
	}
	return err
}

func checkListView[T int32 | int64](r *fieldData) error {
	offs, sizes := recast.Slice[T](r.b[0].Bytes()), recast.Slice[T](r.b[1].Bytes())
	if len(offs) < r.n || len(sizes) < r.n {
		return shortColumnError(r.f)
	}
	n := int64(r.children[0].n)
	for i := range r.n {
		o, s := int64(offs[i]), int64(sizes[i])
		if !r.isNull(i) && (o < 0 || s < 0 || o > n || s > n-o) {
			return fmt.Errorf("column %q has offsets past the end of its values", r.f.name)
		}
	}
	return nil
}

// runEnd returns the end position of run i.
func (r *fieldData) runEnd(i int) int64 {
	b := r.children[0].b[0].Bytes()
	switch r.children[0].f.width {
	case 2:
		return int64(recast.Slice[int16](b)[i])
	case 4:
		return int64(recast.Slice[int32](b)[i])
	}
	return recast.Slice[int64](b)[i]
}

func (r *fieldData) checkRuns() error {
	ends, values := r.children[0], r.children[1]
	last := int64(0)
	for i := range ends.n {
		if end := r.runEnd(i); end <= last || ends.nulls > 0 {
			return fmt.Errorf("column %q has run ends that are not in ascending order", r.f.name)
		} else {
			last = end
		}
	}
	if last < int64(r.n) || values.n < ends.n {
		return shortColumnError(r.f)
	}
	return nil
}
