package functions

import (
	"cmp"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr/vec"
)

// regexpMatchFunctions returns PostgreSQL's regular expression functions, and regexp_escape.
func regexpMatchFunctions() []*Entry {
	return []*Entry{
		newEntry("regexp_match", "list of the capture groups of the first match, or of the whole match if there are "+
			"no groups; NULL if there is no match", "regexp_match('a_b', '(.)_(.)')", `["a","b"]`).
			addFailingOverload("STRING, STRING -> LIST<STRING>", firstGroupsKernel).setArgumentCheck(checkPattern(-1)).
			addFailingOverload("STRING, STRING, STRING -> LIST<STRING>", firstGroupsKernel).
			setArgumentCheck(checkPattern(2)),
		newEntry("regexp_substr", "first match of a regular expression; NULL if there is no match",
			`regexp_substr('a=12', '\d+')`, "12").
			addFailingOverload("STRING, STRING -> STRING", firstMatchKernel).setArgumentCheck(checkPattern(-1)).
			setNoLonger(),
		newEntry("regexp_count", "number of matches of a regular expression", `regexp_count('a1b22', '\d+')`, "2").
			addFailingOverload("STRING, STRING -> INT", countMatchesKernel).setArgumentCheck(checkPattern(-1)),
		newEntry("regexp_escape", "escapes a string so that a regular expression matches it literally",
			"regexp_escape('a.b')", `a\.b`).addOverload("STRING -> STRING", appendText(2, escapeRegexp)),
	}
}

func firstGroupsKernel(c *kernelCall) (arrow.Array, error) {
	s, pattern, options := bytesIn(c.args[0]), textIn(c.args[1]), c.optionalText(2)
	return textLists(c, func(b *vec.ViewBuilder, i int) error {
		re, err := c.regexp(pattern(i), options(i), false)
		if err != nil {
			return err
		}
		at, err := re.find(c.env, s(i), 0)
		if err != nil || at == nil {
			return cmp.Or(err, errNull)
		}
		for g := min(1, re.re.NumSubexp()); g <= re.re.NumSubexp(); g++ {
			if at[2*g] < 0 {
				b.AppendNull()
			} else {
				b.Append(s(i)[at[2*g]:at[2*g+1]])
			}
		}
		return c.memoryError()
	})
}

func firstMatchKernel(c *kernelCall) (arrow.Array, error) {
	s, pattern := bytesIn(c.args[0]), textIn(c.args[1])
	return mapRows(c, bytesOut(c), func(i int) ([]byte, error) {
		re, err := c.regexp(pattern(i), "", false)
		if err != nil {
			return nil, err
		}
		at, err := re.find(c.env, s(i), 0)
		if err != nil || at == nil {
			return nil, cmp.Or(err, errNull)
		}
		return s(i)[at[0]:at[1]], nil
	})
}

func countMatchesKernel(c *kernelCall) (arrow.Array, error) {
	s, pattern := bytesIn(c.args[0]), textIn(c.args[1])
	return mapRows(c, intOut(c), func(i int) (n int64, _ error) {
		re, err := c.regexp(pattern(i), "", false)
		if err != nil {
			return 0, err
		}
		err = re.each(c.env, s(i), func([]int) error { n++; return nil })
		return n, err
	})
}

// escapeRegexp escapes all ASCII punctuation, as RE2's QuoteMeta does. Go's escapes less.
func escapeRegexp(dst, s []byte) []byte {
	for _, b := range s {
		if b < utf8.RuneSelf && b != '_' && b-'0' > 9 && b|0x20-'a' >= 26 {
			dst = append(dst, '\\')
		}
		dst = append(dst, b)
	}
	return dst
}
