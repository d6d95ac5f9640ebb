package connector

import (
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Input lists the files that planning found for the path of a scan. Workers read exactly these
// files, each up to its size, so all tasks read the same bytes even if the files change. A file
// that several paths match is the same slice for all of them.
type Input struct {
	Path  string      `json:"path"`  // as the scan has it
	Files []InputFile `json:"files"` // in the order of their rows

	// Looks has what planning learned about each file, so that workers need not open all files before
	// they read the first. It may be nil.
	Looks []*multi.FileMetadata `json:"looks,omitempty"`
}

// InputFile is one version of a file, or the slice of it that starts with the row at From. Formats
// whose rows depend on earlier bytes, such as Parquet, have no slices.
type InputFile struct {
	Name       string `json:"name"`
	ID         uint64 `json:"id"`
	Generation uint64 `json:"generation"` // within one, bytes are only appended
	Size       int64  `json:"size"`       // bytes, from the beginning of the file
	From       int64  `json:"from,omitempty"`
	Lines      int64  `json:"lines,omitempty"`   // before From; 0: counted on demand
	Left       bool   `json:"left,omitempty"`    // it has been replaced or removed since
	Version    string `json:"version,omitempty"` // replaces ID and Generation: see Capabilities.Versioned
}

// ErrChanged is found by errors.Is if the rows that a query was planned for are no longer there.
// The engine then plans the query again.
var ErrChanged = errkind.Conflict.New("a file was replaced or removed after the query was planned")
