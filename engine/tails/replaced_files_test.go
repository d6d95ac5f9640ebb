package tails_test

import (
	"context"
	"errors"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/engine/tails"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/sdfs"
)

// followBackend follows a.csv in the given backend, starting at the given positions.
func followBackend(t *testing.T, b sdfs.Backend, from ...tails.StoreFilePosition) *tails.StoreTail {
	t.Helper()
	store := sdfs.NewStore(b, sdfs.BlockSizes{Block: 1 << 20, Small: 1 << 10})
	of := analyze.Table{Options: connect.Options{Format: "csv"}}
	positions := tails.Positions{Store: map[string][]tails.StoreFilePosition{"a.csv": from}}
	tail := tails.NewStoreTail(places.NewStore(sdfs.Config{}, store, true), "a.csv", of, positions, nil,
		func(text string) { t.Error(text) })
	t.Cleanup(func() { must(t, errors.Join(tail.Close(), store.Close())) })
	return tail
}

// Replacing a file with the same rows produces no duplicates, even if the old generation has
// expired.
func TestReplacedBySameRows(t *testing.T) {
	b := &remembering{contents: []string{"id\n1\n"}, forgets: true}
	tail := followBackend(t, b)
	wantRanges(t, tail, "a.csv 0-5")
	wantRanges(t, tail)
	b.contents = append(b.contents, "id\n1\n")
	wantRanges(t, tail)
	b.contents = append(b.contents, "id\n1\n2\n")
	wantRanges(t, tail, "a.csv 5-7")
}

// rememberingByName is a backend that serves earlier generations under only one file name.
type rememberingByName struct {
	remembering
	name string
}

func (b *rememberingByName) OpenLastGeneration(ctx context.Context, l sdfs.LastGeneration) (sdfs.Content, error) {
	if l.Name != b.name {
		return sdfs.Content{}, sdfs.ErrNotFound
	}
	return b.remembering.OpenLastGeneration(ctx, l)
}

// After a file is replaced, the unread rows of the old version get their file name from the saved
// position. If no name was saved, they get the source path.
func TestNameOfReplacedContent(t *testing.T) {
	for noted, name := range map[string]string{"old.csv": "old.csv", "": "a.csv"} {
		b := &rememberingByName{remembering{contents: []string{"id\n1\n2\n", "id\n9\n"}}, name}
		wantRanges(t, followBackend(t, b, tails.StoreFilePosition{ID: 7, Generation: 1, Name: noted, From: 5}),
			name+" 5-7 last")
	}
}
