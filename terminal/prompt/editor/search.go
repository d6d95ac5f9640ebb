package editor

import "strings"

// search is the state of a Ctrl-R history search.
type search struct {
	query string
	at    int    // index of the matching entry
	found bool   // whether any entry contains the query
	saved string // the input before the search started
	place int    // cursor position in the saved input
}

// find searches the entries starting at the given index, skipping duplicates of the current match.
// It reports whether it found a match.
func (s *search) find(entries []string, from, step int) bool {
	query := strings.ToLower(s.query)
	for i := from; i >= 0 && i < len(entries); i += step {
		if s.found && i != s.at && entries[i] == entries[s.at] {
			continue
		}
		if strings.Contains(strings.ToLower(entries[i]), query) {
			s.at, s.found = i, true
			return true
		}
	}
	return false
}

func (s *search) matchStart(entry string) int {
	return max(0, strings.Index(strings.ToLower(entry), strings.ToLower(s.query)))
}
