package connect

import (
	"cmp"
	"fmt"
)

// TextLayout is the layout that a CSV file had when a streaming query started reading it. Later
// rows are read with the same layout.
type TextLayout struct {
	// Delimiter is empty if no delimiter was detected because the rows have only one field.
	Delimiter string `json:"delimiter,omitempty"`
	Quote     string `json:"quote,omitempty"` // empty if there is no quote character
	Header    bool   `json:"header,omitempty"`
	Skip      int    `json:"skip,omitempty"` // lines before the header or the first row
	Foreign   bool   `json:"-"`              // some of the text is not UTF-8

	// Odd indicates nonstandard syntax, which is normalized as the text is read. The following
	// fields describe the deviations.
	Odd     bool   `json:"odd,omitempty"`
	Escape  string `json:"escape,omitempty"`  // character that makes the following quote a literal character
	Comment string `json:"comment,omitempty"` // character that starts a comment line
	// CommentGuessed indicates that the comment character was detected automatically, so a comment
	// line that could also be a row is an error.
	CommentGuessed bool `json:"comment_guessed,omitempty"`
	Blanks         bool `json:"blanks,omitempty"` // trim whitespace around fields
}

// AdaptTo extends the layout so that it can also read a file with the other layout. The two layouts
// must be compatible.
func (w *TextLayout) AdaptTo(other *TextLayout) {
	w.Delimiter = cmp.Or(w.Delimiter, other.Delimiter)
	w.Odd, w.Blanks = w.Odd || other.Odd, w.Blanks || other.Blanks
	w.Escape, w.Comment = cmp.Or(w.Escape, other.Escape), cmp.Or(w.Comment, other.Comment)
	w.CommentGuessed = w.CommentGuessed || other.CommentGuessed
}

// noDelimiter is a placeholder delimiter for single-column text, whose rows may contain any
// character.
const noDelimiter = "\x1f"

// CheckSame returns an error if otherLayout differs from this layout. The reference argument is the
// phrase that introduces this layout in the error message, such as "a.csv has".
func (w *TextLayout) CheckSame(reference, otherFile string, otherLayout *TextLayout) error {
	var is, has, option string
	switch {
	case otherLayout.Delimiter != "" && w.Delimiter != "" && otherLayout.Delimiter != w.Delimiter:
		is, has, option = fmt.Sprintf("this file has the delimiter %q", otherLayout.Delimiter), fmt.Sprintf("%q",
			w.Delimiter), "delimiter"
		switch noDelimiter {
		case otherLayout.Delimiter:
			is = "this file has one column and no delimiter"
		case w.Delimiter:
			has = "none"
		}
	case otherLayout.Quote != w.Quote:
		is, has, option = fmt.Sprintf("this file has the quote character %q", otherLayout.Quote), fmt.Sprintf("%q",
			w.Quote), "quote"
	case otherLayout.Skip != w.Skip:
		is, has, option = fmt.Sprintf("this file has %d lines above the table",
			otherLayout.Skip), fmt.Sprint(w.Skip), "skip"
	case otherLayout.Header != w.Header:
		is, has, option = "this file appears to have no header", "one", "header"
		if otherLayout.Header {
			is, has = "this file appears to have a header", "none"
		}
	default:
		return nil
	}
	return &Error{
		File: otherFile, Msg: fmt.Sprintf("%s, but %s %s", is, reference, has),
		Hint: "FOLLOW reads all files of a glob with the same layout: set " + option +
			" = …, or follow the files separately",
	}
}
