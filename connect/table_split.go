package connect

// A TableSplit is a connector's description of a set of rows that one task reads.
type TableSplit struct {
	// Partition is the value of the _file column. Each partition of a stream has its own watermark.
	Partition string `json:"partition"`
	Bytes     int64  `json:"bytes,omitempty"` // estimated size
	// Opaque to the engine; it appears in plans, so it must not contain secrets.
	Data []byte `json:"data,omitempty"`
	Last bool   `json:"last,omitempty"` // the partition has ended
}

// IsEmpty reports whether the split has no rows and only marks the end of its partition.
func (s TableSplit) IsEmpty() bool { return s.Bytes == 0 && len(s.Data) == 0 }

// SizeOf returns the estimated total size in bytes of the given non-empty splits. It returns 0 only
// if there are no splits.
func SizeOf(splits []TableSplit) (bytes int64) {
	for _, s := range splits {
		bytes += max(s.Bytes, 1)
	}
	return bytes
}

// A Delivery identifies a set of rows that a stream delivers from its outbox. After a crash, the
// same rows are delivered again with the same identity. For exactly-once results, a sink commits
// the Delivery together with the rows, and discards any delivery whose Sequence is not greater than
// the last Sequence that was committed for the same Stream.
type Delivery struct {
	Stream   string
	Sequence int64
}
