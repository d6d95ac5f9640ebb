package parser

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// These constants are upper bounds on live memory, in bytes. TestMemoryEstimates checks them.
const (
	tokenBytes   = 112 // a lexer.Token in a growing slice
	literalBytes = 224 // a literal and its enclosing list item
	nameBytes    = 560 // a name, which may become a source and a join
	nodeBytes    = 352 // any other node
	errorBytes   = 512 // a lex.Error and its Diagnostic
	layoutBytes  = 288 // the formatter's index entry and layout nodes for a token
	indentBytes  = 16  // formatter output per token and nesting level
)

// treeBytes estimates the memory that t adds to the syntax tree.
func treeBytes(t lexer.Token) int64 {
	switch t.Type {
	case lex.Op:
		if t.Value == "," || t.Value == ")" || t.Value == "]" || t.Value == "}" {
			return 0
		}
	case lex.Number, lex.Comment:
		return literalBytes
	case lex.Ident, lex.Quoted:
		return nameBytes + int64(len(t.Value))
	case lex.String: // unquoting copies the text if it contains doubled quotes
		return nodeBytes + int64(len(t.Value))
	}
	return nodeBytes
}

// MemoryEstimate returns an upper bound on the peak memory that Parse or format.Source uses for
// src. It scans src once and does not allocate.
func MemoryEstimate(src string) int64 {
	const perToken = 2*tokenBytes + layoutBytes // the formatter tokenizes the text a second time
	total := 4<<10 + 6*int64(len(src))
	var depth int64
	for rest := src; rest != ""; {
		n, node := 1, int64(nodeBytes)
		switch c := rest[0]; {
		case c == ' ', c == '\t', c == '\r', c == '\n':
			rest = rest[1:]
			continue
		case isWordByte(c):
			for n < len(rest) && isWordByte(rest[n]) {
				n++
			}
			if c > '9' {
				node = nameBytes
			}
			if strings.EqualFold(rest[:n], "CASE") {
				depth++
			} else if strings.EqualFold(rest[:n], "END") {
				depth = max(depth-1, 0)
			}
		case c == '\'', c == '"', c == '`':
			n, node = lengthThrough(rest, 1, rest[:1]), nameBytes
		case c == '$' && strings.HasPrefix(strings.TrimLeftFunc(rest[1:], isWordRune), "$"):
			n, node = lex.DollarQuotedLen(rest), nameBytes
		case strings.HasPrefix(rest, "--"):
			n = lengthThrough(rest, 2, "\n")
		case strings.HasPrefix(rest, "/*"):
			n = lengthThrough(rest, 2, "*/")
		case strings.HasPrefix(rest, "//"):
			n = 2
		case c == '(', c == '[', c == '{':
			depth++
		case c == ')', c == ']', c == '}':
			depth, node = max(depth-1, 0), 0
		case c == ',':
			node = 0
		case c == '@', c >= 0x80:
			n = 0 // the lexer's error recovery may skip over quotes here
		}
		if n == 0 { // remaining token boundaries are unknown; assume the worst
			return total + int64(len(rest))*(perToken+nameBytes+errorBytes)
		}
		total += perToken + node + min(depth, MaxNesting)*indentBytes
		rest = rest[n:]
	}
	return total
}

func isWordRune(r rune) bool { return r < 0x80 && isWordByte(byte(r)) }

func isWordByte(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
}

// lengthThrough returns the length of s up to and including the first occurrence of the end marker,
// ignoring the given number of leading bytes. If there is no marker, it returns len(s) for a line
// comment and 0 otherwise.
func lengthThrough(s string, skip int, end string) int {
	if i := strings.Index(s[skip:], end); i >= 0 {
		return skip + i + len(end)
	}
	if end == "\n" {
		return len(s)
	}
	return 0
}
