package multi

import (
	"context"
	"errors"
)

// MayContain reports whether the given text may appear anywhere in the files.
func (s *Source) MayContain(ctx context.Context, text string) (found bool, err error) {
	for at := 0; at < len(s.members) && !found && err == nil; at++ {
		src, fault := s.open.acquire(ctx, at)
		if fault != nil { // the file was skipped
			continue
		}
		if t, ok := src.(interface {
			MayContain(ctx context.Context, text string) (bool, error)
		}); ok {
			found, err = t.MayContain(ctx, text)
		}
		err = errors.Join(err, s.open.release(at))
	}
	return found, err
}
