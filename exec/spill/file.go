// Package spill stores batches on disk when a query runs out of memory.
package spill

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/vfs"
)

// A File stores batches in a temporary file, each preceded by a header. The file is unlinked, so it
// is never left on disk. A File is not safe for concurrent use.
type File struct {
	f    *os.File
	size int64
}

// Fault injects disk errors in tests. If it is not nil, it is called before each disk operation,
// which fails with the returned error.
var Fault func() error

func checkFault() error {
	if Fault == nil {
		return nil
	}
	return Fault()
}

// A BatchTag is caller-defined data stored with a batch.
type BatchTag [2]int64

const header = 16 + 8 + 8 // tag, row count and payload length (-1 if there is no batch)

// New creates a spill file in TMPDIR.
func New() (*File, error) {
	if err := checkFault(); err != nil {
		return nil, err
	}
	f, err := vfs.CreateUnnamed("rainsql-spill-")
	if err != nil {
		return nil, diskError("cannot create a temporary file for the query: %w; set TMPDIR to a writable directory",
			err)
	}
	return &File{f: f}, nil
}

// Size returns the size of the file, which is the offset of the next batch.
func (f *File) Size() int64 { return f.size }

// Append writes a batch, which must not have a selection. If b is nil, it writes only the tag.
func (f *File) Append(mem memory.Allocator, tag BatchTag, b *op.Batch) error {
	if err := checkFault(); err != nil {
		return err
	}
	var buf bytes.Buffer
	buf.Write(make([]byte, header))
	rows, length := 0, int64(-1)
	if b != nil {
		rows = b.Rows
		if err := encode(mem, &buf, b); err != nil {
			return err
		}
		length = int64(buf.Len() - header)
	}
	head := buf.Bytes()
	for i, v := range []int64{tag[0], tag[1], int64(rows), length} {
		binary.LittleEndian.PutUint64(head[8*i:], uint64(v))
	}
	if _, err := f.f.WriteAt(buf.Bytes(), f.size); err != nil {
		return diskError("cannot write the query's temporary file: %w; set TMPDIR to a directory with more space", err)
	}
	f.size += int64(buf.Len())
	return nil
}

// Read returns the tag and batch at an offset, and the offset of the next batch.
func (f *File) Read(mem memory.Allocator, at int64) (tag BatchTag, b *op.Batch, next int64, err error) {
	if err := checkFault(); err != nil {
		return tag, nil, at, err
	}
	var head [header]byte
	if _, err := f.f.ReadAt(head[:], at); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF // the caller must know where the batches end
		}
		return tag, nil, at, diskError("cannot read the query's temporary file: %w", err)
	}
	at += header
	word := func(i int) int64 { return int64(binary.LittleEndian.Uint64(head[8*i:])) }
	tag = BatchTag{word(0), word(1)}
	length := word(3)
	if length < 0 {
		return tag, nil, at, nil
	}
	cols, err := decode(mem, io.NewSectionReader(f.f, at, length))
	if err != nil {
		return tag, nil, at, diskError("cannot read the query's temporary file: %w", err)
	}
	return tag, &op.Batch{Cols: cols, Rows: int(word(2)), Split: -1}, at + length, nil
}

// Close removes the file.
func (f *File) Close() error { return f.f.Close() }

// encode writes the columns of a dense batch.
func encode(mem memory.Allocator, to io.Writer, b *op.Batch) (err error) {
	fields := make([]arrow.Field, len(b.Cols))
	cols := make([]arrow.Array, 0, len(b.Cols))
	defer func() { vec.ReleaseAll(cols) }()
	for i, c := range b.Cols {
		own, err := vec.WithoutDictionaries(mem, c)
		if err != nil {
			return err
		}
		if t, err := types.FromArrow(own.DataType()); err == nil {
			if dt, has := layoutWithJSON(own.DataType(), t, false); has {
				fields[i].Name = t.String()
				plain := vec.WithType(own, dt)
				own.Release()
				own = plain
			}
		}
		cols = append(cols, own)
		fields[i].Type, fields[i].Nullable = own.DataType(), true
	}
	rec := array.NewRecordBatch(arrow.NewSchema(fields, nil), cols, int64(b.Rows))
	defer rec.Release()
	w := ipc.NewWriter(to, ipc.WithSchema(rec.Schema()), ipc.WithAllocator(mem))
	return errors.Join(w.Write(rec), w.Close())
}

func decode(mem memory.Allocator, from io.Reader) ([]arrow.Array, error) {
	r, err := ipc.NewReader(from, ipc.WithAllocator(mem))
	if err != nil {
		return nil, err
	}
	defer r.Release()
	if !r.Next() {
		return nil, errors.Join(r.Err(), io.ErrUnexpectedEOF)
	}
	var cols []arrow.Array
	for i, c := range r.RecordBatch().Columns() {
		name := r.Schema().Field(i).Name
		if name == "" {
			c.Retain()
			cols = append(cols, c)
			continue
		}
		t, err := types.Parse(name)
		if err != nil {
			vec.ReleaseAll(cols)
			return nil, err
		}
		dt, _ := layoutWithJSON(c.DataType(), t, true)
		cols = append(cols, vec.WithType(c, dt))
	}
	return cols, nil
}

// diskError formats a temporary file error and classifies it as a server failure rather than a
// query error.
func diskError(format string, err error) error {
	kind := errkind.Of(err)
	if kind == errkind.Unknown || kind == errkind.NotFound || kind == errkind.FileDenied {
		kind = errkind.Storage
	}
	return kind.Errorf(format, err)
}
