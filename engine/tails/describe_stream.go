package tails

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/shippedlogs"
)

// DescribeStream implements connector.StreamDescriber. It takes the columns from the checkpoint or
// infers them from the first rows.
func (f *Files) DescribeStream(
	ctx context.Context, path string, o connect.Options, earlier connector.Resumed,
) (*connector.Table, error) {
	p, err := f.opener.SourcePlace(ctx, path)
	if err != nil {
		return nil, err
	}
	if places.IsPipeOrTerminal(p, path) {
		return f.pipeTable(ctx, path, o)
	}
	driver := registry.Lookup(path)
	if driver.FileSystem != nil {
		if err := f.opener.Store.CheckFollow(path); err != nil {
			return nil, err
		}
	}
	before, reading := earlier.Columns, earlier.Reading
	if before != nil && !earlier.Edited {
		resolved, err := formats.ResolveOptions(path, path, o)
		resolved.Reading = reading
		return &connector.Table{Options: resolved, Schema: before}, err
	}
	if reading != nil && reading.Written != nil {
		o = withLayout(o, reading.Written)
	}
	if f.opener.Store.HasLogs(path) {
		return &connector.Table{Options: o, Schema: connector.ResumeColumns(before, shippedlogs.Schema, nil)}, nil
	}
	o.Growing = driver.Appendable // files that cannot be appended to always appear complete
	return f.tableFromFirstRows(ctx, p, path, o, before, reading)
}

// pipeTable infers a table from the first rows of a pipe. It waits for more rows if they do not
// determine the columns.
func (f *Files) pipeTable(ctx context.Context, path string, o connect.Options) (_ *connector.Table, err error) {
	pipe := f.pipes[path]
	if pipe == nil {
		if pipe, err = NewPipeTail(path); err != nil {
			return nil, err
		}
		f.pipes[path] = pipe
	}
	defer func(waits bool) { f.CanWait = waits }(f.CanWait)
	f.CanWait = false             // this function does its own waiting
	resume := f.SuspendPlanning() // waiting does not count as planning time
	defer resume()
	for seen := int64(0); ; {
		first, err := pipe.WaitForFirstRows(ctx, o, seen)
		if err != nil {
			return nil, err
		}
		seen, first.Options.Growing = first.Seen, !first.Whole
		found, err := f.tableFromFirstRows(ctx, first.Place, path, first.Options, nil, nil)
		if err == nil {
			found.ReadOnce = true
		}
		if !errors.Is(err, connect.ErrEmpty) || first.Whole {
			return found, err
		}
	}
}

// tableFromFirstRows infers the columns and text layout of a followed source from its existing
// rows. The arguments named earlier and reading come from a previous run of the query, and may be
// nil.
func (f *Files) tableFromFirstRows(
	ctx context.Context, p places.Place, path string, o connect.Options, earlier types.Schema, reading *connect.Reading,
) (*connector.Table, error) {
	resolved, src, err := places.Open(ctx, p, path, o)
	resolved.Growing = false
	if err == nil && (earlier == nil || reading != nil) { // earlier releases did not detect the text layout
		if resolved, err = withLayoutOf(resolved, src); err != nil {
			err = errors.Join(connect.WithFile(err, path), src.Close())
		}
	}
	var untyped error
	if err == nil && earlier == nil {
		if untyped = checkTypesKnown(ctx, src, resolved); untyped != nil && f.CanWait {
			return nil, f.awaitSource(ctx, p, path, o, errors.Join(connect.WithFile(untyped, path), src.Close()))
		}
	}
	if err == nil {
		t := &connector.Table{Options: resolved, Schema: connector.ResumeColumns(earlier, src.Schema(), o.Columns)}
		if r := resolved.Reading; r != nil && r.Written != nil && r.Written.Foreign {
			t.Notices = []string{
				path + ": the file is not valid UTF-8; FOLLOW can read only columns that contain valid UTF-8",
			}
		} else {
			t.Notices = places.SourceNotices(p, path, src)
		}
		if untyped != nil {
			t.Notices = append(t.Notices, path+" has no rows yet, so its column types are unknown; a job waits for "+
				"the first row, and other statements read the columns as STRING; "+
				"declare the types with (columns = (name TYPE, …))")
		}
		return t, src.Close()
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, connect.ErrEmpty) ||
		f.CanWait && errors.Is(err, io.ErrUnexpectedEOF) {
		return f.tableWithoutRows(ctx, p, path, o, earlier, err)
	}
	return nil, err
}
