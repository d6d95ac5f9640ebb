package connect

// CSVStyle is the formatting of an existing CSV file, which an upsert keeps when it rewrites the file.
type CSVStyle struct {
	CSVDialect
	Changes []string // what a rewrite does not keep, worded for a warning
}

// CSVDialect is the part of a file's formatting that a rewrite keeps. It excludes whatever the next
// read could detect differently in other rows: titles, a missing header and unusual quotes.
type CSVDialect struct {
	Delimiter string // "": the default of the format
	CRLF, BOM bool
}

// StyledSource is a Source that may consist of CSV files.
type StyledSource interface {
	// CSVStyles returns one style for each CSV file that has a header or rows.
	CSVStyles() []CSVStyle
}
