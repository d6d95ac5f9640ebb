package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// maxRowsAsExprs is the number of VALUES rows above which constant rows are stored as plain values.
// An expression takes about ten times as much memory in the plan, and a hundred times as much at
// run time.
const maxRowsAsExprs = 16

// bindValues binds VALUES as a list of structs that is unnested. It makes one pass for the column
// types and another for the values, so that the expressions of packed rows are never all in memory.
func (a *Analyzer) bindValues(t *boundTable, v *ast.Values) {
	b := &exprBinder{a: a, table: t, scope: t.scope, where: "VALUES"}
	// Reserve memory up front, so that an oversized list fails before any of it is bound.
	prepaid := packedValueBytes(v)
	a.reserve(prepaid)
	unpacked, common, count, ok := b.bindValueTypes(v)
	if !ok {
		t.scope = &scope{poison: true}
		return
	}
	names := make([]string, len(common))
	for i := range names {
		names[i] = "col" + strconv.Itoa(i)
	}
	rows := logical.RowList{Names: names, Types: common}
	for written, packed := range parser.ValueRows(v) {
		mark := a.used
		var row []expr.Expr
		if packed {
			row, _ = b.bindAll(written) // the first pass found no errors
		} else {
			row, unpacked = unpacked[0], unpacked[1:]
		}
		for i := range row {
			if target, ok := a.inserted.targetType(v, i); ok && target.Equal(common[i]) {
				row[i] = a.assignedValue(&changedTable{}, a.inserted.columns[i], row[i], written[i])
			} else {
				row[i] = mustCast(row[i], common[i])
			}
		}
		if slices.Contains(row, nil) {
			t.scope = &scope{poison: true}
			return
		}
		if count > maxRowsAsExprs {
			if values := a.constantValues(row); values != nil {
				a.releaseTo(mark)
				bytes := logical.ValueBytes(values)
				a.reserve(max(0, bytes-prepaid))
				prepaid = max(0, prepaid-bytes)
				rows.AddValues(values)
				continue
			}
		}
		a.reserveExprNodes(len(row) + 1)
		rows.AddExprs(row)
	}
	a.reserve(-prepaid)
	t.scope = &scope{}
	cols := make([]logical.Column, len(names))
	element := a.newID()
	for i, name := range names {
		cols[i] = a.newColumn(name, common[i])
		t.scope.entries = append(t.scope.entries, scopeEntry{name: name, col: cols[i]})
	}
	t.node = rows.Unnest(t.node, element, cols)
}

// packedValueBytes estimates the memory needed for the values of the packed rows, based on their
// text.
func packedValueBytes(v *ast.Values) (bytes int64) {
	columns := len(v.Rows[0])
	for _, run := range v.Packed {
		rows := min(strings.Count(run.Text, "("), (strings.Count(run.Text, ",")+1)/columns)
		bytes += int64(rows*(columns+1)) * logical.ValueBytes(nil)
	}
	return bytes
}

// bindValueTypes checks all rows. It returns the bound rows that are not packed, the common type of
// each column, and the number of rows.
func (b *exprBinder) bindValueTypes(v *ast.Values) (unpacked [][]expr.Expr, common []types.Type, count int, ok bool) {
	ok = true
	var mismatch func() // reports the first type mismatch in the leftmost invalid column
	mismatchColumn := len(v.Rows[0])
	usesTarget := make([]bool, len(v.Rows[0])) // the column has the type of the column that it is inserted into
	for written, packed := range parser.ValueRows(v) {
		if count++; len(written) != len(v.Rows[0]) {
			b.a.errorf(written[0], "", "all VALUES rows must have the same length, but found %d and %d values",
				len(v.Rows[0]), len(written))
			return nil, nil, 0, false
		}
		mark := b.a.used
		row, valid := b.bindAll(written)
		if ok = ok && valid; !ok {
			continue
		}
		if packed {
			b.a.releaseTo(mark)
		} else {
			unpacked = append(unpacked, row)
		}
		for i, x := range row[:mismatchColumn] {
			if count == 1 {
				common = append(common, x.Type())
			}
			c, fits := types.CommonType(common[i], x.Type())
			isMixed := !common[i].Equal(x.Type()) && common[i].Kind != types.Null && x.Type().Kind != types.Null
			if target, ok := b.a.inserted.targetType(v, i); ok && (usesTarget[i] ||
				isMixed && (!fits || c.IsFloat() || !target.IsNumeric())) {
				c, fits, usesTarget[i] = target, true, true
			}
			if !fits {
				mismatchColumn, mismatch = i, func() {
					b.a.errorf(written[i], "cast one side to the type of the other",
						"column %d of VALUES has type %s, but this value is %s", i+1, common[i], x.Type())
				}
				break
			}
			common[i] = c
		}
	}
	if ok && mismatch != nil {
		mismatch()
	}
	return unpacked, common, count, ok && mismatch == nil
}

// constantValues evaluates a row. It returns nil if a value is not constant, cannot be computed, or
// depends on the session's time zone, which is applied to the plan after binding.
func (a *Analyzer) constantValues(row []expr.Expr) []any {
	values := make([]any, len(row))
	for i, x := range row {
		l, ok := x.(*expr.Literal)
		if (!ok || l.Wall) && a.Zoned != nil && a.Zoned() && dependsOnZone(x) {
			return nil
		}
		if !ok {
			folded, err := expr.Fold(a.ctx, x)
			if l, ok = folded.(*expr.Literal); err != nil || !ok {
				return nil
			}
		}
		values[i] = l.Value
	}
	return values
}

// dependsOnZone reports whether x depends on the session's time zone.
func dependsOnZone(x expr.Expr) bool { return expr.InZone(x, "Etc/GMT+1") != x }
