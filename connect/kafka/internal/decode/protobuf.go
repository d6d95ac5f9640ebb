package decode

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/bufbuild/protocompile"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

func parseProtobuf(s *registeredSchema) (protoreflect.FileDescriptor, error) {
	const root = "registered schema"
	files := map[string]string{root: s.Schema.Schema}
	for _, other := range s.references {
		files[other.name] = other.text
	}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(
		&protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)})}
	// no cancellation is needed, because all input is in memory
	compiled, err := compiler.Compile(context.Background(), root)
	if err != nil {
		return nil, err
	}
	return compiled[0], nil
}

type protobufCodec struct {
	file  protoreflect.FileDescriptor
	names fieldNames
}

// fieldNames maps each field that was renamed in the latest schema to its new name. Protobuf
// identifies a field by its number, not by its name.
type fieldNames map[protoreflect.FieldDescriptor]string

// newFieldNames finds renamed fields by comparing the message types that have the same name in both
// schemas. The latest schema may be nil.
func newFieldNames(written, latest protoreflect.FileDescriptor) fieldNames {
	names := fieldNames{}
	var compare func(written, latest protoreflect.MessageDescriptors)
	compare = func(written, latest protoreflect.MessageDescriptors) {
		for i := range written.Len() {
			old, now := written.Get(i), latest.ByName(written.Get(i).Name())
			if now == nil {
				continue
			}
			for k := range old.Fields().Len() {
				f := old.Fields().Get(k)
				if same := now.Fields().ByNumber(f.Number()); same != nil && same.Name() != f.Name() {
					names[f] = string(same.Name())
				}
			}
			compare(old.Messages(), now.Messages())
		}
	}
	if latest != nil {
		compare(written.Messages(), latest.Messages())
	}
	return names
}

// maxNesting limits the nesting depth of messages and of message types.
const maxNesting = 100

// cutMessageType parses the message indexes at the start of a payload and returns the message type
// that they select.
func (c protobufCodec) cutMessageType(payload []byte) (m protoreflect.MessageDescriptor, rest []byte, _ error) {
	indexes, rest, err := new(sr.ConfluentHeader).DecodeIndex(payload, maxNesting)
	if err != nil || len(indexes) == 0 {
		return nil, nil, invalidf("invalid Protobuf message: the schema ID is not followed by message indexes")
	}
	messages := c.file.Messages()
	for _, i := range indexes {
		if i < 0 || i >= messages.Len() {
			return nil, nil, invalidf("invalid Protobuf message: its schema has no message type %v", indexes)
		}
		m = messages.Get(i)
		messages = m.Messages()
	}
	return m, rest, nil
}

func (c protobufCodec) columnType(payload []byte) types.Type {
	if payload == nil {
		payload = []byte{0}
	}
	m, _, err := c.cutMessageType(payload)
	if err != nil {
		return types.NULL
	}
	return (&typeBuilder{}).structType(m)
}

func (c protobufCodec) appendJSON(dst, payload []byte) ([]byte, error) {
	descriptor, payload, err := c.cutMessageType(payload)
	if err != nil {
		return dst, err
	}
	m := dynamicpb.NewMessage(descriptor)
	if err := (proto.UnmarshalOptions{RecursionLimit: maxNesting}).Unmarshal(payload, m); err != nil {
		return dst, invalidf("invalid Protobuf message: %.200v", err)
	}
	start := len(dst)
	if dst = c.names.appendFields(dst, m); !utf8.Valid(dst[start:]) {
		return dst, invalidf("invalid Protobuf message: a string is not valid UTF-8")
	}
	return dst, nil
}

// A typeBuilder converts message types to column types.
type typeBuilder struct {
	enclosing []protoreflect.FullName
	fields    int // field count; limited because a small schema can expand to exponentially many fields
}

const maxNestedFields = 10_000

func (b *typeBuilder) structType(m protoreflect.MessageDescriptor) types.Type {
	if m.Fields().Len() == 0 || slices.Contains(b.enclosing, m.FullName()) || b.fields > maxNestedFields ||
		len(b.enclosing) > maxNesting/4 {
		return types.JSON
	}
	b.enclosing, b.fields = append(b.enclosing, m.FullName()), b.fields+m.Fields().Len()
	fields := make([]types.Field, m.Fields().Len())
	for i := range fields {
		f := m.Fields().Get(i)
		fields[i] = types.Field{Name: string(f.Name()), Type: types.JSON}
		if f.IsList() {
			fields[i].Type = types.ListOf(b.valueType(f))
		} else if !f.IsMap() {
			fields[i].Type = b.valueType(f)
		}
	}
	b.enclosing = b.enclosing[:len(b.enclosing)-1]
	return types.StructOf(fields...)
}

const timestampMessage = "google.protobuf.Timestamp"

// isWrapper reports whether a message type is a wrapper that serves only to make a scalar optional.
func isWrapper(m protoreflect.MessageDescriptor) bool {
	return m.ParentFile().Path() == "google/protobuf/wrappers.proto" && m.Fields().Len() == 1
}

func isTimestamp(m protoreflect.MessageDescriptor) bool {
	f := m.Fields()
	return m.FullName() == timestampMessage && f.Len() == 2 && f.Get(0).Kind() == protoreflect.Int64Kind &&
		f.Get(1).Kind() == protoreflect.Int32Kind && !f.Get(0).IsList() && !f.Get(1).IsList()
}

func (b *typeBuilder) valueType(f protoreflect.FieldDescriptor) types.Type {
	switch m := f.Message(); {
	case m != nil && isTimestamp(m):
		return types.TIMESTAMP
	case m != nil && isWrapper(m) && m.Fields().Get(0).Message() == nil:
		return b.valueType(m.Fields().Get(0))
	case m != nil:
		return b.structType(m)
	}
	switch f.Kind() {
	case protoreflect.BoolKind:
		return types.BOOL
	case protoreflect.StringKind, protoreflect.EnumKind:
		return types.STRING
	case protoreflect.BytesKind:
		return types.BYTES
	case protoreflect.FloatKind:
		return types.FLOAT32
	case protoreflect.DoubleKind:
		return types.FLOAT
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return types.DecimalOf(20, 0)
	}
	return types.INT
}

// appendFields appends a message as a JSON object. An unset field is omitted if the schema tracks
// its presence and gives it no default. Any other unset field is written with its default value.
func (n fieldNames) appendFields(dst []byte, m protoreflect.Message) []byte {
	dst = append(dst, '{')
	for i, fields := 0, m.Descriptor().Fields(); i < fields.Len(); i++ {
		if f := fields.Get(i); !f.HasPresence() || m.Has(f) || f.HasDefault() && f.ContainingOneof() == nil {
			dst = n.appendField(appendName(dst, cmp.Or(n[f], string(f.Name()))), f, m.Get(f))
		}
	}
	return append(dst, '}')
}

func (n fieldNames) appendField(dst []byte, f protoreflect.FieldDescriptor, v protoreflect.Value) []byte {
	switch {
	case f.IsList():
		dst = append(dst, '[')
		for i, list := 0, v.List(); i < list.Len(); i++ {
			dst = n.appendProtobufValue(appendComma(dst), f, list.Get(i))
		}
		return append(dst, ']')
	case f.IsMap():
		var keys []protoreflect.MapKey
		for key := range v.Map().Range {
			keys = append(keys, key)
		}
		slices.SortFunc(keys, func(a, b protoreflect.MapKey) int { return cmp.Compare(a.String(), b.String()) })
		dst = append(dst, '{')
		for _, key := range keys {
			dst = n.appendProtobufValue(appendName(dst, key.String()), f.MapValue(), v.Map().Get(key))
		}
		return append(dst, '}')
	}
	return n.appendProtobufValue(dst, f, v)
}

func (n fieldNames) appendProtobufValue(dst []byte, f protoreflect.FieldDescriptor, value protoreflect.Value) []byte {
	switch v := value.Interface().(type) {
	case protoreflect.Message:
		switch fields := v.Descriptor().Fields(); {
		case isTimestamp(v.Descriptor()):
			at := time.Unix(v.Get(fields.Get(0)).Int(), v.Get(fields.Get(1)).Int())
			return appendQuoted(dst, text.AppendTimestamp, arrow.Timestamp(at.UnixMicro()))
		case isWrapper(v.Descriptor()) && fields.Get(0).Message() == nil:
			return n.appendField(dst, fields.Get(0), v.Get(fields.Get(0)))
		}
		return n.appendFields(dst, v)
	case protoreflect.EnumNumber:
		if known := f.Enum().Values().ByNumber(v); known != nil {
			return text.AppendJSONString(dst, string(known.Name()))
		}
		return fmt.Appendf(dst, `"%d"`, v)
	case uint32, uint64:
		return strconv.AppendUint(dst, value.Uint(), 10)
	default:
		return appendAny(dst, v)
	}
}
