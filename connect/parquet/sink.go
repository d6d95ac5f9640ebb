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

// How a file is cut. Row groups are what readers share out among cores, and
// what a writer holds in memory, packed.
const (
	groupRows     = 4 * 122_880 // four of DuckDB's
	groupBytes    = 64 << 20
	minGroupBytes = 256 << 10 // when the process is short of memory, as with many files open at once
	rowsPerStep   = 1024      // looked at between two checks of these limits
)

// createdBy has the form that other readers take apart.
const createdBy = "rainsql version 1.0.0 (build 0)"

// Sink writes a Parquet file. It implements connect.Sink.
//
// Pages are packed with snappy, the default of DuckDB and Spark: every reader
// has it, and it unpacks several times as fast as zstd. They have checksums.
// Columns with few values are stored as codes of a dictionary.
type Sink struct {
	out    write.Output
	schema types.Schema
	elems  []meta.Element
	cols   []*writtenField
	leaves []*leafWriter
	groups []meta.WrittenGroup
	rows   int64 // of the row group
	all    int64 // of the file
	bytes  int64 // written
	done   bool
	limit  int64 // rows of a row group
	err    error // what failed first; the sink is of no use then
}

// NewSink begins to write a file of schema to out. No option matters.
func NewSink(out write.Output, schema types.Schema, _ connect.Options) (connect.Sink, error) {
	if err := Check(schema); err != nil {
		return nil, err
	}
	p := schemaWriter{elems: []meta.Element{{Name: "schema", Children: int32(len(schema))}}}
	s := &Sink{out: out, schema: schema, limit: groupRows}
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

// Write appends rows; it borrows the columns.
func (s *Sink) Write(cols []arrow.Array, rows int) error {
	if s.err != nil {
		return s.err
	}
	if len(cols) != len(s.cols) {
		return s.fail(fmt.Errorf("%d columns where the file has %d", len(cols), len(s.cols)))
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
	return e
}

// heldBytes is the size of what waits for the end of the row group.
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
			return s.fail(&connect.Error{Column: l.path[0], Msg: err.Error(), Err: err, Hint: "leave the column out"})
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

// end writes the remaining rows, and the footer.
func (s *Sink) end() error {
	if s.bytes == 0 {
		if err := s.put([]byte(magic)); err != nil {
			return err
		}
	}
	if err := s.endGroup(); err != nil {
		return err
	}
	footer := meta.AppendFile(nil, s.elems, len(s.leaves), s.all, s.groups, createdBy)
	footer = binary.LittleEndian.AppendUint32(footer, uint32(len(footer)))
	return s.put(append(footer, magic...))
}

// Commit writes the buffered rows and makes everything visible. If it fails,
// nothing is left behind.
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

// Abort drops the rows written.
func (s *Sink) Abort() error {
	if s.done {
		return nil
	}
	s.done = true
	return s.out.Abort()
}

// Bytes is how much has been written so far, with the packed pages that follow.
func (s *Sink) Bytes() int64 { return s.bytes + int64(s.heldBytes()) }
