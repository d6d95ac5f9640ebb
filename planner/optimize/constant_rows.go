package optimize

import (
	"slices"
	"strconv"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// minMergedRows is the minimum number of consecutive constant rows that are merged.
const minMergedRows = 16

// mergeConstantRows replaces each run of SELECTs without FROM in a UNION ALL with one list of rows.
// Otherwise each input of the union would be a stage with its own task.
func (f *constantFolder) mergeConstantRows(n *logical.SetOp) logical.Node {
	if n.Kind != logical.UnionAll || len(n.Parts) < minMergedRows || len(n.Out) == 0 {
		return n
	}
	var columns logical.RowList
	for i, c := range n.Out {
		columns.Names, columns.Types = append(columns.Names, "col"+strconv.Itoa(i)), append(columns.Types, c.Type)
	}
	out := &logical.SetOp{Kind: n.Kind, Out: n.Out}
	for start := 0; start < len(n.Parts); {
		rows, end := columns, start
		for ; end < len(n.Parts); end++ {
			values := f.constantRow(n.Parts[end], n.Cols[end])
			if values == nil {
				break
			}
			rows.AddValues(values)
		}
		if end-start < minMergedRows {
			end = min(end+1, len(n.Parts))
			out.Parts, out.Cols = append(out.Parts, n.Parts[start:end]...), append(out.Cols, n.Cols[start:end]...)
		} else {
			out.Parts = append(out.Parts, rows.Unnest(&logical.Values{Rows: 1}, f.newID(), f.newColumns(n.Out)))
			out.Cols = append(out.Cols, out.Parts[len(out.Parts)-1].Columns())
		}
		start = end
	}
	if len(out.Parts) == len(n.Parts) {
		return n
	}
	return out
}

func (f *constantFolder) newID() int {
	if f.lastID == 0 {
		f.lastID = greatestColumnID(f.plan)
	}
	f.lastID++
	return f.lastID
}

func (f *constantFolder) newColumns(like []logical.Column) []logical.Column {
	cols := slices.Clone(like)
	for i := range cols {
		cols[i].ID = f.newID()
	}
	return cols
}

// constantRow returns the values of cols if n produces exactly one constant row, and nil otherwise.
func (f *constantFolder) constantRow(n logical.Node, cols []logical.Column) []any {
	constants := f.constantColumns(n)
	if constants == nil {
		return nil
	}
	values := make([]any, len(cols))
	for i, c := range cols {
		l, ok := constants[c.ID].(*expr.Literal)
		if !ok {
			return nil
		}
		values[i] = l.Value
	}
	return values
}

// constantColumns returns the constant value of each column by ID. It returns nil unless n is a
// chain of constant projections over a single row.
func (f *constantFolder) constantColumns(n logical.Node) map[int]expr.Expr {
	if v, ok := n.(*logical.Values); ok && v.Rows == 1 {
		return map[int]expr.Expr{}
	}
	p, ok := n.(*logical.Project)
	if !ok {
		return nil
	}
	below := f.constantColumns(p.Input)
	if below == nil {
		return nil
	}
	constants := make(map[int]expr.Expr, len(p.Items))
	for _, it := range p.Items {
		l, ok := f.foldExpr(replaceColumns(it.Expr, below)).(*expr.Literal)
		if !ok {
			return nil
		}
		constants[it.ID] = l
	}
	return constants
}
