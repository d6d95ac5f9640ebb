package ast

import "github.com/alecthomas/participle/v2/lexer"

// Select is a block of SQL: SELECT with its clauses, over the sources and joins before it in the pipeline, which are its FROM.
type Select struct {
	Span
	Distinct bool
	On       []Expr // of DISTINCT ON (…)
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

// GroupingKey is a key, or sets of keys. Kind is "" for a key, which is Expr, or ROLLUP, CUBE, GROUPING SETS or, for keys in parentheses that
// count as one, SET: these have Parts. The sets are also keys of AGGREGATE … BY, as expressions.
type GroupingKey struct {
	Span
	Kind  string
	Expr  Expr
	Parts []*GroupingKey
}

// NamedWindow is w AS (…) of the clause WINDOW.
type NamedWindow struct {
	Span
	Name *Name
	Over *Over
}

// CommonTable is name (columns) AS (query) of the clause WITH.
type CommonTable struct {
	Span
	Name      *Name
	Columns   []*Name
	Recursive bool
	Value     *Pipeline
}

// Values is VALUES (a, b), (c, d): a row for each parenthesis.
type Values struct {
	Span
	Rows   [][]Expr
	Packed []PackedRows // further rows, only with parser.Options.PackRows
}

// PackedRows is a run of VALUES rows that is kept as text; parser.ValueRows reads it.
type PackedRows struct {
	After int // the index in Values.Rows of the preceding row
	Pos   lexer.Position
	Text  string
}

// Insert is INSERT INTO t (columns), the end of a pipeline whose rows it appends to a table: one by name, or the file at Path.
type Insert struct {
	Span
	Table   *Name
	Path    *Text
	Columns []*Name // those that the pipeline gives, in its order; none: all
}

func (*Insert) verb()      {}
func (*Select) verb()      {}
func (*Values) verb()      {}
func (*GroupingKey) expr() {}
