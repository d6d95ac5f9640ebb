package sdfs

import (
	"fmt"

	"github.com/rainsql/rainsql/internal/errkind"
)

// A Fault is a problem found in a store.
type Fault struct {
	File   string // name in the store; empty if unknown or not applicable
	Block  string // block ID; empty if not applicable
	Path   string // path on disk; empty if the data is missing entirely
	Offset int64  // byte offset in the disk file
	Reason string
}

// Error implements the error interface.
func (f Fault) Error() string {
	text := f.Reason
	if f.Block != "" {
		text = fmt.Sprintf("block %s: %s", f.Block, text)
	}
	if f.File != "" {
		text = fmt.Sprintf("%q: %s", f.File, text)
	}
	if f.Path != "" {
		text = fmt.Sprintf("%s (%s at byte %d)", text, f.Path, f.Offset)
	}
	return text
}

// ErrorKind implements errkind.Classified.
func (f Fault) ErrorKind() errkind.Kind { return errkind.Storage }

func newLogFault(e *DamageError) Fault {
	return Fault{Path: e.Path, Offset: e.Offset, Reason: e.Reason}
}

func newBlockFault(e *CorruptError) Fault {
	f := Fault{File: e.File, Path: e.Path, Offset: e.Offset, Reason: e.Reason}
	if e.Block != (CorruptError{}).Block {
		f.Block = e.Block.String()
	}
	if e.Chunk >= 0 {
		f.Reason = fmt.Sprintf("chunk %d: %s", e.Chunk, e.Reason)
	}
	return f
}
