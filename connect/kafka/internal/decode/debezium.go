package decode

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/rainsql/rainsql/expr/types"
)

// A changeEvent is the envelope of a Debezium message. If Kafka Connect's JSON converter includes
// schemas in the messages, the envelope is nested in the Payload field.
type changeEvent struct {
	Schema        json.RawMessage
	Payload       *changeEvent
	Op            string
	Before, After json.RawMessage
}

// unavailableValue is the placeholder that Debezium sends for a large PostgreSQL value that an
// update has not changed.
const unavailableValue = "__debezium_unavailable_value"

// changeEvent emits the rows for a Debezium message. Each row replaces or deletes the row with the
// same key, so an event that Debezium sends twice does no harm.
func (d *Decoder) changeEvent(ctx context.Context, m *kgo.Record, emit EmitFunc) error {
	value, err := d.valueObject(ctx, m)
	if err != nil {
		return err
	}
	var e changeEvent
	if err := json.Unmarshal(value, &e); err != nil {
		return invalidf("the message is not a valid Debezium event: %v", err)
	}
	if e.Payload != nil {
		if e, err = d.withConvertedRows(*e.Payload, e.Schema); err != nil {
			return err
		}
	}
	switch hasBefore := isObject(e.Before); {
	case e.Op == "t":
		return &InvalidError{Msg: "truncate events are not supported", Hint: "set skipped.operations=t in Debezium"}
	case !slices.Contains([]string{"c", "r", "u", "d"}, e.Op) || e.Op != "d" && !isObject(e.After):
		return invalidf("the message is not a Debezium change event")
	case len(d.keyFields) == 0 && m.Key == nil:
		return &InvalidError{
			Msg: "the event has no key", Hint: "use the key option to specify the columns that identify a row",
		}
	case bytes.Contains(e.After, []byte(`"`+unavailableValue+`"`)):
		return &InvalidError{
			Msg:  "the event omits the value of a large (TOASTed) column",
			Hint: "set REPLICA IDENTITY FULL on the source table",
		}
	case e.Op == "d" && len(d.keyFields) == 0:
		emit([]byte("{}"), true)
	case e.Op == "d" && !(hasBefore && d.hasKey(e.Before)):
		return &InvalidError{
			Msg:  "the delete event does not contain the key columns",
			Hint: "remove the key option to use the message key",
		}
	case e.Op == "d":
		emit(oneLine(e.Before), true)
	default:
		if hasBefore && d.isKeyChanged(e.Before, e.After) {
			emit(oneLine(e.Before), true)
		}
		emit(oneLine(e.After), false)
	}
	return nil
}

func isObject(value json.RawMessage) bool { return len(value) > 0 && value[0] == '{' }

func (d *Decoder) hasKey(row json.RawMessage) bool {
	fields, _ := parseObject(row) // the syntax was already checked when the envelope was parsed
	return !slices.ContainsFunc(d.keyFields, func(name string) bool {
		return fields.lacks(name) || string(fields.find(name)) == "null"
	})
}

func (d *Decoder) isKeyChanged(before, after json.RawMessage) bool {
	if len(d.keyFields) == 0 || !d.hasKey(before) {
		return false
	}
	old, _ := parseObject(before) // the syntax was already checked when the envelope was parsed
	now, _ := parseObject(after)
	return slices.ContainsFunc(d.keyFields, func(name string) bool {
		return !bytes.Equal(old.find(name), now.find(name))
	})
}

// cutConnectSchema splits a message from Kafka Connect's JSON converter into its schema and its
// payload. It returns nil if the message does not include a schema.
func cutConnectSchema(message []byte) (schema, payload json.RawMessage) {
	if o, err := parseObject(message); err == nil && len(o) == 2 && isObject(o["schema"]) {
		return o["schema"], o["payload"]
	}
	return nil, nil
}

// A debeziumSchema describes the rows in Debezium events that have a particular embedded schema.
type debeziumSchema struct {
	text json.RawMessage
	row  *connectSchema
}

// withConvertedRows converts the encoded dates, decimals and bytes in the rows of an event.
func (d *Decoder) withConvertedRows(e changeEvent, schema json.RawMessage) (_ changeEvent, err error) {
	if !isObject(schema) {
		return e, nil
	}
	if !bytes.Equal(schema, d.debezium.text) {
		var envelope connectSchema
		if err := json.Unmarshal(schema, &envelope); err != nil {
			return e, invalidf("the message has an invalid schema: %v", err)
		}
		i := slices.IndexFunc(envelope.Fields, func(f connectSchema) bool { return f.Field == "after" })
		if i < 0 {
			return e, nil
		}
		d.debezium = debeziumSchema{schema, &envelope.Fields[i]}
	}
	if e.Before, err = d.debezium.row.convert(nil, e.Before); err == nil {
		e.After, err = d.debezium.row.convert(nil, e.After)
	}
	return e, err
}

// changedRowColumns returns the columns of the changed rows, or nil if the events have no schema.
// The envelope argument holds the columns of a registered schema.
func (d *Decoder) changedRowColumns(envelope types.Schema) types.Schema {
	if i, ok, _ := envelope.Index("after"); ok {
		return envelope[i].Type.Fields
	}
	if d.debezium.row != nil {
		return d.debezium.row.columnType().Fields
	}
	return nil
}
