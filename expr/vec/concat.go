package vec

import (
	"errors"
	"fmt"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
)

// Concat concatenates one or more arrays of the same logical type. Strings may have different
// layouts. Dictionary columns that share their values stay encoded, and any other mix becomes views
// that share the buffers of the inputs.
func Concat(mem memory.Allocator, arrays []arrow.Array) (arrow.Array, error) {
	if len(arrays) == 0 {
		return nil, errors.New("no arrays to concatenate")
	}
	if err := RequestMemory(mem, 0); err != nil {
		return nil, err
	}
	if len(arrays) == 1 {
		arrays[0].Retain()
		return arrays[0], nil
	}
	n := 0
	for _, a := range arrays {
		n += a.Len()
	}
	if n > math.MaxInt32 {
		return nil, fmt.Errorf("%d rows do not fit in one column", n)
	}
	dt := arrays[0].DataType()
	for _, a := range arrays {
		if dt.ID() == arrow.NULL {
			dt = a.DataType()
		}
	}
	if IsText(dt) {
		return concatText(mem, arrays, n, dt)
	}
	for _, a := range arrays {
		if a.DataType().ID() != dt.ID() && a.DataType().ID() != arrow.NULL {
			return nil, fmt.Errorf("cannot concatenate columns of Arrow types %s and %s", a.DataType(), dt)
		}
	}
	switch dt.ID() {
	case arrow.NULL:
		return array.NewNull(n), nil
	case arrow.LIST:
		return concatList(mem, arrays, n)
	case arrow.STRUCT:
		return concatStruct(mem, arrays, n, dt.(*arrow.StructType))
	case arrow.BOOL:
		valid, nulls := concatValidity(mem, arrays, n)
		buf, at := newBitmap(mem, n, false), 0
		for _, a := range arrays {
			if a.Len() > 0 && a.DataType().ID() != arrow.NULL {
				d := a.Data()
				bitutil.CopyBitmap(d.Buffers()[1].Bytes(), d.Offset(), d.Len(), buf.Bytes(), at)
			}
			at += a.Len()
		}
		return finish(dt, n, nulls, []*memory.Buffer{valid, buf}, nil), nil
	}
	w := Width(dt)
	if w == 0 {
		return nil, fmt.Errorf("cannot concatenate columns of Arrow type %s", dt)
	}
	valid, nulls := concatValidity(mem, arrays, n)
	buf := memory.NewResizableBuffer(mem)
	buf.Resize(n * w)
	dst := buf.Bytes()
	for _, a := range arrays {
		size := a.Len() * w
		if d := a.Data(); a.DataType().ID() != arrow.NULL && size > 0 {
			copy(dst, d.Buffers()[1].Bytes()[d.Offset()*w:][:size])
		} else {
			clear(dst[:size])
		}
		dst = dst[size:]
	}
	return finish(dt, n, nulls, []*memory.Buffer{valid, buf}, nil), nil
}

// IsText reports whether dt is a string or binary layout that Strings can read.
func IsText(dt arrow.DataType) bool {
	switch dt.ID() {
	case arrow.STRING, arrow.BINARY, arrow.LARGE_STRING, arrow.LARGE_BINARY, arrow.STRING_VIEW, arrow.BINARY_VIEW:
		return true
	case arrow.DICTIONARY:
		return IsText(dt.(*arrow.DictionaryType).ValueType)
	}
	return false
}

// viewType returns the view layout that corresponds to dt: BinaryView for bytes and StringView for
// strings.
func viewType(dt arrow.DataType) arrow.DataType {
	switch dt.ID() {
	case arrow.BINARY, arrow.LARGE_BINARY, arrow.BINARY_VIEW:
		return arrow.BinaryTypes.BinaryView
	case arrow.DICTIONARY:
		return viewType(dt.(*arrow.DictionaryType).ValueType)
	}
	if types.IsJSON(dt) {
		return dt
	}
	return arrow.BinaryTypes.StringView
}

func concatValidity(mem memory.Allocator, arrays []arrow.Array, n int) (*memory.Buffer, int) {
	b, at := NewNulls(mem, n), 0
	for _, a := range arrays {
		if v := ValidityOf(a); !v.None() {
			for i := range a.Len() {
				if v.Null(i) {
					b.Set(at + i)
				}
			}
		}
		at += a.Len()
	}
	return b.take()
}

func concatText(mem memory.Allocator, arrays []arrow.Array, n int, dt arrow.DataType) (arrow.Array, error) {
	for _, a := range arrays {
		if !IsText(a.DataType()) && a.DataType().ID() != arrow.NULL {
			return nil, fmt.Errorf("cannot concatenate columns of Arrow types %s and %s", a.DataType(), dt)
		}
	}
	if d := sharedDictionary(arrays); d != nil {
		valid, nulls := concatValidity(mem, arrays, n)
		buf := memory.NewResizableBuffer(mem)
		buf.Resize(n * 4)
		dst := cast[int32](buf.Bytes())
		for _, a := range arrays {
			dst = dst[copy(dst, Codes(a.(*array.Dictionary))):]
		}
		return finishDict(d, n, nulls, valid, buf), nil
	}
	valid, nulls := concatValidity(mem, arrays, n)
	j := newViewConcatenator(mem, n)
	for _, a := range arrays {
		if err := j.add(a); err != nil {
			j.release()
			if valid != nil {
				valid.Release()
			}
			return nil, err
		}
	}
	return finish(viewType(dt), n, nulls, j.take(valid), nil), nil
}

// sharedDictionary returns the dictionary values that all arrays share, or nil if they do not share
// a dictionary.
func sharedDictionary(arrays []arrow.Array) arrow.Array {
	var dict arrow.Array
	for _, a := range arrays {
		d, ok := a.(*array.Dictionary)
		if !ok {
			return nil
		}
		if dict == nil {
			dict = d.Dictionary()
		} else if !SameValues(dict, d.Dictionary()) {
			return nil
		}
	}
	return dict
}

// SameValues reports whether a and b use the same memory, in which case equal dictionary codes
// refer to equal values. A false result does not imply that the values differ.
func SameValues(a, b arrow.Array) bool {
	x, y := a.Data(), b.Data()
	if x == y {
		return true
	}
	if x.Len() != y.Len() || x.Offset() != y.Offset() || len(x.Buffers()) != len(y.Buffers()) || x.Len() == 0 {
		return false
	}
	for i, b := range x.Buffers() {
		if b != y.Buffers()[i] {
			return false
		}
	}
	return true
}

func concatList(mem memory.Allocator, arrays []arrow.Array, n int) (arrow.Array, error) {
	offs := make([]int32, 1, n+1)
	var parts []arrow.Array
	defer func() { ReleaseAll(parts) }()
	for _, a := range arrays {
		l, ok := a.(*array.List)
		if !ok { // an array of type NULL
			for range a.Len() {
				offs = append(offs, offs[len(offs)-1])
			}
			continue
		}
		if l.Len() == 0 {
			continue
		}
		first, _ := l.ValueOffsets(0)
		_, last := l.ValueOffsets(l.Len() - 1)
		shift := int64(offs[len(offs)-1]) - first
		if shift+last > math.MaxInt32 {
			return nil, fmt.Errorf("lists with more than %d elements in total do not fit in one column", math.MaxInt32)
		}
		for i := range l.Len() {
			_, to := l.ValueOffsets(i)
			offs = append(offs, int32(to+shift))
		}
		parts = append(parts, array.NewSlice(l.ListValues(), first, last))
	}
	if len(parts) == 0 { // all lists are empty or NULL, so any of them supplies the element type
		for _, a := range arrays {
			if l, ok := a.(*array.List); ok {
				parts = append(parts, array.NewSlice(l.ListValues(), 0, 0))
				break
			}
		}
	}
	elems, err := Concat(mem, parts)
	if err != nil {
		return nil, err
	}
	defer elems.Release()
	valid, num := concatValidity(mem, arrays, n)
	return NewList(mem, elems, offs, &Nulls{mem: mem, n: n, buf: valid, num: num}), nil
}

func concatStruct(mem memory.Allocator, arrays []arrow.Array, n int, dt *arrow.StructType) (arrow.Array, error) {
	fields := make([]arrow.Array, 0, dt.NumFields())
	defer func() { ReleaseAll(fields) }()
	parts := make([]arrow.Array, len(arrays))
	for i := range dt.NumFields() {
		for j, a := range arrays {
			s, ok := a.(*array.Struct)
			switch {
			case !ok:
				parts[j] = array.NewNull(a.Len())
			case s.NumField() != dt.NumFields():
				return nil, fmt.Errorf("cannot concatenate columns of Arrow types %s and %s", a.DataType(), dt)
			default:
				parts[j] = s.Field(i)
				parts[j].Retain()
			}
		}
		f, err := Concat(mem, parts)
		ReleaseAll(parts)
		if err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}
	valid, num := concatValidity(mem, arrays, n)
	return NewStruct(structOf(dt, fields), n, fields, &Nulls{mem: mem, n: n, buf: valid, num: num}), nil
}
