// Package decode converts Kafka messages of any format to JSON objects, one per row. Package json
// then builds the columns, so types, errors and rejected rows work as they do for files. Values of
// types that JSON lacks, such as timestamps and bytes, are written as strings in rainsql's text
// form.
package decode

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// Formats lists the supported formats.
var Formats = []string{"json", "csv", "text", "debezium", "avro", "protobuf"}

// Config describes the messages of a topic.
type Config struct {
	Format    string
	Topic     string
	Declared  types.Schema // the columns option
	Key       []string     // the key option
	Delimiter byte
	Registry  *Registry // nil if there is none
	// Latest is the value of Findings.Latest. It identifies the newest schema. The fields of other
	// schemas are mapped to the fields of that schema.
	Latest string
}

// An InvalidError reports a message that does not match the format. Any other error from this
// package indicates a problem with the schema registry, and must not cause a message to be skipped.
type InvalidError struct{ Msg, Hint string }

func (e *InvalidError) Error() string { return e.Msg }

func invalidf(format string, args ...any) error {
	return &InvalidError{Msg: fmt.Sprintf(format, args...)}
}

// A Decoder decodes the messages of one topic. It is not safe for concurrent use.
type Decoder struct {
	Config
	object    []byte             // reused for each message
	codecs    map[codecKey]codec // cached codecs for registered schemas; see registered.go
	debezium  debeziumSchema     // the schema that was most recently embedded in a Debezium message
	keyFields []string           // the key columns that are fields of the message value
}

// New returns a decoder.
func New(cfg Config) *Decoder {
	return &Decoder{
		Config: cfg, codecs: map[codecKey]codec{},
		keyFields: slices.DeleteFunc(slices.Clone(cfg.Key), func(name string) bool {
			return name == "_key" || name == "_partition"
		}),
	}
}

// An EmitFunc receives a row as a JSON object on one line. The object is valid only during the
// call, and its syntax may not have been checked.
type EmitFunc func(object []byte, isDeleted bool)

// Rows calls the emit function for each row of a message. If Rows returns an error, the caller must
// discard the rows that were emitted for that message.
func (d *Decoder) Rows(ctx context.Context, m *kgo.Record, emit EmitFunc) (err error) {
	switch {
	case m.Value == nil:
		return d.tombstone(ctx, m, emit)
	case d.Format == "debezium":
		return d.changeEvent(ctx, m, emit)
	case d.Format == "csv":
		d.object, err = appendCSV(d.object[:0], m.Value, d.Delimiter, d.Declared)
	case d.Format == "text":
		d.object, err = d.appendText(d.object[:0], m.Value)
	default:
		var object []byte
		if object, err = d.valueObject(ctx, m); err == nil {
			emit(object, false)
		}
		return err
	}
	if err == nil {
		emit(d.object, false)
	}
	return err
}

// valueObject returns the value of a JSON, Avro or Protobuf message.
func (d *Decoder) valueObject(ctx context.Context, m *kgo.Record) (_ []byte, err error) {
	ref, payload, isFramed := cutSchemaRef(m.Value, m.Headers, "__value_schema_id")
	switch {
	case isFramed && d.Registry != nil && d.Format != "json":
		d.object, err = d.appendRegistered(ctx, d.object[:0], ref, payload, true)
		return d.object, err
	case d.Format == "avro" || d.Format == "protobuf":
		return nil, invalidf("the message does not start with a schema ID")
	}
	// A producer that uses a JSON Schema puts the schema's ID before the JSON text.
	if payload = bytes.TrimSpace(payload); len(payload) == 0 || payload[0] != '{' {
		if isFramed {
			return nil, &InvalidError{
				Msg:  "the message starts with a schema registry ID, but its content is not a JSON object",
				Hint: "add format = 'avro' or 'protobuf'",
			}
		}
		return nil, invalidf("the message is not a JSON object")
	}
	return oneLine(payload), nil
}

// oneLine replaces each newline with a carriage return. This preserves the meaning, because in JSON
// both characters are whitespace between tokens and are invalid within strings.
func oneLine(object []byte) []byte {
	if bytes.IndexByte(object, '\n') < 0 {
		return object
	}
	return bytes.ReplaceAll(object, []byte{'\n'}, []byte{'\r'})
}

func (d *Decoder) appendText(dst, value []byte) ([]byte, error) {
	if i, ok, _ := d.Declared.Index("line"); ok && d.Declared[i].Type.Kind == types.Bytes {
		return append(appendBytes(append(dst, `{"line":`...), value), '}'), nil
	}
	if !utf8.Valid(value) {
		return dst, &InvalidError{Msg: "the message is not valid UTF-8", Hint: "add (columns = (line BYTES))"}
	}
	return append(text.AppendJSONString(append(dst, `{"line":`...), value), '}'), nil
}

// Key returns the key of a message as text. A key with a registered schema is converted to JSON, or
// to plain text if it is a single string. Kafka Connect may embed a schema in a JSON key. That
// schema is removed, because it changes when the table is altered.
func (d *Decoder) Key(ctx context.Context, m *kgo.Record) ([]byte, error) {
	ref, payload, isFramed := cutSchemaRef(m.Key, m.Headers, "__key_schema_id")
	if !isFramed || d.Registry == nil {
		if d.Format == "debezium" {
			key := m.Key
			if _, inner := cutConnectSchema(key); inner != nil {
				key = inner
			}
			var compact bytes.Buffer
			if json.Compact(&compact, key) == nil { // keys that differ only in whitespace must identify the same row
				return compact.Bytes(), nil
			}
		}
		return m.Key, nil
	}
	key, err := d.appendRegistered(ctx, nil, ref, payload, false)
	if err == nil && key[0] == '"' {
		return text.AppendUnescapedJSON([]byte{}, key[1:len(key)-1]), nil
	}
	return key, err
}

// tombstone emits the deletion for a message without a value. The key columns are taken from the
// message's key, which is either a JSON object or the text of the only key column.
func (d *Decoder) tombstone(ctx context.Context, m *kgo.Record, emit EmitFunc) error {
	if len(d.keyFields) == 0 {
		emit([]byte("{}"), true)
		return nil
	}
	if d.Format == "debezium" { // ignore the tombstone; the preceding delete event already has the key columns
		return nil
	}
	key, err := d.Key(ctx, m)
	if err != nil {
		return err
	}
	if fields, err := parseObject(key); err == nil && !slices.ContainsFunc(d.keyFields, fields.lacks) {
		emit(oneLine(key), true)
		return nil
	}
	if len(d.keyFields) > 1 || !utf8.Valid(key) {
		return &InvalidError{
			Msg:  "the message is a tombstone, but its key does not contain the key columns",
			Hint: "use (key = _key) to identify rows by the message key",
		}
	}
	if d.object = appendName(append(d.object[:0], '{'), d.keyFields[0]); key == nil {
		d.object = append(d.object, "null"...)
	} else {
		d.object = text.AppendJSONString(d.object, key)
	}
	emit(append(d.object, '}'), true)
	return nil
}

// Findings describe the columns of a sample of messages.
type Findings struct {
	Columns types.Schema // the columns, if the messages have a schema
	Objects []byte       // the rows as JSON Lines, if the messages have no schema
	Latest  string       // the newest registered schema, or ""
	Invalid error        // the problem with the first invalid message, if any
}

// Inspect examines a sample of messages. The sample must end with the latest messages.
func Inspect(ctx context.Context, cfg Config, sample []*kgo.Record) (f Findings, _ error) {
	switch cfg.Format {
	case "csv":
		return Findings{Columns: cfg.Declared}, nil
	case "text":
		return Findings{Columns: types.Schema{{Name: "line", Type: types.STRING}}}, nil
	}
	d := New(cfg)
	for _, m := range sample {
		err := d.Rows(ctx, m, func(object []byte, isDeleted bool) {
			if valid, _ := text.TrimJSON(object); valid == nil && f.Invalid == nil {
				f.Invalid = fmt.Errorf("partition %d, offset %d: the message is not valid JSON", m.Partition, m.Offset)
			} else if valid != nil && !isDeleted {
				f.Objects = append(append(f.Objects, object...), '\n')
			}
		})
		if err != nil && !errors.As(err, new(*InvalidError)) {
			return f, err
		} else if err != nil && f.Invalid == nil {
			f.Invalid = fmt.Errorf("partition %d, offset %d: %w", m.Partition, m.Offset, err)
		}
	}
	latest, columns, err := d.latestSchema(ctx, sample)
	if f.Latest = latest; cfg.Format == "debezium" {
		columns = d.changedRowColumns(columns)
	}
	if columns != nil {
		f.Columns, f.Objects = columns, nil
	}
	return f, err
}
