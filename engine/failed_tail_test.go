package engine

import (
	"context"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
)

// failingTail is a Tail that finds no data and returns the configured errors.
type failingTail struct {
	find, skip, wait, close error
	waits                   int // number of waits that succeed before the error
}

func (t *failingTail) FindNewRanges(context.Context) ([]tails.FileRange, error) { return nil, t.find }
func (t *failingTail) MarkRead()                                                {}
func (t *failingTail) SkipPresent(context.Context) error                        { return t.skip }
func (t *failingTail) SavePosition(string, tails.Positions)                     {}
func (t *failingTail) Lag() (int64, int)                                        { return 0, 0 }
func (t *failingTail) Close() error                                             { return t.close }
func (t *failingTail) WaitForChange(context.Context) error {
	if t.waits--; t.waits >= 0 {
		return context.Canceled // behave as if another source had new data
	}
	return t.wait
}

// A query fails with any error returned by a followed source. If the file has changed, a
// checkpointed query restarts, but only a limited number of times.
func TestFailedTail(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("n.csv", []byte("n\n1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	broken := errors.New("it is broken")
	for name, tc := range map[string]struct {
		text  string
		tail  failingTail
		want  error
		begun int // expected number of times that the query starts
	}{
		"no error":                       {"FOLLOW", failingTail{find: io.EOF}, nil, 1},
		"it cannot be read":              {"FOLLOW", failingTail{find: broken}, broken, 1},
		"its rows cannot be passed over": {"FOLLOW FROM END", failingTail{find: io.EOF, skip: broken}, broken, 1},
		"they need not":                  {"FOLLOW", failingTail{find: io.EOF, skip: broken}, nil, 1},
		"it cannot be waited for":        {"FOLLOW", failingTail{wait: broken, waits: 3}, broken, 1},
		"it cannot be closed":            {"FOLLOW", failingTail{find: io.EOF, close: broken}, broken, 1},
		"it changes": {"FOLLOW", failingTail{find: follow.ErrTruncated},
			follow.ErrTruncated, 1},
		"it changes, and progress is kept": {"FOLLOW INTO 'out.csv'", failingTail{find: follow.ErrTruncated},
			follow.ErrTruncated, 5},
		"it is broken, and progress is kept": {"FOLLOW INTO 'out.csv'", failingTail{find: broken}, broken, 1},
	} {
		begun := 0
		e := New(Config{
			Store: sdfs.Config{FS: disks.New()}, tails: func(string, connect.Options, tails.Positions) tails.Tail {
				begun++
				own := tc.tail
				return &own
			},
		})
		err := e.NewSession(nil).Run(t.Context(), "test", "FROM './n.csv' "+tc.text, droppingHandler{})
		if tc.want == nil && err != nil || !errors.Is(err, tc.want) || begun != tc.begun {
			t.Errorf("%s: %v, not %v, after %d beginnings", name, err, tc.want, begun)
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}
}

type droppingHandler struct{}

func (droppingHandler) Rows(types.Schema) (connect.Sink, error) { return &droppedRows{}, nil }
func (droppingHandler) Text(string) error                       { return nil }
func (droppingHandler) Notice(string)                           {}
func (droppingHandler) Done(Summary)                            {}

type droppedRows struct{ funcSink }

func (*droppedRows) Write([]arrow.Array, int) error { return nil }
