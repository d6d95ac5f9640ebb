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

// Open returns a source that reads from the input, and takes ownership of the input on success. The
// display argument is the file name as written in the query. The format is "jsonl" for one value
// per line, or "json" for arrays or sequences of values. If a "jsonl" file turns out not to have
// one value per line, it is read as "json".
//
// The columns are the keys of the sampled rows, in order of first appearance. If a query reads all
// columns, a key that is not in the sample causes an error that matches connect.ErrGuess.
// Otherwise, such a key is ignored. Naming a key in the columns option adds it as a column.
func Open(ctx context.Context, in scan.Input, display, format string, o connect.Options) (*scan.Source, error) {
	start, err := scan.TextStart(in, display)
	if err != nil {
		return nil, err
	}
	return openAt(ctx, in, start, display, format, o)
}

// openAt implements Open for text that starts at the given offset.
func openAt(
	ctx context.Context, in scan.Input, start int64, display, format string, o connect.Options,
) (*scan.Source, error) {
	o = o.Normalized()
	policy, err := o.ErrorPolicy()
	if err != nil {
		return nil, &connect.Error{File: display, Msg: err.Error()}
	}
	l := layout{lines: format == "jsonl"}
	if !o.FixedColumns && !o.UsualLayout {
		sampled := o.KnownColumns == nil || o.HasOtherColumns
		if l, err = findLayout(in, start, format,
			o.Reading != nil && (o.Reading.Values || o.Reading.Careful && sampled)); err != nil {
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
	behind := frames // a slice starts in the middle of the document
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
		s := sampler{
			in: in, display: display, start: start, frames: frames, layout: &l, policy: policy, whole: o.SampleAllRows,
			rows: infer.SampleRows,
		}
		if o.HasOtherColumns && !o.SampleAllRows {
			s.rows = laterFileSampleRows
		}
		keys, err := s.cachedKeys(ctx, format, o)
		if o.Header != nil && l.kind != lists && (err != nil || len(keys.names) > 0) {
			return nil, &connect.Error{
				File: display, Msg: "option header applies only to rows that are arrays",
				Hint: "for objects, the keys are the column names",
			}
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
	// A key may be absent from the sample, so the columns option can add new columns. For CSV, the
	// option cannot do that.
	for _, c := range o.Columns {
		if _, ok, _ := schema.Index(c.Name); !ok {
			schema = append(schema, c)
			if unseen != nil { // a column with a declared type counts as seen
				unseen = append(unseen, false)
			}
		}
	}
	if err := infer.OverrideTypes(schema, o); err != nil {
		return nil, connect.WithFile(err, display)
	}
	if len(schema) == 0 && rowless {
		return nil, &connect.Error{
			File: display, Msg: "cannot determine the columns because no row has any keys",
			Hint: "declare them with columns = (name TYPE, …)", Err: connect.ErrEmpty,
		}
	}
	return scan.NewSource(in, scan.Format{
		Display: display, Schema: schema, How: columnDetails(schema, o), Unseen: unseen, Notices: notices,
		DataStart: start, Quote: -1, Policy: policy, Zone: o.TimeZone, Whole: !l.lines,
		Values: format == "jsonl" && !l.lines,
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

// laterFileSampleRows is the number of rows to sample for additional keys in each file of a
// multi-file source, other than the first file.
const laterFileSampleRows = 256

// columnDetails returns the details of each column, including whether its type was inferred.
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

// sampler infers the columns of a file from its rows.
type sampler struct {
	in      scan.Input
	display string
	start   int64
	frames  func() valueFinder
	layout  *layout
	policy  connect.OnError
	rows    int
	whole   bool // sample all rows

	loaded int64 // number of bytes of the file that were read

	found  bool // at least one row was found
	faults bool // some rows were not valid JSON
	parts  bool // set if some invalid rows look like part of a value or like several values
}

// sampledRows is the cached result of a sample.
type sampledRows struct {
	keys   *keyShapes
	layout layout
	found  bool
}

// cachedKeys is like the keys method but uses the sample cache.
func (s *sampler) cachedKeys(ctx context.Context, format string, o connect.Options) (*keyShapes, error) {
	if known, ok := o.Samples.Find(s.in, s.display, o); ok {
		rows := known.(sampledRows)
		*s.layout, s.found = rows.layout, rows.found
		return rows.keys, nil
	}
	keys, err := s.keys(ctx, format)
	if err == nil && keys.budget.keys <= scan.MaxCachedColumns {
		o.Samples.Add(s.in, s.display, o, s.loaded, sampledRows{keys, *s.layout, s.found})
	}
	return keys, err
}

// sample reads the sample and returns its keys with the shapes of their values.
func (s *sampler) sample(ctx context.Context) (*keyShapes, error) {
	src := scan.NewSource(s.in, scan.Format{
		Display: s.display, Schema: types.Schema{{Name: "row", Type: types.BYTES}}, DataStart: s.start, Quote: -1,
		Probe: true, Once: s.whole,
		Walker: func([]int, bool) scan.Walker { return &rawWalker{chunkPosition{frames: s.frames()}} },
	})
	defer src.Close() //nolint:errcheck // the caller still owns the input
	r, err := src.Sample(ctx, []connect.Column{{Index: 0}})
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // read-only
	s.found, s.faults, s.parts = false, false, false
	defer func() { s.loaded = max(s.loaded, scan.BytesLoaded(r)) }()
	return s.readKeys(r)
}

// addRow validates a row and records its keys and values.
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
