package tails_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/disks"
	"github.com/rainsql/rainsql/test/stores"
)

// TestStoreTailOnFailingStore fails each store call in turn while polling changed files. The poll
// must either fail or return the normal result. After a failure, the next poll must return that
// result.
func TestStoreTailOnFailingStore(t *testing.T) {
	errBroken := errors.New("the store is broken")
	for name, tc := range map[string]struct {
		change func(s *sdfs.Store) error
		ends   bool
		ranges int // expected number of ranges; the last one has the new row
	}{
		"renamed away with more rows": {ranges: 2, change: func(s *sdfs.Store) error {
			return errors.Join(s.Append(t.Context(), "a.csv", []byte("2\n")),
				s.Rename(t.Context(), "a.csv", "away.txt"))
		}},
		"more rows at the end": {ends: true, ranges: 1, change: func(s *sdfs.Store) error {
			return s.Append(t.Context(), "a.csv", []byte("2\n3"))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for at, failed := 1, true; failed; at++ {
				store, gate, tail := followGated(t, "*.csv", "csv")
				must(t, store.Append(t.Context(), "a.csv", []byte("id\n1\n")))
				wantRanges(t, tail, "a.csv 0-5")
				must(t, tc.change(store))
				if tc.ends {
					tail.EndFiles()
				}
				failed = false
				gate.SetGate(func(n int, _ string) error {
					if n != at {
						return nil
					}
					failed = true
					return errBroken
				})
				list, err := tail.FindNewRanges(t.Context())
				if err != nil && !errors.Is(err, errBroken) ||
					err == nil && (len(list) != tc.ranges || list[len(list)-1].To != 7) {
					t.Errorf("call %d: %+v, %v", at, list, err)
				}
				gate.SetGate(nil)
				if list, err = tail.FindNewRanges(t.Context()); err != nil || len(list) == 0 ||
					list[len(list)-1].From != 5 || list[len(list)-1].To != 7 {
					t.Errorf("after call %d: %+v, %v", at, list, err)
				}
			}
		})
	}
}

// followGated follows a path in a new store with fault injection.
func followGated(t *testing.T, path, format string) (*sdfs.Store, *stores.Gated, *tails.StoreTail) {
	t.Helper()
	own, err := sdfs.Open(t.Context(), sdfs.Config{FS: disks.New(), ReserveBytes: 8 << 10})
	must(t, err)
	store, gate := stores.NewGated(own, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
	of := analyze.Table{Options: connect.Options{Format: format}}
	tail := tails.NewStoreTail(places.NewStore(sdfs.Config{}, store, false), path, of, tails.Positions{}, nil,
		func(text string) { t.Error(text) })
	t.Cleanup(func() { must(t, errors.Join(tail.Close(), store.Close(), own.Close())) })
	return store, gate, tail
}

// Polling an unchanged file with an incomplete last row costs only a listing.
func TestHalfRowIsNotReadAgain(t *testing.T) {
	store, gate, tail := followGated(t, "*.csv", "csv")
	must(t, store.Append(t.Context(), "a.csv", []byte("id\n1\n2")))
	wantRanges(t, tail, "a.csv 0-5")
	wantRanges(t, tail)
	gate.SetGate(nil)
	wantRanges(t, tail)
	if n := gate.Calls(); n != 1 {
		t.Errorf("%d calls", n)
	}
}

// If the query specifies no format, a new file's extension must determine it.
func TestNewFileWithoutFormat(t *testing.T) {
	store, _, tail := followGated(t, "*", "")
	must(t, store.Append(t.Context(), "a.odd", []byte("x\n")))
	if list, err := tail.FindNewRanges(t.Context()); err == nil ||
		!strings.Contains(err.Error(), "a.odd: cannot determine the format from the file name") {
		t.Errorf("%+v, %v", list, err)
	}
}

// Rows that were found but not marked as read are found again by the next poll, even if the file
// has not changed.
func TestUnreadRangeIsFoundAgain(t *testing.T) {
	store, _, tail := followGated(t, "*.csv", "csv")
	must(t, store.Append(t.Context(), "a.csv", []byte("id\n1\n")))
	_, err := tail.FindNewRanges(t.Context())
	must(t, err)
	wantRanges(t, tail, "a.csv 0-5")
}
