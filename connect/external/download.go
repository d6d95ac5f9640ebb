package external

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rainsql/rainsql/connect/scan"
)

// maxDownloadBytes bounds the temporary file, because a small encoded body can expand without limit.
const maxDownloadBytes = 64 << 30

// Download implements formats.streamedInput: the file comes whole, into a temporary file, which is removed when the input is closed.
func (in *streamInput) Download() (scan.Input, error) {
	f, err := os.CreateTemp("", "rainsql-*")
	if err != nil {
		return nil, err
	}
	d := &downloadedInput{File: f, removed: os.Remove(f.Name()) == nil} // where the system can remove an open file, none is left by a killed process
	d.size, err = io.Copy(f, io.NewSectionReader(forgetfulReader{in.BufferedStream}, 0, maxDownloadBytes+1))
	if d.size > maxDownloadBytes {
		err = fmt.Errorf("it is larger than %d GB; download it first", maxDownloadBytes>>30)
	}
	if err = errors.Join(err, in.Close()); err != nil {
		return nil, errors.Join(fmt.Errorf("loading it whole, as its server sends no parts: %w", err), d.Close())
	}
	return d, nil
}

// forgetfulReader reads a stream once, from its beginning to its end.
type forgetfulReader struct{ *scan.BufferedStream }

// ReadAt implements io.ReaderAt.
func (r forgetfulReader) ReadAt(p []byte, off int64) (int, error) {
	n, err := r.BufferedStream.ReadAt(p, off)
	r.Forget(off + int64(n))
	return n, err
}

// downloadedInput is a file that was loaded whole.
type downloadedInput struct {
	*os.File
	size    int64
	removed bool
}

// Size implements scan.Input.
func (d *downloadedInput) Size() int64 { return d.size }

// Forget implements scan.Input: any part can be read again.
func (*downloadedInput) Forget(int64) {}

// Close removes the file.
func (d *downloadedInput) Close() error {
	err := d.File.Close()
	if !d.removed {
		err = errors.Join(err, os.Remove(d.Name()))
	}
	return err
}
