package json

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// Open returns a source over in, which it owns unless it fails; display is the
// file as the query names it. format is jsonl, whose values have a line each, or json: arrays of values, or
// values one behind the other. A jsonl that holds such is read as one. The columns are the keys of the first rows, in
// the order in which they appear. One that is not among them is an error that matches connect.ErrGuess where a query takes them all, and else
// ignored, unless the option columns names it: that adds it as well.
func Open(ctx context.Context, in scan.Input, display, format string, o connect.Options) (*scan.Source, error) {
	o = o.Normalized()
	policy, err := o.ErrorPolicy()
	if err != nil {
		return nil, &connect.Error{File: display, Msg: err.Error()}
	}
	start, err := scan.TextStart(in, display)
	if err != nil {
		return nil, err
	}
	l := layout{lines: format == "jsonl"}
	if !o.FixedColumns && !o.UsualLayout {
		sampled := o.KnownColumns == nil || o.HasOtherColumns
		if l, err = findLayout(in, start, format, o.Reading != nil && (o.Reading.Values || o.Reading.Careful && sampled)); err != nil {
			return nil, scan.ReadError(err, display)
		}
	}
	var notices []string
	if l.kind == lists {
		if start, notices, err = l.readHeader(in, start, format, o.Header); err != nil {
			return nil, scan.ReadError(err, display)
		}
	}
	frames := func() valueFinder { return l.framer(format, o.Growing) }
	behind := frames // those of a slice begin behind others
	if slice, ok := in.(scan.Slice); ok && format == "json" {
		f, _, err := documentFinderAt(in, slice.From(), display)
		if err != nil {
			return nil, err
		}
		f.slice = true
		behind = func() valueFinder { rest := *f; return &rest }
	}
	schema, unseen, rowless := slices.Clone(o.KnownColumns), []bool(nil), false
	if schema == nil || o.HasOtherColumns {
		s := sampler{in: in, display: display, start: start, frames: frames, layout: &l, policy: policy, whole: o.SampleAllRows, rows: infer.SampleRows}
		if o.HasOtherColumns && !o.SampleAllRows {
			s.rows = maxRowsOfOneTask
		}
		keys, err := s.cachedKeys(ctx, format, o)
		if o.Header != nil && l.kind != lists && (err != nil || len(keys.names) > 0) {
			return nil, &connect.Error{File: display, Msg: "option header is for rows that are arrays", Hint: "the keys of objects name the columns"}
		}
		if err != nil {
			return nil, err
		}
		if keys.truncated {
			return nil, connect.WithFile(scan.TooManyColumns(), display)
		}
		schema, unseen = keys.schemaFrom(o.KnownColumns)
		rowless = !s.found
		notices = append(notices, keys.notices(o.Columns)...)
	}
	// Keys may be absent from the sample, so unlike a csv's columns a given one may be new.
	for _, c := range o.Columns {
		if _, ok, _ := schema.Index(c.Name); !ok {
			schema = append(schema, c)
			if unseen != nil { // its type is said, so it counts as seen
				unseen = append(unseen, false)
			}
		}
	}
	if err := infer.OverrideTypes(schema, o); err != nil {
		return nil, connect.WithFile(err, display)
	}
	if len(schema) == 0 && rowless {
		return nil, &connect.Error{File: display, Msg: "has no rows with keys, so its columns are not known", Hint: "columns = (name TYPE, …) would tell them", Err: connect.ErrEmpty}
	}
	return scan.NewSource(in, scan.Format{
		Display: display, Schema: schema, How: columnDetails(schema, o), Unseen: unseen, Notices: notices, DataStart: start, Quote: -1, Policy: policy, Zone: o.TimeZone, Whole: !l.lines, Values: format == "jsonl" && !l.lines,
		Common: infer.CommonJSON, CheckedJSON: true,
		Sifts: o.Canonical && l.lines, Written: l.layoutForFollowing(format),
		Nested: func(wanted []scan.WantedColumn, all bool) scan.Walker {
			w := newWalker(behind(), l, policy, schema, wanted, all && !o.FixedColumns)
			if l.lines && !o.FixedColumns && !o.UsualLayout {
				return &lineWalker{walker: w}
			}
			return w
		},
		Unescape: text.AppendUnescapedJSON,
	}), nil
}

// maxRowsOfOneTask is how many rows are looked at in each file but the first of many, for keys that it lacks.
const maxRowsOfOneTask = 256

// columnDetails tells of each column whether its type is a guess.
func columnDetails(schema types.Schema, o connect.Options) []column.ColumnDetails {
	list := make([]column.ColumnDetails, len(schema))
	for i, c := range schema {
		_, given, _ := o.Columns.Index(c.Name)
		_, said, _ := o.DeclaredColumns.Index(c.Name)
		list[i].Kinds = true
		list[i].Guessed = !given && !said && !o.FixedColumns && !o.UsualLayout
	}
	return list
}

// sampler looks at the rows of a file for its columns.
type sampler struct {
	in      scan.Input
	display string
	start   int64
	frames  func() valueFinder
	layout  *layout
	policy  connect.OnError
	rows    int
	whole   bool // all rows count

	loaded int64 // up to where the file was read

	found  bool // there are rows
	faults bool // some rows were no JSON
	parts  bool // and seem to be parts of values that have several lines, or several values
}

// sampledRows is what a sample has shown.
type sampledRows struct {
	keys   *keyShapes
	layout layout
	found  bool
}

// cachedKeys is keys, without a look at the rows where it is known what they have.
func (s *sampler) cachedKeys(ctx context.Context, format string, o connect.Options) (*keyShapes, error) {
	if known, ok := o.Samples.Find(s.in, s.display, o); ok {
		rows := known.(sampledRows)
		*s.layout, s.found = rows.layout, rows.found
		return rows.keys, nil
	}
	keys, err := s.keys(ctx, format)
	if err == nil && keys.room.keys <= scan.MaxCachedColumns {
		o.Samples.Add(s.in, s.display, o, s.loaded, sampledRows{keys, *s.layout, s.found})
	}
	return keys, err
}

// sample returns the keys with the forms of their values.
func (s *sampler) sample(ctx context.Context) (*keyShapes, error) {
	src := scan.NewSource(s.in, scan.Format{
		Display: s.display, Schema: types.Schema{{Name: "row", Type: types.BYTES}}, DataStart: s.start, Quote: -1, Probe: true, Once: s.whole,
		Walker: func([]int, bool) scan.Walker { return &rawWalker{chunkPosition{frames: s.frames()}} },
	})
	defer src.Close() //nolint:errcheck // the input stays the caller's
	r, err := src.Sample(ctx, []connect.Column{{Index: 0}})
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // a sample is only read
	s.found, s.faults, s.parts = false, false, false
	defer func() { s.loaded = max(s.loaded, scan.BytesLoaded(r)) }()
	return s.readKeys(r)
}

// addRow notes the keys and values of a row, if it is JSON.
func (f *keyShapes) addRow(row []byte, l layout, c *checker) *syntaxError {
	if l.kind != objects {
		return f.addPlainRow(row, l)
	}
	top, err := c.checkRow(row)
	if err != nil {
		return err
	}
	top.eachMember(row, func(k, v token) { f.add(k.text(row), row, v, 0) })
	return nil
}
