package logical

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// RowList builds a table from rows that are written out in a query. Consecutive constant rows become
// one list constant.
type RowList struct {
	Names []string // distinct
	Types []types.Type

	lists     []expr.Expr // the finished runs of rows
	constants []any       // the current run, if it is constant
	structs   []expr.Expr // the current run otherwise
}

// AddValues appends a constant row.
func (l *RowList) AddValues(row []any) {
	if len(l.structs) > 0 {
		l.endRun()
	}
	l.constants = append(l.constants, row)
}

// AddExprs appends a row of expressions, which have the list's types.
func (l *RowList) AddExprs(row []expr.Expr) {
	if len(l.constants) > 0 {
		l.endRun()
	}
	l.structs = append(l.structs, expr.MustBuild(expr.NewStruct(l.Names, row)))
}

func (l *RowList) endRun() {
	if len(l.structs) > 0 {
		l.lists = append(l.lists, expr.MustCall("list_value", l.structs...))
	} else {
		nulls := make([]expr.Expr, len(l.Types))
		for i, t := range l.Types {
			nulls[i] = expr.Null(t)
		}
		list := expr.MustCall("list_value", expr.MustBuild(expr.NewStruct(l.Names, nulls)))
		l.lists = append(l.lists, &expr.Literal{Value: l.constants, T: list.Type()})
	}
	l.constants, l.structs = nil, nil
}

// Unnest returns a node that yields the list's rows, of which there is at least one, as cols for each
// row of input. elementID is an unused column ID.
func (l *RowList) Unnest(input Node, elementID int, cols []Column) Node {
	l.endRun()
	list := l.lists[0]
	if len(l.lists) > 1 {
		list = expr.MustCall("flatten", expr.MustCall("list_value", l.lists...))
	}
	element := Column{ID: elementID, Name: "row", Type: *list.Type().Elem}
	items := make([]Item, len(cols))
	for i, c := range cols {
		items[i] = Item{Column: c, Expr: expr.MustCall("struct_extract", element.Ref(), expr.Constant(l.Names[i]))}
	}
	return &Project{Input: &Unnest{Input: input, List: list, Element: element}, Items: items}
}
