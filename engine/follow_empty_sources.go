package engine

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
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
func (cat *catalog) tableWithoutRows(ctx context.Context, p places.Place, path string, o connect.Options, earlier types.Schema, cause error) (*analyze.Table, error) {
	resolved, err := formats.ResolveOptions(path, path, o)
	resolved.Growing = false
	if err != nil {
		cat.faults = append(cat.faults, cause)
		return nil, cause
	}
	missing := errors.Is(cause, fs.ErrNotExist)
	schema := earlier
	switch {
	case earlier != nil:
	case formats.WithoutCompression(resolved.Format) == "text":
		schema = types.Schema{{Name: "line", Type: types.STRING}}
	case len(o.Columns) > 0:
		schema = o.Columns
	}
	if schema != nil {
		if missing {
			cat.notices = append(cat.notices, missingFileNotice(path, cause))
		}
		return &analyze.Table{Options: resolved, Schema: schema}, nil
	}
	return nil, cat.awaitSource(ctx, p, path, o, cause)
}

// awaitSource notes a source for whose first rows the script may wait. It returns the error until then.
func (cat *catalog) awaitSource(ctx context.Context, p places.Place, path string, o connect.Options, cause error) error {
	if cat.canWait {
		there := p.WithContext(ctx)
		if stored, ok := there.(places.StorePlace); ok {
			there = stored.Unversioned()
		}
		cat.awaited = append(cat.awaited, awaitedSource{place: there, path: path, options: o, missing: errors.Is(cause, fs.ErrNotExist)})
	}
	if told, ok := errors.AsType[*connect.Error](cause); ok {
		more := *told
		more.Hint = "to wait for it, tell its columns: (columns = (name TYPE, …))"
		cause = &more
	}
	cat.faults = append(cat.faults, cause)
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
	if err := checkHasRows(ctx, src); errors.Is(err, connect.ErrEmpty) {
		return err
	}
	return nil // the query that reads the rows reports other errors
}

// canWaitForSources reports whether a script may wait for the sources that it follows, before anything has run: if it is one query, beside names and settings.
func (s *Session) canWaitForSources(script *ast.Script, h Handler) bool {
	queries := 0
	for _, st := range script.Statements {
		switch st.Body.(type) {
		case *ast.Let, *ast.CreateFunction, *ast.Setting:
		case *ast.Pipeline:
			queries++
		default:
			return false
		}
	}
	return queries == 1 && s.job == nil && !isExplaining(h)
}

// waitForFirstRows waits for the sources without rows if nothing else is wrong with a script, as err tells, and reports whether it has waited.
func (cat *catalog) waitForFirstRows(ctx context.Context, err error, h Handler) (waited bool, _ error) {
	list := cat.awaited
	cat.awaited = nil
	wrong, ok := errors.AsType[*parser.Diagnostics](err)
	if !ok || len(list) == 0 || len(wrong.List) != len(list) {
		return false, nil
	}
	ctx, _, cancel := cat.session.withTimeLimit(ctx)
	defer cancel()
	for _, a := range list {
		cat.begun = append(cat.begun, a.path)
		if a.missing {
			h.Notice(missingFileNotice(a.path, a.place.MissingFileError(a.path)))
		} else {
			h.Notice(a.path + " has no rows yet: FOLLOW waits for them")
		}
		for pause := 10 * time.Millisecond; !a.hasRows(ctx); pause = min(2*pause, 500*time.Millisecond) {
			if err := tails.Sleep(ctx, pause); err != nil {
				return false, err
			}
		}
	}
	if ctx.Err() != nil {
		return false, context.Cause(ctx)
	}
	return true, cat.forgetFiles() // which planning has seen without rows
}

// hasRows reports whether the first rows are there. Compressed data that is cut short is being written.
func (a awaitedSource) hasRows(ctx context.Context) bool {
	o, src, err := places.Open(ctx, a.place, a.path, a.options)
	if err == nil {
		err = errors.Join(checkTypesKnown(ctx, src, o), src.Close())
	}
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, connect.ErrEmpty) && !errors.Is(err, io.ErrUnexpectedEOF)
}
