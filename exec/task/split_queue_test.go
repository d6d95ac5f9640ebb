package task

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// shut is a fake single-file source that fails to open.
type shut struct {
	Opener
	connect.CountingSource
	connect.Source
}

var errShut = errors.New("shut")

func (s shut) OpenSource(context.Context, string, connect.Options) (connect.Source, error) {
	return s, nil
}
func (shut) NeedsCounts(connect.Scan) bool         { return true }
func (shut) Schema() types.Schema                  { return nil }
func (shut) Splits(int64) ([]connect.Split, error) { return splitsOf(3), nil }
func (shut) Close() error                          { return nil }
func (shut) Open(context.Context, connect.Split, connect.Scan) (connect.Reader, error) {
	return nil, errShut
}

// Readers do not wait for the counts of a split that failed to open.
func TestCountOfUnopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSplitCoordinator(splitsOf(3))
		q, err := newSplitQueue(t.Context(), &dag.Scan{}, nil, func([]connect.Split, bool) Splits { return s },
			shut{}, 0, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := q.openNextSplit(t.Context()); !errors.Is(err, errShut) {
			t.Fatal(err)
		}
		if _, upto, err := s.Before(t.Context(), 1); err != nil || upto != 0 {
			t.Error(upto, err)
		}
		if err := q.close(); err != nil {
			t.Error(err)
		}
	})
}
