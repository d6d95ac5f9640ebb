package format

import (
	"sort"
	"strings"

	"github.com/rainsql/rainsql/parser/lex"
)

// tokens holds the extents of a script's tokens in order, excluding comments and ending with EOF.
// The printer uses it to find the two tokens around each comment.
type tokens struct {
	start, end []int
	group      []bool // whether each token is GROUP, which may precede BY
}

func indexTokens(src string) *tokens {
	list, _ := lex.Tokens("", src)
	t := &tokens{}
	for _, tok := range list {
		if tok.Type != lex.Comment {
			t.start = append(t.start, tok.Pos.Offset)
			t.end = append(t.end, tok.Pos.Offset+len(tok.Value))
			t.group = append(t.group, lex.WordOf(tok) == "GROUP")
		}
	}
	return t
}

// lastEnd returns the end offset of the last token that starts before off, or 0 if there is none.
func (t *tokens) lastEnd(off int) int {
	if i := sort.SearchInts(t.start, off); i > 0 {
		return t.end[i-1]
	}
	return 0
}

// at returns the offset of the first token at or after off. The result is the same whether or not a
// node's extent includes trailing whitespace, which varies between nodes.
func (t *tokens) at(off int) int {
	if t == nil || len(t.start) == 0 {
		return 0
	}
	return t.start[min(sort.SearchInts(t.start, off), len(t.start)-1)]
}

// before returns the offset of the last token that starts before off.
func (t *tokens) before(off int) int {
	if t == nil || len(t.start) == 0 {
		return 0
	}
	return t.start[max(0, sort.SearchInts(t.start, off)-1)]
}

// by returns the offset of the BY or GROUP BY just before off.
func (t *tokens) by(off int) int {
	if t == nil || len(t.start) == 0 {
		return 0
	}
	i := max(0, sort.SearchInts(t.start, off)-1)
	if i > 0 && t.group[i-1] {
		i--
	}
	return t.start[i]
}

func blankLine(gap string) bool { return strings.Count(gap, "\n") > 1 }
