package functions

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
)

// textEditingFunctions returns the functions that change parts of a string.
func textEditingFunctions() []*Entry {
	return []*Entry{
		newEntry("overlay", "overlay(s, new, from, n) replaces n characters of s, starting at a 1-based position; "+
			"n defaults to the length of the new string", "overlay('abcdef', 'XX', 3)", "abXXef").
			addFailingOverload("STRING, STRING, INT -> STRING", overlayKernel).
			addFailingOverload("STRING, STRING, INT, INT -> STRING", overlayKernel),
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
