package follow

import (
	"errors"
	"io"
	"os"
	"strings"

	"github.com/rainsql/rainsql/connect/compress"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/internal/vfs"
)

const step = 1 << 20 // bytes decompressed per read

// compressedFile adapts a compressed file to scan.Input. The follower owns and closes the file.
type compressedFile struct {
	*os.File
	size int64
}

func (p compressedFile) Size() int64  { return p.size }
func (p compressedFile) Forget(int64) {}
func (p compressedFile) Close() error { return nil }

// decompress opens a compressed file for sequential reading.
func decompress(file *os.File, size int64, ending string) (scan.Input, error) {
	return compress.Open(compressedFile{file, size}, strings.TrimPrefix(ending, "."), file.Name())
}

// firstBytes returns the first bytes of a file, decompressing it if its extension indicates
// compression.
func firstBytes(file *os.File, size int64, path string) []byte {
	b := make([]byte, min(size, fingerprintBytes))
	if compressionExt(path) == "" {
		n, _ := file.ReadAt(b, 0)
		return b[:n]
	}
	in, err := decompress(file, size, compressionExt(path))
	if err != nil {
		return nil
	}
	defer in.Close() //nolint:errcheck // read-only
	b = make([]byte, fingerprintBytes)
	n, _ := in.ReadAt(b, 0)
	return b[:n]
}

// isInCompressedFile reports whether the compressed file contains the bytes that were already read
// from content c.
func (c *content) isInCompressedFile(file *os.File, size int64, ending string) bool {
	in, err := decompress(file, size, ending)
	if err != nil {
		return false
	}
	defer in.Close() //nolint:errcheck // read-only
	end := c.endFingerprint()
	if c.head.Len == 0 || !c.head.matches(in) {
		return false
	}
	var b [1]byte
	for at := int64(step); at < end.End-int64(end.Len); at += step { // skip ahead without buffering
		if _, err := in.ReadAt(b[:], at); err != nil {
			return false
		}
		in.Forget(at)
	}
	return end.matches(in)
}

// decompressUnread decompresses the unread part of content c into an unnamed temporary file,
// preserving offsets. The part already read becomes a hole, except for the start of the file, which
// may hold a header.
func (c *content) decompressUnread(file *os.File, size int64, ending string) (*os.File, int64, error) {
	in, err := decompress(file, size, ending)
	if err != nil {
		return nil, 0, err
	}
	defer in.Close() //nolint:errcheck // read-only
	rest, err := vfs.CreateUnnamed("rainsql-follow-")
	if err != nil {
		return nil, 0, err
	}
	n, err := decompressTo(rest, in, c.read-fingerprintBytes)
	if err != nil {
		return nil, 0, errors.Join(err, rest.Close())
	}
	return rest, n, nil
}

// decompressTo copies the first block of the input, and everything from the given offset onward, to
// the output. It returns the total size of the input.
func decompressTo(out io.WriterAt, in scan.Input, from int64) (size int64, err error) {
	b := make([]byte, step)
	for {
		n, err := in.ReadAt(b, size)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if size == 0 || size+int64(n) > from {
			if _, err := out.WriteAt(b[:n], size); err != nil {
				return 0, err
			}
		}
		size += int64(n)
		in.Forget(size)
		if err != nil {
			return size, nil //nolint:nilerr // io.EOF is the normal end
		}
	}
}
