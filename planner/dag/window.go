package dag

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Window appends the results of window functions to each row. All rows of a partition must be in
// the same task. Rows are output in input order or, if Position is set, in the order of that INT
// column, which also breaks ties between peers.
type Window struct {
	Partition []int        `json:"partition"`
	Order     []SortKey    `json:"order"`
	Position  *int         `json:"position,omitempty"`
	Items     []WindowItem `json:"items"`
}

// A WindowItem is either an aggregate or the window function Fn applied to Args. All arguments are
// columns or constants.
type WindowItem struct {
	Name  string     `json:"name"`
	Fn    string     `json:"fn,omitempty"`
	Args  []Expr     `json:"args,omitempty"`
	Agg   *Agg       `json:"agg,omitempty"`
	Frame Frame      `json:"frame"`
	Type  types.Type `json:"type"`
}

// A Frame specifies the rows of a partition that a window function sees. Unit is "rows", "range" or
// "groups", or empty for the whole partition.
type Frame struct {
	Unit  string `json:"unit,omitempty"`
	Start Bound  `json:"start,omitzero"`
	End   Bound  `json:"end,omitzero"`
	// Exclude removes rows from the frame. It is empty or one of the constants below.
	Exclude string `json:"exclude,omitempty"`
}

// Values of Frame.Exclude.
const (
	ExcludeCurrentRow = "current row"
	ExcludeGroup      = "group" // the current row and its peers
	ExcludeTies       = "ties"  // the peers of the current row, but not the row itself
)

// A Bound is one end of a frame. For a range frame with an offset, the column given by Limit holds
// the boundary value for each row and has the same type as the sort key.
type Bound struct {
	Kind   BoundKind `json:"kind"`
	Offset int64     `json:"offset,omitempty"`
	Limit  *int      `json:"limit,omitempty"`
}

// BoundKind is the kind of a Bound.
type BoundKind string

// Kinds of frame bounds.
const (
	UnboundedPreceding BoundKind = "unbounded preceding"
	Preceding          BoundKind = "preceding"
	CurrentRow         BoundKind = "current row"
	Following          BoundKind = "following"
	UnboundedFollowing BoundKind = "unbounded following"
)

func (s *Window) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if err := checkPositions(s.Partition, len(in)); err != nil {
		return nil, err
	}
	if err := checkSortKeys(s.Order, in); err != nil {
		return nil, err
	}
	if s.Position != nil &&
		(checkPositions([]int{*s.Position}, len(in)) != nil || in[*s.Position].Kind != types.Int64) {
		return nil, fmt.Errorf("position %d is not an INT column", *s.Position)
	}
	out := slices.Clone(in)
	for _, it := range s.Items {
		if err := it.check(in, s.Order); err != nil {
			return nil, fmt.Errorf("%s: %w", it.Name, err)
		}
		out = append(out, it.Type)
	}
	return out, nil
}

func (s *Window) describe(in inputNames) string {
	items := make([]string, len(s.Items))
	for i, it := range s.Items {
		items[i] = it.text()
		if items[i] != it.Name {
			items[i] += " AS " + it.Name
		}
		if f := it.Frame; f.Unit != "" &&
			!(f.Unit == "range" && f.Start.Kind == UnboundedPreceding && f.End.Kind == CurrentRow && f.Exclude == "") {
			items[i] += " over " + f.text()
		}
	}
	text := "window " + strings.Join(items, ", ")
	if len(s.Partition) > 0 {
		text += " partition by " + positions(s.Partition, in.first)
	}
	if len(s.Order) > 0 {
		text += " order by " + sortText(s.Order, in.first)
	}
	if s.Position != nil {
		text += fmt.Sprintf(" position #%d", *s.Position)
	}
	return text
}

func (s *Window) columnNames(in inputNames) []string {
	names := slices.Clip(in.first)
	for _, it := range s.Items {
		names = append(names, it.Name)
	}
	return names
}

// windowFunctions describes the window functions that are not aggregates: their number of arguments
// and whether they depend on the frame.
var windowFunctions = map[string]struct {
	least, most int
	framed      bool
}{
	"row_number": {}, "rank": {}, "dense_rank": {}, "percent_rank": {}, "cume_dist": {}, "ntile": {least: 1, most: 1},
	"lag": {least: 1, most: 3}, "lead": {least: 1, most: 3},
	"first_value": {1, 1, true}, "last_value": {1, 1, true}, "nth_value": {2, 2, true},
}

func (it WindowItem) check(in []types.Type, order []SortKey) error {
	if it.Agg != nil {
		return it.checkAggregate(in, order)
	}
	f, ok := windowFunctions[it.Fn]
	if !ok {
		return fmt.Errorf("unknown window function %q", it.Fn)
	}
	if len(it.Args) < f.least || len(it.Args) > f.most {
		return fmt.Errorf("%s does not take %d arguments", it.Fn, len(it.Args))
	}
	want := types.INT
	for i, a := range it.Args {
		if err := plainArgument(a.Expr, in); err != nil {
			return err
		}
		value := it.Fn != "ntile" && i != 1
		switch {
		case value && i == 0:
			want = a.Type()
		case value && !a.Type().Equal(want), !value && a.Type().Kind != types.Int64:
			return fmt.Errorf("argument %d of %s cannot be %s", i+1, it.Fn, a.Type())
		}
	}
	if it.Fn == "percent_rank" || it.Fn == "cume_dist" {
		want = types.FLOAT
	}
	if !it.Type.Equal(want) {
		return fmt.Errorf("%s returns %s, not %s", it.Fn, want, it.Type)
	}
	if f.framed || it.Frame.Unit != "" {
		return it.Frame.check(in, order)
	}
	return nil
}

func (it WindowItem) checkAggregate(in []types.Type, order []SortKey) error {
	if it.Agg.AggCall == nil || it.Fn != "" || len(it.Args) > 0 {
		return fmt.Errorf("missing aggregate function")
	}
	for _, e := range it.Agg.Exprs() {
		if err := plainArgument(e, in); err != nil {
			return err
		}
	}
	if !it.Type.Equal(it.Agg.T) {
		return fmt.Errorf("%s returns %s, not %s", it.Agg.Fn, it.Agg.T, it.Type)
	}
	return it.Frame.check(in, order)
}

// plainArgument checks that e is a valid column reference or a constant.
func plainArgument(e expr.Expr, in []types.Type) error {
	if e == nil {
		return fmt.Errorf("missing expression")
	}
	if _, ok := e.(*expr.Column); !ok && !expr.IsConstant(e) {
		return fmt.Errorf("%s is neither a column nor a constant", expr.String(e))
	}
	return checkExpr(e, in)
}

func (f Frame) check(in []types.Type, order []SortKey) error {
	if f.Unit != "rows" && f.Unit != "range" && f.Unit != "groups" {
		return fmt.Errorf("unknown frame unit %q", f.Unit)
	}
	if !slices.Contains([]string{"", ExcludeCurrentRow, ExcludeGroup, ExcludeTies}, f.Exclude) {
		return fmt.Errorf("unknown frame exclusion %q", f.Exclude)
	}
	if f.Start.Kind == UnboundedFollowing || f.End.Kind == UnboundedPreceding {
		return fmt.Errorf("invalid frame from %s to %s", f.Start.Kind, f.End.Kind)
	}
	for _, b := range []Bound{f.Start, f.End} {
		switch b.Kind {
		case UnboundedPreceding, CurrentRow, UnboundedFollowing:
			if b.Limit != nil || b.Offset != 0 {
				return fmt.Errorf("%s cannot have an offset", b.Kind)
			}
			continue
		case Preceding, Following:
		default:
			return fmt.Errorf("unknown frame bound %q", b.Kind)
		}
		switch {
		case f.Unit != "range" && (b.Limit != nil || b.Offset < 0):
			return fmt.Errorf("invalid frame bound %d %s", b.Offset, b.Kind)
		case f.Unit != "range":
		case b.Limit == nil || b.Offset != 0 || len(order) != 1 || checkPositions([]int{*b.Limit}, len(in)) != nil:
			return fmt.Errorf("range frame requires a limit column and exactly one sort key")
		case !in[*b.Limit].Equal(in[order[0].Column]):
			return fmt.Errorf("range frame has a key of type %s but a limit of type %s",
				in[order[0].Column], in[*b.Limit])
		}
	}
	return nil
}

func (it WindowItem) text() string {
	if it.Agg != nil {
		return expr.AggString(it.Agg.AggCall)
	}
	args := make([]string, len(it.Args))
	for i, a := range it.Args {
		args[i] = expr.String(a.Expr)
	}
	return it.Fn + "(" + strings.Join(args, ", ") + ")"
}

func (f Frame) text() string {
	if f.Unit == "" {
		return ""
	}
	text := fmt.Sprintf("%s between %s and %s", f.Unit, f.Start.text(), f.End.text())
	if f.Exclude != "" {
		text += " exclude " + f.Exclude
	}
	return text
}

func (b Bound) text() string {
	switch {
	case b.Kind != Preceding && b.Kind != Following:
		return string(b.Kind)
	case b.Limit != nil:
		return fmt.Sprintf("#%d", *b.Limit)
	}
	return fmt.Sprintf("%d %s", b.Offset, b.Kind)
}
