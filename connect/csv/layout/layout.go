// Package layout detects the layout of a CSV file from its first bytes, and normalizes nonstandard
// CSV.
//
// The reader in package csv is fast because it supports only standard CSV: UTF-8, with quotes
// around whole fields and doubled quotes inside them. This package rewrites all other variants into
// that form as they are read.
package layout

import "github.com/rainsql/rainsql/connect"

// Layout describes the encoding, the syntax and the table position of a CSV file.
type Layout struct {
	Encoding       Encoding
	Likelier       Encoding // another encoding that is more likely according to letter frequencies, or Unknown
	Delimiter      byte
	Quote          byte // quote character; 0 disables quoting
	Escape         byte // character that escapes a quote, as an alternative to doubling it; 0 if none
	Comment        byte // character that starts a comment line; 0 if none
	CommentGuessed bool // whether the Comment field was detected rather than specified
	Blanks         bool // trim whitespace around fields
	Padded         bool // trim trailing NUL bytes from fields
	Returns        bool // lines end in CR without LF

	Skip   int      // lines to skip before the header or the first row
	Header bool     // the table has a header line
	Names  []string // names from the header; empty for unnamed columns
	Short  bool     // the header has fewer fields than the rows
	Width  int      // fields per row; 0 if the sample has no rows
	Above  int      // lines before the header or the first row, including blank lines
	Below  int      // offset of the line after the header

	Fault   *connect.Error // set if the layout is ambiguous in a way that affects which rows are read
	Odd     bool           // the text must be normalized before it can be read
	Within  bool           // set if nonstandard syntax occurs in the header or after it
	Notices []string       // notices about detection results that were ambiguous
}

// GivenLayout holds the parts of the layout that the query specifies. They override detection.
type GivenLayout struct {
	Encoding  Encoding
	Delimiter byte // 0 if not specified
	Quote     *byte
	Escape    *byte
	Comment   *byte
	Skip      int // -1 if not specified
	Padded    bool
	Header    *bool

	Usual byte // default delimiter of the format
	Names int  // number of columns that the query names; 0 unless it names all of them
}
