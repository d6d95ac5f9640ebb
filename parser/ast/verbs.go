package ast

// SoftVerbs lists the verbs that consist of one unreserved keyword followed by an expression. The
// parser, the formatter and completion all use this list.
var SoftVerbs = []SoftVerb{
	{"PARSE", "splits text with a regular expression", grammar[Parse]},
	{"PIVOT", "turns values into columns", nil},
	{"UNPIVOT", "turns columns into rows", nil},
	{"SAMPLE", "takes a random sample of rows", nil},
	{"ASSERT", "fails the query unless a condition is true", grammar[Assert]},
	{"MATCH_RECOGNIZE", "finds sequences of rows that match a pattern", nil},
}

// A Source is the input of FROM, JOIN or CREATE SOURCE. Exactly one of Path, Stdin, Sub and Name is
// set. Stdin represents the word stdin, which may also refer to a LET of that name. Call is set if
// the source is a call to the table function Name. For a qualified name such as system.nodes, Name
// holds the full name and Schema holds the first part. Otherwise Schema is nil.
type Source struct {
	Span
	Path       *Text      `parser:"( ( @@"`
	Stdin      *Name      `parser:"| (?= 'stdin' (?! '.' ) ) @@ )"`
	Options    *Options   `parser:"@@?"`
	Sub        *Pipeline  `parser:"| '(' @@ ')'"`
	Schema     *Name      `parser:"| ( (?= ( Ident | Quoted ) '.' ) @@ '.' )?"`
	Name       *Name      `parser:"@@"`
	Call       *Arguments `parser:"@@?"`
	Ordinality bool       `parser:"@( (?= 'WITH' 'ORDINALITY' ) 'WITH' 'ORDINALITY' )? )"`
	Follow     bool       `parser:"( @FOLLOW"`
	FromEnd    bool       `parser:"@( FROM END )? )?"`
	Rejects    *Rejects   `parser:"@@?"`
	Event      *EventTime `parser:"@@?"`
	// REJECTS INTO written after EVENT TIME; the parser moves it to Rejects if that is unset
	Trailing *Rejects `parser:"@@?"`
	Alias    *Name    `parser:"( (?! AS String ) AS @@"`
	Columns  []*Name  `parser:"( '(' @@ ( ',' @@ )* ')' )? )?"`
	// Only is the word ONLY before a table name. It has no effect, because tables do not inherit.
	Only *Name
}

// Rejects is the clause REJECTS INTO sink.
type Rejects struct {
	Span
	Sink *Sink `parser:"(?= 'REJECTS' 'INTO' ) 'REJECTS' 'INTO' @@"`
}

// Text is a path or other string argument, written as a literal or a $parameter.
type Text struct {
	Span
	Value Expr // *StringLit or *Param
}

// Arguments is the argument list of a table function. Arguments are positional or named (name =
// value).
type Arguments struct {
	Span
	List []*Argument `parser:"'(' ( @@ ( ',' @@ )* )? ')'"`
}

// Argument is one argument of a table function.
type Argument struct {
	Span
	Name  *Name `parser:"( (?= ( Ident | Quoted | NULL ) ( '=' | '==' | ':=' | '=>' ) ) @@ ( '=' | '==' | ':=' | '=>' ) )?"`
	Value Expr  `parser:"@@"`
}

// EventTime is EVENT TIME c [WATERMARK d] [IDLE d [ADVANCE]] [AHEAD d] [LATE INTO sink], written
// after a source or as a verb. The clauses may appear in any order.
type EventTime struct {
	Span
	Column                 *Name
	Watermark, Idle, Ahead Expr
	Advance                bool
	Late                   *Sink
}

// Options is the list (name = value, …) after a source, a sink or EXPLAIN.
type Options struct {
	Span
	List []*Option `parser:"'(' @@ ( ',' @@ )* ')'"`
}

// An Option is one name = value pair. Names is set for partition_by = (name, …), Columns for
// columns = (name TYPE, …), and Value for all other options.
type Option struct {
	Span
	Name    *Name        `parser:"@@ '='"`
	Names   []*Name      `parser:"( (?= '(' ( Ident | Quoted ) ( ',' | ')' ) ) '(' @@ ( ',' @@ )* ')'"`
	Columns []*ColumnDef `parser:"| (?= '(' ( Ident | Quoted ) ) '(' @@ ( ',' @@ )* ')'"`
	Value   Expr         `parser:"| @@ )"`
}

// ColumnDef names a column and its type.
type ColumnDef struct {
	Span
	Name *Name     `parser:"@@"`
	Type *TypeName `parser:"@@"`
}

// A Sink is the target of INTO or TEE INTO: a path or a broker URL.
type Sink struct {
	Span
	Path    *Text    `parser:"@@"`
	Options *Options `parser:"@@?"`
}

// Filter is FILTER e.
type Filter struct {
	Span
	Cond Expr `parser:"( FILTER | WHERE | 'HAVING' | 'QUALIFY' ) @@"`
}

// Transform is TRANSFORM items, which outputs only the listed columns.
type Transform struct {
	Span
	Distinct bool    `parser:"( TRANSFORM | SELECT ) @DISTINCT?"`
	Items    []*Item `parser:"@@ ( ',' @@ )*"`
}

// Exec is TRANSFORM USING EXEC 'program' ARGS (…) (options).
type Exec struct {
	Span
	Program *Text    `parser:"( TRANSFORM | SELECT ) USING 'EXEC' @@"`
	Args    []Expr   `parser:"( 'ARGS' '(' ( @@ ( ',' @@ )* )? ')' )?"`
	Options *Options `parser:"@@?"`
}

// Extend is EXTEND items, which adds columns to the input.
type Extend struct {
	Span
	Items []*Item `parser:"EXTEND @@ ( ',' @@ )*"`
}

// An Item is an element of a select list: a star, or an expression with an optional alias.
type Item struct {
	Span
	Star  *Star `parser:"( @@"`
	Expr  Expr  `parser:"| @@"`
	Alias *Name `parser:"( AS @@ )? )"`
}

// Star is * or t.*, with optional EXCEPT, REPLACE and RENAME lists. As an expression, it appears in
// argument lists and in ORDER BY.
type Star struct {
	Span
	Table     *Name
	Except    []*Name
	Qualified []*Column // the elements of the EXCEPT list that have a table name
	Replace   []*Replace
	Rename    []*Renaming
}

// Replace is one element, e AS a, of a REPLACE list.
type Replace struct {
	Span
	Expr Expr
	Name *Name
}

// Set is SET a = e, ….
type Set struct {
	Span
	List []*Assign `parser:"SET @@ ( ',' @@ )*"`
}

// Assign is one assignment, a = e, in a SET verb.
type Assign struct {
	Span
	Name *Name `parser:"@@ '='"`
	Expr Expr  `parser:"@@"`
}

// Drop is DROP a, b.
type Drop struct {
	Span
	Names []*Column `parser:"DROP @@ ( ',' @@ )*"`
}

// Column is a column name, optionally qualified with a table name.
type Column struct {
	Span
	Table *Name `parser:"( (?= ( Ident | Quoted ) '.' ) @@ '.' )?"`
	Name  *Name `parser:"@@"`
}

// Rename is RENAME a AS b, ….
type Rename struct {
	Span
	List []*Renaming `parser:"RENAME @@ ( ',' @@ )*"`
}

// Renaming is one element, a AS b, of a RENAME verb.
type Renaming struct {
	Span
	From *Column `parser:"@@ AS"`
	To   *Name   `parser:"@@"`
}

// Aggregate is AGGREGATE items [BY keys] [EMIT …]. If GROUP BY is written without AGGREGATE, its
// keys are stored in the Alone field.
type Aggregate struct {
	Span
	Items []*Item `parser:"( AGGREGATE ( @@ ( ',' @@ )* )?"`
	Keys  []*Item `parser:"( GROUP? BY @@ ( ',' @@ )* )?"`
	Alone []*Item `parser:"| GROUP BY @@ ( ',' @@ )* )"`
	Emit  *Emit   `parser:"( (?! EMIT 'CHANGES' ) @@ )?"`
}

// Emit is EMIT ON CLOSE, EMIT ON CHANGE or EMIT EVERY d.
type Emit struct {
	Span
	On    string `parser:"EMIT ( ON @( 'CLOSE' | 'CHANGE' )"`
	Every Expr   `parser:"| 'EVERY' @@ )"`
}

// Parts implements SimpleVerb.
func (e *Emit) Parts() []any {
	if e.Every != nil {
		return []any{"EMIT EVERY ", e.Every}
	}
	return []any{"EMIT ON " + e.On}
}

// EmitChanges is EMIT CHANGES, which turns the changes of a result into rows.
type EmitChanges struct {
	Span
	Changes bool `parser:"EMIT @'CHANGES'"`
}

// Parts implements SimpleVerb.
func (*EmitChanges) Parts() []any { return []any{"EMIT CHANGES"} }

// Join is [LEFT | …] [ASOF] JOIN source ON e | USING (k, …) [WITHIN d]. Kind is empty for a plain
// JOIN. The Late field holds a join kind written after ASOF; the parser moves it to Kind. A Natural
// join matches on the columns that have the same name on both sides. The source of a Lateral join
// can refer to the columns of the left side.
type Join struct {
	Span
	Natural bool
	Kind    string  `parser:"@( INNER | LEFT | RIGHT | FULL | SEMI | ANTI | CROSS )? 'OUTER'?"`
	Asof    bool    `parser:"@'ASOF'?"`
	Late    string  `parser:"@( INNER | LEFT | SEMI | ANTI )? JOIN"`
	Lateral bool    `parser:"@'LATERAL'?"`
	Source  *Source `parser:"@@"`
	On      Expr    `parser:"( ON @@"`
	Using   []*Name `parser:"| USING '(' @@ ( ',' @@ )* ')' )?"`
	Within  Expr    `parser:"( WITHIN @@ )?"`
}

// Distinct is DISTINCT [ON (keys)].
type Distinct struct {
	Span
	On []Expr `parser:"DISTINCT ( ON '(' @@ ( ',' @@ )* ')' )?"`
}

// Sort is SORT keys.
type Sort struct {
	Span
	Keys []*SortKey `parser:"( SORT | ORDER BY ) @@ ( ',' @@ )*"`
}

// SortKey is e [ASC | DESC] [NULLS FIRST | LAST].
type SortKey struct {
	Span
	Expr  Expr   `parser:"@@"`
	Dir   string `parser:"@( 'ASC' | 'DESC' )?"`
	Nulls string `parser:"( 'NULLS' @( 'FIRST' | 'LAST' ) )?"`
}

// Limit is LIMIT n [OFFSET m] [BY keys]. Count is nil for an SQL OFFSET without LIMIT.
type Limit struct {
	Span
	Count  Expr   `parser:"LIMIT @@"`
	Offset Expr   `parser:"( OFFSET @@ )?"`
	Keys   []Expr `parser:"( BY @@ ( ',' @@ )* )?"`

	WithTies bool // written as FETCH FIRST n ROWS WITH TIES
}

// Parse is PARSE e WITH 'regular expression'.
type Parse struct {
	Span
	Expr    Expr  `parser:"'PARSE' @@"`
	Pattern *Text `parser:"'WITH' @@"`
}

// Parts implements SimpleVerb.
func (v *Parse) Parts() []any { return []any{"PARSE ", v.Expr, " WITH ", v.Pattern.Value} }

// Assert is ASSERT e [, 'message'], which fails the query if e is not true for some row.
type Assert struct {
	Span
	Cond    Expr  `parser:"'ASSERT' @@"`
	Message *Text `parser:"( ',' @@ )?"`
}

// Parts implements SimpleVerb.
func (v *Assert) Parts() []any {
	if v.Message == nil {
		return []any{"ASSERT ", v.Cond}
	}
	return []any{"ASSERT ", v.Cond, ", ", v.Message.Value}
}

// Pivot is PIVOT aggregates FOR c [IN (v AS name, …)]. The grammar tags cover only the part after
// the keyword.
type Pivot struct {
	Span
	Items  []*Item `parser:"@@ ( ',' @@ )*"`
	Key    *Name   `parser:"'FOR' @@"`
	Values []*Item `parser:"( IN '(' @@ ( ',' @@ )* ')' )?"`
}

// Unpivot is UNPIVOT v FOR k IN (a, b, …). The grammar tags cover only the part after the keyword.
type Unpivot struct {
	Span
	Value *Name   `parser:"@@"`
	Key   *Name   `parser:"'FOR' @@"`
	Items []*Item `parser:"IN '(' @@ ( ',' @@ )* ')'"`
}

// Sample is SAMPLE n [PERCENT] [SEED s]. The grammar tags cover only the part after the keyword.
type Sample struct {
	Span
	Count   Expr `parser:"@@"`
	Percent bool `parser:"( @'PERCENT' | 'ROWS' )?"`
	Seed    Expr `parser:"( 'SEED' @@ )?"`
}

// SetOp is UNION, INTERSECT or EXCEPT with one or more pipelines. Columns are matched by position
// unless ByName is set.
type SetOp struct {
	Span
	Op     string
	Mode   string // ALL, DISTINCT or ""
	ByName bool
	Inputs []*Pipeline
}

// Unnest is UNNEST e AS x. Table is the optional SQL table alias that qualifies the column, such as
// t in UNNEST(l) AS t(x).
type Unnest struct {
	Span
	Expr  Expr  `parser:"UNNEST @@"`
	Alias *Name `parser:"( AS @@ )?"`
	Table *Name

	// Ordinality is SQL's WITH ORDINALITY, which adds a column with each element's position.
	Ordinality bool
	// OrdinalityAlias names the position column, such as n in AS t(x, n). It may be nil.
	OrdinalityAlias *Name
}

// Tee is TEE INTO sink.
type Tee struct {
	Span
	Sink *Sink `parser:"TEE INTO @@"`
}

// As represents the verb "AS t".
type As struct {
	Span
	Name *Name `parser:"AS @@"`
}

// Into is INTO sink, which ends a pipeline.
type Into struct {
	Span
	Sink *Sink `parser:"INTO @@"`
	// Table is set if the statement was written as CREATE TABLE. Sink is then the table's file.
	Table *CreateTable
}

func (*Filter) verb()    {}
func (*Transform) verb() {}
func (*Exec) verb()      {}
func (*Extend) verb()    {}
func (*Set) verb()       {}
func (*Drop) verb()      {}
func (*Rename) verb()    {}
func (*Aggregate) verb() {}
func (*Join) verb()      {}
func (*Distinct) verb()  {}
func (*Sort) verb()      {}
func (*Limit) verb()     {}
func (*Parse) verb()     {}
func (*Pivot) verb()     {}
func (*Unpivot) verb()   {}
func (*Sample) verb()    {}
func (*SetOp) verb()     {}
func (*Unnest) verb()    {}
func (*Tee) verb()       {}
func (*Assert) verb()    {}
func (*As) verb()        {}
func (*Into) verb()      {}
func (*EventTime) verb() {}

func (*Emit) verb()        {}
func (*EmitChanges) verb() {}
