package ast

// An Expr is an expression node.
type Expr interface {
	Node
	expr()
}

// A Ref is an unqualified name. It refers to a column or, if a dot follows, possibly to a table.
type Ref struct {
	Span
	Name Name
}

// Field is x.name: a column of a table, or a field of a STRUCT.
type Field struct {
	Span
	X    Expr
	Name Name
}

// Index is x[i].
type Index struct {
	Span
	X, I Expr
}

// NumberLit is a numeric literal such as 1, 1.5, 1.5e0, 0xff or 1_000, in its original spelling.
type NumberLit struct {
	Span
	Text string
}

// UnitLit is a number with a unit: a duration (10s) or a size (64MB).
type UnitLit struct {
	Span
	Text string
}

// StringLit is a string literal. Value has its quotes and escapes removed.
type StringLit struct {
	Span
	Value string
}

// BoolLit is TRUE or FALSE.
type BoolLit struct {
	Span
	Value bool
}

// NullLit is NULL.
type NullLit struct{ Span }

// TypedLit is DATE '…', TIMESTAMP '…' or DATETIME '…'. Type is uppercase.
type TypedLit struct {
	Span
	Type  string
	Value string
}

// IntervalLit is INTERVAL '10' SECOND or INTERVAL '10 seconds'. Unit is empty in the second form.
type IntervalLit struct {
	Span
	Value string
	Unit  string
}

// Param is $name.
type Param struct {
	Span
	Name string
}

// Paren is a parenthesized expression. The node is kept so that the formatter can preserve the
// parentheses.
type Paren struct {
	Span
	X Expr
}

// Unparen returns e without any enclosing parentheses.
func Unparen(e Expr) Expr {
	for {
		p, ok := e.(*Paren)
		if !ok {
			return e
		}
		e = p.X
	}
}

// Unary is -x, +x, NOT x, or *COLUMNS(…) in an argument list. Op is uppercase.
type Unary struct {
	Span
	Op string
	X  Expr
}

// Binary is x op y. Op is an arithmetic or comparison operator, ||, AND, OR, [NOT] LIKE, [NOT]
// ILIKE, [NOT] SIMILAR TO, [NOT] GLOB, ~, !~, OVERLAPS, IS [NOT] DISTINCT FROM, or [NOT] IN before
// a list value. Keywords are uppercase.
type Binary struct {
	Span
	Op     string
	OpAt   Span
	X, Y   Expr
	Escape Expr // ESCAPE operand of LIKE, ILIKE or SIMILAR TO, or nil
}

// Is represents x IS [NOT] NULL | TRUE | FALSE | UNKNOWN. The What field is uppercase.
type Is struct {
	Span
	X    Expr
	What string
	Not  bool
}

// Between is x [NOT] BETWEEN lo AND hi.
type Between struct {
	Span
	X, Lo, Hi Expr
	Not       bool
}

// In is x [NOT] IN (list) or x [NOT] IN (pipeline).
type In struct {
	Span
	X    Expr
	List []Expr
	Sub  *Pipeline
	Not  bool
}

// Exists is EXISTS (pipeline).
type Exists struct {
	Span
	Sub *Pipeline
}

// A Subquery is a pipeline used as a value. It evaluates to the value in its single row or, if
// Array is set, to a list of the values in all rows.
type Subquery struct {
	Span
	Sub   *Pipeline
	Array bool
}

// A Call is a call of a scalar, aggregate or window function, including its clauses.
type Call struct {
	Span
	Schema   *Name // qualifier, as in pg_catalog.now(), or nil
	Name     Name
	Method   bool // written as x.f(…), where x is Args[0]; for a plain name x, Schema is set instead
	Star     bool // set for count(*)
	Distinct bool
	Args     []Expr
	OrderBy  []*SortKey
	NoNulls  bool // set for IGNORE NULLS
	Brackets Span // extent of the parenthesized argument list
	Filter   Expr
	Over     *Over

	// These fields are set only inside MATCH_RECOGNIZE.
	Semantics string // RUNNING, FINAL or ""
	StarOf    *Name  // pattern variable of count(v.*)
}

// Lambda is x -> body or (x, i) -> body, used as an argument of a list function.
type Lambda struct {
	Span
	Params []Name
	Body   Expr
}

// NamedArgument is name := value or name => value in an argument list.
type NamedArgument struct {
	Span
	Name  Name
	Value Expr
}

// Comprehension is [value FOR x IN list IF condition]. Both lambdas have the same parameters. The
// If field is nil if there is no condition.
type Comprehension struct {
	Span
	List      Expr
	Value, If *Lambda
}

// Over is OVER (PARTITION BY … ORDER BY … frame). Base, if set, names a window from the WINDOW
// clause; the other fields extend that window.
type Over struct {
	Span
	Base      *Name
	Partition []Expr
	OrderBy   []*SortKey
	Frame     *Frame
}

// Frame is a window frame, such as ROWS BETWEEN start AND end. End is nil if BETWEEN is omitted.
type Frame struct {
	Span
	Unit       string // ROWS, RANGE or GROUPS
	Start, End *Bound
	Exclude    string // CURRENT ROW, GROUP, TIES or ""
}

// A Bound is one end of a window frame. Kind is "UNBOUNDED PRECEDING", "PRECEDING", "CURRENT ROW",
// "FOLLOWING" or "UNBOUNDED FOLLOWING". Offset is set for "PRECEDING" and "FOLLOWING".
type Bound struct {
	Span
	Kind   string
	Offset Expr
}

// Cast is CAST(x AS T), TRY_CAST(x AS T) or x::T. Short is set for the last form.
type Cast struct {
	Span
	X     Expr
	Type  *TypeName
	Try   bool
	Short bool
}

// Extract is extract(part FROM x); Part is lowercase.
type Extract struct {
	Span
	Part string
	X    Expr
}

// AtTimeZone is x AT TIME ZONE z.
type AtTimeZone struct {
	Span
	X, Zone Expr
}

// Case is CASE [x] WHEN … THEN … ELSE … END.
type Case struct {
	Span
	Operand Expr
	Whens   []CaseWhen
	Else    Expr
}

// CaseWhen is one WHEN … THEN … branch of a Case.
type CaseWhen struct{ If, Then Expr }

// Row is a row constructor (a, b), whose values are compared as a unit.
type Row struct {
	Span
	Items []Expr
}

// Quantified is x op ANY (…) or x op ALL (…), over a query or over the elements of a list.
type Quantified struct {
	Span
	Op   string
	All  bool
	X    Expr
	Sub  *Pipeline
	List Expr
}

// ListLit is [a, b].
type ListLit struct {
	Span
	Items []Expr
}

// StructLit is {a: 1, b: 2}.
type StructLit struct {
	Span
	Names  []Name
	Values []Expr
}

// A TypeName is an unresolved type. Text is normalized to single spaces and uppercase keywords.
type TypeName struct {
	Span
	Text string
}

func (*Ref) expr()         {}
func (*Field) expr()       {}
func (*Index) expr()       {}
func (*NumberLit) expr()   {}
func (*UnitLit) expr()     {}
func (*StringLit) expr()   {}
func (*BoolLit) expr()     {}
func (*NullLit) expr()     {}
func (*TypedLit) expr()    {}
func (*IntervalLit) expr() {}
func (*Param) expr()       {}
func (*Paren) expr()       {}
func (*Unary) expr()       {}
func (*Binary) expr()      {}
func (*Is) expr()          {}
func (*Between) expr()     {}
func (*In) expr()          {}
func (*Exists) expr()      {}
func (*Subquery) expr()    {}
func (*Call) expr()        {}
func (*Lambda) expr()      {}
func (*Cast) expr()        {}
func (*Extract) expr()     {}
func (*AtTimeZone) expr()  {}
func (*Case) expr()        {}
func (*Row) expr()         {}
func (*Quantified) expr()  {}
func (*ListLit) expr()     {}
func (*StructLit) expr()   {}

func (*NamedArgument) expr() {}
func (*Comprehension) expr() {}
func (*Star) expr()          {}
