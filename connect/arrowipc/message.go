package arrowipc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/arrowipc/internal/flat"
)

// Size limits for one message.
const (
	maxMetadata = 64 << 20
	maxBody     = 1 << 40
)

// Message types.
const (
	schemaMessage     = 1
	dictionaryMessage = 2
	batchMessage      = 3
)

// message holds the header of a message and the location of its body.
type message struct {
	kind     int8
	version  int16
	header   flat.Table
	buf      *flat.Buffer
	body     int64 // file offset of the body
	bodySize int64
}

// next returns the offset of the next message.
func (m *message) next() int64 { return m.body + m.bodySize }

// readMessage reads the header of the message at off. It returns nil at the end of the stream, with
// or without an end-of-stream marker.
func readMessage(in input, off int64) (*message, error) {
	size, at, err := messageSize(in, off)
	if err != nil || size == 0 {
		return nil, err
	}
	if size < 0 || size > maxMetadata || !in.isInFile(at, int64(size)) {
		return nil, fmt.Errorf("a message declares an invalid metadata size of %d bytes", size)
	}
	b, err := in.bytes(at, int(size))
	if err != nil {
		return nil, asUnexpectedEnd(err)
	}
	buf := flat.New(b)
	root := buf.Root()
	m := &message{
		kind: root.Int8(1, 0), version: root.Int16(0, 0), header: root.Table(2), buf: buf,
		body: at + int64(size), bodySize: root.Int64(3, 0),
	}
	switch {
	case buf.Err() != nil:
		return nil, buf.Err()
	case m.version < 3 || m.version > 4: // accept only metadata versions V4 and V5
		return nil, connect.Unsupported("a message has unsupported metadata version %d", m.version+1)
	case m.bodySize < 0 || m.bodySize > maxBody || m.body > math.MaxInt64-m.bodySize ||
		!in.isInFile(m.body, m.bodySize):
		return nil, fmt.Errorf("a message declares an invalid body size of %d bytes", m.bodySize)
	}
	return m, nil
}

func asUnexpectedEnd(err error) error {
	if errors.Is(err, errEmptyFile) {
		return errUnexpectedEnd
	}
	return err
}

// messageSize returns the length and the offset of a message's metadata. Old files have no
// continuation marker before the length.
func messageSize(in input, off int64) (size int32, at int64, err error) {
	b, err := in.bytes(off, 4)
	if errors.Is(err, errEmptyFile) {
		return 0, off, nil // the end-of-stream marker is optional
	}
	if err != nil {
		return 0, off, err
	}
	off += 4
	if binary.LittleEndian.Uint32(b) == 0xffffffff {
		if b, err = in.bytes(off, 4); err != nil {
			return 0, off, asUnexpectedEnd(err)
		}
		off += 4
	}
	return int32(binary.LittleEndian.Uint32(b)), off, nil
}

// batchHead is the metadata of a record batch.
type batchHead struct {
	rows     int64
	nodes    flat.Vector
	buffers  flat.Vector
	variadic flat.Vector
	codec    int8 // -1 if not compressed
	old      bool // the message uses metadata version 4
	body     int64
	bodySize int64
}

// Compression codecs for message bodies.
const (
	noCodec   = -1
	codecLZ4  = 0
	codecZstd = 1
)

func newBatchHead(m *message, t flat.Table) (*batchHead, error) {
	h := &batchHead{
		rows: t.Int64(0, 0), nodes: t.Vector(1, 16), buffers: t.Vector(2, 16), variadic: t.Vector(4, 8),
		codec: noCodec, old: m.version == 3, body: m.body, bodySize: m.bodySize,
	}
	if c := t.Table(3); !c.IsZero() {
		h.codec = c.Int8(0, 0)
		if h.codec != codecLZ4 && h.codec != codecZstd || c.Int8(1, 0) != 0 {
			return nil, connect.Unsupported("a record batch uses unsupported compression codec %d", h.codec)
		}
	}
	switch {
	case m.buf.Err() != nil:
		return nil, m.buf.Err()
	case t.IsZero():
		return nil, errors.New("a record batch has no header")
	case h.rows < 0 || h.rows > math.MaxInt32:
		return nil, fmt.Errorf("a record batch declares an invalid row count of %d", h.rows)
	}
	for i := range h.buffers.Len() {
		off, n := h.buffers.Int64(i, 0), h.buffers.Int64(i, 8)
		if off < 0 || n < 0 || off > h.bodySize || n > h.bodySize-off {
			return nil, errors.New("a buffer is outside its record batch")
		}
	}
	return h, nil
}
