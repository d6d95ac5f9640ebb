// Package compress reads and writes files compressed as a whole, .gz (RFC
// 1952) and .zst (RFC 8878), and reads .bz2 and .xz. The uncompressed text can only be read front to back.
//
// The decompressors are those of klauspost/compress: they are quicker than the
// standard library's, which has no zstd.
package compress

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/connect/write"
	"github.com/rainsql/rainsql/internal/errkind"
)

// The compressions, by the ending of a file's name.
const (
	Gzip  = "gz"
	Zstd  = "zst"
	Bzip2 = "bz2" // it is only read, as is the next
	Xz    = "xz"
)

// MaxWindow is how far back zstd data may refer, and so about what unpacking
// it needs in memory, whatever the file declares. `zstd --long` makes 128 MB.
const MaxWindow = 128 << 20

// Open returns what in unpacks to, as an input of unknown size. It owns in
// unless it fails. Memory is bounded whatever the file declares, and nothing
// is unpacked that is not asked for.
func Open(in scan.Input, kind, display string) (scan.Input, error) {
	head := make([]byte, HeadBytes, WindowHeadBytes)
	if n, err := in.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, scan.ReadError(err, display)
	} else if n > 0 && Detect(head[:n]) != kind {
		return nil, damageError(gzip.ErrHeader, kind, display)
	}
	if in.Size() >= 0 && (kind == Zstd || kind == Xz) { // on a pipe, waiting for more bytes could hold back the first rows
		n, err := in.ReadAt(head[:WindowHeadBytes], 0)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, scan.ReadError(err, display)
		}
		if err := ClaimWindow(kind, head[:n]); err != nil {
			return nil, connect.WithFile(err, display)
		}
	}
	scan.Prefetch(in, 0, in.Size())
	from := &reader{in: in}
	r, stop, err := Reader(from, kind, 2)
	if err != nil {
		return nil, damageError(err, kind, display)
	}
	a := newAsyncReader(r)
	return &compressedInput{BufferedStream: scan.NewBufferedStream(&unpackedReader{a, kind, display}), packed: in, from: from, ahead: a, stop: stop}, nil
}

// Reader returns the unpacked content of in. It uses up to so many goroutines if that helps. stop frees its resources, and leaves in alone. Memory is
// bounded whatever the data declares.
func Reader(in io.Reader, kind string, goroutines int) (r io.Reader, stop func(), err error) {
	switch kind {
	case Gzip:
		z, err := newMembers(in)
		if err != nil {
			return nil, nil, err
		}
		return z, func() { _ = z.Close() }, nil // its error is that of the last Read, told there
	case Zstd:
		z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(goroutines), zstd.WithDecoderMaxWindow(MaxWindow), zstd.WithDecoderLowmem(true))
		if err != nil {
			return nil, nil, err
		}
		return z, z.Close, nil
	case Bzip2:
		return bzip2.NewReader(bufio.NewReaderSize(in, 64<<10)), func() {}, nil
	case Xz:
		z, err := xz.ReaderConfig{DictCap: MaxWindow}.NewReader(bufio.NewReaderSize(in, 64<<10))
		return z, func() {}, err
	}
	return nil, nil, errkind.Internal.Errorf("internal: unknown compression %q", kind)
}

// compressedInput is a stream with the file under it.
type compressedInput struct {
	*scan.BufferedStream
	packed scan.Input
	from   *reader
	ahead  *asyncReader
	stop   func()
}

// Interrupt ends a read that waits for a pipe.
func (i *compressedInput) Interrupt() {
	if f, ok := i.packed.(interface{ Interrupt() }); ok {
		f.Interrupt()
	}
}

// Packed tells how much of the compressed file has been read and its size, 0
// where that is not known. It may be called concurrently.
func (i *compressedInput) Packed() (read, size int64) {
	return i.from.off.Load(), max(i.packed.Size(), 0)
}

// Close stops unpacking and closes the file.
func (i *compressedInput) Close() error {
	i.ahead.cancel()
	err := i.packed.Close() // which ends a read that waits
	i.ahead.wait()
	i.stop()
	i.stop = func() {} // drops the decoder and its window, since a plan may keep the closed input
	return err
}

// reader reads an input front to back.
type reader struct {
	in  scan.Input
	off atomic.Int64 // written by Read only
}

func (r *reader) Read(p []byte) (int, error) {
	off := r.off.Load()
	if size := r.in.Size(); size >= 0 {
		p = p[:min(int64(len(p)), max(size-off, 0))]
		if len(p) == 0 {
			return 0, io.EOF
		}
	}
	n, err := r.in.ReadAt(p, off)
	r.in.Forget(r.off.Add(int64(n)))
	if n > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return n, err
}

// unpackedReader adds the file to errors in the packed data.
type unpackedReader struct {
	r             io.Reader
	kind, display string
}

func (u *unpackedReader) Read(p []byte) (int, error) {
	n, err := u.r.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped EOF is an error
		err = damageError(err, u.kind, u.display)
	}
	return n, err
}

func damageError(err error, kind, display string) error {
	if told := (*connect.Error)(nil); errors.As(err, &told) {
		return told
	}
	name := map[string]string{Gzip: "gzip", Zstd: "zstd", Bzip2: "bzip2", Xz: "xz"}[kind]
	e := &connect.Error{File: display, Err: err, Hint: "make it anew from its origin; what has been read of it may be wrong"}
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		e.Msg = "its " + name + " data is cut short"
	case errors.Is(err, gzip.ErrHeader), errors.Is(err, zstd.ErrMagicMismatch):
		e.Msg, e.Hint = "is not "+name+" data, as its name says", "give it the name of what it holds"
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded), errors.As(err, new(*lzma.ErrDictSize)):
		e.Msg, e.Hint = fmt.Sprintf("unpacking it would take more than %d MB of memory", MaxWindow>>20), "compress it without --ultra --long"
	default:
		e.Msg = "its " + name + " data is damaged: " + err.Error()
	}
	return e
}

// HeadBytes is how much of a file Detect needs.
const HeadBytes = 6

// Detect returns which compression data begins like, or "".
func Detect(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte("\x1F\x8B")):
		return Gzip
	case bytes.HasPrefix(head, []byte("\x28\xB5\x2F\xFD")):
		return Zstd
	case bytes.HasPrefix(head, []byte("BZh")) && len(head) > 3 && head[3] >= '1' && head[3] <= '9':
		return Bzip2
	case bytes.HasPrefix(head, []byte("\xFD7zXZ\x00")):
		return Xz
	case len(head) >= 4 && head[0]&0xF0 == 0x50 && string(head[1:4]) == "\x2A\x4D\x18": // a frame to be skipped, with which pzstd begins
		return Zstd
	}
	return ""
}

// Create returns an out that compresses its input. Each commit makes output that
// is whole on its own: two of them, one behind the other, are a valid file.
func Create(out write.Output, kind string) (write.Output, error) {
	switch kind {
	case Gzip:
		return &packingWriter{out, gzip.NewWriter(out)}, nil
	case Zstd:
		z, err := zstd.NewWriter(out, zstd.WithEncoderConcurrency(2), zstd.WithLowerEncoderMem(true))
		if err != nil {
			return nil, err
		}
		return &packingWriter{out, z}, nil
	}
	return nil, errkind.Internal.Errorf("internal: unknown compression %q", kind)
}

type packingWriter struct {
	write.Output
	z io.WriteCloser
}

// Write compresses p.
func (p *packingWriter) Write(b []byte) (int, error) { return p.z.Write(b) }

// Commit ends the compressed data and commits it.
func (p *packingWriter) Commit() error {
	if err := p.z.Close(); err != nil {
		return errors.Join(err, p.Output.Abort())
	}
	return p.Output.Commit()
}

// Abort drops the output.
func (p *packingWriter) Abort() error {
	err := p.Output.Abort()
	_ = p.z.Close() // frees its goroutines; where it writes to is gone
	return err
}
