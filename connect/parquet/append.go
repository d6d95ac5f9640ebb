package parquet

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/expr/types"
)

// Rows are appended to a file by writing row groups and a new footer after the old footer. The file
// remains valid Parquet, and so does its earlier prefix, which running queries continue to read.
//
// Small row groups at the end of the file are written again together with the new rows, so a file
// has only a logarithmic number of them. The old copies and footers stay in the file as unused
// bytes. Once those outweigh the rows, CanAppend is false and the next writer rewrites the file.

// minUnusedLimit is the number of unused bytes that are tolerated even in a small file.
const minUnusedLimit = 1 << 20

// TableDefinition implements connect.TableFile.
func (s *Source) TableDefinition() string { return s.table }

// ConvertedColumn implements connect.TableFile.
func (s *Source) ConvertedColumn() string {
	for _, e := range s.elements {
		if e.Logical == meta.TimestampNanos || e.Logical == meta.TimeNanos || e.Logical == meta.Map {
			return e.Name
		}
	}
	return ""
}

// CanAppend implements connect.TableFile.
func (s *Source) CanAppend(schema types.Schema) bool {
	sink, err := newSink(nil, schema, connect.Options{})
	return err == nil && s.hasLayoutOf(sink) && s.unused <= max(minUnusedLimit, s.groupBytes())
}

// hasLayoutOf reports whether the sink stores its columns as the file does. Both are compared as a
// reader sees them, because decoding fills in some fields.
func (s *Source) hasLayoutOf(sink *Sink) bool {
	written, err := meta.ReadFile(meta.AppendFile(nil, sink.elems, len(sink.leaves), 0, nil, createdBy, ""))
	return err == nil && s.createdBy == createdBy && slices.Equal(s.elements, written.Schema)
}

func (l *fileLayout) groupBytes() (n int64) {
	for _, g := range l.groups {
		n += g.length
	}
	return n
}

// keptGroups returns the number of leading row groups that an append leaves in place. The other
// groups start with the first one that has no more rows than its successors together.
func (l *fileLayout) keptGroups() int {
	kept := len(l.groups)
	var rows, bytes int64
	for i, g := range slices.Backward(l.groups) {
		if rows+g.Rows > groupRows || bytes+g.length > groupBytes/4 {
			break
		}
		if g.Rows <= rows {
			kept = i
		}
		rows, bytes = rows+g.Rows, bytes+g.length
	}
	return kept
}

// An appender is a Sink whose output is appended to an existing file.
type appender struct {
	*Sink
	old     *Source // nil after the first rows
	oldSize int64
}

// NewAppender returns a sink that adds rows to the given file, which may be nil if it no longer
// exists. The output must append to that file, and must fail to commit if the file has changed. The
// sink takes ownership of the file.
func NewAppender(
	out write.Output, file scan.Input, display string, schema types.Schema, o connect.Options,
) (connect.Sink, error) {
	changed := &connect.Error{
		File: display, Msg: "was changed by another statement", Hint: "run the statement again",
		Err: connector.ErrChanged,
	}
	if file == nil {
		return nil, changed
	}
	src, err := Open(context.Background(), file, display, connect.Options{})
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	old := src.(*Source)
	sink, err := newSink(out, schema, o)
	if err == nil && !old.hasLayoutOf(sink) {
		err = changed
	}
	if err != nil {
		return nil, errors.Join(err, old.Close())
	}
	sink.bytes = file.Size()
	return &appender{Sink: sink, old: old, oldSize: sink.bytes}, nil
}

// Write implements connect.Sink.
func (a *appender) Write(cols []arrow.Array, rows int) error {
	if rows > 0 && a.old != nil {
		if err := errors.Join(a.carryOver(), a.closeOld()); err != nil {
			return a.fail(err)
		}
	}
	return a.Sink.Write(cols, rows)
}

// carryOver adds the existing rows to the sink, by reference where their row groups are kept.
func (a *appender) carryOver() error {
	kept := a.old.keptGroups()
	for _, g := range a.old.groups[:kept] {
		a.groups, a.all = append(a.groups, meta.WrittenGroup{Rows: g.Rows, Encoded: g.Encoded}), a.all+g.Rows
	}
	splits, err := a.old.Splits(0)
	if err != nil {
		return err
	}
	all := connect.Scan{Alloc: memory.DefaultAllocator}
	for i := range a.schema {
		all.Columns = append(all.Columns, connect.Column{Index: i})
	}
	return connect.ReadBatches(context.Background(), a.old, splits[kept:], all, func(b *connect.Batch) error {
		return a.Sink.Write(b.Columns, b.Rows)
	})
}

func (a *appender) closeOld() error {
	old := a.old
	if a.old = nil; old == nil {
		return nil
	}
	return old.Close()
}

// Commit implements connect.Sink. Without new rows, it leaves the file unchanged.
func (a *appender) Commit() error {
	if a.old != nil {
		return errors.Join(a.err, a.Abort())
	}
	return a.Sink.Commit()
}

// Abort implements connect.Sink.
func (a *appender) Abort() error { return errors.Join(a.closeOld(), a.Sink.Abort()) }

// Bytes implements connect.Sink.
func (a *appender) Bytes() int64 { return a.Sink.Bytes() - a.oldSize }
