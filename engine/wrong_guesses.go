package engine

import (
	"context"
	"errors"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
)

// wrongGuesses tracks the sources whose schema was inferred from a sample that turned out to be
// unrepresentative.
type wrongGuesses struct {
	files map[string]bool // paths as written in the query or matched by its globs
	now   map[string]bool // files whose inferred types the current statement found to be wrong
	odd   bool            // set if the text layout of some files changes after the sample
	all   bool

	planning bool // an inferred type proved wrong during planning, so the plan is invalid
}

// needsAllRows reports whether schema inference must read all rows of the given path.
func (d *wrongGuesses) needsAllRows(path string) bool {
	return d.all || d.files[path] || len(d.files) > 0 && connect.HasPattern(path)
}

// describe infers a table's schema, using all of its rows if the sample was unrepresentative.
func (d *wrongGuesses) describe(
	ctx context.Context, c connector.Connector, path string, o connect.Options,
) (*analyze.Table, error) {
	if o.SampleAllRows = d.needsAllRows(path); o.SampleAllRows && d.odd {
		o.Reading = &connect.Reading{Careful: true}
	}
	t, err := c.Describe(ctx, path, o)
	if errors.Is(err, connect.ErrOdd) && o.SampleAllRows && !d.odd {
		o.Reading = &connect.Reading{Careful: true}
		t, err = c.Describe(ctx, path, o)
	}
	if err != nil || t.HasUnsampledKey == nil {
		return t, err
	}
	hasKey := t.HasUnsampledKey
	t.HasUnsampledKey = func(key string) bool { // finding the key causes the statement to be replanned
		if d.needsAllRows(path) || !hasKey(key) {
			return false
		}
		d.addFile(path)
		d.planning = true
		return true
	}
	return t, nil
}

func (d *wrongGuesses) addFile(path string) {
	if d.files == nil {
		d.files = map[string]bool{}
	}
	d.files[path] = true
}

// recordWrongGuess records the file named in a type inference error. It returns false if replanning
// would not help, for example because the file was already recorded.
func (cat *catalog) recordWrongGuess(err error) bool {
	if !errors.Is(err, connect.ErrGuess) {
		return true
	}
	connErr, ok := errors.AsType[*connect.Error](err)
	if !ok || len(cat.streams) > 0 || cat.wrongGuesses.now[connErr.File] || cat.wrongGuesses.all {
		return false
	}
	if cat.wrongGuesses.now == nil {
		cat.wrongGuesses.now = map[string]bool{}
	}
	cat.wrongGuesses.now[connErr.File] = true
	cat.wrongGuesses.odd = cat.wrongGuesses.odd || errors.Is(err, connect.ErrOdd)
	cat.wrongGuesses.addFile(connErr.File)
	return true
}

// recordWrongGuessOfPlanning is like recordWrongGuess, but for a query that runs during planning. A
// cluster reports only that some file does not match the plan, so in that case all files are marked
// as having wrong guesses.
func (cat *catalog) recordWrongGuessOfPlanning(err error) bool {
	switch {
	case errors.Is(err, connect.ErrGuess):
		return cat.recordWrongGuess(err)
	case errors.Is(err, dag.ErrChanged) && len(cat.opener.Seen.Unvalidated()) > 0:
		return true
	case errors.Is(err, dag.ErrChanged) && !cat.wrongGuesses.all:
		cat.wrongGuesses.all = true
		return true
	}
	return false
}

// takeReplanRequest reports whether planning must restart because of a wrongly inferred type, and
// clears the request.
func (cat *catalog) takeReplanRequest() bool {
	again := cat.wrongGuesses.planning
	cat.wrongGuesses.planning = false
	return again
}

// invalidateGuesses is called when the cluster has rejected a plan. If no file has changed since
// the given versions were recorded, it makes planning infer the types from all rows.
func (cat *catalog) invalidateGuesses(err error, before *places.Versions) bool {
	if !errors.Is(err, dag.ErrChanged) || cat.opener.Seen == nil || before == nil || len(before.Unvalidated()) > 0 ||
		cat.wrongGuesses.all || !before.Equal(cat.opener.Seen) {
		return false
	}
	cat.wrongGuesses.all = true
	return true
}

// readsSampledText reports whether a statement reads a text file whose schema was inferred from a
// sample.
func readsSampledText(meaning analyze.Statement) bool {
	q, ok := meaning.(*analyze.Query)
	return ok && hasNode(q.Plan, func(s *logical.Scan) bool {
		return slices.Contains([]string{"csv", "tsv", "json", "jsonl"}, formats.WithoutCompression(s.Options.Format))
	})
}
