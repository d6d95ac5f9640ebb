package ast

// PivotTable is DuckDB's statement PIVOT source ON keys USING aggregates GROUP BY columns. It also
// represents the forms of SQL's PIVOT clause that Pivot cannot express. Each list may be empty.
type PivotTable struct {
	Span
	On      []*PivotKey
	Using   []*Item
	GroupBy []*Name
}

// A PivotKey is an expression, or a row of expressions, whose values become columns. At most one of
// Values and Query is set. They hold the contents of IN (…).
type PivotKey struct {
	Span
	Expr   Expr
	Values []*Item
	Query  *Pipeline
}

// UnpivotTable is DuckDB's statement UNPIVOT source ON items INTO NAME key VALUE values. It also
// represents the forms of SQL's UNPIVOT clause that Unpivot cannot express. With several Values,
// each item is a row. Key is nil and Values is empty if INTO is omitted.
type UnpivotTable struct {
	Span
	Items        []*Item
	Key          *Name
	Values       []*Name
	IncludeNulls bool
}

func (*PivotTable) verb()   {}
func (*UnpivotTable) verb() {}
