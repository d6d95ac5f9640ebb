package stream

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/rainsql/rainsql/exec/state"
)

// The contents of a large run file are inspected as soon as the run becomes part of the state.
// Small runs are written by every epoch and are soon merged, so inspecting each of them would only
// add latency.
const (
	minInspectedBytes = 64 << 10
	inspectInterval   = time.Second
)

// inspect reads the section directory of each live run whose contents are not known yet.
func (s *runSet) inspect() error {
	maps.DeleteFunc(s.contents, func(r run, _ []state.Summary) bool { return !slices.Contains(s.live, r) })
	includeSmall := time.Since(s.inspected) >= inspectInterval
	if includeSmall {
		s.inspected = time.Now()
	}
	for _, r := range s.live {
		if _, known := s.contents[r]; known || r.Size < minInspectedBytes && !includeSmall {
			continue
		}
		reader := (&state.Store{Files: s.store.mergeFiles()}).NewReader(s.ctx, runPaths(s.store.prefix(), []run{r}))
		sections, err := reader.Summaries()
		if err := errors.Join(err, reader.Close()); err != nil {
			return err
		}
		s.contents[r] = sections
	}
	return nil
}

// isObsolete reports whether a section of a run has expired or belongs to a state that was dropped.
func (s *runSet) isObsolete(section state.Summary) bool {
	bound, expires := s.expiry[section.State]
	return !slices.Contains(s.states, section.State) || expires && section.HasExpired(bound)
}

// isMostlyObsolete reports whether rewriting a run, without merging it with others, would at least
// halve its size.
func (s *runSet) isMostlyObsolete(r run) bool {
	var bytes int64
	for _, section := range s.contents[r] {
		if s.isObsolete(section) {
			bytes += section.Bytes
		}
	}
	return r.Size >= minInspectedBytes && 2*bytes >= r.Size
}

// stateSizes returns the stored bytes of each state, by ID. It omits the small runs that were
// written in the last second.
func (s *runSet) stateSizes() map[int]int64 {
	sizes := map[int]int64{}
	for _, r := range s.live {
		for _, section := range s.contents[r] {
			if !s.isObsolete(section) {
				sizes[section.State] += section.Bytes
			}
		}
	}
	return sizes
}
