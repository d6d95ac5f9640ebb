package grep

import (
	"bytes"

	"github.com/rainsql/rainsql/expr/match"
)

// A Matcher finds matching lines. It is not safe for concurrent use.
type Matcher struct {
	r     *Regexp
	lines *match.Automaton
	spans *spanFinder

	literalHits, scannedBytes int // number of times the literal was found, and bytes scanned while searching for it
}

// Count returns the number of matching lines in text. Like Next, it requires every line to end with
// a newline.
func (m *Matcher) Count(text []byte) int {
	if m.r.exact && !m.findsLiteralFirst() {
		return m.lines.Count(text)
	}
	n := 0
	for off := 0; off < len(text); n++ {
		from, to := m.Next(text[off:])
		if from < 0 {
			break
		}
		off += to + 1
	}
	return n
}

// findsLiteralFirst reports whether it is worth searching for the literal before running the
// automaton. That is the case if the literal is rare or is the entire pattern.
func (m *Matcher) findsLiteralFirst() bool {
	const many = 300
	return m.r.literal != "" && (m.r.fixed || m.literalHits < 100 || m.scannedBytes/m.literalHits > many)
}

// maxAutomatonKB is the maximum size of an automaton in kilobytes.
const maxAutomatonKB = 4096

// Matcher returns a new Matcher for r. Each goroutine needs its own Matcher, but they all share the
// compiled pattern.
func (r *Regexp) Matcher() *Matcher {
	return &Matcher{r: r, lines: match.New(r.prog, maxAutomatonKB), spans: newSpans(r)}
}

// Next returns the range of the first matching line in text, excluding its newline. If no line
// matches, the start offset is -1. Every line in text, including the last, must end with a newline.
func (m *Matcher) Next(text []byte) (from, to int) {
	for off := 0; off < len(text); {
		at := m.nextCandidate(text[off:])
		if at < 0 {
			return -1, -1
		}
		at += off // an offset within the line or at its newline
		from = bytes.LastIndexByte(text[off:at], '\n') + 1 + off
		to = at + bytes.IndexByte(text[at:], '\n')
		if m.r.exact || m.matches(text[from:to]) {
			return from, to
		}
		off = to + 1
	}
	return -1, -1
}

// nextCandidate returns an offset in the first line that may match, or -1. If the pattern is exact,
// that line is a definite match.
func (m *Matcher) nextCandidate(text []byte) int {
	if !m.findsLiteralFirst() {
		_, at := m.lines.Run(m.lines.Start(), text)
		return at
	}
	literal := []byte(m.r.literal)
	for off := 0; ; {
		at := bytes.Index(text[off:], literal)
		if at < 0 {
			m.scannedBytes += len(text) - off
			return -1
		}
		m.literalHits++
		m.scannedBytes += at
		at += off
		if m.r.fixed {
			return at
		}
		from := bytes.LastIndexByte(text[off:at], '\n') + 1 + off
		to := at + bytes.IndexByte(text[at:], '\n')
		if _, there := m.lines.Run(m.lines.Start(), text[from:to+1]); there >= 0 {
			return from + there
		}
		off = to + 1
	}
}

func (m *Matcher) matches(line []byte) bool {
	_, _, ok := m.spans.find(line, 0)
	return ok
}

// Spans calls a callback with the range of each nonempty match in line.
func (m *Matcher) Spans(line []byte, found func(from, to int)) {
	for at := 0; at <= len(line); {
		from, to, ok := m.spans.find(line, at)
		if !ok {
			return
		}
		if to > from {
			found(from, to)
		}
		at = max(to, from+1)
	}
}

// A LongLine searches a single line that is supplied in chunks. It ignores word boundary
// conditions, so it may report a false match.
type LongLine struct {
	m     *Matcher
	state uint32
	found bool
}

// Long starts the search of a long line.
func (m *Matcher) Long() *LongLine { return &LongLine{m: m, state: m.lines.Start()} }

// Add searches the next chunk of the line.
func (l *LongLine) Add(part []byte) {
	if !l.found {
		state, at := l.m.lines.Run(l.state, part)
		l.state, l.found = state, at >= 0
	}
}

// End finishes the line and reports whether it matches.
func (l *LongLine) End() bool {
	l.Add([]byte{'\n'})
	return l.found
}
