package codec

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// block compresses b as a single LZ4 block.
func block(t *testing.T, b []byte) []byte {
	t.Helper()
	dst := make([]byte, lz4.CompressBlockBound(len(b)))
	n, err := lz4.CompressBlock(b, dst, nil)
	if err != nil || n == 0 {
		t.Fatalf("%d bytes, %v", n, err)
	}
	return dst[:n]
}

func be(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// TestHadoopLZ4 checks that the LZ4 codec accepts both Hadoop-framed and raw blocks.
func TestHadoopLZ4(t *testing.T) {
	want := bytes.Repeat([]byte("some words, "), 1000)
	one, two := block(t, want[:5000]), block(t, want[5000:])
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
	for name, c := range map[string]struct {
		src []byte
		ok  bool
	}{
		"two frames":   {join(be(5000), be(len(one)), one, be(7000), be(len(two)), two), true},
		"two blocks":   {join(be(12_000), be(len(one)), one, be(len(two)), two), true},
		"an empty":     {join(be(0), be(5000), be(len(one)), one, be(7000), be(len(two)), two), true},
		"bare":         {block(t, want), true},
		"cut":          {join(be(12_000), be(len(one)), one), false},
		"too long":     {join(be(5000), be(len(one)), one, be(7000), be(len(two)), two, be(1)), false},
		"huge":         {join(be(1<<31), be(1<<31), one), false},
		"two of a few": {join(be(4000), be(len(one)), one, be(7000), be(len(two)), two), false},
	} {
		dst := make([]byte, len(want))
		if err := Unpack(meta.LZ4, dst, c.src); (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		} else if c.ok && !bytes.Equal(dst, want) {
			t.Errorf("%s: other bytes", name)
		}
	}
	r := rand.New(rand.NewPCG(1, 1))
	for range 2000 { // random input must not cause a panic
		src := join(be(r.IntN(100)), be(r.IntN(100)), one[:r.IntN(len(one))])
		src[r.IntN(len(src))] ^= byte(r.IntN(256))
		_ = Unpack(meta.LZ4, make([]byte, r.IntN(200)), src)
	}
}

// TestMaxUnpacked checks that the most compressible data stays within the limit of MaxUnpacked.
func TestMaxUnpacked(t *testing.T) {
	zeros := make([]byte, 8<<20)
	var out bytes.Buffer
	w := brotli.NewWriterOptions(&out, brotli.WriterOptions{Quality: 11, LGWin: 24})
	if _, err := w.Write(zeros); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if most := MaxUnpacked(meta.Brotli, out.Len()); most < int64(len(zeros)) {
		t.Errorf("brotli: %d bytes may not be 8 MB", out.Len())
	}
	if most := MaxUnpacked(meta.Snappy, len(Pack(nil, zeros))); most < int64(len(zeros)) {
		t.Errorf("snappy: %d bytes are the most", most)
	}
	if most := MaxUnpacked(meta.LZ4Raw, len(block(t, zeros))); most < int64(len(zeros)) {
		t.Errorf("lz4: %d bytes are the most", most)
	}
}

// TestUnpack checks that each codec restores the original bytes, and fails if the data is truncated
// or does not have the declared size.
func TestUnpack(t *testing.T) {
	want := bytes.Repeat([]byte("some words, 0123456789 "), 400)
	written := func(open func(w io.Writer) io.WriteCloser) []byte {
		var b bytes.Buffer
		w := open(&b)
		if _, err := w.Write(want); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	for name, c := range map[string]struct {
		codec  meta.Codec
		packed []byte
	}{
		"none": {meta.Uncompressed, want}, "snappy": {meta.Snappy, Pack(nil, want)},
		"lz4":    {meta.LZ4Raw, block(t, want)},
		"gzip":   {meta.Gzip, written(func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) })},
		"brotli": {meta.Brotli, written(func(w io.Writer) io.WriteCloser { return brotli.NewWriter(w) })},
		"zstd": {meta.Zstd, written(func(w io.Writer) io.WriteCloser {
			z, err := zstd.NewWriter(w)
			if err != nil {
				t.Fatal(err)
			}
			return z
		})},
	} {
		for length, fits := range map[int]bool{len(want) - 1: false, len(want): true, len(want) + 1: false} {
			dst := make([]byte, length)
			if err := Unpack(c.codec, dst, c.packed); (err == nil) != fits || fits && !bytes.Equal(dst, want) {
				t.Errorf("%s: %d bytes of %d: %v", name, length, len(want), err)
			}
		}
		for _, cut := range []int{0, 1, len(c.packed) / 2} {
			if err := Unpack(c.codec, make([]byte, len(want)), c.packed[:cut]); err == nil {
				t.Errorf("%s: %d of %d packed bytes are enough", name, cut, len(c.packed))
			}
		}
	}
	for codec, wrong := range map[meta.Codec]bool{meta.LZO: true, 99: true, meta.Zstd: false} {
		if err := Check(codec); (err != nil) != wrong {
			t.Errorf("codec %d: %v", codec, err)
		}
	}
}
