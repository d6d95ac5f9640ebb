package connect

// CSVStyle is the formatting of an existing CSV file, which an upsert keeps when it rewrites the file.
type CSVStyle struct {
	CSVDialect
	LinesAbove string   // titles, comments and blank lines above the table, with their line ends
	Changes    []string // what a rewrite cannot keep, worded for a warning
}

// CSVDialect is the part of a CSVStyle that several files can share.
type CSVDialect struct {
	Delimiter, Quote  string // "": the default of the format
	Header, CRLF, BOM bool
}

// StyledSource is a Source that may consist of CSV files.
type StyledSource interface {
	// CSVStyles returns one style for each CSV file that has a header or rows.
	CSVStyles() []CSVStyle
}
