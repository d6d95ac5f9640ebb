// Package codec compresses and decompresses Parquet pages. A page is decompressed into a buffer
// that the caller provides, so a damaged page cannot trigger an allocation by declaring a false
// length.
package codec

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

var names = [...]string{"uncompressed", "snappy", "gzip", "lzo", "brotli", "lz4", "zstd", "lz4_raw"}

// Check returns an error that names the codec if Unpack does not support that codec.
func Check(c meta.Codec) error {
	switch c {
	case meta.Uncompressed, meta.Snappy, meta.Gzip, meta.Brotli, meta.Zstd, meta.LZ4, meta.LZ4Raw:
		return nil
	case meta.LZO:
		return fmt.Errorf("%s compression is not supported", names[c])
	}
	return fmt.Errorf("unknown compression codec (%d)", c)
}

// MaxUnpacked returns an upper bound on the decompressed size of data with the given compressed
// size. The bound is based on the maximum compression ratio of the codec, plus a margin.
func MaxUnpacked(c meta.Codec, packed int) int64 {
	ratio := int64(1)
	switch c {
	case meta.Snappy: // three bytes can copy 64 bytes
		ratio = 32
	case meta.LZ4, meta.LZ4Raw: // each byte adds at most 255 to a length
		ratio = 256
	case meta.Gzip:
		ratio = 1100
	case meta.Zstd: // four bytes can repeat one byte 128K times
		ratio = 1 << 15
	case meta.Brotli: // a block of a few bytes can repeat one byte 16M times
		ratio = 1 << 22
	case meta.Uncompressed:
		return int64(packed)
	}
	return 64 + int64(packed)*ratio
}

// zstdDecoder is shared, because DecodeAll is safe for concurrent use. It decodes on the caller's
// goroutine.
var zstdDecoder = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecodeAllCapLimit(true),
		zstd.WithDecoderMaxWindow(256<<20))
})

// MaxPage is the maximum decompressed size of a page.
const MaxPage = 256 << 20

var errSize = errors.New("the data does not decompress to its declared size")

// Unpack decompresses src into dst. The decompressed data must fill dst exactly.
func Unpack(c meta.Codec, dst, src []byte) error {
	switch c {
	case meta.Uncompressed:
		if len(src) != len(dst) {
			return errSize
		}
		copy(dst, src)
		return nil
	case meta.Snappy:
		n, err := s2.DecodedLen(src)
		if err != nil {
			return err
		}
		if n != len(dst) {
			return errSize
		}
		// fall back to package s2, which is portable and also reports what is wrong with a block
		if !decodeSnappy(dst, src) {
			_, err = s2.Decode(dst, src)
		}
		return err
	case meta.Zstd:
		d, err := zstdDecoder()
		if err != nil {
			return err
		}
		out, err := d.DecodeAll(src, dst[:0:len(dst)])
		if err == nil && (len(out) != len(dst) || len(out) > 0 && &out[0] != &dst[0]) {
			err = errSize
		}
		return err
	case meta.LZ4Raw:
		if len(dst) == 0 {
			return nil
		}
		return rawLZ4(dst, src)
	case meta.LZ4:
		if hadoopLZ4(dst, src) == nil {
			return nil
		}
		return rawLZ4(dst, src) // some writers omit the Hadoop framing
	case meta.Gzip:
		z, err := gzip.NewReader(bytes.NewReader(src))
		if err != nil {
			return err
		}
		return fill(dst, z)
	case meta.Brotli:
		return fill(dst, brotli.NewReader(bytes.NewReader(src)))
	}
	return Check(c)
}

func rawLZ4(dst, src []byte) error {
	n, err := lz4.UncompressBlock(src, dst)
	if err == nil && n != len(dst) {
		err = errSize
	}
	return err
}

// hadoopLZ4 decompresses the Hadoop LZ4 framing, which predates LZ4_RAW. A frame consists of its
// decompressed size followed by blocks, each prefixed with its compressed size.
func hadoopLZ4(dst, src []byte) error {
	left := uint32(0)
	number := func() (n uint32) {
		if len(src) >= 4 {
			n, src = binary.BigEndian.Uint32(src), src[4:]
		}
		return n
	}
	for len(dst) > 0 {
		for left == 0 {
			if len(src) < 8 {
				return errSize
			}
			left = number()
		}
		size := number()
		if uint64(size) > uint64(len(src)) || uint64(left) > uint64(len(dst)) {
			return errSize
		}
		n, err := lz4.UncompressBlock(src[:size], dst[:left])
		if err != nil || n == 0 {
			return errors.Join(errSize, err)
		}
		dst, src, left = dst[n:], src[size:], left-uint32(n)
	}
	if len(src) > 0 {
		return errSize
	}
	return nil
}

// fill reads exactly len(dst) bytes and then reads to EOF, which verifies any checksum.
func fill(dst []byte, r io.Reader) error {
	if _, err := io.ReadFull(r, dst); err != nil {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return errSize
		}
		return err
	}
	var more [1]byte
	n, err := io.ReadFull(r, more[:])
	switch {
	case n > 0:
		return errSize
	case errors.Is(err, io.EOF):
		return nil
	}
	return err
}

// Pack compresses src with Snappy and appends the result to dst.
func Pack(dst, src []byte) []byte {
	at := len(dst)
	need := s2.MaxEncodedLen(len(src))
	if cap(dst)-at < need {
		grown := make([]byte, at, at+need)
		copy(grown, dst)
		dst = grown
	}
	out := s2.EncodeSnappy(dst[at:at+need], src)
	return dst[:at+len(out)]
}
