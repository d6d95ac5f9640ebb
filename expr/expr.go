// Package expr builds, type-checks, serializes and evaluates typed expressions. Evaluation is
// vectorized over batches of Arrow columns.
//
// An Expr is plain data whose names and types are resolved. The function table (see Functions) is
// the single source of callable functions: the planner resolves calls against it, and SHOW
// FUNCTIONS and the function reference are generated from it. The functions are implemented in
// expr/functions and expr/aggregates.
package expr

import "github.com/rainsql/rainsql/expr/types"

// Expr is a typed expression tree. Nodes are immutable once built and may be
// shared. The set of nodes is closed: Column, Literal, Call, Cast, Case,
// Logic, In, Lambda and Element.
type Expr interface {
	// Type returns the type of the expression's value.
	Type() types.Type
	node()
}

// A Column refers to an input column. In a logical plan, ID identifies the column uniquely within
// the plan. In a stage, ID is the column's position in the operator's input.
type Column struct {
	ID   int
	Name string // for messages and EXPLAIN only
	T    types.Type
}

// A Literal is a constant. Value is nil for NULL. Otherwise its Go type depends on T: bool, int64
// (all integer types), float64 (both float types), decimal128.Num, string, []byte, arrow.Date32,
// arrow.Timestamp (microseconds, UTC), arrow.MonthDayNanoInterval, or []any (the elements of a LIST
// or the fields of a STRUCT).
type Literal struct {
	Value any
	T     types.Type
	Wall  bool // the TIMESTAMP came from a date or a string without a zone; InZone applies the zone
}

// A Call is a call to a function in the function table. Fn is the canonical name. Operators such as
// "+", "=", "like" and "not" are also functions. Args have exactly the parameter types of the
// overload, because NewCall inserts casts.
type Call struct {
	Fn   string
	Args []Expr
	T    types.Type
	Zone string // time zone set by InZone; "" means UTC
}

// A Cast converts its argument to type T. A value that cannot be converted causes an error, or
// becomes NULL if Try is set.
type Cast struct {
	Arg  Expr
	T    types.Type
	Try  bool
	Zone string // time zone set by InZone; "" means UTC
}

// When is one branch of a Case.
type When struct{ If, Then Expr }

// A Case is a CASE WHEN … END expression. Each branch is evaluated only for the rows that reach it.
// A nil Else means NULL. Else and every Then have type T.
type Case struct {
	Whens []When
	Else  Expr
	T     types.Type
}

// Logic is an AND, or an OR if Or is set, in three-valued logic. It has two or more BOOL arguments.
// Evaluation short-circuits per row, so x <> 0 AND 1 // x > 0 is safe.
type Logic struct {
	Or   bool
	Args []Expr
}

// In is the expression Arg [NOT] IN (List). All operands have the same type. NULLs follow SQL
// semantics.
type In struct {
	Arg  Expr
	List []Expr
	Not  bool
}

// Type returns the column's type.
func (e *Column) Type() types.Type { return e.T }

// Type returns the constant's type.
func (e *Literal) Type() types.Type { return e.T }

// Type returns the function's result type.
func (e *Call) Type() types.Type { return e.T }

// Type returns the target type.
func (e *Cast) Type() types.Type { return e.T }

// Type returns the type that all branches share.
func (e *Case) Type() types.Type { return e.T }

// Type returns BOOL.
func (e *Logic) Type() types.Type { return types.BOOL }

// Type returns BOOL.
func (e *In) Type() types.Type { return types.BOOL }

func (*Column) node()  {}
func (*Literal) node() {}
func (*Call) node()    {}
func (*Cast) node()    {}
func (*Case) node()    {}
func (*Logic) node()   {}
func (*In) node()      {}
