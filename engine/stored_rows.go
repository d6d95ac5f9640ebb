package engine

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/sdfs"
)

// StoreRows creates a Parquet file in the store for rows uploaded by a client. The file becomes
// visible on Commit.
func (s *Session) StoreRows(ctx context.Context, name string, columns types.Schema) (connect.Sink, error) {
	w, err := s.StoreFile(ctx, name)
	if err != nil {
		return nil, err
	}
	rows, err := formats.NewWriter(w, "parquet", columns, connect.Options{})
	if err != nil {
		return nil, errors.Join(err, w.Abort())
	}
	return &storedRows{rows, ctx, w}, nil
}

// StoreFile creates a file in the store for data uploaded by a client. The file becomes visible on
// Commit.
func (s *Session) StoreFile(ctx context.Context, name string) (*sdfs.Writer, error) {
	store, err := s.engine.store.Open(ctx)
	if err != nil {
		return nil, err
	}
	return store.Create(ctx, name, sdfs.MustNotExist)
}

// RemoveStored removes a file created by StoreRows or StoreFile.
func (s *Session) RemoveStored(ctx context.Context, name string) error {
	store, err := s.engine.store.Open(ctx)
	if err != nil {
		return err
	}
	return store.Remove(ctx, name)
}

// storedRows is a sink that also commits or aborts the underlying file.
type storedRows struct {
	connect.Sink
	ctx  context.Context
	file *sdfs.Writer
}

// Commit implements connect.Sink.
func (r *storedRows) Commit() error {
	if err := r.Sink.Commit(); err != nil {
		return errors.Join(err, r.file.Abort())
	}
	return r.file.Commit(r.ctx)
}

// Abort implements connect.Sink.
func (r *storedRows) Abort() error { return errors.Join(r.Sink.Abort(), r.file.Abort()) }
