package main

import (
	"fmt"
	"io"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/terminal/progress"
	"github.com/rainsql/rainsql/terminal/render"
	"github.com/rainsql/rainsql/terminal/stdio"
)

// resultHandler prints a session's results. It implements engine.PlanHandler and
// engine.ProgressWatcher.
type resultHandler struct {
	out, err  io.Writer
	format    string
	file      string                // output path from -o, if any
	screen    bool                  // the output is a terminal
	outIsFile bool                  // the output is a regular file, so the progress line cannot interfere with it
	table     func() render.Options // called for each result, since the terminal can be resized; may be nil
	progress  bool                  // show query progress on standard error
	width     func() int            // returns the terminal width of standard error; nil if unknown
	timer     bool                  // print each query's time and row counts on standard error

	results int   // number of results so far
	rows    int64 // total rows in all results
	line    *progress.Line
	started time.Time // start time of the current statement; zero if none
	drawn   int       // height of the last table, which the next table overwrites
}

// progressAfter is how long a query runs before its progress is shown.
const progressAfter = 300 * time.Millisecond

// handler returns a resultHandler that writes to standard output and standard error.
func (c *commonFlags) handler(format string) *resultHandler {
	return &resultHandler{
		out: c.std.printer(), err: c.std.err, format: format, screen: stdio.IsTerminal(c.std.out),
		outIsFile: isRegularFile(c.std.out),
		table:     c.std.printer().TableOptions, progress: c.showsProgress(),
		width: func() int { columns, _ := stdio.ScreenSize(c.std.err); return columns },
	}
}

// Rows implements engine.Handler.
func (h *resultHandler) Rows(schema types.Schema) (connect.Sink, error) {
	if h.results++; h.results > 1 && formats.HoldsOneResult(h.format) {
		return nil, fmt.Errorf("the script returns several results, but format %s can hold only one; "+
			"end each pipeline with INTO", h.format)
	}
	var to connect.Sink
	var err error
	if h.file != "" && render.IsFile(h.format) {
		to, err = formats.NewWriter(h.out, h.format, schema, connect.Options{})
	} else {
		w := h.outputWithoutProgress()
		if h.screen && (h.format == "csv" || h.format == "tsv" || h.format == "json" || h.format == "jsonl") {
			w = render.Screen(w)
		}
		to, err = render.New(w, h.format, schema, h.options())
	}
	if err != nil {
		return nil, err
	}
	return &rowCountingSink{to, &h.rows}, nil
}

type rowCountingSink struct {
	connect.Sink
	rows *int64
}

// Flush prints the buffered rows, since the next rows may not arrive for a while.
func (c *rowCountingSink) Flush() error {
	if f, ok := c.Sink.(interface{ Flush() error }); ok {
		return f.Flush()
	}
	return nil
}

func (c *rowCountingSink) Write(cols []arrow.Array, rows int) error {
	*c.rows += int64(rows)
	return c.Sink.Write(cols, rows)
}

// options returns the rendering options for one result.
func (h *resultHandler) options() render.Options {
	if h.table == nil {
		return render.Options{}
	}
	o := h.table()
	if h.screen && o.Elapsed == nil {
		begin := h.started
		if begin.IsZero() { // the Rows method is normally called before the query starts, except for SUMMARIZE
			begin = time.Now()
		}
		o.Elapsed = func() time.Duration { return time.Since(begin) }
	}
	if page := o.Page; page != nil {
		o.Page = func() io.WriteCloser {
			h.hide()
			return page()
		}
	}
	return o
}

// Text implements engine.Handler.
func (h *resultHandler) Text(text string) error {
	if h.screen {
		text = render.Clean(text)
	}
	_, err := io.WriteString(h.outputWithoutProgress(), text)
	return err
}

// Plan implements engine.PlanHandler. On a terminal, it wraps long lines.
func (h *resultHandler) Plan(text string) error {
	if !h.screen || h.table == nil {
		return h.Text(text)
	}
	return render.Plan(h.outputWithoutProgress(), render.Clean(text), h.table().Width)
}

// Notice implements engine.Handler.
func (h *resultHandler) Notice(text string) {
	h.hide()
	h.drawn = 0 // keep the next table from overwriting the notice
	fmt.Fprintln(h.err, render.Clean(text))
}

// Watch implements engine.ProgressWatcher.
func (h *resultHandler) Watch(p *engine.Progress) (done func()) {
	h.started = time.Now()
	if !h.progress {
		return func() {}
	}
	h.line = progress.Show(h.err, progress.Options{After: progressAfter, Width: h.width}, func(room int) string {
		return progress.Query(p.Snapshot()).Text(room)
	})
	return h.hide
}

// hide removes the progress line for the rest of the query.
func (h *resultHandler) hide() { h.line.Close() }

// outputWithoutProgress returns a writer for h.out that clears the progress line before writing.
func (h *resultHandler) outputWithoutProgress() io.Writer {
	if h.outIsFile {
		return h.out
	}
	return &progressHider{h} // even piped output may end up on the terminal
}

// progressHider is a writer that clears the progress line before each write.
type progressHider struct{ h *resultHandler }

func (w *progressHider) Write(p []byte) (int, error) {
	w.h.hide()
	return w.h.out.Write(p)
}

// resetProgress clears the per-statement state. It must also be called after a statement fails.
func (h *resultHandler) resetProgress() { h.started, h.drawn = time.Time{}, 0 }

// Done implements engine.Handler.
func (h *resultHandler) Done(sum engine.Summary) {
	h.resetProgress()
	if h.timer {
		fmt.Fprintf(h.err, "%s, read %s (%s), returned %s\n", human.Duration(sum.Elapsed),
			human.Count(sum.RowsRead, "row"), human.Bytes(sum.BytesRead), human.Count(sum.RowsOut, "row"))
	}
}
