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

// Open returns a source that reads from the input, and takes ownership of the input on success. The
// format is "csv" or "tsv", and display is the file name as written in the query. Column types that
// the options do not specify are inferred from a sample of the first rows.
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
			return &connect.Error{
				File: display, Column: c.Name, Msg: format + " cannot store " + c.Type.String(),
				Hint: "read the column as STRING",
			}
		}
	}
	return nil
}

// newFormat returns the scan.Format for a table. The columns have no types yet.
func (d *dialect) newFormat(t tableInfo, display string, o connect.Options) (scan.Format, error) {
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

// locateTable determines the position and the layout of the table in the file. The layout is not
// detected for a streamed file or for the output of a program, because there may be too little data
// to detect it from.
func (d *dialect) locateTable(in scan.Input, display, format string, o connect.Options) (tableInfo, error) {
	if !o.FixedColumns && !o.UsualLayout {
		return d.findTable(in, display, format, o)
	}
	if o.Reading != nil && o.Reading.Written != nil && o.Reading.Written.Odd {
		return d.findRewrittenTable(in, display, format, o.Reading.Written)
	}
	first, from, next, err := d.readFirstRow(in, display)
	if err != nil {
		return tableInfo{}, err
	}
	t := tableInfo{names: first, width: len(first), start: from, in: in}
	if d.header {
		t.start = next
	}
	if len(first) == 1 {
		d.other = connect.OtherDelimiter(first[0])
	}
	return t, nil
}

// inferTypes assigns the column types. It takes them from the options or from the plan if possible,
// and calls the given callback to infer the types of the remaining columns.
func (d *dialect) inferTypes(f *scan.Format, o connect.Options, guess func(unknown []int) error) error {
	schema := f.Schema
	known := make(map[string]int, len(o.KnownColumns)) // maps each column name to its index plus one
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

// columnNames returns the columns without their types.
func (d *dialect) columnNames(t tableInfo, o connect.Options) (types.Schema, error) {
	given := o.Columns
	first := slices.Clone(t.names)
	if t.width == 0 {
		if d.header || len(given) == 0 || o.PartialColumns {
			return nil, &connect.Error{
				Msg:  "the file is empty, so it has no header with column names",
				Hint: "use header = false with columns = (name TYPE, …) to read it as an empty table",
				Err:  connect.ErrEmpty,
			}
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

// allPositional reports whether all names are default names for a file without a header (column0,
// column1 and so on). Such names identify their columns and may be listed in any order.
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
