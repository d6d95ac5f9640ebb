package connect

import "github.com/rainsql/rainsql/expr/types"

// A Reject is an invalid row that a reader has skipped.
type Reject struct {
	File   string // the value of the _file column
	Line   int64  // 0 if the source has no lines
	Offset int64  // -1 if the source has no offsets
	Text   []byte // the row as it appears in the source; valid only during the call to Scan.Reject
	Reason string
}

// These pseudo-columns implement REJECTS INTO. They are the last columns of a scan, and are NULL in
// valid rows. The scan also outputs an extra row for each Reject. In such a row, the stored columns
// are NULL. Sources do not see these columns; they only call Scan.Reject.
const (
	PseudoRejectedText   Pseudo = "_rejected_text"
	PseudoRejectedReason Pseudo = "_rejected_reason"
)

// RejectPseudos lists the pseudo-columns of REJECTS INTO with their types, in scan order.
func RejectPseudos() types.Schema {
	return types.Schema{
		{Name: string(PseudoRejectedText), Type: types.STRING},
		{Name: string(PseudoRejectedReason), Type: types.STRING},
	}
}

// Reason returns the error's message without its position and hint.
func (e *Error) Reason() string {
	return (&Error{Column: e.Column, Msg: e.Msg}).Error()
}

// A RejectCounter decides when a reader must return an empty batch, so that the consumer can write
// out the rejected rows. Without such batches, the rejected rows of a source that has no valid rows
// would accumulate in memory.
type RejectCounter struct{ bytes int }

// Add counts a row.
func (c *RejectCounter) Add(row Reject) {
	const overhead = 100
	c.bytes += len(row.Text) + len(row.Reason) + overhead
}

// TakeIfDue reports whether enough rows have been counted, and resets the counter if so.
func (c *RejectCounter) TakeIfDue() bool {
	const maxBytes = 1 << 20
	if c.bytes < maxBytes {
		return false
	}
	c.bytes = 0
	return true
}
