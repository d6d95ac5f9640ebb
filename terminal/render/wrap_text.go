package render

import (
	"io"
	"strings"

	"github.com/clipperhouse/displaywidth"
)

// Clean makes text safe for a terminal by replacing control characters, except newlines and tabs,
// with ·.
func Clean(text string) string {
	return replaceControls(text, func(r rune) bool { return r != '\n' && r != '\t' && isControl(r) })
}

// wrapIndent is the indentation of continuation lines.
const wrapIndent = "      "

// Wrap breaks lines that are wider than the given number of columns at spaces, and indents the
// continuation lines. If that number is 0, it returns the text unchanged.
func Wrap(text string, columns int) string {
	if columns <= 2*len(wrapIndent) {
		return text
	}
	var sb strings.Builder
	for line := range strings.Lines(text) {
		for width(strings.TrimSuffix(line, "\n")) > columns {
			head := displaywidth.TruncateString(line, columns+1, "")
			at := strings.LastIndexByte(head, ' ')
			if strings.TrimSpace(head[:max(at, 0)]) == "" {
				break // no space to break at
			}
			sb.WriteString(line[:at] + "\n")
			line = wrapIndent + line[at+1:]
		}
		sb.WriteString(line)
	}
	return sb.String()
}

// leastColumn is the minimum width for the operator text in a plan. With less space, continuation
// lines start at the left margin instead.
const leastColumn = 24

// Plan writes a query plan to w. Lines that are wider than the given number of columns are wrapped
// at spaces. Continuation lines are aligned under the operator, to the right of the statistics and
// tree branches. If the number of columns is 0, lines are not wrapped.
func Plan(w io.Writer, text string, columns int) error {
	if columns > 0 {
		var sb strings.Builder
		for line := range strings.Lines(text) {
			sb.WriteString(wrapPlanLine(line, columns))
		}
		text = sb.String()
	}
	_, err := io.WriteString(w, text)
	return err
}

// wrapPlanLine wraps one line of a plan.
func wrapPlanLine(line string, columns int) string {
	bare, ended := strings.CutSuffix(line, "\n")
	if width(bare) <= columns {
		return line
	}
	at := operatorAt(bare)
	indent := width(bare[:at])
	if columns-indent < leastColumn {
		at, indent = 0, min(len(wrapIndent), columns/4)
	} else {
		indent += len("  ")
	}
	var sb strings.Builder
	sb.WriteString(bare[:at])
	rest, room := bare[at:], columns-width(bare[:at])
	for width(rest) > room {
		head := displaywidth.TruncateString(rest, room+1, "")
		cut := strings.LastIndexByte(head, ' ')
		if strings.TrimSpace(head[:max(cut, 0)]) == "" { // no space to break at
			head = displaywidth.TruncateString(rest, room, "")
			sb.WriteString(head)
			rest = rest[len(head):]
		} else {
			sb.WriteString(rest[:cut])
			rest = rest[cut+1:]
		}
		sb.WriteString("\n" + strings.Repeat(" ", indent))
		room = columns - indent
	}
	sb.WriteString(rest)
	if ended {
		sb.WriteByte('\n')
	}
	return sb.String()
}

// operatorAt returns the offset of the operator in a plan line. The operator follows the numeric
// columns, which are separated by two spaces, and the tree branches.
func operatorAt(line string) int {
	at := 0
	for _, mark := range []string{"  ", "─ ", "=> "} {
		if i := strings.LastIndex(line, mark); i >= 0 {
			at = max(at, i+len(mark))
		}
	}
	return at
}
