package engine

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/shippedlogs"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
)

// followedPath is a path that a statement follows.
type followedPath struct {
	table  analyze.Table     // as the statement found it first: columns and types stay
	tail   tails.Tail        // nil: the statement is only checked
	pipe   *tails.PipeTail   // nil: the source is files
	ranges []tails.FileRange // those that the current epoch reads
}

// Follow implements analyze.Catalog. Once the statement runs, the size is that of what its epoch reads.
func (cat *catalog) Follow(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	if fl := cat.follows[path]; fl != nil {
		found := fl.table
		if fl.tail != nil {
			found.Size = 0
			var files []dag.InputFile
			for _, p := range fl.ranges {
				found.Size += p.To - p.From
				files = append(files, p.Input())
			}
			if cat.opener.Followed[path] == nil {
				cat.opener.Seen.SetParts(path, files)
			}
		}
		return &found, nil
	}
	if err := cat.checkStdin(path); err != nil {
		return nil, err
	}
	o.TimeZone = cat.timeZone()
	found, err := cat.followedTable(ctx, path, o)
	if err != nil {
		return nil, err
	}
	found.Options.FixedColumns, found.Size = true, -1
	if cat.follows == nil {
		cat.follows = map[string]*followedPath{}
	}
	cat.follows[path] = &followedPath{table: *found, pipe: cat.pipes[path]}
	return found, nil
}

// isFollowing reports whether the sources of a statement are still those that planning has looked at.
func (cat *catalog) isFollowing(paths []string) bool {
	return !slices.ContainsFunc(paths, func(path string) bool { return cat.follows[path] == nil })
}

// followedTable looks at a source that is followed before anything of it is read.
func (cat *catalog) followedTable(ctx context.Context, path string, o connect.Options) (*analyze.Table, error) {
	p, err := cat.opener.SourcePlace(ctx, path)
	if err != nil {
		return nil, err
	}
	if places.IsPipeOrTerminal(p, path) {
		return cat.pipeTable(ctx, path, o)
	}
	if connect.IsExternal(path) {
		if err := cat.opener.Store.CheckFollow(path); err != nil {
			return nil, err
		}
	}
	before, reading := cat.resumed.columnsOf(path), cat.resumed.readingOf(path)
	if before != nil && !cat.changed {
		resolved, err := formats.ResolveOptions(path, path, o)
		resolved.Reading = reading
		return &analyze.Table{Options: resolved, Schema: before}, err
	}
	if reading != nil && reading.Written != nil {
		o = withLayout(o, reading.Written)
	}
	if cat.opener.Store.HasLogs(path) {
		return &analyze.Table{Options: o, Schema: resumeColumns(before, shippedlogs.Schema, nil)}, nil
	}
	o.Growing = !connect.IsExternal(path) // files of other systems appear whole
	return cat.tableFromFirstRows(ctx, p, path, o, before, reading)
}

// pipeTable looks at the first rows of a pipe. It waits for more if these do not tell the columns.
func (cat *catalog) pipeTable(ctx context.Context, path string, o connect.Options) (_ *analyze.Table, err error) {
	pipe := cat.pipes[path]
	if pipe == nil {
		if pipe, err = tails.NewPipeTail(path); err != nil {
			return nil, err
		}
		cat.pipes[path] = pipe
	}
	defer func(waits bool) { cat.canWait = waits }(cat.canWait)
	cat.canWait = false            // the pipe is waited for here
	resume := cat.budget.suspend() // waiting is not planning time
	defer resume()
	for seen := int64(0); ; {
		first, err := pipe.WaitForFirstRows(ctx, o, seen)
		if err != nil {
			return nil, err
		}
		seen, first.Options.Growing = first.Seen, !first.Whole
		found, err := cat.tableFromFirstRows(ctx, first.Place, path, first.Options, nil, nil)
		if !errors.Is(err, connect.ErrEmpty) || first.Whole {
			return found, err
		}
		cat.faults = nil
	}
}

// tableFromFirstRows finds the columns of a source that is followed, and how it is written, by the rows that are there. earlier and reading are what an
// earlier run of the query found, or nil.
func (cat *catalog) tableFromFirstRows(ctx context.Context, p places.Place, path string, o connect.Options, earlier types.Schema, reading *connect.Reading) (*analyze.Table, error) {
	resolved, src, err := places.Open(ctx, p, path, o)
	resolved.Growing = false
	if err == nil && (earlier == nil || reading != nil) { // an earlier version did not look how the text is written
		if resolved, err = withLayoutOf(resolved, src); err != nil {
			err = errors.Join(connect.WithFile(err, path), src.Close())
		}
	}
	if err == nil && cat.canWait && earlier == nil {
		if err := checkTypesKnown(ctx, src, resolved); err != nil { // the header has more columns than the options
			return nil, cat.awaitSource(ctx, p, path, o, errors.Join(connect.WithFile(err, path), src.Close()))
		}
	}
	if err == nil {
		if r := resolved.Reading; r != nil && r.Written != nil && r.Written.Foreign {
			cat.notices = append(cat.notices, path+": is not written in UTF-8: FOLLOW reads the columns that are")
		} else {
			cat.notices = append(cat.notices, places.SourceNotices(p, path, src)...)
		}
		return &analyze.Table{Options: resolved, Schema: resumeColumns(earlier, src.Schema(), o.Columns)}, src.Close()
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, connect.ErrEmpty) || cat.canWait && errors.Is(err, io.ErrUnexpectedEOF) {
		return cat.tableWithoutRows(ctx, p, path, o, earlier, err)
	}
	cat.faults = append(cat.faults, err)
	return nil, err
}
