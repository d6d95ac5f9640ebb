package connector

import (
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/internal/errkind"
)

// Input lists the files that planning found for the path of a scan. Workers read exactly these
// files, each up to its listed size, so all tasks read the same bytes even if the files change. If
// several paths match the same file, their scans all read the same slice of it.
type Input struct {
	Path  string      `json:"path"`  // the path as written in the scan
	Files []InputFile `json:"files"` // in row order

	// Looks holds the metadata that planning collected for each file, so that workers can start
	// reading without opening every file first. It may be nil.
	Looks []*multi.FileMetadata `json:"looks,omitempty"`
}

// An InputFile is one version of a file. If the From field is set, the InputFile covers only a
// slice of the file, starting with the row at that offset. Formats whose rows depend on earlier
// bytes, such as Parquet, cannot be sliced.
type InputFile struct {
	Name       string `json:"name"`
	ID         uint64 `json:"id"`
	Generation uint64 `json:"generation"` // a file is append-only within a generation
	Size       int64  `json:"size"`       // size in bytes, measured from the start of the file
	From       int64  `json:"from,omitempty"`
	// number of lines before the From offset; if 0, the lines are counted on demand
	Lines   int64  `json:"lines,omitempty"`
	Left    bool   `json:"left,omitempty"`    // set if the file has since been replaced or removed
	Version string `json:"version,omitempty"` // used instead of ID and Generation; see Capabilities.Versioned
}

// ErrChanged indicates that the rows for which a query was planned no longer exist. The engine then
// replans the query. Test for it with errors.Is.
var ErrChanged = errkind.Conflict.New("a file was replaced or removed after the query was planned")
