package kafka

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// An encoder converts rows to messages.
type encoder struct {
	key, value  part
	hasDeletion bool // the last column is connector.DeletedColumn
}

// A part describes how to encode either the key or the value of a message.
type part struct {
	columns []int
	lines   write.Encoder // nil if the part has a single column whose value is written as is
}

func newEncoder(s *settings, schema types.Schema, o connect.Options) (e *encoder, err error) {
	e = &encoder{hasDeletion: len(o.Key) > 0}
	if e.hasDeletion {
		schema = schema[:len(schema)-1]
	}
	var keyFields types.Schema
	for _, name := range o.Key {
		i := slices.Index(schema.Names(), name)
		if i < 0 {
			return nil, s.errorf("", "key column %q is missing from the rows being written", name)
		}
		e.key.columns, keyFields = append(e.key.columns, i), append(keyFields, schema[i])
	}
	if len(keyFields) > 1 {
		if e.key.lines, err = json.NewEncoder("jsonl", keyFields, nil); err != nil {
			return nil, err
		}
	}
	for i := range schema {
		e.value.columns = append(e.value.columns, i)
	}
	switch format := formatOf(o); format {
	case "json":
		e.value.lines, err = json.NewEncoder("jsonl", schema, nil)
	case "csv":
		e.value.lines, err = csv.NewEncoder("csv", schema, connect.Options{Delimiter: o.Delimiter})
	case "text":
		if len(schema) > 1 {
			e.value.columns = slices.DeleteFunc(e.value.columns, func(i int) bool {
				return slices.Contains(e.key.columns, i)
			})
		}
		if len(e.value.columns) != 1 {
			err = s.errorf("select one column, or use format json",
				"format text requires exactly one column in addition to the key columns")
		}
	default:
		err = s.errorf("use json, csv or text", "format '%s' cannot be written to Kafka", format)
	}
	return e, connect.WithFile(err, s.url)
}

// CheckTarget implements connector.Writer.
func (c *kafkaConnector) CheckTarget(path string, o connect.Options, columns types.Schema) (connect.Options, error) {
	s, err := newSettings(path, c.access)
	if err != nil {
		return o, err
	}
	o.Format = formatPrefix + cmp.Or(strings.TrimSuffix(formatOf(o), "l"), "json")
	if _, err := connector.SkipsRows(path, o); err != nil {
		return o, err
	}
	if _, err := delimiterOf(s, o); err != nil || columns == nil {
		return o, err
	}
	if err := connector.CheckColumnNames(path, columns, o); err != nil {
		return o, err
	}
	_, err = newEncoder(s, columns, o)
	return o, err
}

// encode returns the messages for the rows of a batch, starting at the given row.
func (e *encoder) encode(topic string, cols []arrow.Array, from, rows int) ([]kgo.Record, error) {
	appendKey, err := e.key.rowFunc(cols)
	if err != nil {
		return nil, err
	}
	appendValue, err := e.value.rowFunc(cols)
	if err != nil {
		return nil, err
	}
	var deleted vec.Bools
	if e.hasDeletion {
		deleted = vec.BoolsOf(cols[len(cols)-1])
	}
	messages, memory := make([]kgo.Record, rows-from), arena{}
	for i := from; i < rows && err == nil; i++ {
		m := &messages[i-from]
		if m.Topic = topic; e.hasDeletion {
			m.Key, err = memory.add(appendKey, i)
		}
		if err == nil && !(e.hasDeletion && deleted.At(i)) {
			m.Value, err = memory.add(appendValue, i)
		}
	}
	return messages, err
}

// A rowFunc appends the key or the value for row i to dst. It returns nil if that key or value is
// NULL.
type rowFunc = func(dst []byte, i int) ([]byte, error)

func (p part) rowFunc(all []arrow.Array) (rowFunc, error) {
	cols := make([]arrow.Array, len(p.columns))
	for i, c := range p.columns {
		cols[i] = all[c]
	}
	if p.lines != nil {
		appendLine, err := p.lines.Row(cols)
		return func(dst []byte, i int) ([]byte, error) {
			dst, err := appendLine(dst, i)
			return bytes.TrimSuffix(dst, []byte{'\n'}), err
		}, err
	}
	return func(dst []byte, i int) ([]byte, error) {
		switch col := cols[0]; {
		case col.IsNull(i):
			return nil, nil
		case col.DataType().ID() == arrow.BINARY_VIEW: // bypass AppendValue, which would escape the bytes
			return append(dst, vec.ValueAt(col, i).([]byte)...), nil
		default:
			return text.AppendValue(dst, col, i), nil
		}
	}, nil
}

// An arena allocates memory for the keys and values of many messages in large blocks.
type arena struct{ free []byte }

func (a *arena) add(appendPart rowFunc, row int) ([]byte, error) {
	const blockBytes, minFree = 64 << 10, 1 << 10
	if cap(a.free) < minFree {
		a.free = make([]byte, 0, blockBytes)
	}
	part, err := appendPart(a.free, row)
	if part != nil {
		a.free = part[len(part):]
	}
	return slices.Clip(part), err
}
