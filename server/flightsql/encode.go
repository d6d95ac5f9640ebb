package flightsql

import (
	"bytes"
	"sync"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/rainsql/rainsql/connect/arrowipc"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// maxBatchBytes is the size above which a batch is split into several messages. By default, clients
// reject messages larger than 4 MB.
const maxBatchBytes = 2 << 20

// An encoder converts batches to Flight messages.
type encoder struct {
	types  types.Schema
	schema *arrow.Schema    // the schema sent to clients
	memory memory.Allocator // allocates the batches that are converted to that schema
}

func newEncoder(columns types.Schema) encoder {
	return encoder{types: columns, schema: arrowipc.PlainSchema(columns)}
}

// encode passes the rows to the emit callback as one or more messages. It does not retain cols.
func (e *encoder) encode(cols []arrow.Array, rows int, emit func(mem.BufferSlice) error) error {
	plain, err := arrowipc.PlainRows(e.memory, cols, e.types, rows)
	if err != nil && rows > 1 {
		return inHalves(cols, rows, func(part []arrow.Array, rows int) error { return e.encode(part, rows, emit) })
	}
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(plain)
	return e.encodePlain(plain, rows, emit)
}

// encodePlain is like encode, but the columns must already match e.schema.
func (e *encoder) encodePlain(cols []arrow.Array, rows int, emit func(mem.BufferSlice) error) error {
	batch := array.NewRecordBatch(e.schema, cols, int64(rows))
	defer batch.Release()
	p, err := ipc.GetRecordBatchPayload(batch)
	if err != nil {
		return err
	}
	defer p.Release()
	var size byteCount
	if err := p.SerializeBody(&size); err != nil {
		return err
	}
	if size > maxBatchBytes && rows > 1 {
		return inHalves(cols, rows, func(part []arrow.Array, rows int) error { return e.encodePlain(part, rows, emit) })
	}
	m, err := encodePayload(&p, int(size))
	if err != nil {
		return err
	}
	return emit(m)
}

// inHalves splits the rows in two and calls f on each half.
func inHalves(cols []arrow.Array, rows int, f func([]arrow.Array, int) error) error {
	for _, part := range [][2]int{{0, rows / 2}, {rows / 2, rows}} {
		half := make([]arrow.Array, len(cols))
		for i, c := range cols {
			half[i] = array.NewSlice(c, int64(part[0]), int64(part[1]))
		}
		err := f(half, part[1]-part[0])
		vec.ReleaseAll(half)
		if err != nil {
			return err
		}
	}
	return nil
}

// byteCount is a writer that counts the bytes written to it.
type byteCount int

// Write implements io.Writer.
func (c *byteCount) Write(p []byte) (int, error) {
	*c += byteCount(len(p))
	return len(p), nil
}

// Field numbers of the Arrow IPC header and body in messages.FlightData.
const (
	headerField = 2
	bodyField   = 1000
)

// encodePayload encodes p as a FlightData message. The body of p has the given size and is copied
// only once.
func encodePayload(p *ipc.Payload, size int) (mem.BufferSlice, error) {
	meta := p.Meta()
	defer meta.Release()
	head := protowire.AppendBytes(protowire.AppendTag(nil, headerField, protowire.BytesType), meta.Bytes())
	head = protowire.AppendVarint(protowire.AppendTag(head, bodyField, protowire.BytesType), uint64(size))
	body := bodies.Get(size)
	w := bytes.NewBuffer((*body)[:0])
	if err := p.SerializeBody(w); err != nil {
		bodies.Put(body)
		return nil, err
	}
	return mem.BufferSlice{mem.SliceBuffer(head), mem.NewBuffer(body, &bodies)}, nil
}

// bodyPool is a mem.BufferPool that reuses the buffers of sent messages. gRPC's default pool zeroes
// each buffer, which takes as long as filling it.
type bodyPool struct{ idle sync.Pool }

var bodies bodyPool

// Get implements mem.BufferPool.
func (p *bodyPool) Get(size int) *[]byte {
	if b, ok := p.idle.Get().(*[]byte); ok && cap(*b) >= size {
		*b = (*b)[:size]
		return b
	}
	b := make([]byte, size, size+size/4)
	return &b
}

// Put implements mem.BufferPool.
func (p *bodyPool) Put(b *[]byte) { p.idle.Put(b) }

// encodeSchema returns the schema message that starts a stream.
func encodeSchema(schema *arrow.Schema) mem.BufferSlice {
	p := ipc.GetSchemaPayload(schema, memory.DefaultAllocator)
	defer p.Release()
	meta := p.Meta()
	defer meta.Release()
	return mem.BufferSlice{mem.SliceBuffer(messages.Marshal(&messages.FlightData{DataHeader: meta.Bytes()}))}
}

// schemaBytes serializes a schema as an IPC stream with no batches.
func schemaBytes(schema *arrow.Schema) []byte {
	var b bytes.Buffer
	if err := ipc.NewWriter(&b, ipc.WithSchema(schema)).Close(); err != nil {
		panic(err) // writes to a bytes.Buffer cannot fail
	}
	return b.Bytes()
}
