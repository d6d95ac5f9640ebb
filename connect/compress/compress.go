// Package compress handles whole-file compression. It reads and writes .gz (RFC 1952) and .zst (RFC
// 8878), and reads .bz2 and .xz. Decompressed data can only be read sequentially.
//
// It uses klauspost/compress, which is faster than the standard library and also supports zstd.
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

// The compression formats, named by file extension.
const (
	Gzip  = "gz"
	Zstd  = "zst"
	Bzip2 = "bz2" // Bzip2 and Xz are read-only
	Xz    = "xz"
)

// MaxWindow is the largest accepted zstd window. It limits the memory that decompression needs,
// regardless of what the file declares. `zstd --long` uses a 128 MB window.
const MaxWindow = 128 << 20

// Open returns the decompressed contents of a file as an input of unknown size. On success, it
// takes ownership of the compressed input. Memory use is bounded regardless of what the file
// declares, and data is decompressed on demand.
func Open(in scan.Input, kind, display string) (scan.Input, error) {
	head := make([]byte, HeadBytes, WindowHeadBytes)
	if n, err := in.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, scan.ReadError(err, display)
	} else if n > 0 && Detect(head[:n]) != kind {
		return nil, damageError(gzip.ErrHeader, kind, display)
	}
	// Skip this check for a pipe, because waiting for more bytes could delay the first rows.
	if in.Size() >= 0 && (kind == Zstd || kind == Xz) {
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
	return &compressedInput{
		BufferedStream: scan.NewBufferedStream(&decompressingReader{a, kind, display}), compressed: in, from: from,
		ahead: a, stop: stop,
	}, nil
}

// Reader returns a reader that decompresses its input, using at most the given number of
// goroutines. The returned stop function releases the reader's resources but does not close the
// input. Memory use is bounded regardless of what the data declares.
func Reader(in io.Reader, kind string, goroutines int) (r io.Reader, stop func(), err error) {
	switch kind {
	case Gzip:
		z, err := newMembers(in)
		if err != nil {
			return nil, nil, err
		}
		return z, func() { _ = z.Close() }, nil // Close only repeats the error from the last Read
	case Zstd:
		z, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(goroutines), zstd.WithDecoderMaxWindow(MaxWindow),
			zstd.WithDecoderLowmem(true))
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

// compressedInput is a decompressed stream together with its underlying file.
type compressedInput struct {
	*scan.BufferedStream
	compressed scan.Input
	from       *reader
	ahead      *asyncReader
	stop       func()
}

// Interrupt unblocks a read that is waiting on a pipe.
func (i *compressedInput) Interrupt() {
	if f, ok := i.compressed.(interface{ Interrupt() }); ok {
		f.Interrupt()
	}
}

// Packed returns the number of compressed bytes read so far and the size of the compressed file, or
// 0 if the size is unknown. It is safe for concurrent use.
func (i *compressedInput) Packed() (read, size int64) {
	return i.from.off.Load(), max(i.compressed.Size(), 0)
}

// Close stops decompression and closes the file.
func (i *compressedInput) Close() error {
	i.ahead.cancel()
	err := i.compressed.Close() // also unblocks a pending read
	i.ahead.wait()
	i.stop()
	// release the decoder and its window, since a query plan may keep a reference to the closed
	// input
	i.stop = func() {}
	return err
}

// reader reads an input sequentially.
type reader struct {
	in  scan.Input
	off atomic.Int64 // written only by Read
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

// decompressingReader adds the file name to decompression errors.
type decompressingReader struct {
	r             io.Reader
	kind, display string
}

func (u *decompressingReader) Read(p []byte) (int, error) {
	n, err := u.r.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped EOF is an error
		err = damageError(err, u.kind, u.display)
	}
	return n, err
}

func damageError(err error, kind, display string) error {
	if described := (*connect.Error)(nil); errors.As(err, &described) {
		return described
	}
	name := map[string]string{Gzip: "gzip", Zstd: "zstd", Bzip2: "bzip2", Xz: "xz"}[kind]
	e := &connect.Error{
		File: display, Err: err, Hint: "recreate the file from its source; the data read so far may be wrong",
	}
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		e.Msg = "the " + name + " data is truncated"
	case errors.Is(err, gzip.ErrHeader), errors.Is(err, zstd.ErrMagicMismatch):
		e.Msg, e.Hint = "the file is not "+name+" data, despite its extension", "rename the file to match its contents"
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded),
		errors.As(err, new(*lzma.ErrDictSize)):
		e.Msg, e.Hint = fmt.Sprintf("decompressing the file would need more than %d MB of memory",
			MaxWindow>>20), "compress the file again without the zstd options --ultra and --long"
	default:
		e.Msg = "the " + name + " data is damaged: " + err.Error()
	}
	return e
}

// HeadBytes is the number of leading bytes that Detect needs.
const HeadBytes = 6

// Detect returns the compression format whose signature appears at the start of head, or "" if
// there is none.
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
	case len(head) >= 4 && head[0]&0xF0 == 0x50 && string(head[1:4]) == "\x2A\x4D\x18":
		// This is a skippable frame, which pzstd writes at the start of a file.
		return Zstd
	}
	return ""
}

// Create returns an output that compresses the data written to it. Each commit produces a complete
// compressed stream, so two outputs can be concatenated into a valid file.
func Create(out write.Output, kind string) (write.Output, error) {
	switch kind {
	case Gzip:
		return &compressingWriter{out, gzip.NewWriter(out)}, nil
	case Zstd:
		z, err := zstd.NewWriter(out, zstd.WithEncoderConcurrency(2), zstd.WithLowerEncoderMem(true))
		if err != nil {
			return nil, err
		}
		return &compressingWriter{out, z}, nil
	}
	return nil, errkind.Internal.Errorf("internal: unknown compression %q", kind)
}

type compressingWriter struct {
	write.Output
	z io.WriteCloser
}

// Write compresses p.
func (p *compressingWriter) Write(b []byte) (int, error) { return p.z.Write(b) }

// Commit finishes the compressed stream and commits the output.
func (p *compressingWriter) Commit() error {
	if err := p.z.Close(); err != nil {
		return errors.Join(err, p.Output.Abort())
	}
	return p.Output.Commit()
}

// Abort discards the output.
func (p *compressingWriter) Abort() error {
	err := p.Output.Abort()
	_ = p.z.Close() // close only to stop the compressor's goroutines; the output is already discarded
	return err
}
