// Package gen generates random tables and random pipelines over them. A pipeline is a typed tree
// that is rendered both as RQL for rainsql and as SQL for DuckDB, with one nested SELECT per verb.
//
// In SQL, every column is named x<ID>. An ordered relation stores its order in a hidden column
// named o. If the order is total, o is the row number. Otherwise, o is the rank, which is equal for
// rows that may appear in either order.
package gen

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/test/difftest/val"
)

// A Col is a column at some point in a pipeline. It is identified by its ID.
type Col struct {
	ID   int
	Name string // name in RQL
	Qual string // table qualifier in RQL; "" if the column has none
	T    types.Type
	Null bool    // may contain NULL
	Max  float64 // upper bound on the values; see Expr.Max
	Tame bool    // sums of this FLOAT column are exact
	// Inexact marks a column whose values may differ slightly between engines. Such columns are
	// passed through and compared, but never used in expressions.
	Inexact bool
	Loose   bool // an engine may keep any one of several equal values
}

func (c *Col) sql() string { return "x" + strconv.Itoa(c.ID) }

// Order describes how much is known about the order of rows.
type Order int

// Orders, from weakest to strongest.
const (
	NoOrder Order = iota
	PartialOrder
	TotalOrder
)

// A Shape describes the relation between two verbs.
type Shape struct {
	Cols  []*Col
	Order Order
	Key   []int   // column IDs of a unique key; nil if unknown
	Rows  float64 // upper bound on the number of rows
}

func (s Shape) find(id int) *Col {
	for _, c := range s.Cols {
		if c.ID == id {
			return c
		}
	}
	return nil
}

// keyed reports whether the shape has a key and still contains all of its columns.
func (s Shape) keyed() bool {
	for _, id := range s.Key {
		if s.find(id) == nil {
			return false
		}
	}
	return len(s.Key) > 0
}

func (s Shape) inexact() bool {
	for _, c := range s.Cols {
		if c.Inexact {
			return true
		}
	}
	return false
}

// ref returns the RQL reference to a column. The boolean is false if the column cannot be
// referenced unambiguously.
func (s Shape) ref(c *Col) (string, bool) {
	same, qualified := 0, 0
	for _, d := range s.Cols {
		if strings.EqualFold(c.Name, d.Name) {
			same++
			if c.Qual == d.Qual {
				qualified++
			}
		}
	}
	switch {
	case same == 1:
		return val.Name(c.Name), true
	case c.Qual != "" && qualified == 1:
		return c.Qual + "." + val.Name(c.Name), true
	}
	return val.Name(c.Name), false
}

// usable returns the columns that an expression can reference.
func (s Shape) usable() []*Col {
	var out []*Col
	for _, c := range s.Cols {
		if _, ok := s.ref(c); ok && !c.Inexact {
			out = append(out, c)
		}
	}
	return out
}

// plain returns the columns that can be referenced without a table qualifier, as some verbs
// require.
func (s Shape) plain() []*Col {
	var out []*Col
	for _, c := range s.Cols {
		if name, ok := s.ref(c); ok && name == val.Name(c.Name) {
			out = append(out, c)
		}
	}
	return out
}

func (s Shape) sqlCols() string {
	parts := make([]string, len(s.Cols), len(s.Cols)+1)
	for i, c := range s.Cols {
		parts[i] = c.sql()
	}
	if s.Order != NoOrder {
		parts = append(parts, "o")
	}
	return strings.Join(parts, ", ")
}

// An Expr is a node in an expression tree. Its RQL and SQL templates use {0}, {1} and so on for its
// children, and {f} for the function name. Columns and subqueries have no templates.
type Expr struct {
	Op    string // function or operation name, used for coverage
	T     types.Type
	Kids  []*Expr
	RQL   string
	SQL   string
	Col   int // column ID if Op is "column"
	Sub   *Rel
	Value any  // value if Op is "literal"
	Null  bool // may be NULL
	// Max bounds the size of the value: the magnitude of a number, the length of a string, the days
	// of a date, or the seconds of a timestamp or interval.
	Max     float64
	Tame    bool
	Inexact bool
	Loose   bool
	Fails   bool   // may fail for some rows
	Agg     bool   // is an aggregate or a window function
	Before  string // SQL columns to compute before grouping; {by} expands to the grouping keys

	// InputOrder marks an aggregate that RQL applies in the order of its input. A SQL subquery has
	// no order, so every SQL rendering needs an explicit ORDER BY in the call.
	InputOrder bool
}

const (
	opColumn  = "column"
	opLiteral = "literal"
)

func (e *Expr) walk(f func(*Expr)) {
	f(e)
	for _, k := range e.Kids {
		k.walk(f)
	}
}

// fails reports whether any subexpression may fail.
func (e *Expr) fails() bool {
	any := false
	e.walk(func(x *Expr) { any = any || x.Fails })
	return any
}

// A scope holds the input relation of an expression and the scopes of the enclosing queries.
type scope struct {
	shape Shape
	outer *scope
}

func (sc *scope) rql(e *Expr) string {
	if e.Op == opColumn {
		for s := sc; s != nil; s = s.outer {
			if c := s.shape.find(e.Col); c != nil {
				name, _ := s.shape.ref(c)
				if s != sc && c.Qual != "" {
					return c.Qual + "." + val.Name(c.Name)
				}
				return name
			}
		}
		return "lost_column"
	}
	return fill(e.RQL, e, func(k *Expr) string { return sc.rql(k) }, func() string { return e.Sub.rqlIn(sc) })
}

func (sc *scope) sql(e *Expr) string {
	if e.Op == opColumn {
		return "x" + strconv.Itoa(e.Col)
	}
	return fill(e.SQL, e, func(k *Expr) string { return sc.sql(k) }, func() string { return e.Sub.sqlOnly(sc) })
}

// fill expands a template. {0}, {1} and so on are the children, {*} is all children separated by
// commas, and {q} is the subquery.
func fill(template string, e *Expr, kid func(*Expr) string, sub func() string) string {
	var sb strings.Builder
	for {
		before, rest, ok := strings.Cut(template, "{")
		sb.WriteString(before)
		if !ok {
			return sb.String()
		}
		name, after, ok := strings.Cut(rest, "}")
		n, err := strconv.Atoi(name)
		switch {
		case ok && err == nil && n < len(e.Kids):
			sb.WriteString(kid(e.Kids[n]))
		case ok && name == "*":
			for i, k := range e.Kids {
				if i > 0 {
					sb.WriteString(", ")
				}
				sb.WriteString(kid(k))
			}
		case ok && name == "q":
			sb.WriteString(sub())
		default: // a literal brace, not a placeholder
			sb.WriteByte('{')
			template = rest
			continue
		}
		template = after
	}
}

// Literal returns a literal expression with value v and type t.
func Literal(v any, t types.Type) *Expr {
	e := &Expr{Op: opLiteral, T: t, Value: v, RQL: val.RQL(v, t), SQL: val.SQL(v, t), Null: v == nil, Max: size(v)}
	e.Tame = tameValue(v)
	return e
}

func column(c *Col) *Expr {
	return &Expr{
		Op: opColumn, T: c.T, Col: c.ID, Null: c.Null, Max: c.Max, Tame: c.Tame, Inexact: c.Inexact, Loose: c.Loose,
	}
}

// A Step is one verb of a pipeline.
type Step interface {
	// Verb returns the step's name in the coverage report.
	Verb() string
	// Apply returns the shape of the result.
	Apply(in Shape) Shape
	// RQL returns the step as an RQL verb, and SQL returns it as a SELECT around the given
	// subquery.
	RQL(sc *scope) string
	SQL(in string, sc *scope) string
	// Uses returns pointers to the step's expressions so that they can be inspected or replaced.
	Uses() []**Expr
	// Copy returns a copy whose expressions can be modified without affecting the original.
	Copy() Step
}

// Rel is a pipeline.
type Rel struct {
	Src   Source
	Steps []Step
}

// A Source is the input at the start of a pipeline.
type Source interface {
	Shape() Shape
	RQL(outer *scope) string
	SQL(outer *scope) string
	Copy() Source
}

// Shapes returns the shape of the source, followed by the shape after each step.
func (r *Rel) Shapes() []Shape {
	s := r.Src.Shape()
	out := []Shape{s}
	for _, st := range r.Steps {
		s = st.Apply(s)
		out = append(out, s)
	}
	return out
}

// Shape returns the shape of the pipeline's result.
func (r *Rel) Shape() Shape {
	s := r.Shapes()
	return s[len(s)-1]
}

// Copy returns a copy of the pipeline that shares its columns and tables.
func (r *Rel) Copy() *Rel {
	out := &Rel{Src: r.Src.Copy()}
	for _, s := range r.Steps {
		out.Steps = append(out.Steps, s.Copy())
	}
	return out
}

func (r *Rel) rqlIn(outer *scope) string { return r.rql(outer, " ") }

func (r *Rel) rql(outer *scope, sep string) string {
	parts := []string{r.Src.RQL(outer)}
	shapes := r.Shapes()
	for i, s := range r.Steps {
		parts = append(parts, s.RQL(&scope{shapes[i], outer}))
	}
	return strings.Join(parts, sep)
}

func (r *Rel) sqlIn(outer *scope) string {
	text := r.Src.SQL(outer)
	shapes := r.Shapes()
	for i, s := range r.Steps {
		text = s.SQL("("+text+")", &scope{shapes[i], outer})
	}
	return text
}

// sqlOnly returns the pipeline's SQL without the hidden order column, for use as a subquery.
func (r *Rel) sqlOnly(outer *scope) string {
	s := r.Shape()
	s.Order = NoOrder
	return "SELECT " + s.sqlCols() + " FROM (" + r.sqlIn(outer) + ")"
}

// A Query is a complete script, made up of LET statements and a main pipeline.
type Query struct {
	Lets []*Let
	Main *Rel
}

// Let is a named pipeline.
type Let struct {
	Name string
	Body *Rel
}

// RQL returns the query as RQL.
func (q *Query) RQL() string {
	lets, main := q.RQLParts()
	return lets + main
}

// RQLParts returns the LET statements and the main pipeline as RQL.
func (q *Query) RQLParts() (lets, main string) {
	var sb strings.Builder
	for _, l := range q.Lets {
		fmt.Fprintf(&sb, "LET %s = (%s);\n", l.Name, l.Body.rql(nil, " "))
	}
	return sb.String(), q.Main.rql(nil, "\n")
}

// SQL returns the query as SQL for DuckDB. If the result is ordered, its last column is the row
// number or rank.
func (q *Query) SQL() string {
	var sb strings.Builder
	for i, l := range q.Lets {
		sb.WriteString(map[bool]string{true: "WITH ", false: ", "}[i == 0])
		fmt.Fprintf(&sb, "%s AS (%s)", l.Name, l.Body.sqlIn(nil))
	}
	s := q.Main.Shape()
	fmt.Fprintf(&sb, " SELECT %s FROM (%s)", s.sqlCols(), q.Main.sqlIn(nil))
	if s.Order != NoOrder {
		sb.WriteString(" ORDER BY o")
	}
	return strings.TrimSpace(sb.String())
}

// Ordered reports whether the query has an aggregate that depends on the order of its input. A SQL
// subquery does not preserve that order.
func (q *Query) Ordered() (found bool) {
	for _, r := range q.Rels() {
		for _, s := range r.Steps {
			for _, e := range s.Uses() {
				(*e).walk(func(x *Expr) { found = found || x.Before != "" })
			}
		}
	}
	return found
}

// InOwnWords returns a copy of the query whose SQL uses RQL's syntax for expressions.
func (q *Query) InOwnWords() *Query {
	out := q.Copy()
	for _, r := range out.Rels() {
		steps := r.Steps
		if f, ok := r.Src.(*fromOne); ok {
			steps = append([]Step{f.transform}, steps...)
		}
		for _, s := range steps {
			if u, ok := s.(*Unnest); ok {
				u.joined = true
			}
			for _, e := range s.Uses() {
				(*e).walk(func(x *Expr) {
					x.SQL, x.Before = x.RQL, ""
					if x.InputOrder {
						x.SQL = strings.Replace(x.SQL, ")", " ORDER BY o)", 1)
					}
				})
			}
		}
	}
	return out
}

// Copy returns a copy of the query that can be modified independently.
func (q *Query) Copy() *Query {
	out := &Query{}
	renamed := map[*Let]*Let{}
	for _, l := range q.Lets {
		c := &Let{Name: l.Name, Body: l.Body.Copy()}
		c.Body.relink(renamed)
		renamed[l] = c
		out.Lets = append(out.Lets, c)
	}
	out.Main = q.Main.Copy()
	out.Main.relink(renamed)
	return out
}
