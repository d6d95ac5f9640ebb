// Package tails implements FOLLOW for the file connectors in engine/places. It finds new data in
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

// A Tail finds new data in the files that match a path.
type Tail interface {
	// FindNewRanges returns the ranges that the next epoch can read. The ranges contain complete
	// rows, and there is at most one range per file name. The list starts with an empty range for
	// each file that has ended. FindNewRanges returns io.EOF when the source has ended.
	FindNewRanges(ctx context.Context) ([]FileRange, error)
	// MarkRead advances past the ranges from the last call to FindNewRanges.
	MarkRead()
	// SkipPresent marks all existing complete rows as read.
	SkipPresent(ctx context.Context) error
	// WaitForChange blocks until FindNewRanges may find new data.
	WaitForChange(ctx context.Context) error
	// SavePosition stores the current read position in the given Positions.
	SavePosition(path string, to Positions)
	// Lag returns the number of unread bytes and the number of files that may still have rows.
	Lag() (bytes int64, files int)
	Close() error
}

// A FileRange is a byte range of a file, or a whole new file.
type FileRange struct {
	Name     string
	From, To int64
	Lines    int64 // number of newlines before the From offset; 0 if unknown
	Open     func() (scan.Input, error)
	Last     bool              // no more data is expected after this range
	Growing  scan.GrowingInput // non-nil if the last row may be incomplete

	ID, Generation uint64 // these fields identify a stored file; the Open field is then nil
	Left           bool   // set if the file has since been replaced or removed
	Version        string // version of a remote file, which has no ID
}

// Empty reports whether the range is empty, in which case it only marks the end of a file.
func (p FileRange) Empty() bool { return p.From == p.To }

// Input converts the range to a graph input.
func (p FileRange) Input() connector.InputFile {
	return connector.InputFile{
		Name: p.Name, ID: p.ID, Generation: p.Generation, Size: p.To, From: p.From, Lines: p.Lines, Left: p.Left,
		Version: p.Version,
	}
}

// Positions holds the read positions of a query's sources, by path.
type Positions struct {
	Local map[string]Position            `json:",omitempty"`
	Store map[string][]StoreFilePosition `json:",omitempty"`

	External map[string]ExternalPosition `json:",omitempty"`
}

// Position is the read position in local files.
type Position struct{ Follow follow.State }

// A FileRangePlace provides ranges of local files by name, even if a file has since been renamed or
// removed.
type FileRangePlace struct {
	places.Local
	List *[]FileRange // ranges of the current epoch
}

func (p FileRangePlace) WithContext(context.Context) places.Place { return p }
func (p FileRangePlace) Resolve(path string) (string, error)      { return path, nil }

func (p FileRangePlace) Glob(string) ([]string, error) {
	names := make([]string, len(*p.List))
	for i, r := range *p.List {
		names[i] = r.Name
	}
	return names, nil
}

// Open implements formats.Place.
func (p FileRangePlace) Open(path, display string) (scan.Input, error) {
	for _, r := range *p.List {
		if r.Name == path {
			in, err := r.Open()
			if err != nil {
				return nil, err
			}
			s := &sliceInput{Input: in, fileRange: r}
			if r.Growing != nil {
				return &growingInput{s, r.Growing}, nil
			}
			return s, nil
		}
	}
	return nil, &connect.Error{File: display, Msg: "is not an input of the current epoch", Err: fs.ErrNotExist}
}

// A sliceInput reads a range of a file. It implements scan.Slice and scan.NumberedSlice.
type sliceInput struct {
	scan.Input
	fileRange FileRange
}

// A growingInput is a sliceInput whose last row may be incomplete.
type growingInput struct {
	*sliceInput
	scan.GrowingInput
}

func (in *sliceInput) From() int64        { return in.fileRange.From }
func (in *sliceInput) LinesBefore() int64 { return in.fileRange.Lines }
func (in *sliceInput) Size() int64        { return in.fileRange.To }

// skipPresentRows marks all current data of a tail as read.
func skipPresentRows(ctx context.Context, t Tail) error {
	for {
		found, err := t.FindNewRanges(ctx)
		if err != nil || !slices.ContainsFunc(found, func(s FileRange) bool { return !s.Empty() }) {
			return err
		}
		t.MarkRead()
	}
}

// Sleep waits for duration d. If ctx is canceled first, it returns the cause.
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
