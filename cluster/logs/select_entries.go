package logs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/internal/grep"
	"github.com/rainsql/rainsql/internal/logline"
)

// A logFileEntry is a timestamped line of a log, together with any following lines that have no
// timestamp, such as a stack trace.
type logFileEntry struct {
	at         time.Time
	text       []byte // complete lines, without the final newline
	lines      int
	selected   bool // whether this entry, or an earlier part of it, matched the filter
	partlySent bool // text[:sent] has already been sent
	sent       int
}

// Size limits for entries. A longer line is truncated. A longer entry is split into several entries
// with the same timestamp.
const (
	maxLineBytes  = 1 << 20
	maxEntryBytes = 1 << 20
)

// An entryFilter specifies which entries to return.
type entryFilter struct {
	timeWindow
	level         int           // minimum level, as an index into levelOrder; 0 matches all
	pattern       *grep.Matcher // nil matches all entries
	search        *grep.Matcher // optional prefilter, which matches at least one line of every selected entry
	job           uint64        // if nonzero, match only server log lines about this job
	before, after int           // number of context entries around each match
}

var levelOrder = []string{"", "trace", "debug", "info", "warn", "error", "fatal"}

// An entrySelector groups the lines of a log into entries and sends the entries that match its
// filter.
type entrySelector struct {
	entryFilter
	file string // empty for the server's own log, which is JSON
	send func(*api.OwnLine) error

	at        time.Time // most recent timestamp seen
	current   *logFileEntry
	context   []*logFileEntry // recent unsent entries, kept as leading context
	bytes     int             // total size of the context entries
	afterLeft int             // entries still to send as trailing context
	matched   bool            // the current entry has a matching line

	outsideWindow bool   // the current entry is outside the time window
	spare         []byte // reusable buffer for the text of the next entry
}

// findSkippable uses the prefilter to find the next entry that might be selected. The input must
// consist of complete lines. The first result is the number of leading bytes that the caller can
// skip. The second result is the number of bytes after those that must be passed to the add method.
// The third result reports whether the last line in those bytes matches. Nothing is skipped while a
// selected entry or its trailing context is being read.
func (s *entrySelector) findSkippable(lines []byte) (out, in int, matches bool) {
	if s.search == nil || s.afterLeft > 0 || s.matched || s.current != nil && s.current.selected {
		return 0, 0, s.matched
	}
	from, to := s.search.Next(lines)
	if matches = from >= 0; !matches { // keep the last entry, which later lines may continue
		from, to = bytes.LastIndexByte(lines[:len(lines)-1], '\n')+1, len(lines)-1
	}
	for needed := s.before + 1; ; { // keep the matching entry and its leading context
		end := from + bytes.IndexByte(lines[from:], '\n')
		if t, ok := logline.Time(lines[from:end], s.near); ok {
			in := s.inWindow(t)
			if in || s.before == 0 {
				needed--
			}
			// An entry outside the time window needs no leading context.
			if needed == 0 || matches && !in && needed == s.before+1 {
				break
			}
		}
		if from == 0 {
			return 0, to + 1, matches
		}
		from = bytes.LastIndexByte(lines[:from-1], '\n') + 1
	}
	if from > 0 {
		s.current = nil
	}
	return from, to + 1 - from, matches
}

// add processes one line, without its line ending. The argument named cut is the number of bytes
// that were truncated from the line.
func (s *entrySelector) add(line []byte, cut int) error {
	if s.file == "" && (len(line) < 2 || line[0] != '{' || line[len(line)-1] != '}') {
		return nil // partial line left by a server crash
	}
	t, ok := logline.Time(line, s.near)
	if ok {
		s.at, s.matched = t, false
	}
	if s.current != nil && (ok || len(s.current.text) > maxEntryBytes) {
		given := s.current.selected && !ok
		if err := s.endEntry(); err != nil {
			return err
		}
		if given {
			s.current = &logFileEntry{at: s.at, selected: true}
		}
	}
	// Don't build entries that are outside the time window.
	if s.outsideWindow = ok && !s.inWindow(t) || !ok && s.outsideWindow && s.current == nil; s.outsideWindow {
		return nil
	}
	if s.current == nil {
		s.current = &logFileEntry{at: s.at, text: s.spare}
		s.spare = nil
	}
	if s.current.lines++; s.current.lines > 1 {
		s.current.text = append(s.current.text, '\n')
	}
	s.current.text = append(s.current.text, line...)
	if cut > 0 {
		s.current.text = fmt.Appendf(s.current.text, "… (%d more bytes)", cut)
	}
	return nil
}

// flush sends the lines of the current entry that have been read so far, if the entry belongs in
// the output. More lines may be added to the entry later.
func (s *entrySelector) flush() error {
	switch e := s.current; {
	case e == nil:
		return nil
	case s.isSelected(e):
		return s.sendSelected(e)
	case e.partlySent || s.afterLeft > 0:
		return s.sendContext(e)
	}
	return nil
}

// sendContext sends an entry as trailing context of a selected entry.
func (s *entrySelector) sendContext(e *logFileEntry) error {
	if !e.partlySent {
		s.afterLeft--
	}
	return s.write(e)
}

// endEntry finishes the current entry, and either sends it or keeps it as leading context for the
// next selected entry.
func (s *entrySelector) endEntry() error {
	e := s.current
	s.current = nil
	switch {
	case e == nil || !s.inWindow(e.at):
		return nil
	case s.isSelected(e):
		return s.sendSelected(e)
	case e.partlySent || s.afterLeft > 0:
		return s.sendContext(e)
	case s.before > 0:
		s.context = append(s.context, e)
		s.bytes += len(e.text)
		for len(s.context) > s.before || s.bytes > maxContextBytes {
			s.bytes -= len(s.context[0].text)
			s.context = s.context[1:]
		}
	default:
		s.spare = e.text[:0]
	}
	return nil
}

// maxContextBytes limits the total size of the entries kept as leading context.
const maxContextBytes = 4 << 20

func (s *entrySelector) inWindow(at time.Time) bool {
	return s.timeWindow.isUnbounded() || !at.IsZero() && s.contains(at)
}

// isSelected reports whether an entry itself matches the filter, as opposed to being context for
// another entry.
func (s *entrySelector) isSelected(e *logFileEntry) bool {
	if e.selected || !s.inWindow(e.at) {
		return e.selected
	}
	if s.pattern != nil {
		if from, _ := s.pattern.Next(append(e.text, '\n')); from < 0 {
			return false
		}
	}
	if s.job != 0 {
		var l struct{ Job uint64 }
		if json.Unmarshal(e.text, &l) != nil || l.Job != s.job {
			return false
		}
	}
	return s.level == 0 || slices.Index(levelOrder, entryLevel(e.text)) >= s.level
}

// entryLevel returns the log level on an entry's first line. It falls back to the second line,
// where java.util.logging writes the level.
func entryLevel(text []byte) string {
	first, rest, more := bytes.Cut(text, []byte{'\n'})
	level := logline.Level(first)
	if level == "" && more {
		second, _, _ := bytes.Cut(rest, []byte{'\n'})
		level = logline.Level(second)
	}
	return level
}

// sendSelected sends a selected entry, preceded by its leading context.
func (s *entrySelector) sendSelected(e *logFileEntry) error {
	for _, k := range s.context {
		if err := s.write(k); err != nil {
			return err
		}
	}
	s.context, s.bytes, s.afterLeft, e.selected = nil, 0, s.after, true
	return s.write(e)
}

func (s *entrySelector) write(e *logFileEntry) error {
	text := e.text[e.sent:]
	if e.partlySent {
		if len(text) == 0 {
			return nil
		}
		text = text[1:] // skip the previous line's newline
	}
	e.partlySent, e.sent = true, len(e.text)
	at := e.at
	if at.IsZero() {
		at = s.near
	}
	l := &api.OwnLine{TimeMicros: at.UnixMicro(), Text: text, File: s.file}
	if s.file != "" {
		l.Level = entryLevel(e.text)
	}
	return s.send(l)
}
