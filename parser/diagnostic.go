package parser

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser/ast"
)

// A Diagnostic is a single error in a query, with its position, message and hint.
type Diagnostic struct {
	Start, End lexer.Position // range of the offending text, [Start, End)
	Msg        string
	Hint       string       // suggested fix; may be empty
	Kind       errkind.Kind // defaults to errkind.Syntax
	// NeedsQuotes is set if single quotes are missing. A shell may have removed them.
	NeedsQuotes bool

	expected expectation // what the parser expected; used to choose a hint from the preceding tokens
}

// An expectation classifies what the parser expected at a syntax error.
type expectation uint8

const (
	expectedOther     expectation = iota // a specific keyword or symbol, or unspecified
	expectedVerbEnd                      // the end of a complete verb
	expectedEquals                       // "=" in a verb or statement
	expectedName                         // a name in a verb or statement
	expectedExpr                         // an expression
	expectedConstruct                    // any other construct, such as a type or a query
)

func (d *Diagnostic) expecting(e expectation) *Diagnostic {
	d.expected = e
	return d
}

func (d *Diagnostic) needingQuotes(needs bool) *Diagnostic {
	d.NeedsQuotes = needs
	return d
}

// expectsConstruct reports whether the parser expected a construct, such as a name or an
// expression, rather than a specific token.
func (d *Diagnostic) expectsConstruct() bool {
	return d.expected == expectedName || d.expected == expectedExpr || d.expected == expectedConstruct
}

// Error returns "file:line:column: message", without the source line.
func (d *Diagnostic) Error() string {
	return fmt.Sprintf("%s:%d:%d: %s", d.Start.Filename, d.Start.Line, d.Start.Column, d.Msg)
}

// ErrorKind implements errkind.Classified.
func (d *Diagnostic) ErrorKind() errkind.Kind { return cmp.Or(d.Kind, errkind.Syntax) }

func diagAt(start, end lexer.Position, msg, hint string) *Diagnostic {
	return &Diagnostic{Start: start, End: end, Msg: msg, Hint: hint}
}

// At returns a diagnostic that covers the extent of n.
func At(n ast.Node, hint, format string, args ...any) *Diagnostic {
	start, end := n.Extent()
	return diagAt(start, end, fmt.Sprintf(format, args...), hint)
}

// Diagnostics holds all errors found in one source text. Its Error method prints them in source
// order, with source lines and carets.
type Diagnostics struct {
	Source string
	List   []*Diagnostic
}

// MaxShownErrors is the maximum number of errors that are shown. If there are more, the user has
// probably passed the wrong file.
const MaxShownErrors = 50

// Error formats the first MaxShownErrors diagnostics.
func (d *Diagnostics) Error() string {
	list := slices.Clone(d.List)
	slices.SortStableFunc(list, func(a, b *Diagnostic) int { return cmp.Compare(a.Start.Offset, b.Start.Offset) })
	var sb strings.Builder
	source := secrets.Mask(d.Source)
	for i, one := range list[:min(len(list), MaxShownErrors)] {
		if i > 0 {
			sb.WriteByte('\n')
		}
		one.render(&sb, source)
	}
	if more := len(list) - MaxShownErrors; more == 1 {
		sb.WriteString("\nand 1 more error")
	} else if more > 1 {
		fmt.Fprintf(&sb, "\nand %d more errors", more)
	}
	return sb.String()
}

// ErrorKind returns the kind of the first error.
func (d *Diagnostics) ErrorKind() errkind.Kind {
	if len(d.List) == 0 {
		return errkind.Syntax
	}
	return d.List[0].ErrorKind()
}

// Err returns d, or nil if d is empty. It removes duplicate errors, which occur when one expression
// is expanded in several places.
func (d *Diagnostics) Err() error {
	if len(d.List) == 0 {
		return nil
	}
	seen := map[Diagnostic]bool{}
	d.List = slices.DeleteFunc(d.List, func(one *Diagnostic) bool {
		again := seen[*one]
		seen[*one] = true
		return again
	})
	return d
}

// maxWidth is the maximum width in runes of a displayed source line, including its line number. If
// the terminal wrapped the line, the carets would no longer line up.
const maxWidth = 79

// render writes the message, the source line and a row of carets under the offending text.
func (d *Diagnostic) render(sb *strings.Builder, src string) {
	sb.WriteString(d.Error())
	if d.Start.Offset > len(src) {
		return
	}
	from := strings.LastIndexByte(src[:d.Start.Offset], '\n') + 1
	line := src[from:]
	if n := strings.IndexByte(line, '\n'); n >= 0 {
		line = line[:n]
	}
	line = strings.TrimRight(line, "\r \t")
	at := min(d.Start.Offset-from, len(line))
	end := at + len(strings.TrimRight(clampRange(src, d.Start.Offset, d.End.Offset, from+len(line)), " \t\r\n"))
	before, marked, rest := line[:at], line[at:end], line[end:]
	number := fmt.Sprintf("%3d", d.Start.Line)
	before, marked, rest = window(before, marked, rest, maxWidth-len(number)-len(" | "))
	fmt.Fprintf(sb, "\n%s | %s%s%s\n", number, printable(before), printable(marked), printable(rest))
	carets := strings.Repeat("^", max(1, utf8.RuneCountInString(printable(marked))))
	fmt.Fprintf(sb, "%s | %s%s", strings.Repeat(" ", len(number)), padding(before), carets)
	if d.Hint != "" {
		sb.WriteString(" " + d.Hint)
	}
}

func clampRange(src string, start, end, limit int) string {
	end = min(max(start, end), limit, len(src))
	if start >= end {
		return ""
	}
	return src[start:end]
}

// window trims a long line to at most width runes around the marked text.
func window(before, marked, rest string, width int) (string, string, string) {
	// Trim the line first, because converting several megabytes to runes would need four times as
	// much memory.
	enough := utf8.UTFMax * (width + 2)
	before, marked, rest = before[max(0, len(before)-enough):], marked[:min(len(marked), enough)],
		rest[:min(len(rest), enough)]
	b, m, e := []rune(before), []rune(marked), []rune(rest)
	if len(b)+len(m)+len(e) <= width {
		return before, marked, rest
	}
	if most := width * 2 / 3; len(m) > most {
		m = append(m[:most-1], '…')
		e = nil
	}
	left := min(len(b), max((width-len(m))/2, width-len(m)-len(e)))
	right := min(len(e), width-len(m)-left)
	if left < len(b) {
		b = append([]rune{'…'}, b[len(b)-left+1:]...)
	}
	if right < len(e) {
		e = append(e[:right-1], '…')
	}
	return string(b), string(m), string(e)
}

// printable replaces control characters and invalid UTF-8 with a placeholder, and tabs with spaces.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\t' {
			return ' '
		}
		if r < ' ' || r == 0x7f || r == utf8.RuneError {
			return '·'
		}
		return r
	}, s)
}

func padding(s string) string { return strings.Repeat(" ", utf8.RuneCountInString(s)) }
