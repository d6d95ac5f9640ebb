package session

import (
	"strings"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/lex"
)

// RequestMemory returns the memory to reserve for a request body of n bytes. It covers the growing
// read buffer and the string copied from it.
func RequestMemory(n int) int64 { return 3 * int64(n) }

// DefinitionMemory estimates the memory that a session retains after running a script. This is the
// size of the syntax tree if the script defines a name with LET or CREATE FUNCTION, and 0
// otherwise.
func DefinitionMemory(script string) int64 {
	var words []string // leading words of the current statement
	for t := range lex.Scan(script) {
		switch word := strings.ToUpper(t.Value); {
		case t.Type == lex.Op && word == ";":
			words = words[:0]
		case len(words) < maxDefinitionWords:
			if words = append(words, word); isDefinition(words) {
				// Halve the estimate, because it also covers tokens and formatting.
				return parser.MemoryEstimate(script) / 2
			}
		}
	}
	return 0
}

// maxDefinitionWords is the number of words in CREATE OR REPLACE TEMP.
const maxDefinitionWords = 4

// isDefinition reports whether a statement that starts with the given words defines a name in the
// session.
func isDefinition(words []string) bool {
	switch strings.Replace(strings.Join(words, " "), " OR REPLACE", "", 1) {
	case "LET", "CREATE FUNCTION", "CREATE MACRO", "CREATE TEMP", "CREATE TEMPORARY":
		return true
	}
	return false
}

// UploadMemory returns the memory to reserve for an upload of the given size, which is -1 if
// unknown. The cluster client buffers a whole block so that it can retry sending it.
func UploadMemory(size int64) int64 {
	const blockBytes = 16 << 20
	if size < 0 {
		size = blockBytes
	}
	return min(size, blockBytes) * 3 / 2
}
