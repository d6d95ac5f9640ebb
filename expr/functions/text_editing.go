package functions

import (
	"fmt"
	"unicode"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"
	"golang.org/x/text/unicode/norm"
)

// textEditingFunctions returns the functions that change parts of a string.
func textEditingFunctions() []*Entry {
	return []*Entry{
		newEntry("overlay", "overlay(s, new, from, n) replaces n characters of s, starting at a 1-based position; "+
			"n defaults to the length of the new string", "overlay('abcdef', 'XX', 3)", "abXXef").
			addFailingOverload("STRING, STRING, INT -> STRING", overlayKernel).
			addFailingOverload("STRING, STRING, INT, INT -> STRING", overlayKernel),
		newEntry("initcap", "capitalizes the first letter of each word and converts the others to lowercase",
			"initcap('ann LEE')", "Ann Lee").addOverload("STRING -> STRING", appendText(2, initcap)),
		newEntry("strip_accents", "removes accents and other combining marks", "strip_accents('Mühle')", "Muhle").
			addOverload("STRING -> STRING", appendText(3, stripAccents)),
	}
}

func overlayKernel(c *kernelCall) (arrow.Array, error) {
	texts, withs, starts := textIn(c.args[0]), textIn(c.args[1]), intIn(c.args[2])
	lengths := func(i int) int64 { return countRunes(withs(i)) }
	if len(c.args) > 3 {
		lengths = intIn(c.args[3])
	}
	var head, tail string
	return buildTexts(c, func(i int) (int, error) {
		s, start := texts(i), starts(i)
		if start < 1 {
			return 0, fmt.Errorf("the position must be at least 1, not %d", start)
		}
		end, ok := addInts(start-1, lengths(i))
		if !ok {
			return 0, errOverflow
		}
		head, tail = s[:byteOfCharacter(s, start-1)], s[byteOfCharacter(s, end):]
		return len(head) + len(withs(i)) + len(tail), nil
	}, func(dst []byte, i int) {
		dst = dst[copy(dst, head):]
		copy(dst[copy(dst, withs(i)):], tail)
	})
}

// initcap treats each run of letters and digits as a word, as PostgreSQL does.
func initcap(dst, s []byte) []byte {
	inWord := false
	return appendMapped(dst, s, func(r rune) rune {
		continues := inWord
		if inWord = unicode.IsLetter(r) || unicode.IsDigit(r); continues {
			return unicode.ToLower(r)
		}
		return unicode.ToUpper(r)
	})
}

func stripAccents(dst, s []byte) []byte {
	if isASCII(s) {
		return append(dst, s...)
	}
	var segments norm.Iter
	var bare []byte
	for segments.Init(norm.NFD, s); !segments.Done(); {
		for _, r := range string(segments.Next()) {
			if !unicode.IsMark(r) {
				bare = utf8.AppendRune(bare, r)
			}
		}
	}
	return norm.NFC.Append(dst, bare...)
}
