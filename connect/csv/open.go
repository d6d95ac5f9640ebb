package csv

import (
	"context"
	"slices"
	"strconv"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// Open returns a source over in, which it owns unless it fails. format is csv
// or tsv; display is the file as the query names it. The types of columns that
// the options do not give come from a sample of the file's head.
func Open(ctx context.Context, in scan.Input, display, format string, o connect.Options) (*scan.Source, error) {
	o = o.Normalized()
	d, err := newDialect(format, o)
	if err != nil {
		return nil, &connect.Error{File: display, Msg: err.Error()}
	}
	if err := checkFlat(display, format, o); err != nil {
		return nil, err
	}
	t, err := d.locateTable(in, display, format, o)
	if err != nil {
		return nil, err
	}
	f, err := d.newFormat(t, display, o)
	if err != nil {
		return nil, connect.WithFile(err, display)
	}
	err = d.inferTypes(&f, o, func(unknown []int) error {
		if o.SampleAllRows {
			return f.InferWhole(ctx, t.in)
		}
		return f.Infer(ctx, t.in, unknown, o)
	})
	if err != nil {
		return nil, connect.WithFile(err, display)
	}
	return scan.NewSource(t.in, f), nil
}

// checkFlat rejects columns that are declared with a nested type.
func checkFlat(display, format string, o connect.Options) error {
	for _, c := range o.Columns {
		if c.Type.IsNested() {
			return &connect.Error{File: display, Column: c.Name, Msg: format + " cannot hold " + c.Type.String(), Hint: "read it as STRING"}
		}
	}
	return nil
}

// newFormat describes a table whose columns have no types yet.
func (d *dialect) newFormat(t tablePlace, display string, o connect.Options) (scan.Format, error) {
	schema, err := d.columnNames(t, o)
	if err != nil {
		return scan.Format{}, err
	}
	f := scan.Format{
		Display:   display,
		Schema:    schema,
		DataStart: t.start,
		Quote:     -1,
		Policy:    d.policy,
		Zone:      o.TimeZone,
		Walker:    func(cols []int, _ bool) scan.Walker { return newWalker(*d, max(t.width, len(schema)), cols) },
		Unescape:  d.unescape,
		Notices:   t.notices,
		Null:      d.null,
		Written:   t.written,
		Style:     t.style,
	}
	if d.quoting {
		f.Quote = int(d.quote)
	}
	return f, nil
}

// locateTable tells where the table is in the file and how it is written. A file that is followed, and what a program writes,
// is written by the usual rules: there may be too little of it to guess.
func (d *dialect) locateTable(in scan.Input, display, format string, o connect.Options) (tablePlace, error) {
	if !o.FixedColumns && !o.UsualLayout {
		return d.findTable(in, display, format, o)
	}
	if o.Reading != nil && o.Reading.Written != nil && o.Reading.Written.Odd {
		return d.findRewrittenTable(in, display, format, o.Reading.Written)
	}
	first, from, next, err := d.readFirstRow(in, display)
	if err != nil {
		return tablePlace{}, err
	}
	t := tablePlace{names: first, width: len(first), start: from, in: in}
	if d.header {
		t.start = next
	}
	if len(first) == 1 {
		d.other = connect.OtherDelimiter(first[0])
	}
	return t, nil
}

// inferTypes gives the columns their types: from the options, from planning, or else by calling guess.
func (d *dialect) inferTypes(f *scan.Format, o connect.Options, guess func(unknown []int) error) error {
	schema := f.Schema
	known := make(map[string]int, len(o.KnownColumns)) // position plus one
	for i, c := range slices.Backward(o.KnownColumns) {
		known[c.Name] = i + 1
	}
	like := func(name string) int { return known[name] - 1 }
	f.How = make([]column.ColumnDetails, len(schema))
	for i := range f.How {
		f.How[i].Odd = o.Encoding == "" && d.odd != nil
		f.How[i].Padded = true
	}
	var unknown []int
	for i, c := range schema {
		if _, given, _ := o.Columns.Index(c.Name); !given && like(c.Name) < 0 {
			unknown = append(unknown, i)
		}
	}
	if len(unknown) > 0 {
		if err := guess(unknown); err != nil {
			return err
		}
	}
	for i, c := range schema {
		if at := like(c.Name); at >= 0 {
			schema[i].Type = o.KnownColumns[at].Type
			f.How[i].Guessed, f.How[i].Dates = true, 0
			if o.Reading != nil {
				f.How[i].Dates = text.SpellingNamed(o.Reading.Dates[c.Name])
			}
		}
		if _, given, _ := o.Columns.Index(c.Name); given || o.FixedColumns {
			f.How[i].Guessed = false
		}
		if _, given, _ := o.DeclaredColumns.Index(c.Name); given {
			f.How[i].Guessed = false
		}
	}
	return infer.OverrideTypes(schema, o)
}

// columnNames returns the columns, still without types.
func (d *dialect) columnNames(t tablePlace, o connect.Options) (types.Schema, error) {
	given := o.Columns
	first := slices.Clone(t.names)
	if t.width == 0 {
		if d.header || len(given) == 0 || o.PartialColumns {
			return nil, &connect.Error{Msg: "is empty, so there is no header to name its columns", Hint: "header = false with columns = (name TYPE, …) would read it as no rows", Err: connect.ErrEmpty}
		}
		first = make([]string, len(given))
	}
	if !d.header {
		if first == nil {
			first = make([]string, t.width-d.spare)
		}
		for i := range first {
			first[i] = "column" + strconv.Itoa(i)
			if len(given) == len(first) && !allPositional(given) {
				first[i] = given[i].Name
			}
		}
	}
	schema := make(types.Schema, len(first))
	for i, n := range infer.UsableNames(first) {
		schema[i].Name = n
	}
	return schema, nil
}

// allPositional reports whether every name is one that a file without header
// gives its columns, column0 and so on: such names say which column is meant,
// in any order.
func allPositional(given types.Schema) bool {
	for _, g := range given {
		if len(g.Name) < 7 || g.Name[:6] != "column" {
			return false
		}
		if _, err := strconv.ParseUint(g.Name[6:], 10, 31); err != nil {
			return false
		}
	}
	return true
}
