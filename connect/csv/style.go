package csv

import (
	"bytes"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv/layout"
	"github.com/rainsql/rainsql/connect/infer"
)

// styleOf returns the style of a file, for use by a writer that replaces it. The text argument is
// the decoded start of the file.
func styleOf(l layout.Layout, hasBOM bool, text []byte, o connect.Options) *connect.CSVStyle {
	above, _ := endOfLines(text, l.Above)
	firstLine, _, ended := bytes.Cut(text[above:], []byte{'\n'})
	s := &connect.CSVStyle{}
	s.CRLF, s.BOM = ended && bytes.HasSuffix(firstLine, []byte{'\r'}), hasBOM
	if l.Width > 1 && l.Delimiter != ' ' {
		s.Delimiter = string([]byte{l.Delimiter})
	}
	for _, c := range []struct {
		applies bool
		change  string
	}{
		{len(bytes.TrimSpace(text[:above])) > 0, "removes the titles and comments above the table"},
		{!l.Header && o.Header == nil, "adds a header, unless you specify header = false"},
		{l.Quote != 0 && l.Quote != '"' && o.Quote == nil, "changes the quote character to a double quote"},
		{l.Comment != 0, "removes the comment lines between the rows"},
		{l.Blanks || l.Padded, "removes the padding around the fields"},
		{l.Encoding != layout.UTF8, "converts the text to UTF-8"},
		{l.Escape != 0, "doubles quotes instead of escaping them"},
		{l.Returns, "changes the line endings from CR to LF"},
		{l.Delimiter == ' ', "changes the delimiter, because the current one is detected only if all fields " +
			"are quoted"},
		{l.Header && !slices.Equal(l.Names, infer.UsableNames(slices.Clone(l.Names))),
			"renames columns with empty or duplicate names"},
	} {
		if c.applies {
			s.Changes = append(s.Changes, c.change)
		}
	}
	return s
}
