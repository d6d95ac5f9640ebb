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

// wrongGuesses are the sources whose first rows misled planning about the others.
type wrongGuesses struct {
	files map[string]bool // as the query or a pattern of it names them
	now   map[string]bool // those that the statement at hand has found
	odd   bool            // in some of them text is written otherwise than in the first rows
	all   bool

	planning bool // a query that planning ran has found some: a plan made with its result is void
}

// needsAllRows reports whether planning has to read all rows of a path.
func (d *wrongGuesses) needsAllRows(path string) bool {
	return d.all || d.files[path] || len(d.files) > 0 && connect.HasPattern(path)
}

// describe describes a table, from all of its rows if a sample has proved misleading.
func (d *wrongGuesses) describe(ctx context.Context, c connector.Connector, path string, o connect.Options) (*analyze.Table, error) {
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
	t.HasUnsampledKey = func(key string) bool { // if it has, the statement is planned again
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

// recordWrongGuess notes the wrong guess that an error names. It returns false if it is known already: planning again would change nothing.
func (cat *catalog) recordWrongGuess(err error) bool {
	if !errors.Is(err, connect.ErrGuess) {
		return true
	}
	told, ok := errors.AsType[*connect.Error](err)
	if !ok || len(cat.streams) > 0 || cat.wrongGuesses.now[told.File] || cat.wrongGuesses.all {
		return false
	}
	if cat.wrongGuesses.now == nil {
		cat.wrongGuesses.now = map[string]bool{}
	}
	cat.wrongGuesses.now[told.File] = true
	cat.wrongGuesses.odd = cat.wrongGuesses.odd || errors.Is(err, connect.ErrOdd)
	cat.wrongGuesses.addFile(told.File)
	return true
}

// recordWrongGuessOfPlanning is doubt for a query that planning runs. A cluster says just that files are not as planned, so all are doubted then.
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

// takeReplanRequest reports whether planning has to begin anew, once for each wrong guess.
func (cat *catalog) takeReplanRequest() bool {
	again := cat.wrongGuesses.planning
	cat.wrongGuesses.planning = false
	return again
}

// invalidateGuesses makes planning read all rows if a cluster rejected the plan although no file has changed since before.
func (cat *catalog) invalidateGuesses(err error, before *places.Versions) bool {
	if !errors.Is(err, dag.ErrChanged) || cat.opener.Seen == nil || before == nil || len(before.Unvalidated()) > 0 || cat.wrongGuesses.all || !before.Equal(cat.opener.Seen) {
		return false
	}
	cat.wrongGuesses.all = true
	return true
}

// readsSampledText reports whether a statement reads text of which planning has seen only the first rows.
func readsSampledText(meaning analyze.Statement) bool {
	q, ok := meaning.(*analyze.Query)
	return ok && hasNode(q.Plan, func(s *logical.Scan) bool {
		return slices.Contains([]string{"csv", "tsv", "json", "jsonl"}, formats.WithoutCompression(s.Options.Format))
	})
}
