package tails

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/backoff"
)

// awaitedSource is a source that is followed and has no rows yet, so that its columns are not known.
type awaitedSource struct {
	place   places.Place
	path    string
	options connect.Options
	missing bool // there is no file
}

// tableWithoutRows returns the table of a source that has no rows yet, if its columns are known all the same. Otherwise the script may wait for the
// source, and cause is the error until then.
func (f *Files) tableWithoutRows(ctx context.Context, p places.Place, path string, o connect.Options, earlier types.Schema, cause error) (*connector.Table, error) {
	resolved, err := formats.ResolveOptions(path, path, o)
	resolved.Growing = false
	if err != nil {
		return nil, cause
	}
	schema := earlier
	switch {
	case earlier != nil:
	case formats.WithoutCompression(resolved.Format) == "text":
		schema = types.Schema{{Name: "line", Type: types.STRING}}
	case len(o.Columns) > 0:
		schema = o.Columns
	}
	if schema == nil {
		return nil, f.awaitSource(ctx, p, path, o, cause)
	}
	t := &connector.Table{Options: resolved, Schema: schema}
	if errors.Is(cause, fs.ErrNotExist) {
		t.Notices = []string{missingFileNotice(path, cause)}
	}
	return t, nil
}

// awaitSource notes a source for whose first rows the script may wait. It returns the error until then.
func (f *Files) awaitSource(ctx context.Context, p places.Place, path string, o connect.Options, cause error) error {
	if f.CanWait {
		there := p.WithContext(ctx)
		if stored, ok := there.(places.StorePlace); ok {
			there = stored.Unversioned()
		}
		f.awaited = append(f.awaited, awaitedSource{place: there, path: path, options: o, missing: errors.Is(cause, fs.ErrNotExist)})
	}
	if told, ok := errors.AsType[*connect.Error](cause); ok {
		more := *told
		more.Hint = "to wait for it, tell its columns: (columns = (name TYPE, …))"
		cause = &more
	}
	return cause
}

// missingFileNotice is the notice about a file that is waited for, with the name of one that may be meant.
func missingFileNotice(path string, cause error) string {
	text := path + " is not there yet: FOLLOW waits for it"
	if told, ok := errors.AsType[*connect.Error](cause); ok && told.Hint != "" {
		text += " (" + told.Hint + ")"
	}
	return text
}

// checkTypesKnown returns connect.ErrEmpty if the types of a source's columns can only be told by rows that it does not have yet.
func checkTypesKnown(ctx context.Context, src connect.Source, o connect.Options) error {
	if format := formats.WithoutCompression(o.Format); format != "csv" && format != "tsv" || len(o.Columns) >= len(src.Schema()) {
		return nil
	}
	if err := connect.CheckHasRows(ctx, src); errors.Is(err, connect.ErrEmpty) {
		return err
	}
	return nil // the query that reads the rows reports other errors
}

// TakeAwaited returns how many sources have failed to be described for lack of rows since the last
// call, and a function that blocks until they have rows.
func (f *Files) TakeAwaited() (count int, wait func(ctx context.Context, notice func(string)) error) {
	list := f.awaited
	f.awaited = nil
	return len(list), func(ctx context.Context, notice func(string)) error {
		for _, a := range list {
			f.begun = append(f.begun, a.path)
			if a.missing {
				notice(missingFileNotice(a.path, a.place.MissingFileError(a.path)))
			} else {
				notice(a.path + " has no rows yet: FOLLOW waits for them")
			}
			for retry := 0; !a.hasRows(ctx); retry++ {
				if err := Sleep(ctx, backoff.Exponential(retry, 10*time.Millisecond, 500*time.Millisecond)); err != nil {
					return err
				}
			}
		}
		return context.Cause(ctx)
	}
}

// HasAwaited reports whether a source got its first rows while the script waited, so all of them are new.
func (f *Files) HasAwaited(path string) bool { return slices.Contains(f.begun, path) }

// hasRows reports whether the first rows are there. Compressed data that is cut short is being written.
func (a awaitedSource) hasRows(ctx context.Context) bool {
	o, src, err := places.Open(ctx, a.place, a.path, a.options)
	if err == nil {
		err = errors.Join(checkTypesKnown(ctx, src, o), src.Close())
	}
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, connect.ErrEmpty) && !errors.Is(err, io.ErrUnexpectedEOF)
}
