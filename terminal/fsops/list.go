package fsops

import (
	"context"
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/listing"
)

// List lists the files that match a glob.
func (f *Ops) List(ctx context.Context, args []string) error {
	pattern := ""
	if len(args) > 0 {
		pattern = args[0]
	}
	files, err := f.find(ctx, pattern)
	if dir := strings.TrimSuffix(pattern, "/"); err == nil && len(files) == 0 && dir != "" && !connect.HasPattern(dir) {
		files, err = f.find(ctx, dir+"/**")
	}
	if err != nil {
		return err
	}
	if len(files) == 0 && pattern != "" {
		return fmt.Errorf("no file matches %q", pattern)
	}
	if f.Long || f.Format != "" {
		return f.show(engine.FileListing(files))
	}
	for _, info := range files {
		if _, err := fmt.Fprintln(f.Out, info.Name); err != nil {
			return err
		}
	}
	return nil
}

// Stat shows a file's metadata.
func (f *Ops) Stat(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		info, err := s.Stat(ctx, args[0])
		if err != nil {
			return err
		}
		var t listing.Table
		for _, c := range []string{"name", "bytes", "blocks", "id", "generation", "version", "created", "modified"} {
			typ := types.INT
			switch c {
			case "name":
				typ = types.STRING
			case "created", "modified":
				typ = types.TIMESTAMP
			}
			t.Column(c, typ)
		}
		t.Add(info.Name, info.Size, info.Blocks, info.ID, info.Generation, info.Version, info.Created, info.Modified)
		return f.show(t)
	})
}

// Merge merges the small blocks created by appending to a file.
func (f *Ops) Merge(ctx context.Context, args []string) error {
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		before, after, err := s.merge(ctx, args[0])
		if err != nil {
			return err
		}
		f.Out.Noticef("%s: %s before merging, %s after",
			args[0], human.Count(before, "block"), human.Count(after, "block"))
		return nil
	})
}

// merge merges a file's blocks where they are stored, and returns the block counts before and
// after.
func (s *fileStore) merge(ctx context.Context, name string) (before, after int64, err error) {
	if s.remote != nil {
		return s.remote.Merge(ctx, name)
	}
	was, err := s.Stat(ctx, name)
	if err == nil {
		err = s.Merge(ctx, name)
	}
	if err != nil {
		return 0, 0, err
	}
	is, err := s.Stat(ctx, name)
	return int64(was.Blocks), int64(is.Blocks), err
}
