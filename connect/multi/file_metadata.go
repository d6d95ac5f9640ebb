package multi

import (
	"context"
	"errors"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// FileMetadata is what planning learned from opening a small file, so that workers open it only to read. It is plain data.
type FileMetadata struct {
	Offset          int64 `json:"offset,omitempty"` // of the one split
	Length          int64 `json:"length,omitempty"` // 0: the file has no rows
	Packed          int64 `json:"packed,omitempty"`
	HasTableColumns bool  `json:"alike,omitempty"` // the file has the columns of the table, in their order
}

// metadataOf returns the metadata of a file that is one split at most, or nil.
func metadataOf(src connect.Source) (*FileMetadata, error) {
	splits, err := src.Splits(0)
	switch {
	case err != nil || len(splits) > 1:
		return nil, err
	case len(splits) == 0:
		return &FileMetadata{}, nil
	}
	return &FileMetadata{Offset: splits[0].Offset, Length: splits[0].Length, Packed: splits[0].Packed}, nil
}

// Metadata returns that of each file; nil for those that have to be opened to be cut.
func (s *Source) Metadata() []*FileMetadata {
	list := make([]*FileMetadata, len(s.members))
	for i, p := range s.members {
		if p.metadata != nil {
			look := *p.metadata
			look.HasTableColumns = p.hasTableColumns
			list[i] = &look
		}
	}
	return list
}

// OpenWithMetadata is Open where the columns of the table and the metadata of its files are known. It opens only files that are not like the table, or
// have no metadata.
func OpenWithMetadata(ctx context.Context, schema types.Schema, files []string, metadata []*FileMetadata, o connect.Options, open Opener) (*Source, error) {
	o = o.Normalized()
	s := &Source{schema: slices.Clone(schema), size: -1, byName: make(map[string]int, len(files))}
	s.open = newHandles(func(ctx context.Context, at int) (connect.Source, error) {
		return open(ctx, s.members[at].file, s.members[at].options)
	})
	o.KnownColumns = s.schema
	o.DeclaredColumns = o.Columns
	o.PartialColumns = o.Header == nil || *o.Header
	rest := o
	if o.Header == nil || *o.Header {
		rest.Columns = nil // the first file has them, and they need not be in each
	}
	for i, file := range files {
		s.members = append(s.members, memberFile{file: file, options: rest, metadata: metadata[i]})
		if s.byName[file] = i; i == 0 {
			s.members[i].options = o
		}
		if metadata[i] != nil && metadata[i].HasTableColumns {
			continue
		}
		src, err := s.open.acquire(ctx, i)
		if err != nil {
			return nil, errors.Join(err, s.open.close())
		}
		s.counts.add(src)
		s.members[i].mapColumns(s.schema, src)
		if err := s.open.release(i); err != nil {
			return nil, errors.Join(err, s.open.close())
		}
	}
	recast := func(at int) bool { return s.members[at].mustReopen }
	if err := s.open.closeIdle(recast); err != nil {
		return nil, errors.Join(err, s.open.close())
	}
	return s, nil
}

// splitsOf gives the splits of a file.
func (s *Source) splitsOf(at int, target int64) ([]connect.Split, error) {
	look := s.members[at].metadata
	if look != nil && look.Length == 0 {
		return nil, nil
	}
	if look != nil && (target <= 0 || target >= scan.ChunkBytes) {
		return []connect.Split{{File: s.members[at].file, Offset: look.Offset, Length: look.Length, Packed: look.Packed}}, nil
	}
	src, err := s.open.acquire(context.Background(), at)
	if err != nil {
		return nil, err
	}
	splits, err := src.Splits(target)
	return splits, errors.Join(err, s.open.release(at))
}
