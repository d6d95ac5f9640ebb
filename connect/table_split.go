package connect

// TableSplit is a set of rows that one task reads, as its connector describes it.
type TableSplit struct {
	// Partition is the value of _file. Each partition of a stream has its own watermark.
	Partition string `json:"partition"`
	Bytes     int64  `json:"bytes,omitempty"` // an estimate
	Data      []byte `json:"data,omitempty"`  // opaque to the engine; visible in plans, so no secrets
	Last      bool   `json:"last,omitempty"`  // the partition has ended
}

// IsEmpty reports whether a split has no rows, and only marks the end of its partition.
func (s TableSplit) IsEmpty() bool { return s.Bytes == 0 && len(s.Data) == 0 }

// SizeOf returns the estimated bytes of non-empty splits. It is 0 only if there are none.
func SizeOf(splits []TableSplit) (bytes int64) {
	for _, s := range splits {
		bytes += max(s.Bytes, 1)
	}
	return bytes
}

// Delivery identifies rows that a stream delivers from its outbox. After a crash the same rows come
// again under the same identity. For exactly-once results, a sink commits it together with the rows,
// and discards rows whose Sequence is not greater than the one that it has for the Stream.
type Delivery struct {
	Stream   string
	Sequence int64
}
