package main

import (
	"bytes"
	"fmt"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/terminal/render"
)

// Stream implements engine.StreamHandler. An unbounded table is printed without a row limit or a
// pager.
func (h *resultHandler) Stream(schema types.Schema) (connect.Sink, error) {
	if h.format != "table" {
		return h.Rows(schema)
	}
	h.results++
	o := h.options()
	o.MaxRows, o.Page = 0, nil
	to, err := render.New(h.outputWithoutProgress(), h.format, schema, o)
	if err != nil {
		return nil, err
	}
	return &rowCountingSink{to, &h.rows}, nil
}

// Table implements engine.StreamHandler. On a terminal, each table overwrites the previous one.
func (h *resultHandler) Table(schema types.Schema) (connect.Sink, error) {
	if !h.screen || h.format != "table" || h.table == nil {
		return nil, nil
	}
	r := &redrawnTable{h: h}
	o := h.options()
	o.Page, o.Elapsed = nil, nil
	if o.Height > 0 { // lines that scroll off the screen cannot be redrawn
		o.MaxRows = max(1, min(o.MaxRows, o.Height-tableOverhead))
	}
	var err error
	r.Sink, err = render.New(&r.text, h.format, schema, o)
	return r, err
}

// tableOverhead is the number of screen lines that a table needs in addition to its rows, including
// the ellipsis rows and the cursor line.
const tableOverhead = 11

// A redrawnTable is a sink that overwrites the previous table on the screen.
type redrawnTable struct {
	connect.Sink
	h    *resultHandler
	text bytes.Buffer
}

// Commit implements connect.Sink.
func (r *redrawnTable) Commit() error {
	if err := r.Sink.Commit(); err != nil {
		return err
	}
	to := r.h.outputWithoutProgress()
	if r.h.drawn > 0 {
		if _, err := fmt.Fprintf(to, "\x1b[%dA\x1b[J", r.h.drawn); err != nil {
			return err
		}
	}
	r.h.drawn = bytes.Count(r.text.Bytes(), []byte{'\n'})
	_, err := to.Write(r.text.Bytes())
	return err
}
