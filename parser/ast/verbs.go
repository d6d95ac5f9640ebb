package ast

// SoftVerbs lists the verbs that start with one word that is not reserved, followed by an expression.
// The parser, the formatter and completion all read this list.
var SoftVerbs = []SoftVerb{
	{"PARSE", "takes text apart by a regular expression", grammar[Parse]},
	{"PIVOT", "a column for each value", nil},
	{"UNPIVOT", "a row for each column", nil},
	{"SAMPLE", "rows by chance", nil},
	{"ASSERT", "stops the query where a condition is not true", grammar[Assert]},
}

// Source is the source of FROM, JOIN and CREATE SOURCE. Exactly one of Path, Stdin, Sub
// and Name is set; Stdin is the word stdin, which a LET may have as its name, too; Call belongs to a Name that is called. Of system.nodes, Name
// is all, "system.nodes", and Schema its first part; otherwise Schema is nil.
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
	Event      *EventTime `parser:"@@?"`
	Alias      *Name      `parser:"( AS @@"`
	Columns    []*Name    `parser:"( '(' @@ ( ',' @@ )* ')' )? )?"`
}

// Text is a string where a path or value stands: a literal or a $parameter.
type Text struct {
	Span
	Value Expr // *StringLit or *Param
}

// Arguments are those of a table function: positional, or name = value.
type Arguments struct {
	Span
	List []*Argument `parser:"'(' ( @@ ( ',' @@ )* )? ')'"`
}

// Argument is one argument of a table function.
type Argument struct {
	Span
	Name  *Name `parser:"( (?= ( Ident | Quoted | NULL ) ( '=' | '==' ) ) @@ ( '=' | '==' ) )?"`
	Value Expr  `parser:"@@"`
}

// EventTime is EVENT TIME c [WATERMARK d] [IDLE d] [AHEAD d] [LATE INTO sink], behind a source or as a verb. The clauses may have any order.
type EventTime struct {
	Span
	Column                 *Name
	Watermark, Idle, Ahead Expr
	Late                   *Sink
}

// Options is (name = value, …) behind a source, a sink or EXPLAIN.
type Options struct {
	Span
	List []*Option `parser:"'(' @@ ( ',' @@ )* ')'"`
}

// Option is one of them. Names is set for partition_by = (name, …), Columns for
// columns = (name TYPE, …), Value for all others.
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

// Sink is the target of INTO and TEE INTO: a path, or a broker's address.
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

// Transform is TRANSFORM items: exactly these columns.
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

// Extend is EXTEND items: the present columns, and these.
type Extend struct {
	Span
	Items []*Item `parser:"EXTEND @@ ( ',' @@ )*"`
}

// Item is an expression with its name, or a star.
type Item struct {
	Span
	Star  *Star `parser:"( @@"`
	Expr  Expr  `parser:"| @@"`
	Alias *Name `parser:"( AS @@ )? )"`
}

// Star is * or t.*, without some columns, with some replaced.
type Star struct {
	Span
	Table   *Name      `parser:"( (?= ( Ident | Quoted ) '.' '*' ) @@ '.' )? '*'"`
	Except  []*Name    `parser:"( (?! EXCEPT ( 'ALL' | DISTINCT )? '(' ( FROM | TRANSFORM | SELECT | '(' ) ) EXCEPT '(' @@ ( ',' @@ )* ')' )?"`
	Replace []*Replace `parser:"( 'REPLACE' '(' @@ ( ',' @@ )* ')' )?"`
}

// Replace is one e AS a of REPLACE.
type Replace struct {
	Span
	Expr Expr  `parser:"@@"`
	Name *Name `parser:"AS @@"`
}

// Set is SET a = e, ….
type Set struct {
	Span
	List []*Assign `parser:"SET @@ ( ',' @@ )*"`
}

// Assign is one a = e.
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

// Column is a column by its name, with its table where several have one of that name.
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

// Renaming is one a AS b.
type Renaming struct {
	Span
	From *Column `parser:"@@ AS"`
	To   *Name   `parser:"@@"`
}

// Aggregate is AGGREGATE items [BY keys] [EMIT …]. Keys alone (GROUP BY k) are allowed.
type Aggregate struct {
	Span
	Items []*Item `parser:"( AGGREGATE ( @@ ( ',' @@ )* )?"`
	Keys  []*Item `parser:"( GROUP? BY @@ ( ',' @@ )* )?"`
	Alone []*Item `parser:"| GROUP BY @@ ( ',' @@ )* )"`
	Emit  *Emit   `parser:"@@?"`
}

// Emit is EMIT ON CLOSE, EMIT ON CHANGE or EMIT EVERY d.
type Emit struct {
	Span
	On    string `parser:"EMIT ( ON @( 'CLOSE' | 'CHANGE' )"`
	Every Expr   `parser:"| 'EVERY' @@ )"`
}

// Join is [LEFT | …] [ASOF] JOIN source ON e | USING (k, …) [WITHIN d]. Kind is
// empty for plain JOIN. Late is a kind written behind ASOF; the parser makes it Kind.
// A Natural join has the columns of one name as its keys. The source of a Lateral one sees the columns before it.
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

// Limit is LIMIT n [OFFSET m] [BY keys]. In SQL, OFFSET may stand alone: then there is no Count.
type Limit struct {
	Span
	Count  Expr   `parser:"LIMIT @@"`
	Offset Expr   `parser:"( OFFSET @@ )?"`
	Keys   []Expr `parser:"( BY @@ ( ',' @@ )* )?"`
}

// Parse is PARSE e WITH 'regular expression'.
type Parse struct {
	Span
	Expr    Expr  `parser:"'PARSE' @@"`
	Pattern *Text `parser:"'WITH' @@"`
}

// Parts implements SimpleVerb.
func (v *Parse) Parts() []any { return []any{"PARSE ", v.Expr, " WITH ", v.Pattern.Value} }

// Assert is ASSERT e [, 'message']: it stops the query where e is not true.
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

// Pivot is PIVOT aggregates FOR c [IN (v AS name, …)]. The grammar has the part
// after the first word.
type Pivot struct {
	Span
	Items  []*Item `parser:"@@ ( ',' @@ )*"`
	Key    *Name   `parser:"'FOR' @@"`
	Values []*Item `parser:"( IN '(' @@ ( ',' @@ )* ')' )?"`
}

// Unpivot is UNPIVOT v FOR k IN (a, b, …), in the grammar without its first word.
type Unpivot struct {
	Span
	Value *Name   `parser:"@@"`
	Key   *Name   `parser:"'FOR' @@"`
	Items []*Item `parser:"IN '(' @@ ( ',' @@ )* ')'"`
}

// Sample is SAMPLE n [PERCENT] [SEED s], in the grammar without its first word.
type Sample struct {
	Span
	Count   Expr `parser:"@@"`
	Percent bool `parser:"( @'PERCENT' | 'ROWS' )?"`
	Seed    Expr `parser:"( 'SEED' @@ )?"`
}

// SetOp is UNION, INTERSECT or EXCEPT, with one or more pipelines. Columns meet by position, or ByName.
type SetOp struct {
	Span
	Op     string
	Mode   string // ALL, DISTINCT or ""
	ByName bool
	Inputs []*Pipeline
}

// Unnest is UNNEST e AS x. Table is the name by which SQL reaches the column, too, as in UNNEST(l) AS t(x).
type Unnest struct {
	Span
	Expr  Expr  `parser:"UNNEST @@"`
	Alias *Name `parser:"( AS @@ )?"`
	Table *Name

	// Ordinality is SQL's WITH ORDINALITY, which adds a column with each element's position.
	Ordinality bool
	// OrdinalityAlias names that column, as n does in AS t(x, n). It may be nil.
	OrdinalityAlias *Name
}

// Tee is TEE INTO sink.
type Tee struct {
	Span
	Sink *Sink `parser:"TEE INTO @@"`
}

// As is AS t.
type As struct {
	Span
	Name *Name `parser:"AS @@"`
}

// Into is INTO sink: the end of a pipeline.
type Into struct {
	Span
	Sink *Sink `parser:"INTO @@"`
	// Table is set if the statement was written as CREATE TABLE. Sink is then the table's file.
	Table *CreateTable
}

// CreateTable is the start of CREATE [OR REPLACE] TABLE [IF NOT EXISTS] name.
type CreateTable struct {
	Name                 *Name
	Replace, IfNotExists bool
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
