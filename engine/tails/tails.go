// Package tails implements FOLLOW for the file connectors of engine/places: it finds what was added to
// local files, pipes, the file store and object stores.
package tails

import (
	"context"
	"io/fs"
	"slices"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/follow"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/engine/places"
)

// Tail finds the additions to the files of a path.
type Tail interface {
	// FindNewRanges returns the stretches that an epoch can read: whole rows, at most one stretch of each name; before them, empty stretches of files that have ended. io.EOF means that no more will come.
	FindNewRanges(ctx context.Context) ([]FileRange, error)
	// MarkRead notes that an epoch has read the stretches of the last look for good.
	MarkRead()
	// SkipPresent counts all whole rows that are there as read.
	SkipPresent(ctx context.Context) error
	// WaitForChange returns when another look may find something.
	WaitForChange(ctx context.Context) error
	// SavePosition notes how far the source was read.
	SavePosition(path string, to Positions)
	// Lag is how many bytes no epoch has read, and in how many files rows may still come.
	Lag() (bytes int64, files int)
	Close() error
}

// FileRange is a slice of a file, or a whole new file.
type FileRange struct {
	Name     string
	From, To int64
	Lines    int64 // that end before from; 0: not known
	Open     func() (scan.Input, error)
	Last     bool              // nothing is expected behind it
	Growing  scan.GrowingInput // its last row may not be whole; nil: it is

	ID, Generation uint64 // of a file of the store, which has no open
	Left           bool   // it was replaced or removed since
	Version        string // of a file of a system outside, which has no ID
}

// Empty reports that a stretch only marks the end of a file.
func (p FileRange) Empty() bool { return p.From == p.To }

// Input is the stretch of a file of the store as a graph has it.
func (p FileRange) Input() connector.InputFile {
	return connector.InputFile{Name: p.Name, ID: p.ID, Generation: p.Generation, Size: p.To, From: p.From, Lines: p.Lines, Left: p.Left, Version: p.Version}
}

// Positions are how far the sources of a query were read, by path.
type Positions struct {
	Local map[string]Position            `json:",omitempty"`
	Store map[string][]StoreFilePosition `json:",omitempty"`

	External map[string]ExternalPosition `json:",omitempty"`
}

// Position is the read position in local files.
type Position struct{ Follow follow.State }

// FileRangePlace has the stretches of local files: by name, even if the file was renamed or removed since.
type FileRangePlace struct {
	places.Local
	List *[]FileRange // of the current epoch
}

func (p FileRangePlace) WithContext(context.Context) places.Place { return p }
func (p FileRangePlace) Resolve(path string) (string, error)      { return path, nil }

func (p FileRangePlace) Glob(string) ([]string, error) {
	names := make([]string, len(*p.List))
	for i, stretch := range *p.List {
		names[i] = stretch.Name
	}
	return names, nil
}

// Open implements formats.Place.
func (p FileRangePlace) Open(path, display string) (scan.Input, error) {
	for _, stretch := range *p.List {
		if stretch.Name == path {
			in, err := stretch.Open()
			if err != nil {
				return nil, err
			}
			s := &sliceInput{Input: in, stretch: stretch}
			if stretch.Growing != nil {
				return &growingInput{s, stretch.Growing}, nil
			}
			return s, nil
		}
	}
	return nil, &connect.Error{File: display, Msg: "is none of the files that the query reads now", Err: fs.ErrNotExist}
}

// sliceInput reads a stretch of a file. It implements scan.Slice and scan.NumberedSlice.
type sliceInput struct {
	scan.Input
	stretch FileRange
}

// growingInput is one whose last row may not be whole yet.
type growingInput struct {
	*sliceInput
	scan.GrowingInput
}

func (in *sliceInput) From() int64        { return in.stretch.From }
func (in *sliceInput) LinesBefore() int64 { return in.stretch.Lines }
func (in *sliceInput) Size() int64        { return in.stretch.To }

// skipPresentRows takes all that a source has now.
func skipPresentRows(ctx context.Context, t Tail) error {
	for {
		found, err := t.FindNewRanges(ctx)
		if err != nil || !slices.ContainsFunc(found, func(s FileRange) bool { return !s.Empty() }) {
			return err
		}
		t.MarkRead()
	}
}

// Sleep returns after a while, or with the cause once ctx has ended.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
