package multi

import (
	"context"
	"errors"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// FileMetadata holds the information that planning collected about a small file, so that workers
// need to open the file only to read it. It is serializable.
type FileMetadata struct {
	Offset          int64 `json:"offset,omitempty"` // offset of the file's only split
	Length          int64 `json:"length,omitempty"` // 0 if the file has no rows
	Packed          int64 `json:"packed,omitempty"`
	HasTableColumns bool  `json:"alike,omitempty"` // the file has the table's columns, in the same order
}

// metadataOf returns the metadata of a file, provided that the file has at most one split. It
// returns nil for larger files.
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

// Metadata returns the metadata of each file. An element is nil if the file must be opened to
// compute its splits.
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

// OpenWithMetadata is like Open, but takes the table's schema and the files' metadata. It opens
// only the files that have no metadata or whose columns differ from the table's.
func OpenWithMetadata(
	ctx context.Context, schema types.Schema, files []string, metadata []*FileMetadata, o connect.Options, open Opener,
) (*Source, error) {
	o = o.Normalized()
	s := &Source{schema: slices.Clone(schema), size: -1, byName: make(map[string]int, len(files))}
	s.open = newFilePool(func(ctx context.Context, at int) (connect.Source, error) {
		return open(ctx, s.members[at].file, s.members[at].options)
	})
	o.KnownColumns = s.schema
	o.DeclaredColumns = o.Columns
	o.PartialColumns = o.Header == nil || *o.Header
	rest := o
	if o.Header == nil || *o.Header {
		// The columns option is checked only against the first file, since other files may lack
		// those columns.
		rest.Columns = nil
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

// splitsOf returns the splits of the file at the given index.
func (s *Source) splitsOf(at int, target int64) ([]connect.Split, error) {
	look := s.members[at].metadata
	if look != nil && look.Length == 0 {
		return nil, nil
	}
	if look != nil && (target <= 0 || target >= scan.ChunkBytes) {
		return []connect.Split{
			{File: s.members[at].file, Offset: look.Offset, Length: look.Length, Packed: look.Packed},
		}, nil
	}
	src, err := s.open.acquire(context.Background(), at)
	if err != nil {
		return nil, err
	}
	splits, err := src.Splits(target)
	return splits, errors.Join(err, s.open.release(at))
}
