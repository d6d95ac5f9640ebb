package block

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A CorruptError reports that stored bytes are unreadable or differ from those written. No data
// from the affected chunk is returned.
type CorruptError struct {
	File   string // name in the store; empty if unknown
	Block  namespace.BlockID
	Chunk  int    // 0-based chunk index; -1 if not specific to a chunk
	Path   string // path on disk; empty if the block has no disk file
	Offset int64  // byte offset in the disk file
	Reason string
	Err    error // the I/O error, or nil if the disk returned wrong data
}

// Unwrap returns the underlying I/O error, if any.
func (e *CorruptError) Unwrap() error { return e.Err }

// Common values of CorruptError.Reason.
const (
	notHere     = "the block is not in any disk file"
	fileMissing = "its disk file is missing"
)

func (e *CorruptError) Error() string {
	var b strings.Builder
	if e.File != "" {
		fmt.Fprintf(&b, "%q is damaged: ", e.File)
	}
	if e.Block != (namespace.BlockID{}) {
		fmt.Fprintf(&b, "block %s", e.Block)
		if e.Chunk >= 0 {
			fmt.Fprintf(&b, ", chunk %d", e.Chunk)
		}
		b.WriteString(": ")
	}
	b.WriteString(e.Reason)
	if e.Path != "" {
		fmt.Fprintf(&b, " (%s at byte %d)", e.Path, e.Offset)
	}
	return b.String()
}

// ErrorKind implements errkind.Classified.
func (e *CorruptError) ErrorKind() errkind.Kind { return errkind.Storage }
