package decode

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/avro"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// A codec decodes the messages that use one registered schema.
type codec interface {
	// appendJSON appends a message as a JSON value.
	appendJSON(dst, payload []byte) ([]byte, error)
	// columnType returns the type of a message, or of the schema's first message type if the
	// payload is nil. It returns the NULL type if the type is unknown.
	columnType(payload []byte) types.Type
}

// A codecKey identifies a codec. Message keys and message values use separate codecs, because only
// values get the defaults of the latest value schema.
type codecKey struct {
	schemaRef
	isValue bool
}

// maxCodecs limits the size of a decoder's codec cache. The limit is needed because invalid
// messages can refer to any number of schemas.
const maxCodecs = 1024

func (d *Decoder) findCodec(ctx context.Context, key codecKey) (codec, error) {
	if c, ok := d.codecs[key]; ok {
		return c, nil
	}
	c, err := d.newCodec(ctx, key)
	if errors.As(err, new(*InvalidError)) {
		c, err = invalidCodec{err}, nil
	}
	if len(d.codecs) >= maxCodecs {
		clear(d.codecs)
	}
	if err == nil {
		d.codecs[key] = c
	}
	return c, err
}

func (d *Decoder) newCodec(ctx context.Context, key codecKey) (codec, error) {
	parsed, err := d.parseSchema(ctx, key.schemaRef)
	var latest any
	if parsed != nil && err == nil && key.isValue && d.Latest != "" {
		if latest, err = d.parseSchema(ctx, parseSchemaRef(d.Latest)); err != nil {
			return nil, err
		}
	}
	switch parsed := parsed.(type) {
	case protoreflect.FileDescriptor:
		reader, _ := latest.(protoreflect.FileDescriptor)
		return protobufCodec{parsed, newFieldNames(parsed, reader)}, nil
	case *avro.Schema:
		reader, _ := latest.(*avro.Schema)
		return newAvroCodec(parsed, reader, d.Declared), nil
	}
	return jsonCodec{}, err
}

// parseSchema parses a registered schema. It returns nil for a JSON Schema, because such a schema
// is not needed to decode a message.
func (d *Decoder) parseSchema(ctx context.Context, ref schemaRef) (any, error) {
	s, err := d.Registry.find(ctx, ref)
	if err != nil || s.Type == sr.TypeJSON {
		return nil, err
	}
	parsed, err := s.parse()
	if err != nil {
		return nil, &connect.Error{
			File: d.Registry.url, Msg: fmt.Sprintf("cannot parse schema %v: %.300v", ref, err),
			Hint: "check that all imported schemas are registered as references of this schema",
		}
	}
	return parsed, nil
}

// appendRegistered appends a key or value as JSON. A value that is not a record becomes an object
// with a single member whose name is "value".
func (d *Decoder) appendRegistered(
	ctx context.Context, dst []byte, ref schemaRef, payload []byte, isValue bool,
) ([]byte, error) {
	c, err := d.findCodec(ctx, codecKey{ref, isValue})
	if err != nil {
		return dst, err
	}
	if avro, ok := c.(*avroCodec); ok && isValue && avro.root.column.Kind != types.Struct {
		dst, err = c.appendJSON(append(dst, `{"value":`...), payload)
		return append(dst, '}'), err
	}
	return c.appendJSON(dst, payload)
}

// latestSchema returns the newest schema in a sample, along with the schema's columns. If the
// sample has no schema, it uses the topic's latest schema. It returns no columns if they must be
// inferred from the rows.
func (d *Decoder) latestSchema(ctx context.Context, sample []*kgo.Record) (string, types.Schema, error) {
	if d.Registry == nil || d.Format == "json" {
		return "", nil, nil
	}
	var latest schemaRef
	var payload []byte
	found := false
	for _, m := range sample {
		ref, rest, ok := cutSchemaRef(m.Value, m.Headers, "__value_schema_id")
		c := d.codecs[codecKey{ref, true}]
		if _, isInvalid := c.(invalidCodec); ok && c != nil && !isInvalid && ref.id >= latest.id {
			latest, payload, found = ref, rest, true
		}
	}
	if !found {
		var err error
		if d.Format == "debezium" && slices.ContainsFunc(sample, func(m *kgo.Record) bool { return m.Value != nil }) {
			return "", nil, nil // the events are plain JSON, so there is no registered schema
		}
		if latest, found, err = d.Registry.latestOfTopic(ctx, d.Topic); !found {
			return "", nil, err
		}
	}
	c, err := d.findCodec(ctx, codecKey{latest, true})
	if err != nil {
		return "", nil, err
	}
	switch t := c.columnType(payload); t.Kind {
	case types.Null:
		return "", nil, nil
	case types.Struct:
		return latest.String(), t.Fields, nil
	default:
		return latest.String(), types.Schema{{Name: "value", Type: t}}, nil
	}
}

// An invalidCodec represents a schema that is not in the registry.
type invalidCodec struct{ err error }

func (c invalidCodec) appendJSON(dst, _ []byte) ([]byte, error) { return dst, c.err }
func (invalidCodec) columnType([]byte) types.Type               { return types.NULL }

type jsonCodec struct{}

func (jsonCodec) appendJSON(dst, payload []byte) ([]byte, error) {
	value, _ := text.TrimJSON(payload)
	if value == nil {
		return dst, invalidf("the message is not valid JSON")
	}
	return append(dst, oneLine(value)...), nil
}

func (jsonCodec) columnType([]byte) types.Type { return types.NULL }
