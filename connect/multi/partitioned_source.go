package multi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/infer"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// noValue is the directory name that Hive-style partitioning uses for NULL.
const noValue = "__HIVE_DEFAULT_PARTITION__"

// FolderKeys returns the keys of the key=value directories in the given paths, in order of first
// appearance.
func FolderKeys(files []string) []string {
	var keys []string
	for _, f := range files {
		for _, dir := range strings.Split(f, "/") {
			if key, _, ok := strings.Cut(dir, "="); ok && key != "" && !strings.HasSuffix(f, "/"+dir) &&
				!slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// A PartitionedSource is a Source with additional trailing columns whose values come from directory
// names. It implements connect.Source.
type PartitionedSource struct {
	*Source
	keys   types.Schema
	values map[string][]*string // key values by file; a nil element is NULL
}

// WithFolders adds partition key columns to a table that does not already have them. Types that are
// not declared are inferred from the values.
func WithFolders(s *Source, files, keyColumns []string, declaredTypes types.Schema) *PartitionedSource {
	f := &PartitionedSource{Source: s, values: make(map[string][]*string, len(files))}
	guesses := make([]infer.ColumnGuess, len(keyColumns))
	for _, file := range files {
		values := make([]*string, len(keyColumns))
		for _, dir := range strings.Split(file, "/") {
			key, value, _ := strings.Cut(dir, "=")
			i := slices.Index(keyColumns, key)
			if i < 0 || value == noValue {
				continue
			}
			if plain, err := url.PathUnescape(value); err == nil {
				value = plain
			}
			values[i] = &value
			guesses[i].Add([]byte(value))
		}
		f.values[file] = values
	}
	for i, key := range keyColumns {
		t := guesses[i].Type()
		if at, ok, _ := declaredTypes.Index(key); ok {
			t = declaredTypes[at].Type
		}
		if t.Kind != types.Int64 && (t.Kind != types.Date || guesses[i].Spelling() != 0) {
			t = types.STRING
		}
		f.keys = append(f.keys, types.Field{Name: key, Type: t})
	}
	return f
}

// Schema returns the columns of the table.
func (f *PartitionedSource) Schema() types.Schema { return append(f.Source.Schema(), f.keys...) }

// CompleteReading returns the detected read settings, including the partition keys.
func (f *PartitionedSource) CompleteReading(r connect.Reading) connect.Reading {
	r = f.Source.CompleteReading(r)
	r.Folders = f.keys.Names()
	return r
}

// scanOfFiles returns the scan without its partition columns. If no column would remain, it adds a
// placeholder column so that batches keep their usual size. In that case, the result named rows is
// true.
func (f *PartitionedSource) scanOfFiles(scan connect.Scan) (own connect.Scan, rows bool) {
	stored := len(f.schema)
	own = scan
	own.Where = slices.DeleteFunc(slices.Clone(scan.Where), func(c connect.Condition) bool { return c.Index >= stored })
	own.OneOf = slices.DeleteFunc(slices.Clone(scan.OneOf), func(c connect.OneOf) bool { return c.Index >= stored })
	own.Columns = slices.DeleteFunc(slices.Clone(scan.Columns), func(c connect.Column) bool {
		return c.Pseudo == "" && c.Index >= stored
	})
	if len(own.Columns) == 0 && len(scan.Columns) > 0 {
		own.Columns, rows = []connect.Column{{Index: -1, Pseudo: connect.PseudoFile}}, true
	}
	return own, rows
}

// NeedsCounts implements connect.CountingSource.
func (f *PartitionedSource) NeedsCounts(scan connect.Scan) bool {
	own, _ := f.scanOfFiles(scan)
	return f.Source.NeedsCounts(own)
}

// CountSplit implements connect.CountingSource.
func (f *PartitionedSource) CountSplit(ctx context.Context, split connect.Split, scan connect.Scan, keepBytes bool) {
	own, _ := f.scanOfFiles(scan)
	f.Source.CountSplit(ctx, split, own, keepBytes)
}

// Open returns a reader for a split. The reader is empty if the split's partition values rule out
// every row.
func (f *PartitionedSource) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	values, ok := f.values[split.File]
	if !ok {
		return nil, &connect.Error{
			File: split.File, Msg: "the file has changed since it was opened", Hint: "run the query again",
		}
	}
	own, rows := f.scanOfFiles(scan)
	if slices.ContainsFunc(scan.Where, func(c connect.Condition) bool { return f.excludes(c, values) }) {
		if scan.Counts != nil {
			// Only the other splits of this file need these counts, and all of those splits are
			// skipped too.
			scan.Counts.Withdraw(split.Ordinal)
		}
		return emptyReader{}, nil
	}
	r, err := f.Source.Open(ctx, split, own)
	if err != nil {
		return nil, err
	}
	return &partitionedReader{Reader: r, of: f, values: values, scan: scan, rows: rows}, nil
}

// excludes reports whether condition c is false for every row of a file with the given partition
// values.
func (f *PartitionedSource) excludes(c connect.Condition, values []*string) bool {
	at := c.Index - len(f.schema)
	if at < 0 {
		return false
	}
	v := values[at]
	if v == nil || c.Op == connect.IsNull || c.Op == connect.NotNull {
		return (v == nil) != (c.Op == connect.IsNull)
	}
	var order int
	switch want := c.Value.(type) {
	case string:
		if c.Op == connect.Contains {
			return !strings.Contains(*v, want)
		}
		order = strings.Compare(*v, want)
	case int64:
		n, ok := number(f.keys[at].Type, *v)
		if !ok {
			return false
		}
		order = cmp.Compare(n, want)
	default:
		return false
	}
	switch c.Op { //nolint:exhaustive // NULL is handled above
	case connect.Equal:
		return order != 0
	case connect.Less:
		return order >= 0
	case connect.LessEqual:
		return order > 0
	case connect.Greater:
		return order <= 0
	case connect.GreaterEqual:
		return order < 0
	}
	return false
}

// number parses v as an INT, or as a DATE in days since the epoch.
func number(t types.Type, v string) (int64, bool) {
	if t.Kind == types.Date {
		d, ok := text.ParseDate([]byte(v))
		return int64(d), ok
	}
	return text.ParseInt([]byte(v))
}

// An emptyReader reads a split that has been pruned.
type emptyReader struct{}

func (emptyReader) Next() (*connect.Batch, error) { return nil, io.EOF }
func (emptyReader) Stats() connect.Stats          { return connect.Stats{Pruned: 1} }
func (emptyReader) Close() error                  { return nil }

// A partitionedReader adds the partition columns to the batches of a reader.
type partitionedReader struct {
	connect.Reader
	of     *PartitionedSource
	values []*string
	scan   connect.Scan
	rows   bool // the reader's only column is a placeholder, used to count rows
}

// Next returns the next batch, with the columns of the table.
func (r *partitionedReader) Next() (*connect.Batch, error) {
	b, err := r.Reader.Next()
	if err != nil || len(r.scan.Columns) == 0 || b.Rows == 0 {
		return b, err
	}
	have := b.Columns
	all := make([]arrow.Array, len(r.scan.Columns))
	for i, c := range r.scan.Columns {
		at := c.Index - len(r.of.schema)
		if c.Pseudo != "" || at < 0 {
			all[i], have = have[0], have[1:]
			continue
		}
		if all[i], err = r.constant(at, i, b.Rows); err != nil {
			vec.ReleaseAll(all[:i])
			vec.ReleaseAll(have)
			return nil, err
		}
	}
	if r.rows {
		have[0].Release()
	}
	b.Columns = all
	return b, nil
}

func (r *partitionedReader) constant(at, ordinal, rows int) (arrow.Array, error) {
	t, v := r.of.keys[at].Type, r.values[at]
	switch {
	case v == nil:
		return array.MakeArrayOfNull(r.scan.Alloc, t.Arrow(), rows), nil
	case t.Kind == types.String:
		return column.ConstantColumn(r.scan.Alloc, ordinal, rows, *v), nil
	}
	n, ok := number(t, *v)
	if !ok {
		return nil, &connect.Error{
			Column: r.of.keys[at].Name, Msg: "partition directory value '" + *v + "' is not " + t.String(),
			Err: errors.ErrUnsupported,
		}
	}
	if t.Kind == types.Int64 {
		return column.IntColumn(r.scan.Alloc, ordinal, rows, func(int) int64 { return n }), nil
	}
	b := array.NewDate32Builder(r.scan.Alloc)
	defer b.Release()
	b.Reserve(rows)
	for range rows {
		b.UnsafeAppend(arrow.Date32(n))
	}
	return b.NewArray(), nil
}
