// Package progress shows an operation's progress on a terminal, in a single line that is redrawn
// periodically and erased at the end.
package progress

import (
	"io"
	"sync"
	"time"

	"github.com/clipperhouse/displaywidth"
)

// A Line is a status line that is redrawn in place on a terminal.
type Line struct {
	w     io.Writer
	o     Options
	text  func(maxWidth int) string
	stop  chan struct{}
	once  sync.Once
	ended sync.WaitGroup
}

// Options configures a Line.
type Options struct {
	After time.Duration // delay before the line is first shown
	Width func() int    // returns the terminal width; nil or 0 if unknown
}

const redrawInterval = 200 * time.Millisecond

// eraseLine is the escape sequence that erases the current line.
const eraseLine = "\r\x1b[K"

// Show redraws a status line on w until Close is called. A single background goroutine gets the
// line from the "text" callback, passing it the available width, or 0 if the width is unknown.
// Longer lines are truncated. Nothing is written to w after Close returns.
func Show(w io.Writer, o Options, text func(maxWidth int) string) *Line {
	l := &Line{w: w, o: o, text: text, stop: make(chan struct{})}
	l.ended.Go(l.run)
	return l
}

func (l *Line) run() {
	first := time.NewTimer(l.o.After)
	defer first.Stop()
	select {
	case <-l.stop:
		return // the line was never shown
	case <-first.C:
	}
	t := time.NewTicker(redrawInterval)
	defer t.Stop()
	for {
		l.draw()
		select {
		case <-l.stop:
			l.write(eraseLine)
			return
		case <-t.C:
		}
	}
}

func (l *Line) draw() {
	room := 0
	if l.o.Width != nil {
		// Leave three columns free. Writing to the last column would wrap to a new line, which
		// breaks erasing, and the terminal needs room to echo ^C.
		room = max(0, l.o.Width()-3)
	}
	s := l.text(room)
	if room > 0 {
		s = displaywidth.TruncateString(s, room, "")
	}
	l.write(eraseLine + s)
}

// write ignores errors so that a closed terminal does not interrupt the operation.
func (l *Line) write(s string) { _, _ = io.WriteString(l.w, s) }

// Close erases the line and waits until it is gone. It is idempotent, safe for concurrent use, and
// safe to call on a nil Line.
func (l *Line) Close() {
	if l != nil {
		l.once.Do(func() { close(l.stop) })
		l.ended.Wait()
	}
}
