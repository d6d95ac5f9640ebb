package main

import (
	"fmt"
	"regexp"
)

// replacements lists words to avoid, with the standard terms to use instead. It omits words such as
// "place" and "behind", which are often used correctly.
var replacements = []struct{ pattern, use string }{
	{`anew`, "again, from scratch or restart"},
	{`cures?`, "fix or hint"},
	{`mend(s|ed|ing)?`, "fix"},
	{`doors?`, "protocol or endpoint"},
	{`folders?`, "directory"},
	{`tells|told`, "reports, returns, shows or specifies"},
	{`blanks`, "spaces or whitespace"},
	{`small letters`, "lowercase"},
	{`pass(es|ed) over`, "skips"},
	{`leaves out|left out`, "omits"},
	{`stands (behind|before|in|at|under|where|wherever)`, "is or appears"},
	{`line ends`, "line endings"},
	{`whole numbers?`, "integer"},
	{`for good`, "permanently"},
	{`for ever`, "forever"},
	{`unless it is said`, "by default"},
	{`sources? that (is|are) followed`, "stream"},
	{`tables? (that is )?kept up to date`, "updating result"},
	{`writing by key`, "upsert"},
	{`(is|are) well[.,;:]`, "healthy"},
	{`99 of 100`, "p99"},
}

var avoided = func() []*regexp.Regexp {
	var list []*regexp.Regexp
	for _, r := range replacements {
		list = append(list, regexp.MustCompile(`(?i)(?:^|[\s(])(`+r.pattern+`)(?:$|[^\w/.-]|\.(?:$|\s))`))
	}
	return list
}()

// verbatim matches text that is not prose: code spans, and the search terms of a manual section.
var verbatim = regexp.MustCompile("`[^`\n]*`|(?s:<!-- help:.*?-->)")

// checkWords reports the nonstandard words in text, which starts on the given line.
func checkWords(line int, text string) []finding {
	prose := verbatim.ReplaceAllStringFunc(text, func(s string) string { return notNewline.ReplaceAllString(s, "_") })
	var found []finding
	for i, re := range avoided {
		for _, m := range re.FindAllStringSubmatchIndex(prose, -1) {
			found = append(found, finding{
				line:    line + countLines(prose[:m[2]]),
				message: fmt.Sprintf("instead of %q, write %s", prose[m[2]:m[3]], replacements[i].use),
			})
		}
	}
	return found
}

var notNewline = regexp.MustCompile(`[^\n]`)
