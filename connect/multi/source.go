package multi

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/expr/types"
)

// An Opener opens one file, given its name as it would appear in a query.
type Opener func(ctx context.Context, file string, o connect.Options) (connect.Source, error)

// Source reads several files. It implements connect.Source.
type Source struct {
	schema  types.Schema
	size    int64
	members []memberFile
	byName  map[string]int
	open    *filePool
	counts  neededCounts

	reading connect.Reading // read settings detected from the files
	written commonLayout
	notices []string
	styles  []connect.CSVStyle

	finally func() error
}

// memberFile is one of the files of a source.
type memberFile struct {
	file    string
	options connect.Options
	// for each table column, its index in the file, or -1 if absent; nil if the columns match
	columns         []int
	hasTableColumns bool          // the file's columns match the table's in order and type
	metadata        *FileMetadata // nil if the file must be opened to compute its splits
	hasGuessedTypes bool          // types are inferred unless the query declares them
	mustReopen      bool          // the file must be reopened to be read with the table's types
}

// Open inspects the files in order and returns a source that reads all of them.
//
// A column's type comes from the first file that has a value in it. Columns are matched by name. A
// column that a file lacks is NULL in that file's rows, and an extra column is added to the table.
// Differing types are widened (INT to FLOAT, DATE to TIMESTAMP), or become STRING if they have no
// common type. If the format cannot read them as strings, Open returns an error that names two of
// the files.
func Open(ctx context.Context, files []string, o connect.Options, open Opener) (*Source, error) {
	o = o.Normalized()
	return openAll(ctx, files, o, tableSchema{at: map[string]int{}}, open)
}

// OpenWithSchema is like Open, but takes the table's schema. Columns that are not in the schema are
// ignored.
func OpenWithSchema(
	ctx context.Context, schema types.Schema, files []string, o connect.Options, open Opener,
) (*Source, error) {
	o = o.Normalized()
	table := tableSchema{schema: slices.Clone(schema), at: make(map[string]int, len(schema)), fixed: true}
	for i, f := range schema {
		table.at[f.Name] = i
	}
	return openAll(ctx, files, o, table, open)
}

func openAll(ctx context.Context, files []string, o connect.Options, table tableSchema, open Opener) (*Source, error) {
	s := &Source{byName: make(map[string]int, len(files))}
	if o.Reading != nil {
		s.reading = *o.Reading
	}
	s.open = newFilePool(func(ctx context.Context, at int) (connect.Source, error) {
		return open(ctx, s.members[at].file, s.members[at].options)
	})
	table.isolated = o.SampleAllRows
	said := o.Columns
	table.declared = said
	o.PartialColumns = o.Header == nil || *o.Header
	skips, err := o.FileErrorPolicy()
	if err != nil {
		return nil, err
	}
	var first error // the error from the first file that was skipped
	opened := make([]connect.Source, len(files))
	for i, file := range files {
		s.members = append(s.members, memberFile{file: file, options: table.optionsFor(o, i, s.reading)})
		s.byName[file] = i
		src, err := s.open.acquire(ctx, i)
		if left := skipReason(err, skips); left != "" {
			s.members[i].hasTableColumns, s.members[i].metadata = true, &FileMetadata{}
			s.notices = append(s.notices, file+": "+left)
			first = cmp.Or(first, err)
			continue
		}
		if err != nil {
			return nil, errors.Join(err, s.open.close())
		}
		opened[i] = src
		s.counts.add(src)
		_, s.members[i].hasGuessedTypes = src.(interface{ HasSeen(column int) bool })
		s.addReading(file, src)
		if s.members[i].metadata, err = metadataOf(src); err != nil {
			return nil, errors.Join(err, s.open.close())
		}
		table.addColumnsOf(src)
		if size := src.Size(); size < 0 || s.size < 0 {
			s.size = -1
		} else {
			s.size += size
		}
		if err := s.open.release(i); err != nil {
			return nil, errors.Join(err, s.open.close())
		}
	}
	if first != nil && !slices.ContainsFunc(opened, func(src connect.Source) bool { return src != nil }) {
		return nil, errors.Join(first, s.open.close())
	}
	s.schema = table.schema
	if o.PartialColumns && !table.fixed { // each declared column must exist in at least one file
		if err := infer.OverrideTypes(slices.Clone(s.schema), connect.Options{Columns: said}); err != nil {
			return nil, errors.Join(connect.WithFile(err, files[0]), s.open.close())
		}
	}
	for i, src := range opened {
		if src != nil {
			s.members[i].mapColumns(s.schema, src)
		}
	}
	recast := func(at int) bool { return s.members[at].mustReopen }
	if err := s.open.closeIdle(recast); err != nil {
		return nil, errors.Join(err, s.open.close())
	}
	return s, nil
}

// maxNotices limits the number of files for which parsing notices are shown. The remaining files
// are usually similar.
const maxNotices = 3

// addReading merges the read settings detected in one file.
func (s *Source) addReading(file string, src connect.Source) {
	text, ok := src.(interface {
		UserNotices() []string
		CompleteReading(connect.Reading) connect.Reading
	})
	if !ok {
		return
	}
	s.reading = text.CompleteReading(s.reading)
	s.written.add(file, src)
	if styled, ok := src.(connect.StyledSource); ok {
		s.styles = append(s.styles, styled.CSVStyles()...)
	}
	if notices := text.UserNotices(); len(notices) > 0 && len(s.notices) < maxNotices {
		s.notices = append(s.notices, file+": "+notices[0])
	}
}

// UserNotices returns notices about how the files are read.
func (s *Source) UserNotices() []string { return s.notices }

// CSVStyles implements connect.StyledSource.
func (s *Source) CSVStyles() []connect.CSVStyle { return s.styles }

// Files returns the names of the files, in the order in which they are read.
func (s *Source) Files() []string {
	names := make([]string, len(s.members))
	for i := range s.members {
		names[i] = s.members[i].file
	}
	return names
}

// CompleteReading returns the read settings detected while opening the files.
func (s *Source) CompleteReading(connect.Reading) connect.Reading { return s.reading }

// A tableSchema accumulates the table's columns from the files opened so far.
type tableSchema struct {
	schema   types.Schema
	at       map[string]int // column index by name
	unseen   []bool         // per column, true if no file has had a value in it yet
	fixed    bool           // the schema is given, so files cannot add columns
	declared types.Schema   // columns whose types the query declares
	isolated bool           // infer each file's types independently, since they may differ
}

// optionsFor returns the options for opening a file, including the column types known so far.
func (t *tableSchema) optionsFor(o connect.Options, at int, reading connect.Reading) connect.Options {
	if len(t.schema) == 0 && !t.fixed {
		return o
	}
	o.Reading = &reading
	o.DeclaredColumns = o.Columns
	if !t.isolated || t.fixed {
		o.KnownColumns = slices.Clone(t.schema)
		for i := len(t.unseen) - 1; i >= 0; i-- {
			if t.unseen[i] {
				o.KnownColumns = slices.Delete(o.KnownColumns, i, i+1)
			}
		}
		o.HasOtherColumns = !t.fixed
	}
	if o.PartialColumns { // drop the columns whose types an earlier file already established
		o.Columns = slices.DeleteFunc(slices.Clone(o.Columns), func(c types.Field) bool {
			_, known, _ := t.schema.Index(c.Name)
			return known
		})
	}
	return o
}

// addColumnsOf merges a file's columns into the table.
func (t *tableSchema) addColumnsOf(src connect.Source) {
	if t.fixed {
		return // a type mismatch is reported later, when the row is read
	}
	for i, f := range src.Schema() {
		seen := hasValues(src, i)
		c, ok := t.at[f.Name]
		if !ok {
			t.at[f.Name] = len(t.schema)
			t.schema = append(t.schema, f)
			t.unseen = append(t.unseen, !seen)
			continue
		}
		have := t.schema[c].Type
		if _, said, _ := t.declared.Index(f.Name); said {
			continue
		}
		if have.Equal(f.Type) || !seen {
			t.unseen[c] = t.unseen[c] && !seen
			continue
		}
		if t.unseen[c] {
			t.schema[c].Type, t.unseen[c] = f.Type, false
			continue
		}
		if text, ok := src.(interface {
			Common(a, b types.Type) types.Type
		}); ok {
			t.schema[c].Type = text.Common(have, f.Type)
		} else if t.schema[c].Type, ok = types.CommonType(have, f.Type); !ok {
			t.schema[c].Type = types.STRING
		}
	}
}

// hasValues reports whether a file may have non-NULL values in a column. If it has none, the
// column's type in that file is meaningless.
func hasValues(src connect.Source, column int) bool {
	switch src := src.(type) {
	case interface{ HasSeen(column int) bool }:
		return src.HasSeen(column)
	case interface{ AllNull(column int) bool }:
		return !src.AllNull(column)
	}
	return true
}

// mapColumns records the position of each table column in the file. If a column has a different
// type in the file, it arranges for the column to be read with the table's type.
func (p *memberFile) mapColumns(table types.Schema, src connect.Source) {
	own := src.Schema()
	places := make(map[string]int, len(own))
	for i, f := range own {
		places[f.Name] = i
	}
	same, recast := len(own) == len(table), false
	columns := make([]int, len(table))
	given := slices.Clone(p.options.Columns)
	for c, f := range table {
		i, ok := places[f.Name]
		if !ok || !p.hasGuessedTypes && !own[i].Type.Equal(f.Type) && !hasValues(src, i) {
			columns[c], same = -1, false
			continue
		}
		columns[c] = i
		same = same && i == c
		if !own[i].Type.Equal(f.Type) {
			recast = true
			given = append(slices.DeleteFunc(given, func(g types.Field) bool { return g.Name == f.Name }), f)
		}
	}
	p.mustReopen = recast
	switch keyed := strings.HasPrefix(p.options.Format, "json"); {
	case p.hasGuessedTypes && (recast || keyed && !same): // the table's types are still inferred rather than declared
		p.options.KnownColumns, p.options.HasOtherColumns, p.options.SampleAllRows, p.mustReopen = table,
			false, false, true
		same = same || keyed // the JSON reader adopts KnownColumns as its schema
	default:
		p.options.Columns = given
	}
	p.hasTableColumns = same && !recast
	if !same {
		p.columns = columns
	}
}

// Schema returns the columns of the table.
func (s *Source) Schema() types.Schema { return slices.Clone(s.schema) }

// CanReadFields implements connect.NestedSource.
func (s *Source) CanReadFields() bool {
	return !slices.ContainsFunc(s.members, func(p memberFile) bool {
		return !strings.HasPrefix(p.options.Format, "json")
	})
}

// Size returns the total size of the files, or -1 if any size is unknown.
func (s *Source) Size() int64 { return s.size }

// Splits returns the splits of the files, in order.
func (s *Source) Splits(target int64) ([]connect.Split, error) {
	var all []connect.Split
	for i := range s.members {
		splits, err := s.splitsOf(i, target)
		if err != nil {
			return nil, err
		}
		first := len(all)
		for _, split := range splits {
			split.Ordinal, split.First = len(all), first
			all = append(all, split)
		}
	}
	return all, nil
}

// Open returns a reader for a split.
func (s *Source) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	at, ok := s.byName[split.File]
	if !ok {
		return nil, &connect.Error{
			File: split.File, Msg: "the file has changed since it was opened", Hint: "run the query again",
		}
	}
	src, err := s.open.acquire(ctx, at)
	if err != nil {
		return nil, err
	}
	part := &s.members[at]
	inner, err := src.Open(ctx, split, part.scanOfFile(scan))
	if err != nil {
		return nil, errors.Join(err, s.open.release(at))
	}
	r := &reader{Reader: inner, done: func() error { return s.open.release(at) }}
	if part.columns != nil {
		r.fill = part.addMissingColumns(s.schema, scan)
	}
	return r, nil
}

// OnClose registers a function to call when the source is closed.
func (s *Source) OnClose(f func() error) { s.finally = f }

// Close closes the files.
func (s *Source) Close() error {
	err := s.open.close()
	if s.finally != nil {
		err = errors.Join(err, s.finally())
	}
	return err
}
