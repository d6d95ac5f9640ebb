package connect

import "github.com/rainsql/rainsql/expr/types"

// SplitStatistics is an optional interface for sources that can provide statistics about a split
// without reading its rows.
type SplitStatistics interface {
	// SplitRange returns lower and upper bounds for the values of a column in a split. The bounds
	// of a stored column may be rounded. The ok result is false if they are unknown.
	SplitRange(s Split, c Column) (least, most float64, ok bool)
}

// Statistics is an optional interface for sources that can provide statistics about their rows
// without reading them. Its methods may be called after the source is closed.
type Statistics interface {
	// Rows returns the number of rows.
	Rows() int64
	// ValueRange returns the minimum and maximum of a numeric, date or time column. The values may
	// be approximate. The ok result is false if they are unknown.
	ValueRange(column int) (least, most float64, ok bool)
	// DistinctTexts estimates the number of distinct values in a low-cardinality string column. The
	// ok result is false for all other columns.
	DistinctTexts(column int) (n float64, ok bool)
}

// ColumnSizes is implemented by a Source that reads only the bytes of the requested columns.
type ColumnSizes interface {
	// BytesOf returns the total size in bytes of the columns with the given indexes in Schema.
	BytesOf(columns []int) int64
}

// TableFile is implemented by the Statistics of a file that can store a table with constraints.
type TableFile interface {
	// TableDefinition returns the value of Options.TableDefinition that the file was written with.
	TableDefinition() string
	// CanAppend reports whether rows with the given schema should be appended to the file. If not,
	// the file must be rewritten.
	CanAppend(schema types.Schema) bool
	// ConvertedColumn returns the name of a column that would lose information if it were read and
	// written again, or "".
	ConvertedColumn() string
}
