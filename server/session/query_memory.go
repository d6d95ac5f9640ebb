package session

import (
	"iter"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/lex"
)

// RequestMemory returns what to reserve for a request body of n bytes: the buffer, which grows while
// it is read, and the string made from it.
func RequestMemory(n int) int64 { return 3 * int64(n) }

// Tokens yields the tokens of a query without comments, up to and including the end-of-file token.
// It skips characters that form no token, which the engine reports. Unlike lex.Tokens it takes
// constant memory.
func Tokens(text string) iter.Seq[lexer.Token] {
	return func(yield func(lexer.Token) bool) {
		scanner := lex.NewScanner(lexer.Position{Filename: "query", Line: 1, Column: 1}, text)
		for {
			t, err := scanner.Scan()
			if err != nil && err.Stands == 0 || t.Type == lex.Comment {
				continue
			}
			if !yield(t) || t.EOF() {
				return
			}
		}
	}
}

// DefinitionMemory estimates what a session keeps after running a script: the syntax tree if the
// script defines a name with LET or CREATE FUNCTION, and otherwise nothing.
func DefinitionMemory(script string) int64 {
	var words []string // the first of the current statement
	for t := range Tokens(script) {
		switch word := strings.ToUpper(t.Value); {
		case t.Type == lex.Op && word == ";":
			words = words[:0]
		case len(words) < maxDefinitionWords:
			if words = append(words, word); isDefinition(words) {
				return parser.MemoryEstimate(script) / 2 // the estimate includes tokens and formatting
			}
		}
	}
	return 0
}

// maxDefinitionWords is the length of CREATE OR REPLACE TEMP.
const maxDefinitionWords = 4

// isDefinition reports whether a statement that starts with these words defines a name of the session.
func isDefinition(words []string) bool {
	switch strings.Replace(strings.Join(words, " "), " OR REPLACE", "", 1) {
	case "LET", "CREATE FUNCTION", "CREATE MACRO", "CREATE TEMP", "CREATE TEMPORARY":
		return true
	}
	return false
}

// UploadMemory returns what to reserve while a client uploads size bytes to the store; -1 is an
// unknown size. A cluster's client buffers a block, so that it can send it again.
func UploadMemory(size int64) int64 {
	const blockBytes = 16 << 20
	if size < 0 {
		size = blockBytes
	}
	return min(size, blockBytes) * 3 / 2
}
