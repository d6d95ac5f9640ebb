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

// logFileEntry is a line of a watched log that has a time, with the lines below it that have none: a stack trace is one.
type logFileEntry struct {
	at         time.Time
	text       []byte // whole lines, without the last end
	lines      int
	selected   bool // it was selected, or a part of it that came before
	partlySent bool // text before sent has been given
	sent       int
}

// Limits of an entry. A longer line is cut; more lines are entries of their own, with the same time.
const (
	maxLineBytes  = 1 << 20
	maxEntryBytes = 1 << 20
)

// entryFilter says which entries are given.
type entryFilter struct {
	timeWindow
	level         int           // the least, by its place in levelOrder; 0: all, also those without one
	pattern       *grep.Matcher // nil: all
	search        *grep.Matcher // matches a line of each entry that is selected; nil: it may be any
	job           uint64        // only lines of the server's own log about it; 0: all
	before, after int           // entries beside each that is selected
}

var levelOrder = []string{"", "trace", "debug", "info", "warn", "error", "fatal"}

// entrySelector puts the lines of a log together to entries, and gives those that are selected.
type entrySelector struct {
	entryFilter
	file string // "": the server's own log, which is JSON
	send func(*api.OwnLine) error

	at        time.Time // of the last line that had a time
	current   *logFileEntry
	context   []*logFileEntry // the last ones that were not given
	bytes     int             // of their texts
	afterLeft int             // so many of the next are given in any case
	matched   bool            // the last entry has a line that matches

	passes bool   // the last entry is out of the window
	spare  []byte // memory for the text of the next entry
}

// findSkippable looks for the next entry that may be selected, in whole lines, if no more is needed than that. So many bytes can be left out, and so many behind them are to be added;
// matches says whether the last of these lines does.
func (s *entrySelector) findSkippable(lines []byte) (out, in int, matches bool) {
	if s.search == nil || s.afterLeft > 0 || s.matched || s.current != nil && s.current.selected {
		return 0, 0, s.matched
	}
	from, to := s.search.Next(lines)
	if matches = from >= 0; !matches { // lines that come later may belong to the last entry
		from, to = bytes.LastIndexByte(lines[:len(lines)-1], '\n')+1, len(lines)-1
	}
	for needed := s.before + 1; ; { // entries: the one that was found, and those before it
		end := from + bytes.IndexByte(lines[from:], '\n')
		if t, ok := logline.Time(lines[from:end], s.near); ok {
			in := s.inWindow(t)
			if in || s.before == 0 {
				needed--
			}
			if needed == 0 || matches && !in && needed == s.before+1 { // an entry out of the window needs none before it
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

// add takes a line without its end. cut is how many of its bytes are missing.
func (s *entrySelector) add(line []byte, cut int) error {
	if s.file == "" && (len(line) < 2 || line[0] != '{' || line[len(line)-1] != '}') {
		return nil // the server ended while it wrote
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
	if s.passes = ok && !s.inWindow(t) || !ok && s.passes && s.current == nil; s.passes { // nothing is made of what is not wanted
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
		s.current.text = fmt.Appendf(s.current.text, "… (%d bytes more)", cut)
	}
	return nil
}

// flush gives what there is of the last entry. More lines of it may come.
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

// sendContext gives an entry that stands behind a selected one.
func (s *entrySelector) sendContext(e *logFileEntry) error {
	if !e.partlySent {
		s.afterLeft--
	}
	return s.write(e)
}

// endEntry gives the last entry, or keeps it for the next that is selected.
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

// maxContextBytes bounds the bytes of entries that are kept before a selected one.
const maxContextBytes = 4 << 20

func (s *entrySelector) inWindow(at time.Time) bool {
	return s.timeWindow.isUnbounded() || !at.IsZero() && s.contains(at)
}

// isSelected reports whether an entry is asked for itself, not for its neighbours.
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

// entryLevel is the level of an entry: that of its first line, or of the second if the first has none, as java.util.logging writes it.
func entryLevel(text []byte) string {
	first, rest, more := bytes.Cut(text, []byte{'\n'})
	level := logline.Level(first)
	if level == "" && more {
		second, _, _ := bytes.Cut(rest, []byte{'\n'})
		level = logline.Level(second)
	}
	return level
}

// sendSelected gives a selected entry, and those kept before it.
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
		text = text[1:] // the end of the line before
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
