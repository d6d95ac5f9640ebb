package arrowipc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// maxBuffer is the maximum decompressed size of one buffer.
const maxBuffer = 1 << 30

// zstdDecoder is shared, because DecodeAll is safe for concurrent use. It decodes on the caller's
// goroutine.
var zstdDecoder = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecodeAllCapLimit(true),
		zstd.WithDecoderMaxWindow(maxBuffer))
})

var errSize = errors.New("a buffer does not decompress to its declared size")

// decompress decodes a compressed buffer, which consists of the decompressed size followed by the
// data. The declared size is checked against the codec's maximum compression ratio.
func (l *loader) decompress(src []byte) (*memory.Buffer, error) {
	if len(src) < 8 {
		return nil, errSize
	}
	n := int64(binary.LittleEndian.Uint64(src))
	src = src[8:]
	ratio := int64(256) // LZ4: each byte adds at most 255 to a length
	if l.codec == codecZstd {
		ratio = 1 << 15 // zstd: four bytes can repeat one byte 128K times
	}
	if n < 0 || n > maxBuffer || n > 64+int64(len(src))*ratio {
		return nil, fmt.Errorf("a compressed buffer of %d bytes declares an impossible size of %d bytes", len(src), n)
	}
	counted, err := l.expansion.Add(int64(len(src)), n)
	if err != nil {
		return nil, err
	}
	l.expanded += counted
	buf := memory.NewResizableBuffer(l.mem)
	buf.Resize(int(n))
	if err := decompressInto(buf.Bytes(), l.codec, src); err != nil {
		buf.Release()
		return nil, err
	}
	return buf, nil
}

func decompressInto(dst []byte, codec int8, src []byte) error {
	if codec == codecZstd {
		d, err := zstdDecoder()
		if err != nil {
			return err
		}
		out, err := d.DecodeAll(src, dst[:0:len(dst)])
		if err == nil && (len(out) != len(dst) || len(out) > 0 && &out[0] != &dst[0]) {
			err = errSize
		}
		return err
	}
	r := lz4.NewReader(bytes.NewReader(src))
	if _, err := io.ReadFull(r, dst); err != nil {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return errSize
		}
		return err
	}
	var more [1]byte
	if n, err := r.Read(more[:]); n > 0 || err != nil && !errors.Is(err, io.EOF) {
		return errors.Join(errSize, err)
	}
	return nil
}
