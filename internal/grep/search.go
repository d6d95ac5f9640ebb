// Package grep searches files for matching lines, like GNU grep.
package grep

import (
	"bytes"
	"context"
	"errors"
	"io"
)

// Options specifies which lines Search reports and how.
type Options struct {
	Invert        bool  // select the lines that do not match
	Count         bool  // only count the selected lines
	Only          bool  // report only the matching parts of each line
	Numbers       bool  // report line numbers
	Before, After int   // number of context lines before and after a selected line
	Max           int64 // maximum number of selected lines; 0 means no limit
	// Within reports whether a line should be searched. Other lines are ignored, except that they
	// still count toward line numbers. If the "known" result is false, the line gets the same
	// answer as the previous line. A nil Within searches all lines.
	Within func(line []byte) (in, known bool)
}

// Kind is the reason that a Line is reported.
type Kind int

// These kinds indicate whether a Line is a selected line, a context line, or a separator between
// groups of lines.
const (
	Selected Kind = iota
	Around
	Gap
)

// A Line is one result of a search. Its Text is valid only until the callback returns.
type Line struct {
	Kind   Kind
	Number int64 // 1-based line number, if requested
	Text   []byte
	More   bool // the line continues in the next call
}

// window is the maximum number of bytes of a file kept in memory. A longer line is read a second
// time if it must be reported.
const window = 1 << 20

// Search reports the selected lines of a file and returns their count. The reopen callback opens
// the file at an offset. It is used for lines that are longer than the window.
func Search(
	ctx context.Context, m *Matcher, o Options, in io.Reader, reopen func(off int64) (io.ReadCloser, error),
	report func(Line) error,
) (int64, error) {
	s := &search{ctx: ctx, m: m, o: o, reopen: reopen, report: report, number: 1}
	err := s.run(in)
	if errors.Is(err, errEnough) {
		err = nil
	}
	return s.count, err
}

var errEnough = errors.New("enough")

// A row holds the text of a line, or the location of a line that is longer than the window.
type row struct {
	text      []byte
	off, size int64 // set only if the line is longer than the window
	number    int64 // line number; set only for buffered context lines
}

type search struct {
	ctx    context.Context // the context passed to Search
	m      *Matcher
	o      Options
	reopen func(off int64) (io.ReadCloser, error)
	report func(Line) error

	count    int64
	off      int64 // file offset of the window
	number   int64 // current line number; maintained only if line numbers or context are requested
	context  []row // most recent lines that have not been reported
	kept     int   // total size in bytes of the lines in the context field
	after    int   // remaining lines of trailing context to report
	gap      bool  // lines were skipped since the last reported line
	reported bool

	in      bool // most recent result of Options.Within
	checked int  // offset in the window up to which Options.Within has been applied
}

func (s *search) run(in io.Reader) error {
	buf := make([]byte, 0, 64<<10)
	for {
		if err := s.ctx.Err(); err != nil {
			return err
		}
		if len(buf) == cap(buf) {
			if cap(buf) >= window {
				rest, err := s.searchLong(buf, in)
				if err != nil {
					return err
				}
				buf = buf[:copy(buf, rest)]
				continue
			}
			buf = append(make([]byte, 0, min(window, 4*cap(buf))), buf...)
		}
		n, err := in.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		whole := bytes.LastIndexByte(buf, '\n') + 1
		end := errors.Is(err, io.EOF)
		if err != nil && !end {
			return err
		}
		if end && whole < len(buf) { // the last line has no newline
			buf = append(buf, '\n')
			whole = len(buf)
		}
		if whole > 0 {
			if err := s.lines(buf[:whole]); err != nil {
				return err
			}
			s.off += int64(whole)
			buf = buf[:copy(buf, buf[whole:])]
		}
		if end {
			return nil
		}
	}
}

// lines searches the given text, which consists of complete lines.
func (s *search) lines(text []byte) error {
	if s.o.Within == nil {
		return s.searchMatching(text)
	}
	s.checked = 0
	if !s.needsEveryLine() {
		err := s.searchMatching(text)
		// Evaluate Options.Within for the last line, because the first lines of the next window may
		// inherit its result.
		s.within(text, bytes.LastIndexByte(text[:len(text)-1], '\n')+1)
		return err
	}
	for from, at := 0, 0; at < len(text); { // text[from:at] is a run of lines accepted by Options.Within
		end := at + bytes.IndexByte(text[at:], '\n') + 1
		if !s.within(text, at) {
			if err := s.searchMatching(text[from:at]); err != nil {
				return err
			}
			s.number++
			from = end
		}
		if at = end; at == len(text) {
			return s.searchMatching(text[from:])
		}
	}
	return nil
}

// needsEveryLine reports whether the search must process nonmatching lines too.
func (s *search) needsEveryLine() bool { return s.o.Invert || s.o.Before+s.o.After > 0 }

// within reports whether the line at the given offset should be searched. It calls Options.Within
// on preceding lines only as far back as needed to get a known result.
func (s *search) within(text []byte, at int) bool {
	next := at + bytes.IndexByte(text[at:], '\n') + 1
	for from, to := at, next; from >= s.checked; {
		if in, known := s.o.Within(text[from : to-1]); known {
			s.in = in
			break
		}
		if from == 0 {
			break
		}
		from, to = bytes.LastIndexByte(text[:from-1], '\n')+1, from
	}
	s.checked = max(s.checked, next)
	return s.in
}

// searchMatching searches the lines in text. Unless the search needs every line, it applies
// Options.Within only to the lines that match.
func (s *search) searchMatching(text []byte) error {
	if s.o.Count && s.o.Max == 0 && (s.o.Within == nil || s.needsEveryLine()) {
		n := int64(s.m.Count(text))
		if s.o.Invert {
			n = int64(bytes.Count(text, []byte{'\n'})) - n
		}
		s.count += n
		return nil
	}
	each := s.needsEveryLine()
	at := 0 // all lines before this offset have been processed
	for at < len(text) {
		from, to := s.m.Next(text[at:])
		if from < 0 {
			from, to = len(text), len(text)
		} else {
			from, to = from+at, to+at
		}
		if each {
			if err := s.selectAll(text[at:from], s.o.Invert); err != nil {
				return err
			}
		}
		if from == len(text) {
			if !each {
				s.countSkipped(text[at:])
			}
			return nil
		}
		if each {
			if err := s.selectAll(text[from:to+1], !s.o.Invert); err != nil {
				return err
			}
		} else if s.o.Within != nil && !s.within(text, from) {
			s.countSkipped(text[at : to+1])
		} else {
			s.countSkipped(text[at:from])
			if err := s.emitSelected(row{text: text[from:to]}); err != nil {
				return err
			}
			s.number++
		}
		at = to + 1
	}
	return nil
}

// countSkipped advances the line number past the lines in text.
func (s *search) countSkipped(text []byte) {
	if s.o.Numbers {
		s.number += int64(bytes.Count(text, []byte{'\n'}))
	}
}

// selectAll handles a block of lines that are either all selected or all rejected.
func (s *search) selectAll(text []byte, selected bool) error {
	for len(text) > 0 {
		end := bytes.IndexByte(text, '\n')
		if err := s.line(row{text: text[:end]}, selected); err != nil {
			return err
		}
		s.number++
		text = text[end+1:]
	}
	return nil
}

func (s *search) line(r row, selected bool) error {
	full := s.o.Max > 0 && s.count == s.o.Max
	switch {
	case full && s.after == 0:
		return errEnough
	case selected && !full:
		return s.emitSelected(r)
	case s.after > 0:
		s.after--
		return s.emit(Around, s.number, r)
	}
	s.keepContext(r)
	return nil
}

// maxContextBytes limits the size of the leading context that is buffered.
const maxContextBytes = 16 << 20

// keepContext buffers a line as possible leading context for the next selected line.
func (s *search) keepContext(r row) {
	r.text, r.number = bytes.Clone(r.text), s.number
	s.context = append(s.context, r)
	s.kept += len(r.text)
	for len(s.context) > s.o.Before || s.kept > maxContextBytes {
		s.kept -= len(s.context[0].text)
		s.context = s.context[1:]
		s.gap = true
	}
}

// emitSelected reports a selected line, preceded by its leading context.
func (s *search) emitSelected(r row) error {
	s.count++
	if !s.o.Count {
		if s.gap && s.reported && s.o.Before+s.o.After > 0 {
			if err := s.report(Line{Kind: Gap}); err != nil {
				return err
			}
		}
		for _, b := range s.context {
			if err := s.emit(Around, b.number, b); err != nil {
				return err
			}
		}
		s.context, s.kept = s.context[:0], 0
		if err := s.emit(Selected, s.number, r); err != nil {
			return err
		}
		s.after = s.o.After
	}
	if s.count == s.o.Max && s.after == 0 {
		return errEnough
	}
	return nil
}

// emit reports a line. A line longer than the window is reread and reported in chunks.
func (s *search) emit(kind Kind, number int64, r row) error {
	s.reported, s.gap = true, false
	if r.size == 0 {
		return s.emitPart(Line{Kind: kind, Number: number, Text: r.text})
	}
	in, err := s.reopen(r.off)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read-only
	buf := make([]byte, 64<<10)
	for left := r.size; left > 0; {
		n, err := io.ReadFull(in, buf[:min(left, int64(len(buf)))])
		if err != nil {
			return err
		}
		left -= int64(n)
		if err := s.emitPart(Line{Kind: kind, Number: number, Text: buf[:n], More: left > 0}); err != nil {
			return err
		}
	}
	return nil
}

// emitPart reports a line or a chunk of a line, or only the matches in it if Options.Only is set.
// In that mode, matches that span two chunks are missed.
func (s *search) emitPart(l Line) error {
	if !s.o.Only {
		return s.report(l)
	}
	if l.Kind != Selected || s.o.Invert {
		return nil
	}
	var err error
	s.m.Spans(l.Text, func(from, to int) {
		if err == nil {
			err = s.report(Line{Kind: Selected, Number: l.Number, Text: l.Text[from:to]})
		}
	})
	return err
}

// searchLong reads to the end of a long line that starts in buf and processes it. It returns the
// data in buf that follows the line.
func (s *search) searchLong(buf []byte, in io.Reader) (rest []byte, err error) {
	l := s.m.Long()
	r := row{off: s.off}
	if s.o.Within != nil {
		if in, known := s.o.Within(buf); known {
			s.in = in
		}
	}
	for end := false; !end; {
		part := buf
		if i := bytes.IndexByte(buf, '\n'); i >= 0 {
			part, rest, end = buf[:i], buf[i+1:], true
		}
		l.Add(part)
		r.size += int64(len(part))
		if end {
			break
		}
		if err := s.ctx.Err(); err != nil {
			return nil, err
		}
		n, err := in.Read(buf[:cap(buf)])
		buf = buf[:n]
		if errors.Is(err, io.EOF) && n == 0 {
			end = true
		} else if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
	}
	s.off += r.size + 1
	if s.o.Within == nil || s.in {
		if err := s.line(r, l.End() != s.o.Invert); err != nil {
			return nil, err
		}
	}
	s.number++
	return rest, nil
}
