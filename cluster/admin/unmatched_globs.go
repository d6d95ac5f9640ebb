package admin

import (
	"slices"

	"github.com/rainsql/rainsql/cluster/logs"
)

// patternCheck tracks which file patterns have not matched a file on any server.
type patternCheck struct {
	patterns []string // patterns that have not matched yet
	given    bool
	any      bool // at least one file was seen
}

func newFileCheck(patterns []string) *patternCheck {
	return &patternCheck{patterns: slices.Clone(patterns), given: len(patterns) > 0}
}

// has records that a file with the given path exists on a server.
func (c *patternCheck) has(path string) {
	c.any = true
	c.patterns = slices.DeleteFunc(c.patterns, func(p string) bool { return logs.MatchesFile(p, path) })
}

// markMatched records that the given patterns matched files on a server.
func (c *patternCheck) markMatched(patterns []string) {
	c.patterns = slices.DeleteFunc(c.patterns, func(p string) bool { return slices.Contains(patterns, p) })
}

// reportUnmatched writes a notice for each pattern that matched no file, and reports whether it
// wrote any notices. The missing argument indicates that some servers did not list their files.
func (c *patternCheck) reportUnmatched(out Output, missing bool) bool {
	where := "no matching file on any server"
	if missing {
		where = "no matching file on any server that responded"
	}
	for _, p := range c.patterns {
		out.Noticef("%s: %s", p, where)
	}
	if !c.given && !c.any && !missing {
		out.Noticef("no server has any log files to search; see --watch-logs")
		return true
	}
	return len(c.patterns) > 0
}
