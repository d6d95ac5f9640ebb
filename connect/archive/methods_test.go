package archive_test

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"github.com/rainsql/rainsql/connect/archive"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// sample returns the contents of the archives in testdata, which were written by Python's zipfile
// and inflate64. The contents repeat a block of bytes at a distance that exceeds Deflate's 32 KB
// window.
func sample() []byte {
	var block strings.Builder
	for i := range 1500 {
		sum := sha256.Sum256([]byte(strconv.Itoa(i)))
		fmt.Fprintf(&block, "%x\n", sum[:2])
	}
	return []byte(block.String() + strings.Repeat("x", 50_000) + block.String() + strings.Repeat("ab", 150_000) +
		block.String())
}

func readMember(data []byte) ([]byte, error) {
	in, _, err := archive.Open(conntest.File{Data: data}, "", "t.zip", func(string) bool { return true })
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(io.NewSectionReader(in, 0, 1<<30))
}

// rawZip builds an archive from data that is already compressed.
func rawZip(t testing.TB, header zip.FileHeader, compressed, content []byte) []byte {
	t.Helper()
	header.Name, header.CRC32 = "t.txt", crc32.ChecksumIEEE(content)
	header.CompressedSize64, header.UncompressedSize64 = uint64(len(compressed)), uint64(len(content))
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	w, err := z.CreateRaw(&header)
	if err == nil {
		_, err = w.Write(compressed)
	}
	if err != nil || z.Close() != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestCompressionMethods(t *testing.T) {
	want := sample()
	archives := map[string][]byte{}
	for _, name := range []string{"deflate64", "bzip2", "lzma"} {
		data, err := os.ReadFile("testdata/" + name + ".zip")
		if err != nil {
			t.Fatal(err)
		}
		archives[name] = data
	}
	for method, compressor := range map[uint16]func(io.Writer) (io.WriteCloser, error){
		93: func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) },
		95: func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) },
	} {
		var b bytes.Buffer
		w, err := compressor(&b)
		if err == nil {
			_, err = w.Write(want)
		}
		if err != nil || w.Close() != nil {
			t.Fatal(err)
		}
		archives[fmt.Sprint("method ", method)] = rawZip(t, zip.FileHeader{Method: method}, b.Bytes(), want)
	}
	for name, data := range archives {
		if got, err := readMember(data); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes, want %d: %v", name, len(got), len(want), err)
		}
		for at := 35; at < len(data)-100; at += len(data) / 20 {
			damaged := bytes.Clone(data)
			damaged[at] ^= 0x55
			if got, err := readMember(damaged); err == nil && !bytes.Equal(got, want) {
				t.Errorf("%s: the damage at %d is not reported", name, at)
			}
		}
	}
}

// TestDeflate64Blocks uses the standard library to generate stored, fixed and dynamic blocks. This
// works because Deflate data is valid Deflate64 as long as it has no 258-byte matches.
func TestDeflate64Blocks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{0, 10, 600_000} {
		var want []byte
		for len(want) < size {
			want = fmt.Appendf(want, "%d,%c\n", random.IntN(1000), rune(random.ExpFloat64()*20))
		}
		for _, level := range []int{flate.NoCompression, flate.HuffmanOnly, flate.DefaultCompression} {
			var b bytes.Buffer
			w, _ := flate.NewWriter(&b, level)
			if _, err := w.Write(want); err != nil || w.Close() != nil {
				t.Fatal(err)
			}
			if got, err := readMember(rawZip(t, zip.FileHeader{Method: 9}, b.Bytes(), want)); err != nil ||
				!bytes.Equal(got, want) {
				t.Errorf("%d bytes at level %d: got %d bytes, %v", len(want), level, len(got), err)
			}
			if _, err := readMember(rawZip(t, zip.FileHeader{Method: 9}, b.Bytes()[:b.Len()/2], want)); err == nil {
				t.Errorf("%d bytes at level %d: truncation is not reported", len(want), level)
			}
		}
	}
}

// The input is a fixed Huffman block that contains the literal 'a', followed by length code 285
// with 997 in its extra bits, at distance 1.
func TestDeflate64LongMatch(t *testing.T) {
	want := bytes.Repeat([]byte{'a'}, 1001)
	if got, err := readMember(rawZip(t, zip.FileHeader{Method: 9}, []byte("\x4b\x1c\x2d\x1f\x00\x00"),
		want)); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

func TestEncryptedMember(t *testing.T) {
	_, err := readMember(rawZip(t, zip.FileHeader{Flags: 1}, []byte("abc"), []byte("abc")))
	if err == nil || !strings.HasPrefix(err.Error(), "t.zip: t.txt is encrypted") {
		t.Error(err)
	}
}

func FuzzDeflate64(f *testing.F) {
	f.Add([]byte("\x4b\x1c\x2d\x1f\x00\x00"))
	f.Add([]byte("\x05\xc1\x81\x00\x00\x00\x00\x00\x90\x56\xff\x13\x08"))
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = readMember(rawZip(t, zip.FileHeader{Method: 9}, data, make([]byte, 1000)))
	})
}
