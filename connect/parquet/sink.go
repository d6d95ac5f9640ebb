package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/headroom"
)

// Row group limits. A row group is the unit of parallelism for readers, and the amount of
// compressed data that a writer holds in memory.
const (
	groupRows     = 4 * 122_880 // four times DuckDB's row group size
	groupBytes    = 64 << 20
	minGroupBytes = 256 << 10 // used when memory is low, for example with many open files
	rowsPerStep   = 1024      // rows appended between checks of these limits
)

// createdBy is the writer name in the footer, in the format that other readers parse.
const createdBy = "rainsql version 1.0.0 (build 0)"

// Sink writes a Parquet file. It implements connect.Sink.
//
// Pages have checksums and are compressed with Snappy, the default in DuckDB and Spark. Every
// reader supports Snappy, and it decompresses several times faster than zstd. Low-cardinality
// columns are dictionary-encoded.
type Sink struct {
	out    write.Output
	schema types.Schema
	elems  []meta.Element
	cols   []*writtenField
	leaves []*leafWriter
	groups []meta.WrittenGroup
	rows   int64 // rows in the current row group
	all    int64 // rows in all finished row groups
	bytes  int64 // number of bytes written to the output
	done   bool
	limit  int64 // maximum rows per row group
	err    error // first error; the sink is unusable once it is set

	table string // the table definition for the footer
}

// NewSink returns a sink that writes a Parquet file to the given output. The only option that has
// an effect is TableDefinition.
func NewSink(out write.Output, schema types.Schema, o connect.Options) (connect.Sink, error) {
	s, err := newSink(out, schema, o)
	if err != nil {
		return nil, err // returning s would wrap a nil pointer in a non-nil interface
	}
	return s, nil
}

func newSink(out write.Output, schema types.Schema, o connect.Options) (*Sink, error) {
	if err := Check(schema); err != nil {
		return nil, err
	}
	p := schemaWriter{elems: []meta.Element{{Name: "schema", Children: int32(len(schema))}}}
	s := &Sink{out: out, schema: schema, limit: groupRows, table: o.TableDefinition}
	for _, f := range schema {
		w, err := p.field(f, nil, 0, 0)
		if err != nil {
			return nil, &connect.Error{Column: f.Name, Msg: err.Error(), Hint: "write it as STRING"}
		}
		s.cols = append(s.cols, w)
	}
	s.elems, s.leaves = p.elems, p.leaves
	for _, l := range s.leaves {
		l.pageBytes = max(minPageBytes, min(maxPageBytes, groupBytes/2/len(s.leaves)))
	}
	return s, nil
}

// Write appends rows. It borrows the columns.
func (s *Sink) Write(cols []arrow.Array, rows int) error {
	if s.err != nil {
		return s.err
	}
	if len(cols) != len(s.cols) {
		return s.fail(fmt.Errorf("got %d columns, but the file has %d", len(cols), len(s.cols)))
	}
	if s.bytes == 0 {
		if err := s.put([]byte(magic)); err != nil {
			return err
		}
	}
	step := s.rowsBeforeCheck(cols, rows)
	for from := 0; from < rows; from += step {
		n := min(step, rows-from)
		if err := s.append(cols, from, n); err != nil {
			return s.fail(err)
		}
		s.rows += int64(n)
		if held := s.heldBytes(); s.rows >= s.limit || held >= groupBytes || held >= minGroupBytes && headroom.IsLow() {
			if err := s.endGroup(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Sink) locateError(col int, err error) error {
	e := &connect.Error{Column: s.schema[col].Name, Msg: err.Error(), Err: err, Hint: "CAST it to STRING"}
	if interval := (intervalError{}); errors.As(err, &interval) {
		e.Hint = interval.hint
	}
	return e
}

// heldBytes returns the number of bytes that are buffered for the current row group.
func (s *Sink) heldBytes() (n int) {
	for _, l := range s.leaves {
		n += l.heldBytes()
	}
	return n
}

func (s *Sink) endGroup() error {
	if s.rows == 0 {
		return nil
	}
	g := meta.WrittenGroup{Rows: s.rows}
	for _, l := range s.leaves {
		c, parts, err := l.finish(s.bytes)
		if err != nil {
			return s.fail(&connect.Error{
				Column: l.path[0], Msg: err.Error(), Err: err, Hint: "remove the column from the output",
			})
		}
		g.Chunks = append(g.Chunks, c)
		for _, p := range parts {
			if err := s.put(p); err != nil {
				return err
			}
		}
		l.reset()
	}
	s.groups = append(s.groups, g)
	s.all += s.rows
	s.rows = 0
	return nil
}

func (s *Sink) put(b []byte) error {
	n, err := s.out.Write(b)
	s.bytes += int64(n)
	if err != nil {
		return s.fail(err)
	}
	return nil
}

func (s *Sink) fail(err error) error {
	s.err = err
	return err
}

// end writes the remaining rows and the footer.
func (s *Sink) end() error {
	if s.bytes == 0 {
		if err := s.put([]byte(magic)); err != nil {
			return err
		}
	}
	if err := s.endGroup(); err != nil {
		return err
	}
	footer := meta.AppendFile(nil, s.elems, len(s.leaves), s.all, s.groups, createdBy, s.table)
	footer = binary.LittleEndian.AppendUint32(footer, uint32(len(footer)))
	return s.put(append(footer, magic...))
}

// Commit writes the buffered rows and publishes the output. If it fails, no output is left behind.
func (s *Sink) Commit() error {
	if s.done {
		return s.err
	}
	if s.err == nil {
		s.err = s.end()
	}
	if s.err != nil {
		return errors.Join(s.err, s.Abort())
	}
	s.done = true
	if err := s.out.Commit(); err != nil {
		return s.fail(err)
	}
	return nil
}

// Abort discards the written rows.
func (s *Sink) Abort() error {
	if s.done {
		return nil
	}
	s.done = true
	return s.out.Abort()
}

// Bytes returns the number of bytes written so far, including buffered pages.
func (s *Sink) Bytes() int64 { return s.bytes + int64(s.heldBytes()) }
