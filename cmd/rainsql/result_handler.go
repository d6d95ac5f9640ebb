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

// resultHandler shows the results of a session. It implements engine.PlanHandler and
// engine.ProgressWatcher.
type resultHandler struct {
	out, err io.Writer
	format   string
	file     string                // where out leads, if -o says so
	screen   bool                  // out is a terminal
	apart    bool                  // out is a file, so the line of progress does not disturb it
	table    func() render.Options // asked for each result, as the terminal may change its size; nil: the zero Options
	progress bool                  // show how far a query has come, on err
	width    func() int            // of the terminal that err is; nil: not known
	timer    bool                  // tell time and rows of each query, on err

	given int   // results so far
	rows  int64 // of all results
	line  *progress.Line
	began time.Time // when the statement at hand began to run, if it has
	drawn int       // lines of the table that the next one is drawn over
}

// progressAfter is how long a query runs before its progress is shown.
const progressAfter = 300 * time.Millisecond

// handler returns one for the standard files.
func (c *commonFlags) handler(format string) *resultHandler {
	return &resultHandler{
		out: c.std.printer(), err: c.std.err, format: format, screen: stdio.IsTerminal(c.std.out), apart: isRegularFile(c.std.out),
		table: c.std.printer().TableOptions, progress: c.showsProgress(),
		width: func() int { columns, _ := stdio.ScreenSize(c.std.err); return columns },
	}
}

// Rows implements engine.Handler.
func (h *resultHandler) Rows(schema types.Schema) (connect.Sink, error) {
	if h.given++; h.given > 1 && formats.HoldsOneResult(h.format) {
		return nil, fmt.Errorf("the script gives several results, and format %s holds one: end each pipeline with INTO", h.format)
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

// Flush shows the rows that have come, for those that follow may take long.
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

// options are those of one result.
func (h *resultHandler) options() render.Options {
	if h.table == nil {
		return render.Options{}
	}
	o := h.table()
	if h.screen && o.Elapsed == nil {
		begin := h.began
		if begin.IsZero() { // rows are asked for before the query runs, but not those of SUMMARIZE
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

// Plan implements engine.PlanHandler: on a terminal its lines are broken to fit.
func (h *resultHandler) Plan(text string) error {
	if !h.screen || h.table == nil {
		return h.Text(text)
	}
	return render.Plan(h.outputWithoutProgress(), render.Clean(text), h.table().Width)
}

// Notice implements engine.Handler.
func (h *resultHandler) Notice(text string) {
	h.hide()
	h.drawn = 0 // the notice stands between
	fmt.Fprintln(h.err, render.Clean(text))
}

// Watch implements engine.ProgressWatcher.
func (h *resultHandler) Watch(p *engine.Progress) (done func()) {
	h.began = time.Now()
	if !h.progress {
		return func() {}
	}
	h.line = progress.Show(h.err, progress.Options{After: progressAfter, Width: h.width}, func(room int) string {
		return progress.Query(p.Snapshot()).Text(room)
	})
	return h.hide
}

// hide takes the line of progress away for good; the query goes on.
func (h *resultHandler) hide() { h.line.Close() }

// outputWithoutProgress returns out, without the line of progress in the way.
func (h *resultHandler) outputWithoutProgress() io.Writer {
	if h.apart {
		return h.out
	}
	return &progressHider{h} // a pipe, too, may end on the terminal
}

// progressHider takes the line of progress away before it writes.
type progressHider struct{ h *resultHandler }

func (w *progressHider) Write(p []byte) (int, error) {
	w.h.hide()
	return w.h.out.Write(p)
}

// resetProgress ends a statement that has failed, where another may follow.
func (h *resultHandler) resetProgress() { h.began, h.drawn = time.Time{}, 0 }

// Done implements engine.Handler.
func (h *resultHandler) Done(sum engine.Summary) {
	h.resetProgress()
	if h.timer {
		fmt.Fprintf(h.err, "%s, %s and %s read, %s out\n", human.Duration(sum.Elapsed),
			human.Count(sum.RowsRead, "row"), human.Bytes(sum.BytesRead), human.Count(sum.RowsOut, "row"))
	}
}
