package places

import (
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// oldRows reads the files that an upsert replaces, converted to the columns and types that the
// upsert writes. A nil *oldRows has no rows. A compressed file can be read only once, unless the
// close method is called before it is read again.
type oldRows struct {
	place    ExternalPlace
	pattern  string
	scan     connect.Options // options of the plan's scan, including KnownColumns
	from, to types.Schema
	timeZone string

	source connect.Source             // nil until the next read
	splits map[string][]connect.Split // keyed by file
}

func newOldRows(p ExternalPlace, scan connect.Options, u upsert) *oldRows {
	return &oldRows{
		place: p, pattern: u.pattern(), scan: scan, from: scan.KnownColumns, to: u.schema, timeZone: u.options.TimeZone,
	}
}

func (r *oldRows) open() (err error) {
	if r.source != nil {
		return nil
	}
	if _, r.source, err = Open(r.place.ctx, r.place, r.pattern, r.scan); err != nil {
		return err
	}
	splits, err := r.source.Splits(0)
	r.splits = map[string][]connect.Split{}
	for _, s := range splits {
		r.splits[s.File] = append(r.splits[s.File], s)
	}
	return err
}

func (r *oldRows) close() error {
	if r == nil || r.source == nil {
		return nil
	}
	source := r.source
	r.source = nil
	return source.Close()
}

// read passes the rows of a file to the visit callback. The columns argument holds positions in the
// output schema.
func (r *oldRows) read(file string, columns []int, visit func(cols []arrow.Array, rows int) error) error {
	if r == nil {
		return nil
	}
	if err := r.open(); err != nil {
		return err
	}
	scan := connect.Scan{Alloc: memory.DefaultAllocator}
	casts := make([]*expr.Evaluator, len(columns))
	for i, column := range columns {
		field := r.to[column]
		value := expr.Expr(expr.Null(field.Type))
		var err error
		if at, ok, _ := r.from.Index(field.Name); ok {
			stored := &expr.Column{ID: len(scan.Columns), Name: field.Name, T: r.from[at].Type}
			if value, err = expr.NewCast(stored, field.Type, false); err != nil {
				return err
			}
			scan.Columns = append(scan.Columns, connect.Column{Index: at})
		}
		if r.timeZone != "" {
			value = expr.InZone(value, r.timeZone)
		}
		if casts[i], err = expr.NewEvaluator(value, scan.Alloc, nil); err != nil {
			return err
		}
		defer casts[i].Close()
	}
	convert := func(b *connect.Batch) error {
		for i, col := range b.Columns { // planning decides whether a column is DATETIME or TIMESTAMP
			b.Columns[i] = vec.WithZone(col, r.from[scan.Columns[i].Index].Type, "UTC")
			col.Release()
		}
		var cols []arrow.Array
		defer func() { vec.ReleaseAll(cols) }()
		for i, cast := range casts {
			col, err := cast.Eval(expr.Input{Cols: b.Columns, Rows: b.Rows}, nil)
			if err != nil {
				return err
			}
			if cols = append(cols, col); r.timeZone != "" {
				cols[i] = vec.WithZone(col, r.to[columns[i]].Type, r.timeZone)
				col.Release()
			}
		}
		return visit(cols, b.Rows)
	}
	return connect.ReadBatches(r.place.ctx, r.source, r.splits[file], scan, convert)
}
