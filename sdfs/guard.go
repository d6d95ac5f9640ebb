package sdfs

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// CreateGuard provides mutual exclusion between commits that have no file in common. It creates an
// empty file with the given name if it does not exist, and returns writers that remove that file.
// Commit them together with the other writers. The commit fails with ErrConflict if another commit
// with a guard of the same name has succeeded since this call. A caller that does not commit should
// remove the file.
func (s *Store) CreateGuard(ctx context.Context, name string) ([]*Writer, error) {
	for {
		check, err := s.Create(ctx, name, Replace)
		if err != nil {
			return nil, err
		}
		check.RequireUnchanged()
		if check.existing.Version == 0 {
			if err := check.Commit(ctx); err != nil && !errors.Is(err, ErrConflict) {
				return nil, err
			}
			continue
		}
		// A removal alone would fail with ErrNotFound rather than ErrConflict, and callers do not
		// retry after ErrNotFound.
		removal := &Writer{
			store: s, ctx: ctx, entry: namespace.Entry{Name: name, Kind: namespace.Remove},
			content: contentWriter{store: s},
		}
		return []*Writer{check, removal}, nil
	}
}
