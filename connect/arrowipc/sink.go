package arrowipc

import (
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// Rows are buffered into record batches of about this size.
const (
	recordRows  = 64 << 10
	recordBytes = 8 << 20
)

// Check returns an error if rows with the given schema cannot be written. The only restriction is
// that column names must be unique, because readers could not distinguish duplicates.
func Check(schema types.Schema) error {
	seen := make(map[string]bool, len(schema))
	for _, f := range schema {
		if seen[f.Name] {
			return &connect.Error{
				Column: f.Name, Msg: "duplicate column names are not supported in Arrow files",
				Hint: "rename one of them with AS",
			}
		}
		seen[f.Name] = true
	}
	return nil
}

// Sink writes an Arrow file or stream. It implements connect.Sink.
//
// Strings are written as Utf8 and Binary with offsets, never as views or dictionaries, and bodies
// are not compressed. Every Arrow reader supports this layout and can memory-map it.
type Sink struct {
	out    *counter
	schema *arrow.Schema
	names  []string
	types  types.Schema
	w      interface {
		Write(arrow.RecordBatch) error
		Close() error
	}
	held  [][]arrow.Array // for each column, the buffered arrays, already converted to the output layout
	rows  int             // number of buffered rows
	bytes int64           // size of the buffered data
	done  bool
	err   error // first error; the sink is unusable once it is set
}

// counter counts the bytes written to the output.
type counter struct {
	write.Output
	n int64
}

func (c *counter) Write(p []byte) (int, error) {
	n, err := c.Output.Write(p)
	c.n += int64(n)
	return n, err
}

// NewSink returns a sink that writes to the given output. It writes the Arrow stream format if the
// stream argument is true, and the file format otherwise. The options are ignored.
func NewSink(out write.Output, schema types.Schema, _ connect.Options, stream bool) (connect.Sink, error) {
	if err := Check(schema); err != nil {
		return nil, err
	}
	s := &Sink{
		out: &counter{Output: out}, schema: PlainSchema(schema), names: schema.Names(), types: schema,
		held: make([][]arrow.Array, len(schema)),
	}
	if stream {
		s.w = ipc.NewWriter(writer{s.out}, ipc.WithSchema(s.schema))
		return s, nil
	}
	w, err := ipc.NewFileWriter(writer{s.out}, ipc.WithSchema(s.schema))
	if err != nil {
		return nil, err
	}
	s.w = w
	return s, nil
}

// writer hides all methods of the output except Write.
type writer struct{ io.Writer }

// plainType returns the widely supported Arrow type that is used to write t.
func plainType(t types.Type) arrow.DataType {
	switch t.Kind {
	case types.String, types.Json:
		return arrow.BinaryTypes.String
	case types.Bytes:
		return arrow.BinaryTypes.Binary
	case types.List:
		return arrow.ListOfField(plainField("item", *t.Elem))
	case types.Struct:
		return arrow.StructOf(plainFields(t.Fields)...)
	}
	return t.Arrow()
}

func plainFields(schema []types.Field) []arrow.Field {
	fields := make([]arrow.Field, len(schema))
	for i, f := range schema {
		fields[i] = plainField(f.Name, f.Type)
	}
	return fields
}

// plainField returns the Arrow field for a column. JSON columns are marked with the arrow.json
// extension type.
func plainField(name string, t types.Type) arrow.Field {
	f := arrow.Field{Name: name, Type: plainType(t), Nullable: true}
	if t.Kind == types.Json {
		f.Metadata = arrow.NewMetadata([]string{"ARROW:extension:name", "ARROW:extension:metadata"},
			[]string{"arrow.json", ""})
	}
	return f
}

// recordBudget limits the size of a column while it is converted to the plain offset-based layout,
// in which rows can no longer share string data.
type recordBudget struct{}

// Hold implements vec.Budget. Its error never reaches the user, because the caller handles the
// error by splitting the batch.
func (recordBudget) Hold(_ string, _, all int64) error {
	if all > recordBytes {
		return io.ErrShortBuffer
	}
	return nil
}

// PlainSchema returns the Arrow schema of the arrays that PlainRows produces.
func PlainSchema(schema types.Schema) *arrow.Schema { return arrow.NewSchema(plainFields(schema), nil) }

// PlainRows converts rows to the layout that every Arrow reader supports. If converting several
// rows fails, their strings may be too large for one record batch, and the caller should retry with
// fewer rows.
func PlainRows(mem memory.Allocator, cols []arrow.Array, schema types.Schema, rows int) ([]arrow.Array, error) {
	if rows > 1 {
		mem = &vec.Limited{Allocator: mem, Budget: recordBudget{}}
	}
	plain := make([]arrow.Array, 0, len(cols))
	for i, c := range cols {
		c = vec.WithZone(c, schema[i].Type, "UTC") // use UTC regardless of the session's time zone
		p, err := vec.ToPlainLayout(mem, c)
		c.Release()
		if err != nil {
			vec.ReleaseAll(plain)
			return nil, &connect.Error{Column: schema[i].Name, Msg: err.Error(), Err: err}
		}
		plain = append(plain, p)
	}
	return plain, nil
}

// Write appends rows. It borrows the columns.
func (s *Sink) Write(cols []arrow.Array, rows int) error {
	if s.err != nil {
		return s.err
	}
	if len(cols) != len(s.held) {
		return s.fail(fmt.Errorf("got %d columns, but the file has %d", len(cols), len(s.held)))
	}
	if rows > recordRows { // keep batches small, so that 32-bit offsets do not overflow
		for from := 0; from < rows; from += recordRows {
			if err := s.writePart(cols, from, min(from+recordRows, rows)); err != nil {
				return err
			}
		}
		return nil
	}
	plain, err := PlainRows(memory.DefaultAllocator, cols, s.types, rows)
	if err != nil && rows > 1 { // too much string data for one record batch
		if err := s.writePart(cols, 0, rows/2); err != nil {
			return err
		}
		return s.writePart(cols, rows/2, rows)
	}
	if err != nil {
		return s.fail(err)
	}
	var size int64
	for _, p := range plain {
		size += vec.Bytes(p)
	}
	if s.bytes+size > recordBytes || s.rows+rows > recordRows {
		if err := s.flush(); err != nil {
			vec.ReleaseAll(plain)
			return err
		}
	}
	for i, p := range plain {
		s.held[i] = append(s.held[i], p)
	}
	s.rows += rows
	s.bytes += size
	return nil
}

func (s *Sink) writePart(cols []arrow.Array, from, to int) error {
	part := make([]arrow.Array, len(cols))
	for i, c := range cols {
		part[i] = array.NewSlice(c, int64(from), int64(to))
	}
	defer vec.ReleaseAll(part)
	return s.Write(part, to-from)
}

// flush writes the buffered rows as one record batch.
func (s *Sink) flush() error {
	if s.rows == 0 {
		return nil
	}
	cols := make([]arrow.Array, 0, len(s.held))
	defer func() { vec.ReleaseAll(cols) }()
	for i, parts := range s.held {
		a, err := array.Concatenate(parts, memory.DefaultAllocator)
		if err == nil {
			cols = append(cols, a)
			if !arrow.TypeEqual(a.DataType(), s.schema.Field(i).Type) {
				err = fmt.Errorf("got an array of type %s, expected %s", a.DataType(), s.schema.Field(i).Type)
			}
		}
		if err != nil {
			return s.fail(&connect.Error{Column: s.names[i], Msg: err.Error(), Err: err})
		}
	}
	rec := array.NewRecordBatch(s.schema, cols, int64(s.rows))
	defer rec.Release()
	s.releaseHeldRows()
	if err := s.w.Write(rec); err != nil {
		return s.fail(err)
	}
	return nil
}

func (s *Sink) releaseHeldRows() {
	for i := range s.held {
		vec.ReleaseAll(s.held[i])
		s.held[i] = nil
	}
	s.rows, s.bytes = 0, 0
}

func (s *Sink) fail(err error) error {
	s.err = err
	return err
}

// Commit writes the buffered rows and publishes the output. If it fails, no output is left behind.
func (s *Sink) Commit() error {
	if s.done {
		return s.err
	}
	if s.err == nil {
		s.err = s.flush()
	}
	if s.err == nil {
		s.err = s.w.Close()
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
	s.releaseHeldRows()
	return s.out.Abort()
}

// Bytes returns the number of bytes written so far, including buffered rows.
func (s *Sink) Bytes() int64 { return s.out.n + s.bytes }

// Flush writes the buffered rows immediately, so that a waiting reader receives them.
func (s *Sink) Flush() error {
	if s.err != nil || s.done {
		return s.err
	}
	return s.flush()
}
