package admin

import (
	"slices"

	"github.com/rainsql/rainsql/cluster/logs"
)

// patternCheck finds the patterns for files that fit none, on whatever server.
type patternCheck struct {
	patterns []string // that have fitted none so far
	given    bool
	any      bool // there was a file
}

func newFileCheck(patterns []string) *patternCheck {
	return &patternCheck{patterns: slices.Clone(patterns), given: len(patterns) > 0}
}

// has notes a file of a server.
func (c *patternCheck) has(path string) {
	c.any = true
	c.patterns = slices.DeleteFunc(c.patterns, func(p string) bool { return logs.MatchesFile(p, path) })
}

// markMatched notes patterns that match files of a server.
func (c *patternCheck) markMatched(patterns []string) {
	c.patterns = slices.DeleteFunc(c.patterns, func(p string) bool { return slices.Contains(patterns, p) })
}

// reportUnmatched names the patterns that fitted no file, and reports whether there are any. missing: some servers did not say which files they have.
func (c *patternCheck) reportUnmatched(out Output, missing bool) bool {
	where := "no server has such a file"
	if missing {
		where = "no server that answered has such a file"
	}
	for _, p := range c.patterns {
		out.Noticef("%s: %s", p, where)
	}
	if !c.given && !c.any && !missing {
		out.Noticef("no server has a file to search: see --watch-logs")
		return true
	}
	return len(c.patterns) > 0
}
