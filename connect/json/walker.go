package json

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// walker finds the rows and, within them, the values that a scan requests. It descends a tree of
// requested keys and skips everything else using the quote and bracket masks. If a row looks
// malformed, it is reparsed from the start to produce the error.
type walker struct {
	chunkPosition
	cursor
	layout  layout
	policy  connect.OnError
	root    *wantedObject
	columns []*valueNode // in scan order
	nested  []*valueNode // the LIST and STRUCT columns

	lists listBudget
	spans []column.Span
	rows  int // completed rows in the current block
	row   int // total number of rows read

	rowEnds map[int]int // maps the start offset of each row in the block to its end offset; only for REJECTS INTO

	// The following fields hold the state of the current row.
	novel  string       // path of an unknown key, if any
	odd    int          // number of type mismatches in nested columns
	strays []*valueNode // nodes that expected an object but got another value
}

func newWalker(
	frames valueFinder, l layout, policy connect.OnError, schema types.Schema, wanted []scan.WantedColumn,
	refuseUnknownKeys bool,
) *walker {
	w := &walker{
		chunkPosition: chunkPosition{frames: frames}, layout: l, policy: policy, root: newObject("", refuseUnknownKeys),
		spans: make([]column.Span, len(wanted)), rowEnds: map[int]int{},
	}
	for _, f := range schema {
		w.root.addKey(f.Name)
	}
	for i, c := range wanted {
		n := &valueNode{kind: c.Field.Type.Kind, slot: i, field: c.Field, details: c.How, written: c.From.AsWritten}
		w.columns = append(w.columns, n)
		w.placeColumn(n, schema[c.From.Index], c.From.Path)
	}
	return w
}

// placeColumn attaches a column to the tree of requested keys, either at a top-level key or at the
// end of a path below it.
func (w *walker) placeColumn(n *valueNode, at types.Field, path []string) {
	o, way := w.root, at.Name
	var above *valueNode
	for _, name := range path {
		var in *valueNode
		for in = o.addKey(at.Name).wanted; in != nil && in.fields == nil; in = in.more {
		}
		if in == nil {
			in = &valueNode{
				kind: types.Struct, details: n.details, field: types.Field{Name: way, Type: at.Type},
				object: newObject(way+".", false),
			}
			o.addNode(at.Name, in)
			if above != nil {
				above.fields = append(above.fields, in)
			}
		}
		above, o = in, in.object
		i, _, _ := types.Schema(at.Type.Fields).Index(name)
		at = at.Type.Fields[i]
		way += "." + name
	}
	n.stored = at.Type
	o.addNode(at.Name, n)
	if above != nil {
		above.fields = append(above.fields, n)
	}
}

// FilterRows implements scan.RowFilter.
func (w *walker) FilterRows(texts [][]byte) {
	w.frames = &lineFilter{texts: texts, found: make([]int, len(texts))}
}

// Begin implements scan.Walker.
func (w *walker) Begin(c scan.Chunk) scan.ChunkSummary {
	if s, ok := w.frames.(*lineFilter); ok {
		clear(s.found)
	}
	w.lists.pending = -freeListBytes
	b := w.chunkPosition.Begin(c)
	w.cursor.begin(c.Data)
	return b
}

// Rows locates the requested values in at most the given number of rows.
func (w *walker) Rows(out *column.Spans, max, limit int) (more bool, err error) {
	w.rows = 0
	clear(w.rowEnds)
	for _, n := range w.nested {
		n.tree.Cut(0)
		n.nested.Fresh, n.nested.Odd = true, false
	}
	for more = true; more && err == nil && w.rows < max; {
		var found bool
		found, more, err = w.readNextRow(out, limit)
		if w.lists.err != nil { // the row only looked malformed because parsing was aborted
			out.Rows = 0
			return false, w.lists.err
		}
		if !found {
			continue
		}
		out.Starts[w.rows] = uint32(w.from)
		for i, s := range w.spans {
			out.Cols[i][w.rows] = s
		}
		w.rows++
	}
	out.Rows = w.rows
	return more && err == nil, err
}

// Count counts and skips all rows that start before the limit offset.
func (w *walker) Count(out *column.Spans, limit int) (rows int, err error) {
	for {
		found, more, err := w.readNextRow(out, limit)
		if !more || err != nil {
			return rows, err
		}
		if found {
			rows++
		}
	}
}

// readNextRow reads one row. The result named found is false if the line is blank or is skipped
// because it is invalid.
func (w *walker) readNextRow(out *column.Spans, limit int) (found, more bool, err error) {
	row, more, err := w.nextValue(limit)
	if !more || len(row) == 0 {
		return false, more, err
	}
	if out.Reject != nil {
		w.rowEnds[w.from] = w.from + len(row)
	}
	fault := w.readRow(row)
	switch {
	case fault == nil && w.novel != "":
		w.dropRow()
		w.pos = w.from
		return false, false, &scan.Fault{At: w.from, Err: unsampledKeyError(w.novel)}
	case fault == nil && len(w.strays) == 0:
		return true, true, nil
	case fault == nil && w.policy == connect.Nullify: // the columns nested in the mismatched value are NULL
		out.Nulled++
		return true, true, nil
	}
	w.dropRow()
	switch w.policy {
	case connect.Fail:
		w.pos = w.from
		return false, false, &scan.Fault{At: w.from, Err: w.rowError(fault)}
	case connect.SkipRows:
		if out.Skipped++; out.Reject != nil {
			out.Reject(w.from, w.rowError(fault))
		}
		return false, true, nil
	}
	out.Nulled++
	w.addMissingNulls()
	return true, true, nil
}

// rowError returns the error for the current row, which has either a syntax error or a value of the
// wrong shape.
func (w *walker) rowError(fault *syntaxError) connect.Error {
	if fault != nil {
		return connect.Error{Msg: fault.Error(), Hint: "use on_error = 'skip' to skip such rows", Malformed: true}
	}
	n := w.strays[0]
	return column.MisfitError(n.field, n.details, w.data[n.stray:w.skipValue(n.stray)], false)
}

// RowText implements scan.RowTexts.
func (w *walker) RowText(start int, _ *connect.Error) []byte {
	return bytes.TrimSuffix(w.data[start:w.rowEnds[start]], []byte{'\r'})
}

// readRow locates the requested values of a row.
func (w *walker) readRow(row []byte) *syntaxError {
	for i := range w.spans {
		w.spans[i] = column.Missing
	}
	w.row++
	w.novel, w.odd, w.strays = "", 0, w.strays[:0]
	start := w.from + skipSpace(row, 0)
	w.end = w.from + len(row)
	w.marks.markValue(start, w.end)
	end := -1
	switch {
	case w.policy != connect.Fail && w.checkValue(start, 0) < 0:
		// The whole row is validated here, because whether a row is skipped must not depend on
		// which columns are read.
	case w.layout.kind != objects:
		end = w.readPlainRow(start)
	case w.data[start] != '{':
	case len(w.columns) == 0 && !w.root.closed:
		end = w.skipValue(start)
	default:
		end = w.readObject(w.root, nil, start+1)
	}
	if end < 0 || end != w.end && skipSpace(w.data[:w.end], end) != w.end {
		if err := w.findSyntaxError(row); err != nil {
			return err
		}
		return &syntaxError{0, "the row cannot be read; this is a bug, please report it"}
	}
	if !w.isUTF8(start) {
		return &syntaxError{0, "the text is not valid UTF-8"}
	}
	w.addMissingNulls()
	return nil
}

// addMissingNulls records NULL for each nested column that is missing from the row.
func (w *walker) addMissingNulls() {
	for _, n := range w.nested {
		if n.tree.Len == w.rows {
			n.tree.AddNull()
		}
		n.nested.Odd = n.nested.Odd || w.odd > 0
	}
}

// dropRow discards the values of the current row.
func (w *walker) dropRow() {
	for i := range w.spans {
		w.spans[i] = column.Missing
	}
	for _, n := range w.nested {
		n.tree.Cut(w.rows)
	}
}

func unsampledKeyError(path string) connect.Error {
	e := connect.Error{Column: path, Msg: "this key does not appear in any earlier row", Err: connect.ErrGuess}
	if top, _, within := strings.Cut(path, "."); within {
		e.Hint = fmt.Sprintf("use columns = (%s JSON) to read all keys", column.QuoteName(top))
	} else {
		e.Hint = fmt.Sprintf("use columns = (%q STRING) to add it as a column", path)
	}
	return e
}
