// Package partition writes rows to a separate file for each combination of partition column values.
package partition

import (
	"errors"
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// MaxFiles is the maximum number of files that one query can write. All of them stay open until the
// query ends.
const MaxFiles = 1000

// A Sink routes each row to the sink for its partition. It implements connect.Sink.
type Sink struct {
	path  string
	to    pathTemplate
	open  func(path string) (connect.Sink, error)
	files map[string]connect.Sink
	order []connect.Sink // in the order they were opened
}

// New returns a sink for a path that CheckPath accepts. The callback named open creates the sink
// for one file. The written rows replace the contents of all existing files of the output, so an
// existing file that receives no rows is rewritten as empty.
func New(
	path string, columns []string, schema types.Schema, existing []string, open func(path string) (connect.Sink, error),
) (*Sink, error) {
	to, err := parse(path, columns, schema)
	if err != nil {
		return nil, err
	}
	s := &Sink{path: path, to: to, open: open, files: map[string]connect.Sink{}}
	for _, name := range existing {
		if _, err := s.file(name); err != nil {
			return nil, errors.Join(err, s.Abort())
		}
	}
	return s, nil
}

// Write implements connect.Sink.
func (s *Sink) Write(cols []arrow.Array, rows int) error {
	var names []string
	of := map[string][]int32{}
	var name, value []byte
	for i := range rows {
		name = append(name[:0], s.to.text[0]...)
		for k, col := range s.to.keys {
			if value = value[:0]; !cols[col].IsNull(i) {
				value = text.AppendValue(value, cols[col], i)
			}
			name = append(appendName(name, value), s.to.text[k+1]...)
		}
		if _, known := of[string(name)]; !known {
			names = append(names, string(name))
		}
		of[string(name)] = append(of[string(name)], int32(i))
	}
	for _, name := range names {
		if err := s.write(name, cols, of[name]); err != nil {
			return err
		}
	}
	return nil
}

// file returns the sink for the named file, opening it on first use.
func (s *Sink) file(name string) (connect.Sink, error) {
	if to := s.files[name]; to != nil {
		return to, nil
	}
	if len(s.order) == MaxFiles {
		return nil, &connect.Error{
			File: s.path, Msg: fmt.Sprintf("more than %d files would be written", MaxFiles),
			Hint: "partition by a column with fewer distinct values, or use FILTER to split the write into " +
				"several queries",
		}
	}
	to, err := s.open(name)
	if err == nil {
		s.files[name], s.order = to, append(s.order, to)
	}
	return to, err
}

func (s *Sink) write(name string, cols []arrow.Array, rows []int32) error {
	to, err := s.file(name)
	if err != nil {
		return err
	}
	if len(rows) == cols[0].Len() {
		return to.Write(cols, len(rows))
	}
	some := make([]arrow.Array, 0, len(cols))
	defer func() { vec.ReleaseAll(some) }()
	for _, c := range cols {
		part, err := vec.Take(memory.DefaultAllocator, c, rows)
		if err != nil {
			return err
		}
		some = append(some, part)
	}
	return to.Write(some, len(rows))
}

// Commit implements connect.Sink.
func (s *Sink) Commit() error {
	for _, f := range s.order {
		if err := f.Commit(); err != nil {
			return err
		}
	}
	return nil
}

// Abort implements connect.Sink.
func (s *Sink) Abort() error {
	var errs []error
	for _, f := range s.order {
		errs = append(errs, f.Abort())
	}
	return errors.Join(errs...)
}

// Bytes implements connect.Sink.
func (s *Sink) Bytes() (sum int64) {
	for _, f := range s.order {
		sum += f.Bytes()
	}
	return sum
}
