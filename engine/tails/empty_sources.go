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

// An awaitedSource is a followed source whose columns are unknown because it has no rows yet.
type awaitedSource struct {
	place   places.Place
	path    string
	options connect.Options
	missing bool // the file does not exist
}

// tableWithoutRows returns the table of an empty source if its columns can be determined without
// rows. Otherwise it returns the given error and registers the source so that the script can wait
// for it.
func (f *Files) tableWithoutRows(
	ctx context.Context, p places.Place, path string, o connect.Options, earlier types.Schema, cause error,
) (*connector.Table, error) {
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

// awaitSource registers a source whose first rows the script may wait for. It returns the error to
// report if the script does not wait.
func (f *Files) awaitSource(ctx context.Context, p places.Place, path string, o connect.Options, cause error) error {
	if f.CanWait {
		there := p.WithContext(ctx)
		if stored, ok := there.(places.StorePlace); ok {
			there = stored.Unversioned()
		}
		f.awaited = append(f.awaited, awaitedSource{
			place: there, path: path, options: o, missing: errors.Is(cause, fs.ErrNotExist),
		})
	}
	if connErr, ok := errors.AsType[*connect.Error](cause); ok {
		more := *connErr
		more.Hint = "to wait for rows, declare the columns: (columns = (name TYPE, …))"
		cause = &more
	}
	return cause
}

// missingFileNotice returns the notice for a missing file that FOLLOW is waiting for, including any
// suggestion of a similar name.
func missingFileNotice(path string, cause error) string {
	text := path + " does not exist yet; waiting for it"
	if connErr, ok := errors.AsType[*connect.Error](cause); ok && connErr.Hint != "" {
		text += " (" + connErr.Hint + ")"
	}
	return text
}

// checkTypesKnown returns connect.ErrEmpty if the column types must be inferred from rows and the
// source has no rows yet.
func checkTypesKnown(ctx context.Context, src connect.Source, o connect.Options) error {
	if format := formats.WithoutCompression(o.Format); format != "csv" && format != "tsv" ||
		len(o.Columns) >= len(src.Schema()) {
		return nil
	}
	if err := connect.CheckHasRows(ctx, src); errors.Is(err, connect.ErrEmpty) {
		return err
	}
	return nil // other errors are reported when the rows are read
}

// TakeAwaited returns the number of sources that had no rows, and therefore could not be described,
// since the last call. It also returns a function that blocks until they all have rows.
func (f *Files) TakeAwaited() (count int, wait func(ctx context.Context, notice func(string)) error) {
	list := f.awaited
	f.awaited = nil
	return len(list), func(ctx context.Context, notice func(string)) error {
		for _, a := range list {
			f.begun = append(f.begun, a.path)
			if a.missing {
				notice(missingFileNotice(a.path, a.place.MissingFileError(a.path)))
			} else {
				notice(a.path + " has no rows yet; waiting for rows")
			}
			for retry := 0; !a.hasRows(ctx); retry++ {
				if err := Sleep(ctx,
					backoff.Exponential(retry, 10*time.Millisecond, 500*time.Millisecond)); err != nil {
					return err
				}
			}
		}
		return context.Cause(ctx)
	}
}

// HasAwaited reports whether a source received its first rows while the script was waiting, in
// which case all of its rows are new.
func (f *Files) HasAwaited(path string) bool { return slices.Contains(f.begun, path) }

// hasRows reports whether the first rows have arrived. If compressed data is truncated, it is
// assumed that a writer is still working on it.
func (a awaitedSource) hasRows(ctx context.Context) bool {
	o, src, err := places.Open(ctx, a.place, a.path, a.options)
	if err == nil {
		err = errors.Join(checkTypesKnown(ctx, src, o), src.Close())
	}
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, connect.ErrEmpty) && !errors.Is(err, io.ErrUnexpectedEOF)
}
