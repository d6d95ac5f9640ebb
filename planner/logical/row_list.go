package logical

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// A RowList builds a relation from rows that are written literally in a query. Consecutive constant
// rows are stored as one list constant.
type RowList struct {
	Names []string // must be unique
	Types []types.Type

	lists     []expr.Expr // completed runs of rows
	constants []any       // current run, if its rows are constant
	structs   []expr.Expr // current run, if its rows are not constant
}

// AddValues appends a constant row.
func (l *RowList) AddValues(row []any) {
	if len(l.structs) > 0 {
		l.endRun()
	}
	l.constants = append(l.constants, row)
}

// AddExprs appends a row of expressions, which must have the list's types.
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

// Unnest returns a node that outputs the list's rows as the given columns, once for each input row.
// The list must not be empty, and elementID must be an unused column ID.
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
