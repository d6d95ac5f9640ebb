package render

import (
	"io"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/types"
)

// markdown writes a GitHub Flavored Markdown table.
type markdown struct {
	w      io.Writer
	schema types.Schema
	begun  bool
	bytes  int64
}

// Write implements connect.Sink.
func (m *markdown) Write(cols []arrow.Array, rows int) error {
	var sb strings.Builder
	m.head(&sb)
	for i := range rows {
		for _, a := range cols {
			sb.WriteString("| ")
			if a.IsValid(i) {
				sb.WriteString(escapeMarkdown(value(a, i)))
			}
			sb.WriteByte(' ')
		}
		sb.WriteString("|\n")
	}
	return m.print(sb.String())
}

func (m *markdown) head(sb *strings.Builder) {
	if m.begun {
		return
	}
	m.begun = true
	for _, f := range m.schema {
		sb.WriteString("| " + escapeMarkdown(replaceControlCharacters(f.Name)) + " ")
	}
	sb.WriteString("|\n")
	for _, f := range m.schema {
		if f.Type.IsNumeric() {
			sb.WriteString("| ---: ")
		} else {
			sb.WriteString("| --- ")
		}
	}
	sb.WriteString("|\n")
}

// escapeMarkdown escapes Markdown punctuation with backslashes. An underscore within a word is not
// markup and is left unchanged.
func escapeMarkdown(s string) string {
	if !strings.ContainsAny(s, markup) {
		return s
	}
	var sb strings.Builder
	for i := range len(s) {
		c := s[i]
		if c < utf8.RuneSelf && strings.IndexByte(markup, c) >= 0 &&
			!(c == '_' && i > 0 && i+1 < len(s) && isAlphanumeric(s[i-1]) && isAlphanumeric(s[i+1])) {
			sb.WriteByte('\\')
		}
		sb.WriteByte(c)
	}
	return sb.String()
}

const markup = "\\`*_[]<>&|~$"

func isAlphanumeric(c byte) bool { return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' }

func (m *markdown) print(s string) error {
	n, err := io.WriteString(m.w, s)
	m.bytes += int64(n)
	return err
}

// Commit implements connect.Sink.
func (m *markdown) Commit() error {
	var sb strings.Builder
	m.head(&sb)
	return m.print(sb.String())
}

// Abort implements connect.Sink.
func (m *markdown) Abort() error { return nil }

// Bytes implements connect.Sink.
func (m *markdown) Bytes() int64 { return m.bytes }
