package places

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
)

// MemoryPath is the path prefix of the in-memory tables of a continuous query.
const MemoryPath = "memory:"

// MemoryTables holds the event time statistics that the clock operators record for a continuous
// query that has no checkpoint. An epoch's output replaces its input only after the whole epoch has
// succeeded. It is safe for concurrent use.
type MemoryTables struct {
	alloc    memory.Allocator
	maxBytes int64 // size limit in bytes; 0 means no limit

	mu    sync.Mutex
	now   map[string]*memoryTable
	next  map[string]*memoryTable
	bytes int64 // total size of the current and the new tables
}

// A memoryTable holds rows in the order in which they were written.
type memoryTable struct {
	schema  types.Schema
	batches []connect.Batch
	bytes   int64
}

// NewMemoryTables returns an empty set of tables with a total size limit of maxBytes, or no limit
// if maxBytes is 0.
func NewMemoryTables(alloc memory.Allocator, maxBytes int64) *MemoryTables {
	return &MemoryTables{
		alloc: alloc, maxBytes: maxBytes, now: map[string]*memoryTable{}, next: map[string]*memoryTable{},
	}
}

// Size returns the total size of the tables in bytes.
func (m *MemoryTables) Size() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.bytes
}

// Commit replaces the current tables with the new ones.
func (m *MemoryTables) Commit() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for path, t := range m.next {
		m.releaseTable(m.now[path])
		m.now[path] = t
	}
	clear(m.next)
}

// Abort discards the new tables.
func (m *MemoryTables) Abort() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range m.next {
		m.releaseTable(t)
	}
	clear(m.next)
}

func (m *MemoryTables) Close() {
	m.Abort()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range m.now {
		m.releaseTable(t)
	}
	clear(m.now)
}

func (m *MemoryTables) releaseTable(t *memoryTable) {
	if t == nil {
		return
	}
	m.bytes -= t.bytes
	for i := range t.batches {
		t.batches[i].Release()
	}
	t.batches = nil
}

// reserve accounts for n more bytes, or returns an error if that would exceed the limit.
func (m *MemoryTables) reserve(n int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.maxBytes > 0 && m.bytes+n > m.maxBytes {
		return errors.New("the statistics of the query's source files exceed memory_limit; raise the limit")
	}
	m.bytes += n
	return nil
}

// Open returns the rows of a table as a source.
func (m *MemoryTables) Open(path string) (connect.Source, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.now[path]
	if t == nil {
		return nil, errkind.Internal.New("internal: no state table named " + strings.TrimPrefix(path, MemoryPath))
	}
	return &memorySource{memoryTable: t, path: path}, nil
}

// newSink starts writing a table.
func (m *MemoryTables) newSink(path string, schema types.Schema) connect.Sink {
	return &memorySink{tables: m, path: path, table: &memoryTable{schema: schema}}
}

// memorySink writes a table. It implements connect.Sink.
type memorySink struct {
	tables *MemoryTables
	path   string
	table  *memoryTable // nil after Commit or Abort
}

// CopyBatch copies rows into newly allocated memory.
func CopyBatch(alloc memory.Allocator, cols []arrow.Array, rows int) (connect.Batch, error) {
	b := connect.Batch{Rows: rows}
	for _, c := range cols {
		own, err := vec.Compact(alloc, c)
		if err != nil {
			b.Release()
			return b, err
		}
		b.Columns = append(b.Columns, own)
	}
	return b, nil
}

func (s *memorySink) Write(cols []arrow.Array, rows int) error {
	b, err := CopyBatch(s.tables.alloc, cols, rows)
	if err != nil {
		return err
	}
	var bytes int64
	for _, c := range b.Columns {
		bytes += vec.Bytes(c)
	}
	if err := s.tables.reserve(bytes); err != nil {
		b.Release()
		return err
	}
	s.table.batches, s.table.bytes = append(s.table.batches, b), s.table.bytes+bytes
	return nil
}

func (s *memorySink) Commit() error {
	s.tables.mu.Lock()
	defer s.tables.mu.Unlock()
	if s.table != nil {
		s.tables.releaseTable(s.tables.next[s.path])
		s.tables.next[s.path], s.table = s.table, nil
	}
	return nil
}

func (s *memorySink) Abort() error {
	s.tables.mu.Lock()
	defer s.tables.mu.Unlock()
	s.tables.releaseTable(s.table)
	s.table = nil
	return nil
}

func (s *memorySink) Bytes() int64 { return 0 }

// A memorySource reads a memoryTable. The table outlives its readers, because an epoch only reads
// the tables of the previous epoch. It implements connect.Source.
type memorySource struct {
	*memoryTable
	path string
}

func (s *memorySource) Schema() types.Schema { return s.schema }
func (s *memorySource) Size() int64          { return s.bytes }
func (s *memorySource) Close() error         { return nil }

func (s *memorySource) Splits(int64) ([]connect.Split, error) {
	if len(s.batches) == 0 {
		return nil, nil
	}
	return []connect.Split{{File: s.path, Length: s.bytes}}, nil
}

func (s *memorySource) Open(ctx context.Context, _ connect.Split, scan connect.Scan) (connect.Reader, error) {
	return &memoryReader{ctx: ctx, left: s.batches, columns: scan.Columns}, nil
}

type memoryReader struct {
	ctx     context.Context // cancels the reader
	left    []connect.Batch
	columns []connect.Column
	rows    int64
}

func (r *memoryReader) Next() (*connect.Batch, error) {
	if r.ctx.Err() != nil {
		return nil, context.Cause(r.ctx)
	}
	if len(r.left) == 0 {
		return nil, io.EOF
	}
	from := r.left[0]
	r.left = r.left[1:]
	b := &connect.Batch{Rows: from.Rows}
	for _, c := range r.columns {
		col := from.Columns[c.Index]
		col.Retain()
		b.Columns = append(b.Columns, col)
	}
	r.rows += int64(b.Rows)
	return b, nil
}

func (r *memoryReader) Stats() connect.Stats { return connect.Stats{} } // state rows do not count as query input
func (r *memoryReader) Close() error         { return nil }
