package compress_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"go.uber.org/goleak"

	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/write"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func pack(t testing.TB, kind string, text []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	out, err := compress.Create(write.StreamOutput{Writer: &b}, kind)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := out.Write(text); err != nil {
		t.Fatal(err)
	}
	if err := out.Commit(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// unpack decompresses all of the data, reading one chunk at a time.
func unpack(kind string, packed []byte) ([]byte, error) {
	in, err := compress.Open(conntest.File{Data: packed}, kind, "t."+kind)
	if err != nil {
		return nil, err
	}
	var all []byte
	piece := make([]byte, 10_000)
	for {
		n, err := in.ReadAt(piece, int64(len(all)))
		all = append(all, piece[:n]...)
		in.Forget(int64(len(all)))
		if errors.Is(err, io.EOF) {
			return all, in.Close()
		}
		if err != nil {
			return all, errors.Join(err, in.Close())
		}
	}
}

func text() []byte {
	r := rand.New(rand.NewPCG(1, 2))
	var b bytes.Buffer
	for b.Len() < 200_000 {
		b.WriteString(strings.Repeat("abc", r.IntN(20)))
		b.WriteByte(byte(r.IntN(256)))
	}
	return b.Bytes()
}

func TestRoundTrip(t *testing.T) {
	for _, kind := range []string{compress.Gzip, compress.Zstd} {
		for _, want := range [][]byte{nil, []byte("x"), text()} {
			packed := pack(t, kind, want)
			if got := compress.Detect(packed); got != kind {
				t.Errorf("%s is detected as %q", kind, got)
			}
			got, err := unpack(kind, packed)
			if err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: %d bytes of %d, %v", kind, len(got), len(want), err)
			}
			// The concatenation of two files is a valid file.
			got, err = unpack(kind, append(bytes.Clone(packed), packed...))
			if err != nil || !bytes.Equal(got, append(bytes.Clone(want), want...)) {
				t.Errorf("%s twice: %d bytes, %v", kind, len(got), err)
			}
		}
	}
}

// TestDamage checks that truncation and bit flips are always detected, because both formats have
// checksums.
func TestDamage(t *testing.T) {
	want := text()
	r := rand.New(rand.NewPCG(3, 4))
	for _, kind := range []string{compress.Gzip, compress.Zstd} {
		packed := pack(t, kind, want)
		for range 100 {
			cut := 1 + r.IntN(len(packed)-1)
			if _, err := unpack(kind, packed[:cut]); err == nil || !strings.HasPrefix(err.Error(), "t."+kind+": ") {
				t.Errorf("%s cut to %d of %d bytes: %v", kind, cut, len(packed), err)
			}
			damaged := bytes.Clone(packed)
			at := r.IntN(len(packed))
			damaged[at] ^= 1 << r.IntN(8)
			if got, err := unpack(kind, damaged); err == nil && !bytes.Equal(got, want) {
				t.Errorf("%s with byte %d flipped: no error", kind, at)
			}
		}
		// An empty file is valid zstd, since a file may have no frames.
		if _, err := unpack(kind, nil); (err == nil) != (kind == compress.Zstd) ||
			err != nil && !strings.Contains(err.Error(), "is truncated") {
			t.Errorf("%s without a byte: %v", kind, err)
		}
		if _, err := unpack(kind, []byte("n,m\n1,2\n3,4\n")); err == nil ||
			!strings.Contains(err.Error(), "despite its extension") {
			t.Errorf("%s: %v", kind, err)
		}
	}
}

// TestWindowIsBounded checks that a file cannot force a large allocation by declaring a large
// window.
func TestWindowIsBounded(t *testing.T) {
	var b bytes.Buffer
	z, err := zstd.NewWriter(&b, zstd.WithWindowSize(zstd.MaxWindowSize), zstd.WithSingleSegment(false))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := z.Write(text()); err != nil {
		t.Fatal(err)
	}
	if err := z.Flush(); err != nil { // flush, so that the header is written before the size is known
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err = unpack(compress.Zstd, b.Bytes())
	runtime.ReadMemStats(&after)
	if err == nil || !strings.Contains(err.Error(), "128 MB") && !strings.Contains(err.Error(), "134 MB") {
		t.Errorf("%v", err)
	}
	if grown := after.TotalAlloc - before.TotalAlloc; grown > 64<<20 {
		t.Errorf("%d MB were allocated", grown>>20)
	}
}

// TestBomb checks that a decompression bomb is decompressed only as far as it is read.
func TestBomb(t *testing.T) {
	zeros := make([]byte, 24<<20)
	for _, kind := range []string{compress.Gzip, compress.Zstd} {
		packed := pack(t, kind, zeros)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		in, err := compress.Open(conntest.File{Data: packed}, kind, "t")
		if err != nil {
			t.Fatal(err)
		}
		head := make([]byte, 1000)
		if _, err := in.ReadAt(head, 0); err != nil {
			t.Fatal(err)
		}
		if err := in.Close(); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		if grown := after.TotalAlloc - before.TotalAlloc; grown > 12<<20 {
			t.Errorf("%s: %d MB were allocated for 1 KB", kind, grown>>20)
		}
	}
}

// TestParts reads files that have several members or frames, zero padding, or a leading skippable
// frame.
func TestParts(t *testing.T) {
	a, b := []byte("a,b\n1,2\n"), []byte("3,4\n")
	want := string(a) + string(b)
	gz := append(pack(t, compress.Gzip, a), pack(t, compress.Gzip, b)...)
	zst := append(pack(t, compress.Zstd, a), pack(t, compress.Zstd, b)...)
	skipped := append([]byte("\x50\x2A\x4D\x18\x04\x00\x00\x00\x07\x00\x00\x00"), zst...)
	for name, tc := range map[string]struct {
		kind string
		data []byte
	}{
		"members": {compress.Gzip, gz}, "padded": {compress.Gzip, append(bytes.Clone(gz), make([]byte, 999)...)},
		"frames": {compress.Zstd, zst}, "skipped": {compress.Zstd, skipped},
	} {
		if got, err := unpack(tc.kind, tc.data); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if _, err := unpack(compress.Gzip, append(bytes.Clone(gz), "and some more text"...)); err == nil {
		t.Error("what follows is no gzip")
	}
}

// TestDetect checks the signatures of the compression formats and some near misses.
func TestDetect(t *testing.T) {
	for head, want := range map[string]string{
		"\x1F\x8B\x08": compress.Gzip, "\x1F\x8B": compress.Gzip, "\x1F": "", "\x1F\x8C": "",
		"\x28\xB5\x2F\xFD": compress.Zstd, "\x28\xB5\x2F": "", "\x28\xB5\x2F\xFE": "",
		"\x50\x2A\x4D\x18": compress.Zstd, "\x5F\x2A\x4D\x18\x04": compress.Zstd, "\x60\x2A\x4D\x18": "",
		"\x50\x2A\x4D": "",
		"BZh":          "", "BZh0": "", "BZh1": compress.Bzip2, "BZh9": compress.Bzip2, "BZh:": "",
		"\xFD7zXZ\x00": compress.Xz,
		"\xFD7zXZ":     "",
		"PAR1":         "", "PK\x03\x04": "", "P,Q,R\n": "", "": "",
	} {
		if got := compress.Detect([]byte(head)); got != want {
			t.Errorf("%q is %q, not %q", head, got, want)
		}
	}
}
