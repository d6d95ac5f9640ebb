// Package render writes query results in the command line's output formats. File formats are
// delegated to package connect.
package render

import (
	"fmt"
	"io"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/suggest"
)

// Names returns the formats that --format accepts.
func Names() []string {
	return []string{"table", "csv", "tsv", "json", "jsonl", "markdown", "arrow", "parquet", "xlsx", "null"}
}

// IsFile reports whether an output format is also a file format.
func IsFile(format string) bool {
	switch format {
	case "table", "markdown", "null":
		return false
	}
	return true
}

// Check returns an error if format is not a known output format.
func Check(format string) error {
	for _, n := range Names() {
		if n == format {
			return nil
		}
	}
	if near := suggest.Nearest(format, Names()); near != "" {
		return fmt.Errorf("unknown format %q: did you mean %q?", format, near)
	}
	return fmt.Errorf("unknown format %q: use one of %s", format, strings.Join(Names(), ", "))
}

// New returns a sink that writes rows to w in the given format. It does not close w. Each batch is
// flushed so that the reader sees rows while the query is running. The table format buffers some
// rows to choose column widths, and a shortened table waits for the last row.
func New(w io.Writer, format string, schema types.Schema, o Options) (connect.Sink, error) {
	if err := Check(format); err != nil {
		return nil, err
	}
	switch format {
	case "table":
		return newTable(w, schema, o), nil
	case "markdown":
		return &markdown{w: w, schema: schema}, nil
	case "null":
		return discardingSink{}, nil
	case "arrow":
		format = "arrows" // use the streaming variant, since the output may be a pipe
	}
	s, err := formats.NewWriter(w, format, schema, connect.Options{})
	if err != nil {
		return nil, err
	}
	return flushingSink{s}, nil
}

// flushingSink flushes after every batch.
type flushingSink struct{ connect.Sink }

func (f flushingSink) Write(cols []arrow.Array, rows int) error {
	if err := f.Sink.Write(cols, rows); err != nil {
		return err
	}
	if fl, ok := f.Sink.(interface{ Flush() error }); ok {
		return fl.Flush()
	}
	return nil
}

type discardingSink struct{}

func (discardingSink) Write([]arrow.Array, int) error { return nil }
func (discardingSink) Commit() error                  { return nil }
func (discardingSink) Abort() error                   { return nil }
func (discardingSink) Bytes() int64                   { return 0 }
