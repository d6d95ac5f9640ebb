package match

import (
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// A condition is the definition of a pattern variable. Its conjuncts are grouped by how cheaply
// they can be tested. Evaluating an expression for a single row is much slower than looking up a
// value that was computed for a chunk of rows.
type condition struct {
	filters     []operand // conjuncts that are BOOL operands
	comparisons []comparison
	rest        *singleRow // the other conjuncts, or nil
	// whole is the entire condition. It is evaluated as a fallback when a filter or comparison
	// fails or refers to a missing row, because an earlier conjunct may guard against that error.
	whole *singleRow
	ahead []int // the terms that use NEXT
}

// An operand is an expression that reads only one row of the match, and that row's neighbors.
type operand struct {
	anchor rowpattern.Term // the navigation term that locates the row
	values *rowColumn
}

// A comparison compares two operands, as in B.price < A.price * 0.9.
type comparison struct {
	left, right operand
	accepts     [3]bool // the result if the left operand is less than, equal to or greater than the right

	// The comparer is reused while both operands stay in the same chunks.
	chunks  [2]arrow.Array
	compare func(i, j int) int
}

func (c *comparison) holds(left arrow.Array, i int, right arrow.Array, j int) bool {
	if isNull(left, i) || isNull(right, j) {
		return false
	}
	if chunks := [2]arrow.Array{left, right}; chunks != c.chunks {
		c.chunks, c.compare = chunks, vec.Comparer(left, right)
	}
	return c.accepts[1+max(-1, min(1, c.compare(i, j)))]
}

var comparisonOperators = map[string][3]bool{
	"<": {true, false, false}, "<=": {true, true, false}, "=": {false, true, false}, "<>": {true, false, true},
	">=": {false, true, true}, ">": {false, false, true},
}

// A singleRow is a condition that is evaluated for one row at a time.
type singleRow struct {
	ev    *expr.Evaluator
	terms []int
}

func (s *search) newSingleRow(e expr.Expr) (*singleRow, error) {
	ev, err := s.newEvaluator(e)
	return &singleRow{ev: ev, terms: expr.Columns(e)}, err
}

// isCurrentRow reports whether a term in a variable's definition is relative to the row being
// tested.
func (s *search) isCurrentRow(t rowpattern.Term, variable int) bool {
	return !t.First && t.Offset == 0 && slices.Contains(s.spec.Search.Sets[t.Set].Variables, variable)
}

// anchorOf returns the navigation step that all terms of e share, if there is one. The zero Term
// refers to the current row.
func (s *search) anchorOf(e expr.Expr, variable int) (anchor rowpattern.Term, ok bool) {
	for n, i := range expr.Columns(e) {
		t := s.spec.Terms[i].Term
		if t.Kind != rowpattern.Value && t.Kind != rowpattern.Exists {
			return anchor, false
		}
		if t.Kind, t.Shift = "", 0; s.isCurrentRow(t, variable) {
			t = rowpattern.Term{}
		}
		if n > 0 && t != anchor {
			return anchor, false
		}
		anchor = t
	}
	return anchor, true
}

func (s *search) newCondition(variable int) (c *condition, err error) {
	cond := s.spec.Conditions[variable].Expr
	c = &condition{ahead: s.termsAhead(expr.Columns(cond))}
	if c.whole, err = s.newSingleRow(cond); err != nil {
		return nil, err
	}
	var rest []expr.Expr
	var filters [][]expr.Expr
	conjuncts := []expr.Expr{cond}
	if and, ok := cond.(*expr.Logic); ok && !and.Or {
		conjuncts = and.Args
	}
	for _, part := range conjuncts {
		if anchor, ok := s.anchorOf(part, variable); ok {
			at := slices.IndexFunc(c.filters, func(f operand) bool { return f.anchor == anchor })
			if at < 0 {
				at, c.filters, filters = len(filters), append(c.filters, operand{anchor: anchor}), append(filters, nil)
			}
			filters[at] = append(filters[at], part)
		} else if ok, err = s.addComparison(c, part, variable); err != nil {
			return nil, err
		} else if !ok {
			rest = append(rest, part)
		}
	}
	for i, parts := range filters {
		if c.filters[i].values, err = s.overTerms(expr.MustBuild(expr.NewLogic(false, parts...))); err != nil {
			return nil, err
		}
	}
	if len(rest) > 0 {
		c.rest, err = s.newSingleRow(expr.MustBuild(expr.NewLogic(false, rest...)))
	}
	return c, err
}

// addComparison adds e to the comparisons of c if e has the required form, and reports whether it
// did.
func (s *search) addComparison(c *condition, e expr.Expr, variable int) (ok bool, err error) {
	call, ok := e.(*expr.Call)
	if !ok || len(call.Args) != 2 {
		return false, nil
	}
	accepts, ok := comparisonOperators[call.Fn]
	if t := call.Args[0].Type(); !ok || !t.Equal(call.Args[1].Type()) ||
		!t.IsNumeric() && !t.IsTemporal() && t.Kind != types.String {
		return false, nil
	}
	var sides [2]operand
	for i, arg := range call.Args {
		if sides[i].anchor, ok = s.anchorOf(arg, variable); !ok {
			return false, nil
		}
		if sides[i].values, err = s.overTerms(arg); err != nil {
			return false, err
		}
	}
	c.comparisons = append(c.comparisons, comparison{left: sides[0], right: sides[1], accepts: accepts})
	return true, nil
}

// valueOf returns the value of an operand. The array is nil if the operand's row is missing or its
// evaluation fails.
func (s *search) valueOf(o *operand) (arrow.Array, int) {
	row := s.navigate(&o.anchor, s.next())
	if row == none {
		return nil, 0
	}
	values, i, _ := o.values.at(row) // errors are ignored here; evaluating the whole condition reports them
	return values, i
}

// test reports whether the last row of the current partial match satisfies c.
func (s *search) test(c *condition) (bool, error) {
	for i := range c.filters {
		values, at := s.valueOf(&c.filters[i])
		if values == nil {
			return s.evaluate(c.whole)
		}
		if vec.ValueAt(values, at) != true {
			return false, nil
		}
	}
	for n := range c.comparisons {
		cmp := &c.comparisons[n]
		left, i := s.valueOf(&cmp.left)
		right, j := s.valueOf(&cmp.right)
		if left == nil || right == nil {
			return s.evaluate(c.whole)
		}
		if !cmp.holds(left, i, right, j) {
			return false, nil
		}
	}
	if c.rest == nil {
		return true, nil
	}
	return s.evaluate(c.rest)
}

func (s *search) evaluate(c *singleRow) (ok bool, err error) {
	cols := s.scratch
	defer func() {
		vec.ReleaseAll(cols)
		clear(cols)
	}()
	for _, i := range c.terms {
		switch term := &s.spec.Terms[i]; term.Kind {
		case rowpattern.Aggregate:
			cols[i], err = s.running[i].column()
		case rowpattern.MatchNumber:
			cols[i] = s.integers(types.INT, []int64{s.matches + 1})
		default:
			cols[i], err = s.termColumn(term, []int32{s.resolve(&term.Term, s.next())})
		}
		if err != nil {
			return false, err
		}
	}
	var buffer [1]int32
	passing, err := c.ev.Filter(expr.Input{Cols: cols, Rows: 1}, nil, buffer[:0])
	return len(passing) > 0, err
}
