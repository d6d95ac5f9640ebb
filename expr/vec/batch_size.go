package vec

// Batches in flight between operators are not charged to any memory account, so their size must not
// grow with the number of columns. However, in a batch with fewer than minEfficientRows rows, the
// fixed cost per column outweighs the work on the values. Very wide batches may therefore exceed
// the target size.
const (
	// MaxBatchRows is the number of rows in a full batch of narrow rows.
	MaxBatchRows      = 8192
	minEfficientRows  = 512
	targetBatchValues = 1 << 18
	maxBatchValues    = 1 << 20
)

// RowsPerBatch returns the number of rows in a full batch whose rows have the given number of
// values.
func RowsPerBatch(valuesPerRow int) int {
	valuesPerRow = max(1, valuesPerRow)
	rows := min(MaxBatchRows, max(minEfficientRows, targetBatchValues/valuesPerRow))
	return max(1, min(rows, maxBatchValues/valuesPerRow))
}

// MaxBatchBytes is the size above which a batch of several wide rows must be split.
const MaxBatchBytes = 4 << 20
