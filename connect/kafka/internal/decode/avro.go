package decode

import (
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/twmb/avro"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

func parseAvro(s *registeredSchema) (*avro.Schema, error) {
	var names avro.SchemaCache
	for _, other := range s.references {
		if _, err := names.Parse(other.text); err != nil {
			return nil, fmt.Errorf("%s: %w", other.name, err)
		}
	}
	return names.Parse(s.Schema.Schema)
}

type avroCodec struct {
	schema *avro.Schema
	root   avroNode
}

// newAvroCodec returns a codec for messages that were written with the given schema. The latest
// schema may be nil. If it has fields that the messages lack, they are filled in from its aliases
// and defaults. Unlike full Avro schema resolution, this keeps the fields that the latest schema
// has dropped.
func newAvroCodec(written, latest *avro.Schema, declared types.Schema) *avroCodec {
	var reader *avro.SchemaNode
	if latest != nil && latest != written {
		reader = latest.Root().ExpandReferences()
		for i, f := range reader.Fields {
			// if the query declares the column, its declared type determines the rounding
			if _, isDeclared, _ := declared.Index(f.Name); isDeclared {
				withoutNull(&reader.Fields[i].Type).Scale = maxScale
			}
		}
	}
	return &avroCodec{written, newAvroNode(written.Root().ExpandReferences(), reader)}
}

func (c *avroCodec) columnType([]byte) types.Type { return c.root.column }

func (c *avroCodec) appendJSON(dst, payload []byte) ([]byte, error) {
	var value any
	rest, err := c.schema.Decode(payload, &value)
	if err != nil {
		return dst, invalidf("invalid Avro message: %.200v", err)
	}
	if len(rest) > 0 {
		return dst, invalidf("invalid Avro message: %d unexpected bytes after the value", len(rest))
	}
	start := len(dst)
	if dst = c.root.appendValue(dst, value); !utf8.Valid(dst[start:]) {
		return dst, invalidf("invalid Avro message: a string is not valid UTF-8")
	}
	return dst, nil
}

// An avroNode converts the decoded values of one Avro type.
type avroNode struct {
	column types.Type
	// format appends a value. It is not called for null. If the field is nil, appendAny handles the
	// values.
	format func(dst []byte, value any) []byte
}

func (n avroNode) appendValue(dst []byte, value any) []byte {
	if value == nil || n.format == nil {
		return appendAny(dst, value)
	}
	return n.format(dst, value)
}

// withoutNull returns the non-null branch of an optional type.
func withoutNull(n *avro.SchemaNode) *avro.SchemaNode {
	if n == nil || n.Branches == nil {
		return n
	}
	rest := slices.DeleteFunc(slices.Clone(n.Branches), func(b avro.SchemaNode) bool { return b.Type == "null" })
	if len(rest) == 1 {
		return &n.Branches[slices.IndexFunc(n.Branches, func(b avro.SchemaNode) bool { return b.Type != "null" })]
	}
	return n
}

// newAvroNode returns the node for a type. The argument named latest is the corresponding type in
// the latest schema, or nil. Maps, unions and recursive types become JSON.
func newAvroNode(n, latest *avro.SchemaNode) avroNode {
	n, latest = withoutNull(n), withoutNull(latest)
	if node, ok := logicalAvroNode(n, latest); ok {
		return node
	}
	switch {
	case n.Type == "record" && len(n.Fields) > 0:
		return newAvroRecord(n, latest)
	case n.Type == "array" && n.Items != nil:
		if latest != nil {
			latest = latest.Items
		}
		item := newAvroNode(n.Items, latest)
		return avroNode{types.ListOf(item.column), func(dst []byte, value any) []byte {
			items, _ := value.([]any)
			dst = append(dst, '[')
			for _, v := range items {
				dst = item.appendValue(appendComma(dst), v)
			}
			return append(dst, ']')
		}}
	}
	return avroNode{column: primitiveType(n.Type)}
}

// formatAs returns a format function for values of type T. Other values, such as the defaults of
// logical types, are passed to appendAny.
func formatAs[T any](format func([]byte, T) []byte) func([]byte, any) []byte {
	return func(dst []byte, value any) []byte {
		if v, ok := value.(T); ok {
			return format(dst, v)
		}
		return appendAny(dst, value)
	}
}

// logicalAvroNode returns the node for a logical type of Avro or of Kafka Connect.
func logicalAvroNode(n, latest *avro.SchemaNode) (_ avroNode, ok bool) {
	name, _ := n.Props["connect.name"].(string)
	temporal, isTemporal := findTemporalType(name)
	logical := ""
	if n.OkLogicalType() {
		logical = n.LogicalType
	}
	switch {
	case logical == "date":
		return avroNode{types.DATE, formatAs(func(dst []byte, t time.Time) []byte {
			return appendQuoted(dst, text.AppendDate, arrow.Date32(t.Unix()/int64(day/time.Second)))
		})}, true
	case strings.HasPrefix(logical, "local-timestamp-"):
		return avroNode{types.DATETIME, formatAs(func(dst []byte, t time.Time) []byte {
			return appendQuoted(dst, text.AppendDatetime, arrow.Timestamp(t.UnixMicro()))
		})}, true
	case strings.HasPrefix(logical, "timestamp-"), name == zonedTimestampName:
		return avroNode{column: types.TIMESTAMP}, true
	case strings.HasPrefix(logical, "time-"), logical == "duration":
		return avroNode{column: types.INTERVAL}, true
	case logical == "uuid", logical == "big-decimal":
		return avroNode{column: types.STRING}, true
	case logical == "decimal":
		return avroNode{decimalType(n.Precision, n.Scale), formatAs(func(dst []byte, r *big.Rat) []byte {
			if digits, _ := r.FloatPrec(); latest != nil && latest.LogicalType == logical && digits > latest.Scale {
				// write a string that is invalid for a DECIMAL column
				return fmt.Appendf(dst, `"%s would be rounded"`, r.FloatString(digits))
			}
			return append(dst, r.FloatString(n.Scale)...)
		})}, true
	case isTemporal && n.Type == "int":
		return avroNode{temporal.column, formatAs(func(dst []byte, n int32) []byte {
			return temporal.appendValue(dst, int64(n))
		})}, true
	case isTemporal:
		return avroNode{temporal.column, formatAs(temporal.appendValue)}, true
	case name == variableDecimalName:
		return avroNode{types.STRING, formatAs(func(dst []byte, fields map[string]any) []byte {
			unscaled, _ := fields["value"].([]byte)
			scale, _ := fields["scale"].(int32)
			return appendDecimal(dst, unscaled, int(scale))
		})}, true
	}
	return avroNode{}, false
}

// An avroField is a member of the JSON object for a record.
type avroField struct {
	avroNode
	name, source string // source is the field's name in the written schema, or "" if a default is used
	byDefault    any
}

func newAvroRecord(n, latest *avro.SchemaNode) avroNode {
	var fields []avroField
	var columns types.Schema
	var later []avro.SchemaField
	if latest != nil {
		later = latest.Fields
	}
	for _, f := range n.Fields {
		var same *avro.SchemaNode
		name := f.Name
		for i, other := range later {
			isWritten := slices.ContainsFunc(n.Fields, func(g avro.SchemaField) bool { return g.Name == other.Name })
			if other.Name == f.Name || !isWritten && (slices.Contains(other.Aliases, f.Name) ||
				slices.Contains(f.Aliases, other.Name)) {
				name, same = other.Name, &later[i].Type
			}
		}
		node := newAvroNode(&f.Type, same)
		fields = append(fields, avroField{avroNode: node, name: name, source: f.Name})
		columns = append(columns, types.Field{Name: name, Type: node.column})
	}
	for _, f := range later {
		if f.HasDefault && !slices.Contains(columns.Names(), f.Name) {
			fields = append(fields, avroField{
				avroNode: newAvroNode(&f.Type, nil), name: f.Name, byDefault: defaultOf(f),
			})
		}
	}
	return avroNode{types.StructOf(columns...), formatAs(func(dst []byte, values map[string]any) []byte {
		dst = append(dst, '{')
		for _, f := range fields {
			value := f.byDefault
			if f.source != "" {
				value = values[f.source]
			}
			dst = f.appendValue(appendName(dst, f.name), value)
		}
		return append(dst, '}')
	})}
}

// defaultOf returns the default value of a field, in the same representation as the field's decoded
// values.
func defaultOf(f avro.SchemaField) (value any) {
	schema, err := f.Type.Schema()
	var encoded []byte
	if err == nil {
		encoded, err = schema.Encode(f.Default)
	}
	if err == nil {
		_, err = schema.Decode(encoded, &value)
	}
	if err != nil { // a recursive type cannot be encoded on its own
		return f.Default
	}
	return value
}

// appendAny appends a decoded Avro value without using its schema.
func appendAny(dst []byte, value any) []byte {
	switch v := value.(type) {
	case bool:
		return strconv.AppendBool(dst, v)
	case int32:
		return strconv.AppendInt(dst, int64(v), 10)
	case int64:
		return strconv.AppendInt(dst, v, 10)
	case float32:
		return appendFloat(dst, float64(v), 32)
	case float64:
		return appendFloat(dst, v, 64)
	case string:
		if !utf8.ValidString(v) {
			return append(dst, v...) // append the invalid UTF-8 as is; avroCodec.appendJSON then rejects the message
		}
		return text.AppendJSONString(dst, v)
	case []byte:
		return appendBytes(dst, v)
	case [16]byte:
		return fmt.Appendf(dst, `"%x-%x-%x-%x-%x"`, v[:4], v[4:6], v[6:8], v[8:10], v[10:])
	case time.Time:
		return appendQuoted(dst, text.AppendTimestamp, arrow.Timestamp(v.UnixMicro()))
	case time.Duration:
		return appendDuration(dst, v)
	case avro.Duration:
		return fmt.Appendf(dst, `"%d months %d days %d milliseconds"`, v.Months, v.Days, v.Milliseconds)
	case *big.Rat:
		digits, _ := v.FloatPrec()
		return append(dst, v.FloatString(digits)...)
	case []any:
		dst = append(dst, '[')
		for _, item := range v {
			dst = appendAny(appendComma(dst), item)
		}
		return append(dst, ']')
	case map[string]any:
		dst = append(dst, '{')
		for _, name := range slices.Sorted(maps.Keys(v)) {
			dst = appendAny(appendName(dst, name), v[name])
		}
		return append(dst, '}')
	}
	return append(dst, "null"...)
}
