package match

import (
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Needle is a substring that every match of a pattern contains.
type Needle struct {
	Text   string // empty if the pattern has no such substring
	All    bool   // the pattern matches exactly Text and nothing else
	Before int    // maximum number of bytes that precede Text in a match; -1 if unbounded
}

// NeedleOf returns the longest needle that a simple analysis of re can find.
func NeedleOf(re *syntax.Regexp) Needle {
	switch re.Op {
	case syntax.OpLiteral:
		// RuneError also matches invalid UTF-8
		if re.Flags&syntax.FoldCase == 0 && !slices.Contains(re.Rune, utf8.RuneError) {
			return Needle{Text: string(re.Rune), All: true}
		}
	case syntax.OpCapture:
		return NeedleOf(re.Sub[0])
	case syntax.OpPlus:
		n := NeedleOf(re.Sub[0])
		n.All = false
		return n
	case syntax.OpConcat:
		longest, before := Needle{}, 0
		for _, sub := range re.Sub {
			if n := NeedleOf(sub); len(n.Text) > len(longest.Text) {
				longest = Needle{Text: n.Text, Before: addLengths(before, n.Before)}
			}
			before = addLengths(before, mostBytes(sub))
		}
		return longest
	}
	return Needle{}
}

// addLengths adds two lengths, where -1 means unbounded.
func addLengths(a, b int) int {
	if a < 0 || b < 0 {
		return -1
	}
	return a + b
}

// mostBytes returns the maximum length of a match of re, or -1 if it is unbounded.
func mostBytes(re *syntax.Regexp) int {
	most := 0
	switch re.Op {
	case syntax.OpLiteral:
		if re.Flags&syntax.FoldCase != 0 {
			return len(re.Rune) * utf8.UTFMax
		}
		return len(string(re.Rune))
	case syntax.OpCharClass:
		if n := len(re.Rune); n > 0 && re.Rune[n-1] <= unicode.MaxASCII {
			return 1
		}
		return utf8.UTFMax
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return utf8.UTFMax
	case syntax.OpStar, syntax.OpPlus:
		return -1
	case syntax.OpRepeat:
		if most = mostBytes(re.Sub[0]); most < 0 || re.Max < 0 {
			return -1
		}
		return most * re.Max
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			n := mostBytes(sub)
			if n < 0 {
				return -1
			}
			most = max(most, n)
		}
	case syntax.OpCapture, syntax.OpQuest, syntax.OpConcat:
		for _, sub := range re.Sub {
			most = addLengths(most, mostBytes(sub))
		}
	}
	return most
}

// NeedleOfLike returns the longest literal substring of a LIKE pattern. It returns "" if the
// pattern has no literal or contains a backslash, which may be an escape.
func NeedleOfLike(pattern string) (longest string) {
	if strings.ContainsRune(pattern, '\\') {
		return ""
	}
	for piece := range strings.FieldsFuncSeq(pattern, func(r rune) bool { return r == '%' || r == '_' }) {
		if len(piece) > len(longest) {
			longest = piece
		}
	}
	return longest
}
