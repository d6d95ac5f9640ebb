package functions

import (
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// CheckCast returns an error if there is no conversion between the types.
func CheckCast(from, to types.Type) error {
	switch {
	case from.Equal(to), from.Kind == types.Null:
		return nil
	case from.Kind == types.List && to.Kind == types.List:
		return CheckCast(*from.Elem, *to.Elem)
	case from.Kind == types.Struct && to.Kind == types.Struct:
		at, ok := types.FieldSources(from, to)
		if !ok {
			return fmt.Errorf("cannot cast %s to %s", from, to)
		}
		for i, f := range to.Fields {
			if at[i] >= 0 {
				if err := CheckCast(from.Fields[at[i]].Type, f.Type); err != nil {
					return err
				}
			}
		}
		return nil
	case castKernel(from, to, false) != nil:
		return nil
	}
	return fmt.Errorf("cannot cast %s to %s", from, to)
}

// CastCanFail reports whether the conversion fails for some values.
func CastCanFail(from, to types.Type) bool {
	switch {
	case from.Equal(to), from.Kind == types.Null, to.IsPlainString(), to.Kind == types.Json:
		return false
	case from.Kind == types.List && to.Kind == types.List:
		return CastCanFail(*from.Elem, *to.Elem)
	case from.Kind == types.Struct && to.Kind == types.Struct:
		at, _ := types.FieldSources(from, to)
		for i, f := range to.Fields {
			if at[i] >= 0 && CastCanFail(from.Fields[at[i]].Type, f.Type) {
				return true
			}
		}
		return false
	case from.Kind == types.Bool:
		return to.Kind == types.Decimal && to.Precision == to.Scale
	case from.IsNumeric() && to.Kind == types.Bool, from.IsTemporal() && to.IsTemporal():
		return false
	case from.IsInt() && to.IsInt():
		return from.Kind > to.Kind
	case from.IsInt() && to.IsFloat(), from.Kind == types.Decimal && to.Kind == types.Float64:
		return false
	case from.Kind == types.Float32 && to.Kind == types.Float64:
		return false
	case from.IsInt() && to.Kind == types.Decimal:
		return types.AsDecimal(from).Precision > to.Precision-to.Scale
	case from.Kind == types.Decimal && to.Kind == types.Decimal:
		narrower := 0
		if to.Scale < from.Scale {
			narrower = 1 // rounding up may need an extra digit
		}
		return from.Precision-from.Scale+narrower > to.Precision-to.Scale
	}
	return true
}

// Cast converts a column in any layout from one type to another, using the given time zone (""
// means UTC). A value that cannot be converted causes a *RowError, or becomes NULL if the try flag
// is set.
func Cast(mem memory.Allocator, a arrow.Array, from, to types.Type, try bool, zone string) (arrow.Array, error) {
	switch {
	case from.Equal(to), from.Kind == types.String && to.IsPlainString():
		a.Retain()
		return a, nil
	case a.DataType().ID() == arrow.NULL:
		return vec.FromLiteral(mem, nil, to, a.Len())
	case from.Kind == types.List && to.Kind == types.List:
		return castList(mem, a, from, to, try, zone)
	case from.Kind == types.Struct && to.Kind == types.Struct:
		return castStruct(mem, a, from, to, try, zone)
	}
	run := castKernel(from, to, try)
	if run == nil {
		return nil, fmt.Errorf("cannot cast %s to %s", from, to)
	}
	c := &kernelCall{mem: mem, n: a.Len(), args: []Vector{{Arr: a, zone: zone}}, t: to, memo: &Memo{}}
	if d, ok := a.(*array.Dictionary); ok && d.Dictionary().Len() <= a.Len() && !to.IsNested() {
		out, err := castDictionary(c, d, castKernel(from, to, true), try)
		if out != nil || err != nil {
			return out, err
		}
	}
	return run(c)
}

// castDictionary converts each dictionary value once. If a row cannot be converted, it returns nil,
// nil so that the row-by-row path reports the error.
func castDictionary(c *kernelCall, d *array.Dictionary, run kernel, try bool) (arrow.Array, error) {
	vals, err := run(&kernelCall{
		mem: c.mem, n: d.Dictionary().Len(), args: []Vector{{Arr: d.Dictionary(), zone: c.args[0].zone}},
		t: c.t, memo: c.memo,
	})
	if err != nil {
		return nil, err
	}
	defer vals.Release()
	bad, valid := vec.ValidityOf(vals), vec.ValidityOf(d)
	idx := make([]int32, d.Len())
	for i, code := range vec.Codes(d) {
		switch {
		case valid.Null(i):
			idx[i] = -1
		case !try && bad.Null(int(code)):
			return nil, nil
		default:
			idx[i] = code
		}
	}
	return vec.Take(c.mem, vals, idx)
}

func castList(mem memory.Allocator, a arrow.Array, from, to types.Type, try bool, zone string) (arrow.Array, error) {
	l := a.(*array.List)
	part, offs := vec.Elements(l)
	defer part.Release()
	if err := vec.RequestMemory(mem, int64(part.Len())*int64(vec.ElementBytes(to.Elem.Arrow()))); err != nil {
		return nil, err
	}
	elems, err := Cast(mem, part, *from.Elem, *to.Elem, try, zone)
	if err != nil {
		var r *RowError
		if errors.As(err, &r) {
			row, _ := slices.BinarySearch(offs, int32(r.Row)+1) // find the first list that ends after the element
			err = &RowError{Row: row - 1, Err: r.Err}
		}
		return nil, err
	}
	defer elems.Release()
	return vec.WithElements(mem, l, elems, offs), nil
}

func castStruct(mem memory.Allocator, a arrow.Array, from, to types.Type, try bool, zone string) (arrow.Array, error) {
	s := a.(*array.Struct)
	fields, names := make([]arrow.Array, 0, len(to.Fields)), make([]string, 0, len(to.Fields))
	defer func() { vec.ReleaseAll(fields) }()
	at, _ := types.FieldSources(from, to)
	for i, f := range to.Fields {
		x, err := castField(mem, s, at[i], from, f.Type, try, zone)
		if err != nil {
			return nil, err
		}
		fields, names = append(fields, x), append(names, f.Name)
	}
	return vec.WithFields(mem, s, fields, names), nil
}

// castField converts field k of a struct, or returns NULLs if k is -1. Field values in rows where
// the struct is NULL are ignored.
func castField(
	mem memory.Allocator, s *array.Struct, k int, of, to types.Type, try bool, zone string,
) (arrow.Array, error) {
	if k < 0 {
		return vec.FromLiteral(mem, nil, to, s.Len())
	}
	from := of.Fields[k].Type
	valid := vec.ValidityOf(s)
	if valid.None() || from.Equal(to) {
		return Cast(mem, s.Field(k), from, to, try, zone)
	}
	idx := vec.RowIndexes(s.Len())
	for i := range idx {
		if valid.Null(i) {
			idx[i] = -1
		}
	}
	f, err := vec.Take(mem, s.Field(k), idx)
	if err != nil {
		return nil, err
	}
	defer f.Release()
	return Cast(mem, f, from, to, try, zone)
}

// conversionKernel builds a cast kernel from f. If the try flag is set, errors become NULL.
func conversionKernel[A, R any](a argumentReader[A], r resultWriter[R], try bool, f func(A) (R, error)) kernel {
	if try {
		g := f
		f = func(x A) (R, error) {
			v, err := g(x)
			if err != nil {
				err = errNull
			}
			return v, err
		}
	}
	return tryUnaryKernel(a, r, f)
}

// castKernel returns the kernel that casts a non-nested type to another type, or nil if there is no
// such cast.
func castKernel(from, to types.Type, try bool) kernel {
	switch to.Kind {
	case types.String:
		if to.Domain != types.NoDomain {
			return domainKernel(from, to, try)
		}
		return printKernel(from)
	case types.Json:
		return writeJSON
	}
	switch from.Kind {
	case types.Json:
		if run := jsonCastKernel(to, try); run != nil {
			return run
		}
		return nestedJSONKernel(to, try)
	case types.Bool:
		return fromIntKernel(from, to, try, boolAsInt)
	case types.Int8, types.Int16, types.Int32, types.Int64:
		return fromIntKernel(from, to, try, IntReader)
	case types.Float32, types.Float64:
		return fromFloatKernel(from, to, try)
	case types.Decimal:
		return fromDecimalKernel(from, to, try)
	case types.String:
		if to.IsNested() {
			return nestedTextKernel(to, try)
		}
		return parseKernel(to, try)
	case types.Date:
		if to.HasClock() {
			return toTimestamps(dateIn, dateToTimestamp)
		}
	case types.Timestamp, types.Datetime:
		if to.Kind == types.Date {
			return unaryKernel(wallIn, dateOut, timestampToDate)
		}
		if to.HasClock() {
			return convertDatetime
		}
	}
	return nil
}

// HintError is an error with advice on how to fix it.
type HintError struct {
	Kind      errkind.Kind
	Msg, Hint string
}

// Error returns the message and the hint.
func (e *HintError) Error() string { return e.Msg + "; " + e.Hint }

// ErrorKind implements errkind.Classified.
func (e *HintError) ErrorKind() errkind.Kind { return e.Kind }
