package connect

// A TableSplit is a connector's description of a set of rows that one task reads.
type TableSplit struct {
	// Partition is the value of the _file column. Each partition of a stream has its own watermark.
	Partition string `json:"partition"`
	Bytes     int64  `json:"bytes,omitempty"` // estimated size
	// Data is opaque to the engine. It appears in plans, so it must not contain secrets.
	Data []byte `json:"data,omitempty"`
	Last bool   `json:"last,omitempty"` // the partition has ended
	// ReplacesTable is set in the splits of a changelog if they contain the whole table rather than
	// its changes. It is set in all splits of an epoch or in none.
	ReplacesTable bool `json:"replaces_table,omitempty"`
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

// A Delivery identifies the rows that a stream delivers from its outbox. These are the rows of the
// epochs after Previous, up to and including Sequence. A sink commits the Sequence value atomically
// with the rows. The sink must fail without writing anything if the last Sequence that was
// committed for the same Stream differs from Previous.
//
// If a delivery fails, the next delivery with the same Previous value starts with the same rows in
// the same order. It may have additional rows.
type Delivery struct {
	Stream   string
	Previous int64 // 0 for the first delivery
	Sequence int64
}
