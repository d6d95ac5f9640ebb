package connect

// CSVStyle is the formatting of an existing CSV file, which an upsert keeps when it rewrites the
// file.
type CSVStyle struct {
	CSVDialect
	Changes []string // descriptions of the formatting that a rewrite would lose, for use in a warning
}

// CSVDialect is the part of a file's formatting that is preserved when the file is rewritten. It
// excludes the features that could be detected differently after the rows have changed: title
// lines, a missing header and unusual quote characters.
type CSVDialect struct {
	Delimiter string // empty for the format's default
	CRLF, BOM bool
}

// StyledSource is a Source that may consist of CSV files.
type StyledSource interface {
	// CSVStyles returns one style for each CSV file that has a header or rows.
	CSVStyles() []CSVStyle
}
