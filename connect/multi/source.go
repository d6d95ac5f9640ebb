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

// Opener opens one of the files, as the query would name it.
type Opener func(ctx context.Context, file string, o connect.Options) (connect.Source, error)

// Source reads several files. It implements connect.Source.
type Source struct {
	schema  types.Schema
	size    int64
	members []memberFile
	byName  map[string]int
	open    *filePool
	counts  neededCounts

	reading connect.Reading // findings about the files' text
	written commonLayout
	notices []string
	styles  []connect.CSVStyle

	finally func() error
}

// memberFile is one of the files of a source.
type memberFile struct {
	file            string
	options         connect.Options
	columns         []int         // for each column of the table, its place in the file; -1 where it has none. nil: as the table
	hasTableColumns bool          // it has the columns of the table, in their order and with their types
	metadata        *FileMetadata // nil: it has to be opened to be cut
	hasGuessedTypes bool          // its types are guesses, if the query does not say them
	mustReopen      bool          // it has to be opened once more, to be read as the table has it
}

// Open looks at each of the files, in order, and returns a source of them all.
//
// The first with a value in it tells the type of a column. Columns are matched by
// name: one that a file lacks is NULL in its rows, one that it has more
// is a column of the table, and types that differ widen (INT to FLOAT, DATE to
// TIMESTAMP). Where nothing else holds both they are text, or, where the format has no text for them, the
// files are refused, two of them named.
func Open(ctx context.Context, files []string, o connect.Options, open Opener) (*Source, error) {
	o = o.Normalized()
	return openAll(ctx, files, o, tableSchema{at: map[string]int{}}, open)
}

// OpenWithSchema is Open where the columns of the table are known: those that only the
// files have are left out.
func OpenWithSchema(ctx context.Context, schema types.Schema, files []string, o connect.Options, open Opener) (*Source, error) {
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
	s.open = newHandles(func(ctx context.Context, at int) (connect.Source, error) {
		return open(ctx, s.members[at].file, s.members[at].options)
	})
	table.isolated = o.SampleAllRows
	said := o.Columns
	table.declared = said
	o.PartialColumns = o.Header == nil || *o.Header
	skips, err := o.ErrorPolicy()
	if err != nil {
		return nil, err
	}
	var first error // of a file that is left out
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
	if o.PartialColumns && !table.fixed { // each column that the query names must be in some file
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

// maxNotices is of how many files is told how they are read: the others are like them, mostly.
const maxNotices = 3

// addReading takes over what opening a file has shown of its text.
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
	if told := text.UserNotices(); len(told) > 0 && len(s.notices) < maxNotices {
		s.notices = append(s.notices, file+": "+told[0])
	}
}

// UserNotices returns notices to the user about the way in which the files are read.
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

// CompleteReading completes the findings about the text of files with those from opening these.
func (s *Source) CompleteReading(connect.Reading) connect.Reading { return s.reading }

// tableSchema are the columns of the table, from the files opened so far.
type tableSchema struct {
	schema   types.Schema
	at       map[string]int // by name
	unseen   []bool         // no file had a value yet
	fixed    bool           // no file brings any
	declared types.Schema   // whose types the query gives
	isolated bool           // each file is looked at for itself, for its types may be others
}

// optionsFor are those by which a file is opened: it takes the types that are known.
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
	if o.PartialColumns { // an earlier file has told the types of those that it has
		o.Columns = slices.DeleteFunc(slices.Clone(o.Columns), func(c types.Field) bool { _, known, _ := t.schema.Index(c.Name); return known })
	}
	return o
}

// addColumnsOf makes room for the columns of a file.
func (t *tableSchema) addColumnsOf(src connect.Source) {
	if t.fixed {
		return // a value that does not fit is an error where its row is read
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

// hasValues reports whether a file may have values in a column: without any, its type there means nothing.
func hasValues(src connect.Source, column int) bool {
	switch src := src.(type) {
	case interface{ HasSeen(column int) bool }:
		return src.HasSeen(column)
	case interface{ AllNull(column int) bool }:
		return !src.AllNull(column)
	}
	return true
}

// mapColumns notes where the columns of the table are in a file, and asks for those
// whose type is another there to be read as the table has them.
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
	case p.hasGuessedTypes && (recast || keyed && !same): // the types of the table are guesses still
		p.options.KnownColumns, p.options.HasOtherColumns, p.options.SampleAllRows, p.mustReopen = table, false, false, true
		same = same || keyed // which takes the columns that it is told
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
	return !slices.ContainsFunc(s.members, func(p memberFile) bool { return !strings.HasPrefix(p.options.Format, "json") })
}

// Size returns the length of all files, or -1 if that of one is not known.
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

// Open starts to read a split.
func (s *Source) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	at, ok := s.byName[split.File]
	if !ok {
		return nil, &connect.Error{File: split.File, Msg: "has changed since it was opened", Hint: "run the query again"}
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

// OnClose has a function called when the source is closed.
func (s *Source) OnClose(f func() error) { s.finally = f }

// Close closes the files.
func (s *Source) Close() error {
	err := s.open.close()
	if s.finally != nil {
		err = errors.Join(err, s.finally())
	}
	return err
}
