package engine

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A zonedSink converts TIMESTAMPs to the session's time zone for display.
type zonedSink struct {
	connect.Sink
	schema types.Schema
	zone   string
}

// withTimeZone wraps a sink in a zonedSink, unless the time zone is "" (UTC).
func withTimeZone(sink connect.Sink, schema types.Schema, zone string) connect.Sink {
	if sink == nil || zone == "" {
		return sink
	}
	return &zonedSink{sink, schema, zone}
}

// Write implements connect.Sink.
func (z *zonedSink) Write(cols []arrow.Array, rows int) error {
	shown := make([]arrow.Array, len(cols))
	for i, c := range cols {
		shown[i] = vec.WithZone(c, z.schema[i].Type, z.zone)
	}
	defer vec.ReleaseAll(shown)
	return z.Sink.Write(shown, rows)
}

// Flush flushes the underlying sink, if it buffers rows.
func (z *zonedSink) Flush() error {
	if f, ok := z.Sink.(interface{ Flush() error }); ok {
		return f.Flush()
	}
	return nil
}
