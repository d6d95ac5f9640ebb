package format

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rainsql/rainsql/parser/ast"
)

// A printer writes formatted lines and reinserts the comments. Each line break carries the source
// offset of the next token. That offset determines which comments precede the break.
type printer struct {
	src      string
	toks     *tokens
	comments []ast.Comment // comments not yet written
	flat     bool          // print everything on one line
	out      []byte
	column   int
	begin    int // output offset at which the current line starts
	indent   int // indentation for comments above the current line
}

func (p *printer) write(s string) {
	p.out = append(p.out, s...)
	if i := strings.LastIndexByte(s, '\n'); i >= 0 {
		p.column, s = 0, s[i+1:]
	}
	p.column += utf8.RuneCountInString(s)
}

// newline ends the current line and starts a new one, whose first token is at the given source
// offset. Comments before that token are appended to the old line, or placed above the new line if
// they were on their own lines in the source.
func (p *printer) newline(indent, commentIndent, at int, blank bool) {
	own := p.endLine(at)
	p.ownLines(own, commentIndent, at, blank)
	if len(own) == 0 && blank {
		p.out = append(p.out, '\n')
	}
	p.begin, p.indent = len(p.out), commentIndent
	p.column = 0
	p.write(strings.Repeat(" ", indent))
}

// endLine ends the current line with its trailing comments and returns the comments that belong
// above the next line.
func (p *printer) endLine(at int) []ast.Comment {
	n := 0
	for n < len(p.comments) && p.comments[n].Start < at {
		n++
	}
	due, last := p.comments[:n], p.toks.lastEnd(at)
	p.comments = p.comments[n:]
	if len(p.out) == 0 {
		return due
	}
	k := 0
	for k < len(due) && (due[k].Start < last || !due[k].Own) {
		k++
	}
	p.trail(due[:k])
	p.out = append(p.out, '\n')
	return due[k:]
}

// trail appends comments to the current line. A line can hold only one -- comment, so the last one
// is appended and the others are moved above the line.
func (p *printer) trail(list []ast.Comment) {
	var above, trailing []byte
	final := ""
	for _, c := range list {
		switch {
		case !strings.HasPrefix(c.Text, "--"):
			trailing = append(trailing, " "+trimmed(c)...)
			continue
		case final != "":
			above = append(above, strings.Repeat(" ", p.indent)+final+"\n"...)
		}
		final = trimmed(c)
	}
	if final != "" {
		trailing = append(trailing, " "+final...)
	}
	p.out = append(slices.Insert(p.out, p.begin, above...), trailing...)
}

// ownLines writes each comment on its own line. It preserves blank lines between and after the
// comments.
func (p *printer) ownLines(list []ast.Comment, indent, at int, blank bool) {
	for i, c := range list {
		if blank {
			p.out = append(p.out, '\n')
		}
		p.out = append(p.out, strings.Repeat(" ", indent)+trimmed(c)+"\n"...)
		next := at
		if i+1 < len(list) {
			next = list[i+1].Start
		}
		blank = blankLine(p.src[c.Start+len(c.Text) : next])
	}
	if len(list) > 0 && blank && at < len(p.src) {
		p.out = append(p.out, '\n')
	}
}

func (p *printer) start(at int, blank bool) {
	p.newline(0, 0, at, blank)
}

// finish ends the output and writes the remaining comments.
func (p *printer) finish() {
	written := len(p.out) > 0
	own := p.endLine(len(p.src))
	p.ownLines(own, 0, len(p.src), written)
}

func trimmed(c ast.Comment) string { return strings.TrimRight(c.Text, " \t\r\f\v") }
