package scan

import (
	"bytes"
	"context"
	"errors"
	"io"
)

// MayContain reports whether the given text appears anywhere in the file. It always returns true
// for a file that can be read only once.
func (s *Source) MayContain(ctx context.Context, text string) (bool, error) {
	if s.in.Size() < 0 {
		return true, nil
	}
	const window = 1 << 20
	buf := make([]byte, window+len(text))
	for at := s.DataStart; at < s.in.Size(); at += window {
		if ctx.Err() != nil {
			return false, context.Cause(ctx)
		}
		n, err := s.in.ReadAt(buf, at)
		if bytes.Contains(buf[:n], []byte(text)) {
			return true, nil
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return false, ReadError(err, s.Display)
		}
	}
	return false, nil
}
