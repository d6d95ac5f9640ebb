package json

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// walker finds rows and the values in them that a scan asks for. It walks down one tree of wanted keys, and passes over the rest by marks of
// the quotes and brackets. Where that finds something odd, the row is checked from its beginning, for the error.
type walker struct {
	chunkPosition
	cursor
	layout  layout
	policy  connect.OnError
	root    *wantedObject
	columns []*valueNode // in the order of the scan
	nested  []*valueNode // those that are LIST or STRUCT

	lists listBudget
	spans []column.Span
	rows  int // of the block that are done
	row   int // counts all rows

	// of the row at hand
	novel  string       // a key that is not known; "": there is none
	odd    int          // parts of nested columns that are of another type
	strays []*valueNode // that have a value which is no object though fields of it are wanted
}

func newWalker(frames valueFinder, l layout, policy connect.OnError, schema types.Schema, wanted []scan.WantedColumn, refuseUnknownKeys bool) *walker {
	w := &walker{chunkPosition: chunkPosition{frames: frames}, layout: l, policy: policy, root: newObject("", refuseUnknownKeys), spans: make([]column.Span, len(wanted))}
	for _, f := range schema {
		w.root.addKey(f.Name)
	}
	for i, c := range wanted {
		n := &valueNode{kind: c.Field.Type.Kind, slot: i, field: c.Field, how: c.How, written: c.From.AsWritten}
		w.columns = append(w.columns, n)
		w.placeColumn(n, schema[c.From.Index], c.From.Path)
	}
	return w
}

// placeColumn puts a column where its values are: at a key of rows, or at the end of a path from there.
func (w *walker) placeColumn(n *valueNode, at types.Field, path []string) {
	o, way := w.root, at.Name
	var above *valueNode
	for _, name := range path {
		var in *valueNode
		for in = o.addKey(at.Name).wanted; in != nil && in.fields == nil; in = in.more {
		}
		if in == nil {
			in = &valueNode{kind: types.Struct, how: n.how, field: types.Field{Name: way, Type: at.Type}, object: newObject(way+".", false)}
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

// Rows locates the wanted values of up to max objects.
func (w *walker) Rows(out *column.Spans, max, limit int) (more bool, err error) {
	w.rows = 0
	for _, n := range w.nested {
		n.tree.Cut(0)
		n.nested.Fresh, n.nested.Odd = true, false
	}
	for more = true; more && err == nil && w.rows < max; {
		var found bool
		found, more, err = w.readNextRow(out, limit)
		if w.lists.err != nil { // the row looked malformed only because it was cut short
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

// Count passes over all objects before limit.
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

// readNextRow reads one row. found is false if there is none: a line is blank, or what
// it holds is left out because it is not JSON.
func (w *walker) readNextRow(out *column.Spans, limit int) (found, more bool, err error) {
	row, more, err := w.nextValue(limit)
	if !more || len(row) == 0 {
		return false, more, err
	}
	fault := w.readRow(row)
	switch {
	case fault == nil && w.novel != "":
		w.dropRow()
		w.pos = w.from
		return false, false, &scan.Fault{At: w.from, Err: unsampledKeyError(w.novel)}
	case fault == nil && len(w.strays) == 0:
		return true, true, nil
	case fault == nil && w.policy == connect.Nullify: // the columns among its fields are
		out.Nulled++
		return true, true, nil
	}
	w.dropRow()
	switch w.policy {
	case connect.Fail:
		w.pos = w.from
		if fault != nil {
			return false, false, &scan.Fault{At: w.from, Err: connect.Error{
				Msg: fault.Error(), Hint: "on_error = 'skip' leaves such rows out", Malformed: true,
			}}
		}
		n := w.strays[0]
		return false, false, &scan.Fault{At: w.from, Err: column.MisfitError(n.field, n.how, w.data[n.stray:w.skipValue(n.stray)], false)}
	case connect.SkipRows:
		out.Skipped++
		return false, true, nil
	}
	out.Nulled++
	w.addMissingNulls()
	return true, true, nil
}

// readRow finds the wanted values of a row.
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
	case w.policy != connect.Fail && w.checkValue(start, 0) < 0: // whether a row is left out must not depend on the columns that are read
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
		return &syntaxError{0, "the text is not UTF-8"}
	}
	w.addMissingNulls()
	return nil
}

// addMissingNulls notes NULL for the nested columns that the row lacks.
func (w *walker) addMissingNulls() {
	for _, n := range w.nested {
		if n.tree.Len == w.rows {
			n.tree.AddNull()
		}
		n.nested.Odd = n.nested.Odd || w.odd > 0
	}
}

// dropRow forgets the values of the row at hand.
func (w *walker) dropRow() {
	for i := range w.spans {
		w.spans[i] = column.Missing
	}
	for _, n := range w.nested {
		n.tree.Cut(w.rows)
	}
}

func unsampledKeyError(path string) connect.Error {
	e := connect.Error{Column: path, Msg: "is a key that no row before has", Err: connect.ErrGuess}
	if top, _, within := strings.Cut(path, "."); within {
		e.Hint = fmt.Sprintf("columns = (%s JSON) reads all keys", column.QuoteName(top))
	} else {
		e.Hint = fmt.Sprintf("columns = (%q STRING) adds it to the columns", path)
	}
	return e
}
