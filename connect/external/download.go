package external

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rainsql/rainsql/connect/scan"
)

// maxDownloadBytes limits the size of the temporary file, because a small compressed body can
// expand to any size.
const maxDownloadBytes = 64 << 30

// Download implements formats.streamedInput. It downloads the entire file to a temporary file,
// which is removed when the input is closed.
func (in *streamInput) Download() (scan.Input, error) {
	f, err := os.CreateTemp("", "rainsql-*")
	if err != nil {
		return nil, err
	}
	// unlink now if the OS allows it, so a crash leaves no file behind
	d := &downloadedInput{File: f, removed: os.Remove(f.Name()) == nil}
	d.size, err = io.Copy(f, io.NewSectionReader(forgetfulReader{in.BufferedStream}, 0, maxDownloadBytes+1))
	if d.size > maxDownloadBytes {
		err = fmt.Errorf("the file is larger than %d GB; download it first", maxDownloadBytes>>30)
	}
	if err = errors.Join(err, in.Close()); err != nil {
		return nil,
			errors.Join(fmt.Errorf("downloading the entire file because the server does not support range requests: %w",
				err), d.Close())
	}
	return d, nil
}

// A forgetfulReader reads a stream once, discarding buffered data as it goes.
type forgetfulReader struct{ *scan.BufferedStream }

// ReadAt implements io.ReaderAt.
func (r forgetfulReader) ReadAt(p []byte, off int64) (int, error) {
	n, err := r.BufferedStream.ReadAt(p, off)
	r.Forget(off + int64(n))
	return n, err
}

// A downloadedInput is a temporary local copy of a remote file.
type downloadedInput struct {
	*os.File
	size    int64
	removed bool
}

// Size implements scan.Input.
func (d *downloadedInput) Size() int64 { return d.size }

// Forget implements scan.Input. It does nothing, because the file supports random access.
func (*downloadedInput) Forget(int64) {}

// Close removes the file.
func (d *downloadedInput) Close() error {
	err := d.File.Close()
	if !d.removed {
		err = errors.Join(err, os.Remove(d.Name()))
	}
	return err
}
