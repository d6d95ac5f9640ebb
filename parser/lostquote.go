package parser

import (
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// findLostQuote looks for an error at a word that directly follows the closing quote of a string,
// as in 'O'Brien'. The quote was meant to be part of the string, so all later errors are spurious
// and are replaced by a single error about the quote. The "from" result is the offset of the
// string, or -1 if there is no such word.
func findLostQuote(diags []*Diagnostic, toks []lexer.Token) (list []*Diagnostic, from int) {
	if len(diags) == 0 {
		return diags, -1
	}
	errorsAt := indexByOffset(diags)
	for i, t := range toks[1:] {
		s := toks[i]
		if s.Type != lex.String || t.Type != lex.Ident || after(s) != t.Pos || strings.Contains(s.Value, "\n") ||
			errorsAt[t.Pos.Offset] == nil {
			continue
		}
		for _, d := range diags {
			if d.Start.Offset < t.Pos.Offset {
				list = append(list, d)
			}
		}
		text := s.Value[:len(s.Value)-1]
		if r := []rune(text); len(r) > maxRepeated {
			text = "…" + string(r[len(r)-maxRepeated:])
		}
		d := diagAt(s.Pos, after(t), fmt.Sprintf("string ends unexpectedly before %q", t.Value),
			fmt.Sprintf("to include a quote in a string, double it: %s''%s…", text, t.Value))
		return append(list, d), s.Pos.Offset
	}
	return diags, -1
}

// maxRepeated is the maximum number of runes that a hint quotes from a string.
const maxRepeated = 30

// indexByOffset returns the indexes of the diagnostics that start at each offset.
func indexByOffset(diags []*Diagnostic) map[int][]int {
	index := make(map[int][]int, len(diags))
	for i, d := range diags {
		index[d.Start.Offset] = append(index[d.Start.Offset], i)
	}
	return index
}
