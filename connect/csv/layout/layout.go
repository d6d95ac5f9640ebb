// Package layout finds out how a csv is written, from its head, and reads text that is written oddly.
//
// The reader of package csv is quick because it knows one way to write a csv: quotes around whole fields,
// doubled inside, in UTF-8. This package rewrites all others in that way as they are read.
package layout

import "github.com/rainsql/rainsql/connect"

// Layout is how a file is written.
type Layout struct {
	Encoding       Encoding
	Likelier       Encoding // than a guessed one, by the letters that it gives; Unknown: none is
	Delimiter      byte
	Quote          byte // around fields that hold anything; 0: quotes are characters like others
	Escape         byte // makes a character of the quote behind it, besides a quote itself; 0: none does
	Comment        byte // begins lines that are no rows; 0: none are
	CommentGuessed bool // no option names it
	Blanks         bool // blanks around a field do not belong to it
	Padded         bool // NUL bytes at the end of a field do not belong to it
	Returns        bool // lines end in CR alone

	Skip   int      // lines above the header, or the first row where there is none
	Header bool     // a line of names is above the rows
	Names  []string // that line; the place of an absent name is empty
	Short  bool     // it has fewer names than the rows have fields
	Width  int      // fields of a row; 0: the head has no row
	Above  int      // lines above the header or the first row, blank ones among them
	Below  int      // where in the text the line behind the header begins

	Fault   *connect.Error // why no reading is taken: another would give other rows
	Odd     bool           // the text has to be rewritten to be read
	Within  bool           // what makes it odd is in the header or below it
	Notices []string       // what was found where something else was possible
}

// GivenLayout is the part of the layout that a query sets. It is obeyed.
type GivenLayout struct {
	Encoding  Encoding
	Delimiter byte // 0: not said
	Quote     *byte
	Escape    *byte
	Comment   *byte
	Skip      int // -1: not said
	Padded    bool
	Header    *bool

	Usual byte // the delimiter that the format has by its name
	Names int  // how many columns the query names; 0: it does not say all
}
