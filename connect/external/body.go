package external

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// fill reads the bytes of a file from off on into b. If a response ends early, it requests the rest.
func (f *File) fill(ctx context.Context, b []byte, off int64) error {
	for len(b) > 0 {
		err := Retry(ctx, func() (bool, error) {
			body, err := f.Fetch(ctx, off, off+int64(len(b)))
			if err != nil {
				return false, err
			}
			defer body.Close() //nolint:errcheck // it was only read
			n, err := io.ReadFull(body, b)
			if b, off = b[n:], off+int64(n); n > 0 {
				return true, nil // without a pause: servers may limit the length of every range
			}
			return false, brokenAnswer(err)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// brokenAnswer is the error of an answer that ended too early.
func brokenAnswer(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return &TemporaryError{Err: fmt.Errorf("the answer broke off: %w", err)}
}

// bodyReader reads a file that comes in one piece, from its beginning. Where the answer breaks off, the file is asked for anew,
// and what was read of it is passed over, as long as it is still the same version.
type bodyReader struct {
	ctx  context.Context
	file *File
	head []byte
	body io.ReadCloser
	off  int64
}

// Read implements io.Reader.
func (r *bodyReader) Read(p []byte) (n int, err error) {
	if len(r.head) > 0 {
		n = copy(p, r.head)
		r.head = r.head[n:]
		r.off += int64(n)
		return n, nil
	}
	if r.off == r.file.Size || len(p) == 0 {
		return 0, io.EOF
	}
	err = Retry(r.ctx, func() (bool, error) {
		if r.body == nil {
			if err := r.reopen(); err != nil {
				return false, err
			}
		}
		n, err = r.body.Read(p)
		r.off += int64(n)
		if n > 0 || err == nil || errors.Is(err, io.EOF) && r.file.Size < 0 {
			return true, err
		}
		_ = r.body.Close()
		r.body = nil
		return false, brokenAnswer(err)
	})
	if n > 0 {
		err = nil // it comes again with the next call
	}
	return n, err
}

// reopen asks for the file anew, and passes over what was read.
func (r *bodyReader) reopen() error {
	if r.off > 0 && r.file.Version == "" {
		return errors.New("the answer broke off, and the server neither sends parts of a file nor says whether it has changed")
	}
	body, err := r.file.Fetch(r.ctx, 0, -1)
	if err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, body, r.off); err != nil {
		return errors.Join(brokenAnswer(err), body.Close())
	}
	r.body = body
	return nil
}

// Close ends the answer.
func (r *bodyReader) Close() error {
	if r.body == nil {
		return nil
	}
	return r.body.Close()
}
