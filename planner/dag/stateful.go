package dag

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// StateFiles specifies where the Stateful operators of a graph keep their state. The operators read
// the files listed in Runs. Each process writes its changes to a new file whose name starts with
// Prefix. If EveryEpoch is set, it does so even if nothing has changed.
type StateFiles struct {
	Runs       []string `json:"runs,omitempty"`
	Prefix     string   `json:"prefix"`
	EveryEpoch bool     `json:"every_epoch,omitempty"`
}

// Closing specifies the windows that close in an epoch, namely those whose end is in the range
// (After, Until]. Both bounds are in microseconds since the Unix epoch.
type Closing struct {
	After int64 `json:"after"`
	Until int64 `json:"until"`
}

// A Rule specifies how a Stateful operator computes its output.
type Rule string

const (
	// Recompute stores its input. For each key that changed, it runs Body over the old rows and
	// over the new rows, and outputs the difference. If OutputState is set, it stores its output
	// instead of recomputing the old output, so Body need not be deterministic.
	Recompute Rule = "recompute"
	// Fold stores one row per key. Merge combines that row with the key's input rows into at most
	// one new row, and Body converts a stored row to a result. If Closing is set, the first key is
	// the end of a window. A result is then output only once, when its window closes, and Body must
	// also accept a key's rows that have not been through Merge.
	Fold Rule = "fold"
	// FirstRow stores only keys, and outputs the first row of each new key.
	FirstRow Rule = "first row"
	// NewBits acts like a separate FirstRow for each bit of the first column, which is a non-NULL
	// integer. For each key, it outputs a row with the bits that were not set in any row from an
	// earlier epoch.
	NewBits Rule = "new bits"
	// Hold delays rows. Each row has a single key, and is stored until the value of Bound exceeds
	// that key. The row is then output. If Retract is set, the row is instead output on arrival,
	// and deleted once Bound exceeds its key.
	Hold Rule = "hold"
	// Release holds rows back. Each row has a single integer or timestamp key, and is stored until
	// that key is in the Closing range. Release then outputs the row, or the sum of its changes. A
	// row with a NULL key is output immediately. The stored rows must expire by that key. If
	// Positive is set, negative sums are not output.
	Release Rule = "release"
	// Carry runs Prepare over the stored and new rows of each key that has new rows. Two bodies
	// then read the result: Body computes the rows to output as insertions, and Merge computes the
	// rows that replace the stored ones. If Timer is set, a key is also processed when the timer
	// column of one of its stored rows is in the Closing range.
	Carry Rule = "carry"
	// DeltaJoin stores both inputs. Body computes the inner join. PerLeft and PerRight compute
	// output that depends on all matches of a row, such as the unmatched rows of an outer join. Any
	// of these three bodies may be absent. Their inputs have two extra INT columns, a tag and a
	// weight, and they must join on the tag instead of the keys. Their last output column is also a
	// weight.
	DeltaJoin Rule = "join"
	// Update applies changes to a table and outputs their net effect. If the input has no State,
	// it only computes the net effect.
	Update Rule = "update"
	// Snapshot applies changes to a table and outputs the whole table, in order.
	Snapshot Rule = "snapshot"
	// Diff receives a whole table and outputs the changes since the previous version of that table.
	Diff Rule = "diff"
)

// Stateful is an operator that keeps state between the epochs of a continuous query. It reads all
// of its input before it produces output. Its columns are Out followed by an INT weight, which is 1
// for an inserted row and -1 for a deleted one. If it has more than one task, its inputs must be
// partitioned by a KeyGroup exchange.
type Stateful struct {
	Rule   Rule         `json:"rule"`
	Inputs []StateInput `json:"inputs"`
	Out    []types.Type `json:"out"`
	Names  []string     `json:"names"`

	Prepare  Body `json:"prepare,omitempty"`
	Body     Body `json:"body,omitempty"`
	Merge    Body `json:"merge,omitempty"`
	PerLeft  Body `json:"per_left,omitempty"`
	PerRight Body `json:"per_right,omitempty"`

	OutputState int   `json:"output_state,omitempty"` // ID of the state that holds the output; 0 for none
	OutputKeys  []int `json:"output_keys,omitempty"`  // positions of the keys in the stored output
	Total       bool  `json:"total,omitempty"`        // Body produces a row even for empty input

	Closing   *Closing `json:"closing,omitempty"`
	Bound     *Expr    `json:"bound,omitempty"`
	Inclusive bool     `json:"inclusive,omitempty"` // Bound is inclusive: a key equal to it counts as passed
	Retract   bool     `json:"retract,omitempty"`
	Positive  bool     `json:"positive,omitempty"`

	Timer      *int `json:"timer,omitempty"`       // position of the timer column
	TimerState int  `json:"timer_state,omitempty"` // ID of the state that holds the timers

	// ByExistence is set if PerLeft and PerRight depend only on whether the other input has a row
	// with the same key.
	ByExistence bool        `json:"by_existence,omitempty"`
	Direct      *DirectJoin `json:"direct,omitempty"`
	// Replay makes the operator output its whole result as insertions, so that downstream states
	// can be rebuilt.
	Replay bool `json:"replay,omitempty"`
}

// A DirectJoin speeds up an inner DeltaJoin of two append-only inputs in a large epoch. Body joins
// the new rows of both inputs as they arrive, and the Build field is the index of its build side. A
// row that expires in this epoch then has to be sorted only if it can match a stored row.
type DirectJoin struct {
	Body  Body `json:"body"`
	Build int  `json:"build"`
	// Earliest holds a column position for each input, or -1 if there is none. A row can match a
	// row of the other input only if the other row's expiry is at least this column's value.
	Earliest [2]int `json:"earliest"`
}

func (s *Stateful) checkDirectJoin(c *graphChecker, weighted []types.Type) error {
	d := s.Direct
	if d == nil {
		return nil
	}
	for i, in := range s.Inputs {
		if d.Build&^1 != 0 || len(d.Body) == 0 || s.Replay || in.Weighted ||
			d.Earliest[i] >= 0 && !in.isTime(d.Earliest[i]) {
			return errors.New("invalid direct join")
		}
	}
	return d.Body.check(c, weighted, s.Inputs[1-d.Build].Types, s.Inputs[d.Build].Types)
}

// A StateInput describes an input of a Stateful operator. The input's columns are Types, followed
// by a weight if Weighted is set.
type StateInput struct {
	State    int          `json:"state,omitempty"` // ID of the state that holds the rows
	Types    []types.Type `json:"types"`
	Weighted bool         `json:"weighted,omitempty"`
	Keys     []int        `json:"keys,omitempty"`
	NullSafe []bool       `json:"null_safe,omitempty"` // for DeltaJoin, the keys for which NULL equals NULL
	Order    []SortKey    `json:"order,omitempty"`     // sort order of the rows within a key
	// Limit, if positive, indicates that Recompute needs only the first Limit rows of each key. If
	// Ties is set, it also needs the rows that tie with the last of those. If the input is not
	// weighted, the remaining rows are not stored.
	Limit int64 `json:"limit,omitempty"`
	Ties  bool  `json:"ties,omitempty"`

	Expiry *Expiry `json:"expiry,omitempty"`
}

// Expiry removes the stored rows whose first sort key, an integer or a timestamp in ascending
// order, is below a bound. The Current bound applies to the rows that the epoch reads, and the
// Later bound applies to the rows that it writes.
type Expiry struct {
	Current int64 `json:"current"`
	Later   int64 `json:"later"`
}

// isTime reports whether the column at a position can be compared with the bounds of Closing and
// Expiry.
func (in *StateInput) isTime(at int) bool {
	return at >= 0 && at < len(in.Types) && (in.Types[at].HasClock() || in.Types[at].Equal(types.INT))
}

// A Body is a chain of bounded operators that a Stateful operator runs on the rows of a subset of
// its keys. Only the first operator may be a join. An empty Body passes its rows through.
type Body []Op

func (s *Stateful) check(c *graphChecker, _ []types.Type) ([]types.Type, error) {
	inputs, wanted := c.inputs, 1
	if s.Rule == DeltaJoin {
		wanted = 2
	}
	if c.g.State == nil || len(inputs) != wanted || len(s.Inputs) != wanted || len(s.Names) != len(s.Out) ||
		s.Direct != nil && s.Rule != DeltaJoin {
		return nil, fmt.Errorf("invalid stateful operator with %d inputs", len(inputs))
	}
	for i, in := range s.Inputs {
		if err := in.check(inputs[i]); err != nil {
			return nil, err
		}
		if c.stage.Tasks > 1 && (len(in.Keys) == 0 || s.Rule == Hold) {
			return nil, fmt.Errorf("cannot run %s in %d tasks", s.Rule, c.stage.Tasks)
		}
	}
	out := append(slices.Clip(s.Out), types.INT)
	return out, s.checkRule(c, out)
}

func (in *StateInput) check(columns []types.Type) error {
	want := in.Types
	if in.Weighted {
		want = append(slices.Clip(want), types.INT)
	}
	if in.State < 0 || in.Limit < 0 || len(in.NullSafe) > len(in.Keys) ||
		in.Expiry != nil && (len(in.Order) == 0 || in.Order[0].Desc || !in.isTime(in.Order[0].Column)) {
		return errors.New("invalid state input")
	}
	return errors.Join(checkSameTypes(want, columns), checkPositions(in.Keys, len(in.Types)),
		checkSortKeys(in.Order, in.Types))
}

func (s *Stateful) checkRule(c *graphChecker, weighted []types.Type) error {
	in := s.Inputs[0]
	switch s.Rule {
	case Recompute:
		if s.OutputState != 0 && len(s.OutputKeys) != len(in.Keys) {
			return errors.New("the stored output has the wrong keys")
		}
		return errors.Join(checkPositions(s.OutputKeys, len(s.Out)), s.Body.check(c, s.Out, in.Types))
	case Fold:
		if s.Closing != nil && (len(in.Keys) == 0 || !in.isTime(in.Keys[0])) {
			return errors.New("the first key of a closing aggregate must be a timestamp")
		}
		return errors.Join(s.Merge.check(c, in.Types, in.Types), s.Body.check(c, s.Out, in.Types))
	case DeltaJoin:
		left := append(slices.Clip(in.Types), types.INT, types.INT)
		right := append(slices.Clip(s.Inputs[1].Types), types.INT, types.INT)
		return errors.Join(s.Body.check(c, weighted, left, right), s.PerLeft.check(c, weighted, left, right),
			s.PerRight.check(c, weighted, right, left), s.checkDirectJoin(c, weighted))
	case Hold:
		if s.Bound == nil || s.Bound.Expr == nil || len(in.Keys) != 1 || !s.Bound.Type().Equal(in.Types[in.Keys[0]]) {
			return errors.New("a hold operator requires one key and a bound of the same type")
		}
		return errors.Join(checkExpr(s.Bound.Expr, nil), checkSameTypes(in.Types, s.Out))
	case Release:
		if s.Closing == nil || in.Expiry == nil || len(in.Keys) != 1 || in.Keys[0] != in.Order[0].Column {
			return errors.New("a release operator requires a closing range and exactly one expiring key")
		}
		return checkSameTypes(in.Types, s.Out)
	case Carry:
		if in.Weighted || s.Timer != nil && (s.Closing == nil || s.TimerState <= 0 || !in.isTime(*s.Timer)) {
			return errors.New("a carry operator requires an unweighted input and a valid timer column")
		}
		prepared, err := s.Prepare.outputTypes(c, in.Types)
		if err != nil {
			return err
		}
		return errors.Join(s.Body.check(c, s.Out, prepared), s.Merge.check(c, in.Types, prepared))
	case NewBits:
		if len(in.Types) == 0 || !in.Types[0].Equal(types.INT) {
			return errors.New("the first column of a bit mask operator must be an integer")
		}
		return checkSameTypes(in.Types, s.Out)
	case FirstRow, Update, Snapshot, Diff:
		return checkSameTypes(in.Types, s.Out)
	}
	return fmt.Errorf("unknown rule %q", s.Rule)
}

// check verifies that the body accepts the given input types and produces the given output types.
// The body of a join may be empty.
func (b Body) check(c *graphChecker, out []types.Type, inputs ...[]types.Type) error {
	if len(b) == 0 && len(inputs) == 2 {
		return nil
	}
	columns, err := b.outputTypes(c, inputs...)
	if err != nil {
		return err
	}
	return checkSameTypes(out, columns)
}

func (b Body) outputTypes(c *graphChecker, inputs ...[]types.Type) ([]types.Type, error) {
	for _, o := range b {
		switch o.Spec.(type) {
		case *Filter, *Project, *Assert, *Aggregate, *Distinct, *Limit, *Window, *Match, *Join:
		default:
			return nil, fmt.Errorf("cannot run %s in a stateful operator", Name(o.Spec))
		}
		columns, err := c.checkOperator(c.stage, o.Spec, inputs)
		if err != nil {
			return nil, err
		}
		if c.columns += len(columns); c.columns > maxColumns {
			return nil, fmt.Errorf("operators have more than %d columns in total", maxColumns)
		}
		inputs = [][]types.Type{columns}
	}
	return inputs[0], nil
}

func (s *Stateful) describe(in inputNames) string {
	text := "stateful " + string(s.Rule)
	if keys := s.Inputs[0].Keys; len(keys) > 0 {
		text += " by " + positions(keys, in.first)
	}
	if s.Bound != nil {
		text += " until " + expr.String(s.Bound.Expr)
	}
	return text
}

func (s *Stateful) columnNames(inputNames) []string { return append(slices.Clip(s.Names), "weight") }
