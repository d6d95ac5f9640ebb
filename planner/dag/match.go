package dag

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// Match implements MATCH_RECOGNIZE. It outputs the Passed columns followed by the measures. All
// rows of a partition must be in the same task. Rows with equal sort keys are taken in input order
// or, if Position is set, in the order of that INT column.
type Match struct {
	Partition []int             `json:"partition"`
	Order     []SortKey         `json:"order"`
	Position  *int              `json:"position,omitempty"`
	Time      *int              `json:"time,omitempty"` // the timestamp that Search.Within limits
	Search    rowpattern.Search `json:"search"`

	// In Conditions and Measures, column i is Terms[i]. There is one condition per variable.
	Terms      []MatchTerm `json:"terms"`
	Conditions []Expr      `json:"conditions"`
	Measures   []Expr      `json:"measures"`
	Passed     []int       `json:"passed"`
	Names      []string    `json:"names"` // names of the output columns

	Stream *MatchStream `json:"stream,omitempty"`
}

// A MatchTerm is a value that depends on the match. Column is the input column of a Value term. Agg
// reads the input columns and an extra STRING column that holds each row's pattern variable.
type MatchTerm struct {
	rowpattern.Term
	Column int  `json:"column,omitempty"`
	Agg    *Agg `json:"agg,omitempty"`
}

// MatchProgressColumns is the length of MatchStream.Progress.
const MatchProgressColumns = 3

// MatchStream specifies that the end of the input is not the end of a partition. The operator then
// stops at the first match attempt whose outcome a later row could change.
type MatchStream struct {
	// Progress lists the INT columns that hold the state of the search. They are NULL except in the
	// first kept row of each partition. In that row they hold three values: the number of kept rows
	// before the next attempt, the number of matches so far, and the number of kept rows up to the
	// furthest end of a match.
	Progress []int `json:"progress"`
	// Bound is the earliest possible time of a later row, in microseconds since the Unix epoch.
	Bound int64 `json:"bound"`
	// Last is set in the last epoch of a stream, after which no rows follow.
	Last bool `json:"last,omitempty"`
	// Keep makes the operator output the rows that the next epoch needs, instead of the matches.
	// Those rows have the Passed columns, the new progress columns, and a TIMESTAMP. The TIMESTAMP
	// is the time at which the pending attempt's WITHIN limit expires, or NULL if only a new row
	// can decide the attempt.
	Keep bool `json:"keep,omitempty"`
}

// IsRunningAggregate reports whether a condition can use the call. The matcher must be able to undo
// the addition of a row, which accumulators do not support.
func IsRunningAggregate(c *expr.AggCall) bool {
	if c.Distinct || len(c.OrderBy) > 0 || len(c.Args) > 1 {
		return false
	}
	switch c.Fn {
	case "min", "max":
		return len(c.Args) == 1 && c.Args[0].Type().Equal(c.T)
	case "sum":
		return len(c.Args) == 1 && c.T.IsNumeric()
	}
	return c.Fn == "count"
}

func (s *Match) check(_ *graphChecker, in []types.Type) ([]types.Type, error) {
	if err := errors.Join(s.Search.Check(), checkPositions(s.Partition, len(in)), checkSortKeys(s.Order, in),
		checkPositions(s.Passed, len(in))); err != nil {
		return nil, err
	}
	isInt := func(at int) bool { return at >= 0 && at < len(in) && in[at].Kind == types.Int64 }
	switch {
	case s.Position != nil && !isInt(*s.Position):
		return nil, fmt.Errorf("position %d is not an INT column", *s.Position)
	case (s.Time != nil) != (s.Search.Within > 0),
		s.Time != nil && (checkPositions([]int{*s.Time}, len(in)) != nil || !in[*s.Time].HasClock()):
		return nil, errors.New("WITHIN requires a duration and a timestamp column")
	case len(s.Conditions) != len(s.Search.Variables):
		return nil, fmt.Errorf("got %d conditions for %d variables", len(s.Conditions), len(s.Search.Variables))
	case s.Stream != nil && (len(s.Stream.Progress) != MatchProgressColumns ||
		slices.ContainsFunc(s.Stream.Progress, func(at int) bool { return !isInt(at) })):
		return nil, fmt.Errorf("the match progress must consist of %d INT columns", MatchProgressColumns)
	}
	terms := make([]types.Type, len(s.Terms))
	for i, t := range s.Terms {
		var err error
		if terms[i], err = s.checkTerm(t, in); err != nil {
			return nil, fmt.Errorf("term %d: %w", i, err)
		}
	}
	for i := range s.Conditions {
		if err := s.checkDefinition(&s.Conditions[i], terms, len(in)); err != nil {
			return nil, err
		}
	}
	var out []types.Type
	for _, at := range s.Passed {
		out = append(out, in[at])
	}
	for _, m := range s.Measures {
		if m.Expr == nil {
			return nil, errors.New("missing expression")
		}
		if err := checkExpr(m.Expr, terms); err != nil {
			return nil, err
		}
		out = append(out, m.Type())
	}
	if s.Stream != nil && s.Stream.Keep {
		out = append(out[:len(s.Passed)], types.INT, types.INT, types.INT, types.TIMESTAMP)
	}
	if len(s.Names) != len(out) {
		return nil, fmt.Errorf("got %d names for %d columns", len(s.Names), len(out))
	}
	return out, nil
}

func (s *Match) checkTerm(t MatchTerm, in []types.Type) (types.Type, error) {
	if err := s.Search.CheckTerm(t.Term); err != nil {
		return types.NULL, err
	}
	if (t.Kind == rowpattern.Aggregate) != (t.Agg != nil) || t.Agg != nil && t.Agg.AggCall == nil {
		return types.NULL, errors.New("missing or unexpected aggregate function")
	}
	switch t.Kind {
	case rowpattern.Value:
		if err := checkPositions([]int{t.Column}, len(in)); err != nil {
			return types.NULL, err
		}
		return in[t.Column], nil
	case rowpattern.Exists:
		return types.BOOL, nil
	case rowpattern.Classifier:
		return types.STRING, nil
	case rowpattern.MatchNumber:
		return types.INT, nil
	case rowpattern.Aggregate:
		for _, e := range t.Agg.Exprs() {
			if err := checkExpr(e, append(slices.Clip(in), types.STRING)); err != nil {
				return types.NULL, err
			}
		}
		return t.Agg.T, nil
	}
	return types.NULL, fmt.Errorf("unknown kind %q", t.Kind)
}

// checkDefinition verifies that a condition uses only terms whose values are known during the
// search.
func (s *Match) checkDefinition(cond *Expr, terms []types.Type, classifier int) error {
	if err := checkCondition(cond, terms); err != nil {
		return err
	}
	readsClassifier := func(e expr.Expr) bool { return slices.Contains(expr.Columns(e), classifier) }
	for _, i := range expr.Columns(cond.Expr) {
		if t := s.Terms[i]; t.Final || t.Agg != nil &&
			(!IsRunningAggregate(t.Agg.AggCall) || slices.ContainsFunc(t.Agg.Exprs(), readsClassifier)) {
			return fmt.Errorf("a condition cannot use term %d", i)
		}
	}
	return nil
}

func (s *Match) describe(in inputNames) string {
	text := "match " + s.Search.Describe()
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

func (s *Match) columnNames(inputNames) []string { return s.Names }
