package ast

// Let is LET name = (pipeline).
type Let struct {
	Span
	Name  *Name     `parser:"LET @@ '='"`
	Value *Pipeline `parser:"'(' @@ ')'"`
}

// CreateView is CREATE [OR REPLACE | MATERIALIZED] VIEW name AS query, which defines a persistent
// view.
type CreateView struct {
	Span
	Materialized bool
	Replace      bool
	IfNotExists  bool
	Name         *Name
	Value        *Pipeline
}

// CreateFunction is CREATE FUNCTION f(x TYPE, …) = e, which defines a macro.
type CreateFunction struct {
	Span
	Name   *Name        `parser:"CREATE 'FUNCTION' @@"`
	Params []*ColumnDef `parser:"'(' ( @@ ( ',' @@ )* )? ')'"`
	Body   Expr         `parser:"'=' @@"`
}

// CreateSource is CREATE SOURCE name FROM source.
type CreateSource struct {
	Span
	Name   *Name   `parser:"CREATE 'SOURCE' @@"`
	Source *Source `parser:"FROM @@"`
}

// CreateIndex is CREATE [UNIQUE] INDEX [IF NOT EXISTS] [name] ON table (keys).
type CreateIndex struct {
	Span
	Unique, IfNotExists bool
	Name, Table         *Name // Name is nil if it is omitted
	Keys                []*SortKey
}

// CreateSchema is CREATE SCHEMA [IF NOT EXISTS] name.
type CreateSchema struct {
	Span
	IfNotExists bool  `parser:"CREATE 'SCHEMA' @( (?= 'IF' NOT ) 'IF' NOT EXISTS )?"`
	Name        *Name `parser:"@@"`
}

// CreateJob is CREATE [OR REPLACE] JOB name [FROM SAVEPOINT 's'] [ALLOW STATE LOSS] AS
// pipeline.
type CreateJob struct {
	Span
	Replace        bool      `parser:"CREATE @( OR 'REPLACE' )?"`
	Name           *Name     `parser:"'JOB' @@"`
	Savepoint      *Text     `parser:"( FROM 'SAVEPOINT' @@ )?"`
	AllowStateLoss bool      `parser:"@( 'ALLOW' 'STATE' 'LOSS' )?"`
	Value          *Pipeline `parser:"AS @@"`
}

// CreateSavepoint is CREATE SAVEPOINT 'directory' FOR JOB name.
type CreateSavepoint struct {
	Span
	Dir *Text `parser:"CREATE 'SAVEPOINT' @@"`
	Job *Name `parser:"'FOR' 'JOB' @@"`
}

// Control is DROP JOB | SOURCE | FUNCTION | SCHEMA | TABLE | [MATERIALIZED] VIEW [IF EXISTS] name
// [DRAIN] [CASCADE], PAUSE JOB name or RESUME JOB name.
type Control struct {
	Span
	Action       string  `parser:"( @( DROP | 'PAUSE' | 'RESUME' )"`
	Materialized bool    `parser:"@( (?= 'MATERIALIZED' 'VIEW' ) 'MATERIALIZED' )?"`
	Object       string  `parser:"@( 'JOB' | 'SOURCE' | 'FUNCTION' | 'SCHEMA' | 'TABLE' | 'VIEW' ) )"`
	IfExists     bool    `parser:"@( (?= 'IF' EXISTS ) 'IF' EXISTS )?"`
	Qualifiers   []*Name `parser:"( (?= ( Ident | Quoted ) '.' ) @@ '.' )*"` // database and schema
	Name         *Name   `parser:"@@"`
	Drain        bool    `parser:"@'DRAIN'?"`
	Cascade      bool    `parser:"( @'CASCADE' | 'RESTRICT' )?"`
}

// Explain is EXPLAIN [ANALYZE] [(format = …)] pipeline.
type Explain struct {
	Span
	Analyze bool      `parser:"EXPLAIN @'ANALYZE'?"`
	Options *Options  `parser:"( (?! '(' FROM ) @@ )?"`
	Value   *Pipeline `parser:"@@"`
}

// Describe is DESCRIBE source, which lists the source's columns and types.
type Describe struct {
	Span
	Source *Source `parser:"( 'DESCRIBE' | 'DESC' ) FROM? @@"`
}

// Summarize is SUMMARIZE source, which computes statistics for each column.
type Summarize struct {
	Span
	Source *Source `parser:"'SUMMARIZE' FROM? @@"`
}

// Show is SHOW TABLES | FILES | NODES | JOBS | TASKS | FUNCTIONS | SETTINGS.
type Show struct {
	Span
	What *Name `parser:"'SHOW' @@"`
}

// Setting is the statement SET name = value, as opposed to the SET verb.
type Setting struct {
	Span
	Name  *Name `parser:"SET @@ '='"`
	Value Expr  `parser:"@@"`
}

func (*Let) body()             {}
func (*CreateView) body()      {}
func (*CreateFunction) body()  {}
func (*CreateSource) body()    {}
func (*CreateIndex) body()     {}
func (*CreateSchema) body()    {}
func (*CreateJob) body()       {}
func (*CreateSavepoint) body() {}
func (*Control) body()         {}
func (*Explain) body()         {}
func (*Describe) body()        {}
func (*Summarize) body()       {}
func (*Show) body()            {}
func (*Setting) body()         {}
