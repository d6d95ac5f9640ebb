package arrowipc

import (
	"bytes"
	"errors"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/rainsql/rainsql/connect/scan"
)

// TestDeclaredSizes checks that a compressed buffer is accepted only if it decompresses to exactly
// its declared size, which may be 0.
func TestDeclaredSizes(t *testing.T) {
	for _, text := range []string{"", "some bytes"} {
		var byLZ4, byZstd bytes.Buffer
		l := lz4.NewWriter(&byLZ4)
		z, err := zstd.NewWriter(&byZstd, zstd.WithZeroFrames(true))
		if err != nil {
			t.Fatal(err)
		}
		_, errLZ4 := l.Write([]byte(text))
		_, errZstd := z.Write([]byte(text))
		if err := errors.Join(errLZ4, errZstd, l.Close(), z.Close()); err != nil {
			t.Fatal(err)
		}
		for codec, packed := range map[int8][]byte{codecLZ4: byLZ4.Bytes(), codecZstd: byZstd.Bytes()} {
			for size := len(text) - 1; size <= len(text)+1; size++ {
				mem := memory.DefaultAllocator
				l := &loader{batchHead: &batchHead{codec: codec}, mem: mem, expansion: scan.NewExpansion(mem)}
				buf, err := l.decompress(append(le64(int64(size)), packed...))
				if (err == nil) != (size == len(text)) || err == nil && string(buf.Bytes()) != text {
					t.Errorf("%q by codec %d, declared as %d bytes: %v", text, codec, size, err)
				}
				if err == nil {
					buf.Release()
				}
			}
		}
	}
}
