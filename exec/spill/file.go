// Package spill keeps batches on disk for which a query has no memory.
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

// File keeps batches in a temporary file, each behind a header. The file has no name, so that nothing stays behind. One goroutine uses it at a time.
type File struct {
	f    *os.File
	size int64
}

// Fault decides in tests whether a call of the disk fails: it does with the error. nil: none does.
var Fault func() error

func checkFault() error {
	if Fault == nil {
		return nil
	}
	return Fault()
}

// BatchTag is what its user notes beside a batch.
type BatchTag [2]int64

const header = 16 + 8 + 8 // tag, rows, length of what follows; -1: no batch

// New makes a file in the folder that TMPDIR names.
func New() (*File, error) {
	if err := checkFault(); err != nil {
		return nil, err
	}
	f, err := vfs.CreateUnnamed("rainsql-spill-")
	if err != nil {
		return nil, diskError("the query needs a temporary file: %w; TMPDIR names the folder for it", err)
	}
	return &File{f: f}, nil
}

// Size is where the next batch will be.
func (f *File) Size() int64 { return f.size }

// Append writes a batch without selection, or with nil the tag alone.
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
		return diskError("writing a temporary file of the query: %w; TMPDIR names a folder with more room", err)
	}
	f.size += int64(buf.Len())
	return nil
}

// Read returns the batch at a place, its tag, and the place of the next.
func (f *File) Read(mem memory.Allocator, at int64) (tag BatchTag, b *op.Batch, next int64, err error) {
	if err := checkFault(); err != nil {
		return tag, nil, at, err
	}
	var head [header]byte
	if _, err := f.f.ReadAt(head[:], at); err != nil {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF // only the file's user knows where its batches end
		}
		return tag, nil, at, diskError("reading a temporary file of the query: %w", err)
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
		return tag, nil, at, diskError("reading a temporary file of the query: %w", err)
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

// diskError formats an error of a temporary file, for which the server is at fault and not the query.
func diskError(format string, err error) error {
	kind := errkind.Of(err)
	if kind == errkind.Unknown || kind == errkind.NotFound || kind == errkind.FileDenied {
		kind = errkind.Storage
	}
	return kind.Errorf(format, err)
}
