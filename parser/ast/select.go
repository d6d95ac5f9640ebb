package ast

import "github.com/alecthomas/participle/v2/lexer"

// Select is an SQL SELECT block with its clauses. Its FROM clause is represented by the source and
// joins that precede it in the pipeline.
type Select struct {
	Span
	Distinct bool
	On       []Expr // keys of DISTINCT ON (…)
	Items    []*Item
	Where    Expr
	GroupBy  *GroupBy
	Having   Expr
	Windows  []*NamedWindow
	Qualify  Expr
	OrderBy  []*SortKey
}

// GroupBy is GROUP BY keys, or GROUP BY ALL.
type GroupBy struct {
	Span
	All  bool
	Keys []*GroupingKey
}

// A GroupingKey is a single grouping key or a collection of grouping sets. For a single key, Kind
// is "" and Expr is set. Otherwise Parts is set, and Kind is ROLLUP, CUBE, GROUPING SETS, or SET
// for a parenthesized list of keys. GroupingKey implements Expr so that grouping sets can also
// appear in AGGREGATE … BY.
type GroupingKey struct {
	Span
	Kind  string
	Expr  Expr
	Parts []*GroupingKey
}

// NamedWindow is w AS (…) in a WINDOW clause.
type NamedWindow struct {
	Span
	Name *Name
	Over *Over
}

// CommonTable is a common table expression: name (columns) AS (query) in a WITH clause.
type CommonTable struct {
	Span
	Name      *Name
	Columns   []*Name
	Recursive bool
	Value     *Pipeline
}

// Values is VALUES (a, b), (c, d), where each parenthesized list is a row.
type Values struct {
	Span
	Rows   [][]Expr
	Packed []PackedRows // additional rows; set only if parser.Options.PackRows is enabled
}

// PackedRows is a run of VALUES rows stored as text. Use parser.ValueRows to read it.
type PackedRows struct {
	After int // index of the preceding row in Values.Rows
	Pos   lexer.Position
	Text  string
}

func (*Select) verb()      {}
func (*Values) verb()      {}
func (*GroupingKey) expr() {}
