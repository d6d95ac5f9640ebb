package pgwire

import (
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/decimal128"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// numericArray returns a list of decimals with a type that holds every element exactly. If there is
// no such type, it returns a list of FLOAT, as readNumber does for a single value.
func numericArray(elements []*expr.Literal) (*expr.Literal, error) {
	whole, scale, isExact := 1, 0, true
	for _, e := range elements {
		if e != nil {
			isExact = isExact && e.T.Kind == types.Decimal
			whole, scale = max(whole, e.T.Precision-e.T.Scale), max(scale, e.T.Scale)
		}
	}
	elem := types.FLOAT
	if isExact && whole+scale <= types.MaxPrecision {
		elem = types.DecimalOf(whole+scale, scale)
	}
	list := make([]any, len(elements))
	for i, e := range elements {
		if e == nil {
			continue
		}
		x, isDecimal := e.Value.(decimal128.Num)
		switch {
		case !isDecimal:
			list[i] = e.Value
		case elem.Kind == types.Decimal:
			list[i] = x.IncreaseScaleBy(int32(scale - e.T.Scale))
		default: // ToFloat64 does not always return the nearest FLOAT
			f, err := strconv.ParseFloat(x.BigInt().String()+"e-"+strconv.Itoa(e.T.Scale), 64)
			if err != nil {
				return nil, err
			}
			list[i] = f
		}
	}
	return &expr.Literal{Value: list, T: types.ListOf(elem)}, nil
}

// anyNumeric is the element type of numeric[] until the values determine its precision and scale.
var anyNumeric = types.Type{Kind: types.Decimal}

// arrayOfElements returns a list with the given elements, in which nil is NULL.
func arrayOfElements(elements []*expr.Literal, elem types.Type) (*expr.Literal, error) {
	if elem.Equal(anyNumeric) {
		return numericArray(elements)
	}
	list := make([]any, len(elements))
	for i, e := range elements {
		if e != nil {
			list[i] = e.Value
		}
	}
	return &expr.Literal{Value: list, T: types.ListOf(elem)}, nil
}

// elementOf returns the element type of an array type.
func elementOf(oid uint32) (types.Type, bool) {
	if _, ok := valueType(oid); ok {
		return types.Type{}, false
	}
	for _, a := range arrays {
		if a.array != oid {
			continue
		}
		if t, ok := valueType(a.element); ok {
			return t, true
		}
		if a.element == oidNumeric {
			return anyNumeric, true
		}
		return types.STRING, true
	}
	return types.Type{}, false
}

// readArray parses a one-dimensional array, such as {1,NULL,"a b"}.
func readArray(s string, elem types.Type) (*expr.Literal, error) {
	release, err := expr.HoldForList(strings.Count(s, ",")+1, types.ListOf(elem))
	if err != nil {
		return nil, err
	}
	defer release()
	elements, ok := text.ParseArray(s)
	if !ok {
		return nil, newError(invalidTextRepresents, "write arrays as {1,2}; only one dimension is supported",
			"malformed array literal: %q", s)
	}
	list := make([]*expr.Literal, len(elements))
	for i, element := range elements {
		if element == nil {
			continue
		}
		if list[i], err = readText(*element, elem); err != nil {
			return nil, err
		}
	}
	return arrayOfElements(list, elem)
}

func readBinaryArray(data []byte, elem types.Type) (*expr.Literal, error) {
	if len(data) < 12 {
		return nil, errWrongBinary
	}
	dimensions, oid := network.Uint32(data), network.Uint32(data[8:])
	if dimensions == 0 {
		return arrayOfElements(nil, elem)
	}
	if dimensions != 1 || len(data) < 20 {
		return nil, errWrongBinary
	}
	n := int(network.Uint32(data[12:]))
	data = data[20:]
	if n > len(data)/4 {
		return nil, errWrongBinary
	}
	release, err := expr.HoldForList(n, types.ListOf(elem))
	if err != nil {
		return nil, err
	}
	defer release()
	list := make([]*expr.Literal, n)
	for i := range list {
		if len(data) < 4 {
			return nil, errWrongBinary
		}
		size := int(int32(network.Uint32(data)))
		data = data[4:]
		if size < 0 {
			continue
		}
		if size > len(data) {
			return nil, errWrongBinary
		}
		v, err := readBinary(oid, data[:size])
		if err != nil {
			return nil, err
		}
		list[i], data = v, data[size:]
	}
	return arrayOfElements(list, elem)
}
