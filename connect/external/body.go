package external

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// fill fills b with the file's bytes starting at off. If a response ends early, it requests the
// rest.
func (f *File) fill(ctx context.Context, b []byte, off int64) error {
	for len(b) > 0 {
		err := Retry(ctx, func() (bool, error) {
			body, err := f.Fetch(ctx, off, off+int64(len(b)))
			if err != nil {
				return false, err
			}
			defer body.Close() //nolint:errcheck // read-only
			n, err := io.ReadFull(body, b)
			if b, off = b[n:], off+int64(n); n > 0 {
				return true, nil // retry without a backoff, since servers may cap the length of a range
			}
			return false, truncatedResponse(err)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// truncatedResponse returns the error for a response that ended prematurely.
func truncatedResponse(err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return &TemporaryError{Err: fmt.Errorf("the response was interrupted: %w", err)}
}

// A bodyReader reads a file sequentially from a single response. If the response is interrupted and
// the file's version is unchanged, it requests the file again and skips the bytes already read.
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
		return false, truncatedResponse(err)
	})
	if n > 0 {
		err = nil // the next call will hit the error again
	}
	return n, err
}

// reopen requests the file again and skips the bytes already read.
func (r *bodyReader) reopen() error {
	if r.off > 0 && r.file.Version == "" {
		return errors.New("the download was interrupted, and the server does not support resuming it")
	}
	body, err := r.file.Fetch(r.ctx, 0, -1)
	if err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, body, r.off); err != nil {
		return errors.Join(truncatedResponse(err), body.Close())
	}
	r.body = body
	return nil
}

// Close closes the response body.
func (r *bodyReader) Close() error {
	if r.body == nil {
		return nil
	}
	return r.body.Close()
}
