package messages

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"sync"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
)

// maxElements limits the length of a repeated field, since a decoded element takes more memory than
// its encoding.
const maxElements = 100_000

// Codec is a gRPC encoding.CodecV2 for pointers to this package's structs. It also accepts a
// mem.BufferSlice that holds an encoded message.
type Codec struct{}

// Name implements encoding.CodecV2.
func (Codec) Name() string { return "proto" }

// Marshal implements encoding.CodecV2.
func (Codec) Marshal(m any) (mem.BufferSlice, error) {
	if encoded, ok := m.(mem.BufferSlice); ok {
		return encoded, nil
	}
	return mem.BufferSlice{mem.SliceBuffer(Marshal(m))}, nil
}

// Unmarshal implements encoding.CodecV2.
func (Codec) Unmarshal(data mem.BufferSlice, m any) error {
	if sized, ok := m.(*Sized); ok {
		sized.Bytes, m = data.Len(), sized.Message
	}
	return Unmarshal(data.Materialize(), m)
}

// Sized wraps a message that is being received so that Codec can record its encoded size.
type Sized struct {
	Message any
	Bytes   int
}

// Marshal encodes the message that m points to.
func Marshal(m any) []byte { return appendMessage(nil, reflect.ValueOf(m).Elem()) }

// Unmarshal decodes b into the struct that m points to. The result aliases b. Unknown fields are
// ignored.
func Unmarshal(b []byte, m any) error {
	v := reflect.ValueOf(m).Elem()
	fields := fieldsOf(v.Type())
	for len(b) > 0 {
		number, typ, n := protowire.ConsumeTag(b)
		if n < 0 {
			return protowire.ParseError(n)
		}
		b = b[n:]
		if i, ok := fields.byNumber[number]; ok {
			var err error
			if n, err = decodeValue(b, typ, v.Field(i)); err != nil {
				return fmt.Errorf("field %s: %w", v.Type().Field(i).Name, err)
			}
		} else if n = protowire.ConsumeFieldValue(number, typ, b); n < 0 {
			return protowire.ParseError(n)
		}
		b = b[n:]
	}
	return nil
}

// fieldNumbers holds the protobuf field numbers from a struct's tags.
type fieldNumbers struct {
	numbers  []protowire.Number
	byNumber map[protowire.Number]int
}

var knownFields sync.Map // maps reflect.Type to *fieldNumbers

func fieldsOf(t reflect.Type) *fieldNumbers {
	if known, ok := knownFields.Load(t); ok {
		return known.(*fieldNumbers)
	}
	f := &fieldNumbers{byNumber: map[protowire.Number]int{}}
	for i := range t.NumField() {
		n, err := strconv.Atoi(t.Field(i).Tag.Get("pb"))
		if err != nil {
			panic(fmt.Sprintf("%s.%s has no field number", t, t.Field(i).Name))
		}
		f.numbers = append(f.numbers, protowire.Number(n))
		f.byNumber[protowire.Number(n)] = i
	}
	knownFields.Store(t, f)
	return f
}

func appendMessage(b []byte, v reflect.Value) []byte {
	for i, number := range fieldsOf(v.Type()).numbers {
		f := v.Field(i)
		switch {
		case f.IsZero(), f.Kind() == reflect.Slice && f.Len() == 0:
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() != reflect.Uint8:
			for j := range f.Len() {
				b = appendValue(b, number, f.Index(j))
			}
		default:
			b = appendValue(b, number, f)
		}
	}
	return b
}

func appendValue(b []byte, number protowire.Number, v reflect.Value) []byte {
	if v.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	switch v.Kind() {
	case reflect.Struct:
		return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), appendMessage(nil, v))
	case reflect.Slice:
		return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), v.Bytes())
	case reflect.String:
		return protowire.AppendString(protowire.AppendTag(b, number, protowire.BytesType), v.String())
	case reflect.Float64:
		return protowire.AppendFixed64(protowire.AppendTag(b, number, protowire.Fixed64Type),
			math.Float64bits(v.Float()))
	}
	if v.Type() == reflect.TypeFor[Fixed64]() {
		return protowire.AppendFixed64(protowire.AppendTag(b, number, protowire.Fixed64Type), uint64(v.Int()))
	}
	b = protowire.AppendTag(b, number, protowire.VarintType)
	switch {
	case v.Kind() == reflect.Bool:
		return protowire.AppendVarint(b, protowire.EncodeBool(v.Bool()))
	case v.CanInt():
		return protowire.AppendVarint(b, uint64(v.Int()))
	}
	return protowire.AppendVarint(b, v.Uint())
}

// Fixed64 is an integer that is always encoded in 8 bytes.
type Fixed64 int64

var errWrongType = errors.New("wrong wire type")

// decodeValue decodes the value at the start of b into v and returns the number of bytes consumed.
func decodeValue(b []byte, typ protowire.Type, v reflect.Value) (int, error) {
	switch {
	case v.Kind() == reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		return decodeValue(b, typ, v.Elem())
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		return decodeElements(b, typ, v)
	}
	switch typ {
	case protowire.VarintType:
		x, n := protowire.ConsumeVarint(b)
		switch {
		case n < 0:
			return 0, protowire.ParseError(n)
		case v.Kind() == reflect.Bool:
			v.SetBool(protowire.DecodeBool(x))
		case v.CanInt():
			v.SetInt(int64(x))
		case v.CanUint():
			v.SetUint(x)
		default:
			return 0, errWrongType
		}
		return n, nil
	case protowire.Fixed64Type:
		x, n := protowire.ConsumeFixed64(b)
		switch {
		case n < 0:
			return 0, protowire.ParseError(n)
		case v.Kind() == reflect.Float64:
			v.SetFloat(math.Float64frombits(x))
		case v.CanInt():
			v.SetInt(int64(x))
		default:
			return 0, errWrongType
		}
		return n, nil
	case protowire.BytesType:
		x, n := protowire.ConsumeBytes(b)
		switch {
		case n < 0:
			return 0, protowire.ParseError(n)
		case v.Kind() == reflect.Struct:
			return n, Unmarshal(x, v.Addr().Interface())
		case v.Kind() == reflect.String:
			v.SetString(string(x))
		case v.Kind() == reflect.Slice:
			v.SetBytes(x)
		default:
			return 0, errWrongType
		}
		return n, nil
	}
	return 0, errWrongType
}

// decodeElements appends one element, or a packed sequence of integers, to list.
func decodeElements(b []byte, typ protowire.Type, list reflect.Value) (int, error) {
	element := list.Type().Elem()
	whole := 0
	if typ == protowire.BytesType && element.Kind() == reflect.Uint32 {
		packed, n := protowire.ConsumeBytes(b)
		if n < 0 {
			return 0, protowire.ParseError(n)
		}
		b, typ, whole = packed, protowire.VarintType, n
	}
	for {
		if whole > 0 && len(b) == 0 {
			return whole, nil
		}
		if list.Len() == maxElements {
			return 0, fmt.Errorf("more than %d values", maxElements)
		}
		v := reflect.New(element).Elem()
		n, err := decodeValue(b, typ, v)
		if err != nil {
			return 0, err
		}
		list.Set(reflect.Append(list, v))
		if whole == 0 {
			return n, nil
		}
		b = b[n:]
	}
}
