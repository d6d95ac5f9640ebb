package match

import (
	"math"
	"slices"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
)

// If conditions depend on earlier rows of the match, an attempt may take maxSteps steps plus
// maxStepsPerRow for each row that it has reached. docs/LANGUAGE.md documents both limits.
const (
	maxSteps       = 5_000_000
	maxStepsPerRow = 100
)

// stepsPerCheck is the number of steps between checks of cancellation, memory and the step limit.
const stepsPerCheck = 4096

// A search finds the matches in the partitions of a table.
type search struct {
	*table
	conditions []*condition        // indexed by variable
	running    []*runningAggregate // indexed by term; nil unless the term is an aggregate in a condition
	setsOf     [][]int             // the sets that contain each variable
	setUsers   [][]*runningAggregate
	ahead      []int // the terms in MEASURES that use NEXT
	scratch    []arrow.Array
	memo       memo

	from, to int32 // the current partition
	isOpen   bool  // the partition may receive more rows
	matches  int64 // number of matches found in the partition

	// These fields describe the current attempt.
	firstStep int64
	start     int32
	path      []int32   // the instruction that consumed each row
	members   [][]int32 // the rows of each set
	choices   []choice
	deadline  int64 // the latest time that WITHIN allows
	timedOut  bool  // the memo has states that failed because of the deadline

	steps, nextCheck int64
	outputBytes      int64
}

// A choice is a backtracking point: an untried branch and the length of the path when that branch
// was reached.
type choice struct{ pc, length int32 }

type outcome uint8

const (
	failed outcome = iota
	matched
	undecided // depends on rows that have not arrived yet
)

func newSearch(t *table) (s *search, err error) {
	spec := t.spec
	s = &search{
		table: t, running: make([]*runningAggregate, len(spec.Terms)), scratch: make([]arrow.Array, len(spec.Terms)),
		setsOf: make([][]int, len(spec.Conditions)), members: make([][]int32, len(spec.Search.Sets)),
		setUsers: make([][]*runningAggregate, len(spec.Search.Sets)),
	}
	labels := vec.NewViewBuilder(t.env.Alloc, types.STRING.Arrow(), len(spec.Search.Variables))
	for _, name := range spec.Search.Variables {
		labels.AppendString(name)
	}
	t.labels = t.own(labels.Finish())
	for i, set := range spec.Search.Sets {
		for _, v := range set.Variables {
			s.setsOf[v] = append(s.setsOf[v], i)
		}
	}
	s.memo.init(spec.Search.Program)
	for v, cond := range spec.Conditions {
		c, err := s.newCondition(v)
		if err != nil {
			return nil, err
		}
		s.conditions = append(s.conditions, c)
		for _, i := range expr.Columns(cond.Expr) {
			if err := s.observe(i, v); err != nil {
				return nil, err
			}
		}
	}
	for _, m := range spec.Measures {
		s.ahead = append(s.ahead, s.termsAhead(expr.Columns(m.Expr))...)
	}
	return s, nil
}

// observe prepares term i for use in the condition of a variable.
func (s *search) observe(i, variable int) (err error) {
	switch t := &s.spec.Terms[i]; {
	case slices.Contains(s.memo.observed, i):
		return nil
	case t.Kind == rowpattern.Aggregate:
		if s.running[i], err = s.newRunningAggregate(t.Agg.AggCall, t.Set); err != nil {
			return err
		}
		s.setUsers[t.Set] = append(s.setUsers[t.Set], s.running[i])
	case t.Kind != rowpattern.Classifier && t.Kind != rowpattern.MatchNumber && s.isCurrentRow(t.Term, variable):
		return nil
	}
	s.memo.observed = append(s.memo.observed, i)
	return nil
}

// termsAhead returns the terms that read a later row of the partition.
func (s *search) termsAhead(terms []int) []int {
	return slices.DeleteFunc(terms, func(i int) bool {
		return s.spec.Terms[i].Shift <= 0 || s.spec.Terms[i].Kind == rowpattern.Classifier
	})
}

// searchPartition passes the matches in rows [from, to) to w.
func (s *search) searchPartition(from, to int32, w *writer) error {
	stream := s.spec.Stream
	s.from, s.to, s.isOpen = from, to, stream != nil && !stream.Last
	row, covered := s.restoreProgress() // rows before index covered were already matched or output
	s.memo.reset(row)
	for row < to {
		result, err := s.attempt(row)
		if err != nil {
			return err
		}
		if result == undecided || result == matched && s.readsFutureRow(s.ahead) {
			return w.keepRows(row, covered, result == undecided)
		}
		if result == failed {
			if row >= covered && s.spec.Search.Output == rowpattern.WithUnmatched {
				err = w.addUnmatched(row)
			}
			row++
		} else {
			s.matches, covered = s.matches+1, max(covered, s.next())
			s.memo.forgetMatch(row, s.next())
			if row, err = s.resumeRow(); err == nil {
				err = w.addMatch()
			}
		}
		if err != nil {
			return err
		}
	}
	return w.keepRows(to, covered, false)
}

// resumeRow returns the row at which the search resumes after the current match, as specified by
// AFTER MATCH SKIP.
func (s *search) resumeRow() (int32, error) {
	search := &s.spec.Search
	switch {
	case len(s.path) == 0, search.Skip == rowpattern.ToNextRow:
		return s.start + 1, nil
	case search.Skip == rowpattern.PastLastRow:
		return s.next(), nil
	}
	name := search.Sets[search.SkipSet].Name
	row := s.navigate(&rowpattern.Term{Set: search.SkipSet, First: search.Skip == rowpattern.ToFirst}, s.next())
	switch row {
	case none:
		return 0, errkind.InvalidArgument.Errorf("AFTER MATCH SKIP cannot skip to %s, because one of the matches "+
			"has no row for that variable; choose a variable that every match contains", name)
	case s.start:
		return 0, errkind.InvalidArgument.Errorf("AFTER MATCH SKIP cannot skip to %s, because it is the first row of "+
			"the match and the search would not advance; use SKIP TO NEXT ROW", name)
	}
	return row, nil
}

// attempt finds the preferred match that starts at the given row. Branches are tried in order of
// preference, so the outcome is undecided as soon as one of them needs a row that is still missing.
func (s *search) attempt(start int32) (outcome, error) {
	s.truncate(0)
	s.start, s.choices = start, s.choices[:0]
	if s.timedOut || start > s.memo.furthest || len(s.memo.states) > maxStatesCarriedOver {
		s.memo.reset(start)
	}
	s.timedOut, s.deadline = false, math.MinInt64
	if s.spec.Time != nil {
		if t, ok := s.integerAt(*s.spec.Time, start); ok {
			s.deadline = min(t, math.MaxInt64-s.spec.Search.Within) + s.spec.Search.Within
		}
	}
	program := s.spec.Search.Program
	s.firstStep = s.steps
	for pc := 0; ; {
		if s.steps++; s.steps >= s.nextCheck {
			if err := s.checkLimits(s.steps - s.firstStep); err != nil {
				return failed, err
			}
		}
		if pc == len(program) {
			return matched, nil
		}
		next, result, err := s.execute(pc)
		if err != nil || result == undecided {
			return result, err
		}
		if pc = next; result == failed {
			if len(s.choices) == 0 {
				return failed, nil
			}
			c := s.choices[len(s.choices)-1]
			s.choices, pc = s.choices[:len(s.choices)-1], int(c.pc)
			s.truncate(int(c.length))
		}
	}
}

func outcomeOf(ok bool) outcome {
	if ok {
		return matched
	}
	return failed
}

// execute runs one instruction. If its outcome is "matched", the search continues at the returned
// instruction index.
func (s *search) execute(pc int) (next int, result outcome, err error) {
	switch in := &s.spec.Search.Program[pc]; in.Op {
	case rowpattern.Split:
		isNew, err := s.visit(pc)
		if isNew {
			s.choices = append(s.choices, choice{pc: int32(in.Else), length: int32(len(s.path))})
		}
		return in.Arg, outcomeOf(isNew), err
	case rowpattern.Jump:
		return in.Arg, matched, nil
	case rowpattern.AtStart:
		return pc + 1, outcomeOf(s.next() == s.from), nil
	case rowpattern.AtEnd:
		if s.isOpen && s.next() == s.to {
			return 0, undecided, nil
		}
		return pc + 1, outcomeOf(s.next() == s.to), nil
	default:
		result, err = s.consume(pc, in.Arg)
		return pc + 1, result, err
	}
}

// consume maps the next row to a variable and tests the variable's condition.
func (s *search) consume(pc, variable int) (outcome, error) {
	row := s.next()
	if row == s.to && !s.isOpen {
		return failed, nil
	}
	if s.spec.Time != nil {
		t, known := int64(0), true
		if row == s.to {
			t = s.spec.Stream.Bound
		} else {
			t, known = s.integerAt(*s.spec.Time, row)
		}
		if !known || t > s.deadline {
			s.timedOut = true
			return failed, nil
		}
	}
	if row == s.to {
		return undecided, nil
	}
	s.path = append(s.path, int32(pc))
	for _, set := range s.setsOf[variable] {
		s.members[set] = append(s.members[set], row)
	}
	c := s.conditions[variable]
	if s.readsFutureRow(c.ahead) {
		return undecided, nil
	}
	ok, err := s.test(c)
	return outcomeOf(ok), err
}

// next returns the index of the first row after the current partial match.
func (s *search) next() int32 { return s.start + int32(len(s.path)) }

// truncate shortens the current partial match to the given length, and undoes the mapping of the
// removed rows.
func (s *search) truncate(length int) {
	for _, pc := range s.path[length:] {
		for _, set := range s.setsOf[s.spec.Search.Program[pc].Arg] {
			n := len(s.members[set]) - 1
			s.members[set] = s.members[set][:n]
			for _, r := range s.setUsers[set] {
				r.states = r.states[:min(n, len(r.states))]
			}
		}
	}
	s.path = s.path[:length]
}

// variableAt returns the variable that a row is mapped to, or the constant none if the row is not
// in the match.
func (s *search) variableAt(row int32) int32 {
	if row < s.start || row >= s.next() {
		return none
	}
	return int32(s.spec.Search.Program[s.path[row-s.start]].Arg)
}

// visibleRows returns the rows of a term's set. A running term sees only the rows before the end
// index.
func (s *search) visibleRows(t *rowpattern.Term, end int32) []int32 {
	rows := s.members[t.Set]
	if !t.Final && end < s.next() {
		n, _ := slices.BinarySearch(rows, end)
		return rows[:n]
	}
	return rows
}

// navigate returns the row that a term selects before its shift is applied. It returns the constant
// none if there is no such row.
func (s *search) navigate(t *rowpattern.Term, end int32) int32 {
	rows := s.visibleRows(t, end)
	switch {
	case t.Offset >= len(rows):
		return none
	case t.First:
		return rows[t.Offset]
	}
	return rows[len(rows)-1-t.Offset]
}

// resolve returns the index to pass to termColumn for a term.
func (s *search) resolve(t *rowpattern.Term, end int32) int32 {
	row := shift(s.navigate(t, end), t.Shift, s.from, s.to)
	if t.Kind == rowpattern.Classifier {
		return s.variableAt(row)
	}
	return row
}

// readsFutureRow reports whether any of the terms refers to a row that may still arrive.
func (s *search) readsFutureRow(terms []int) bool {
	return s.isOpen && slices.ContainsFunc(terms, func(i int) bool {
		t := &s.spec.Terms[i].Term
		row := s.navigate(t, s.next())
		return row != none && int(row)+t.Shift >= int(s.to)
	})
}

// checkLimits checks the step limit, the memory limit and cancellation. The steps argument is the
// number of steps that the current attempt has taken.
func (s *search) checkLimits(steps int64) error {
	s.nextCheck = s.steps + stepsPerCheck
	reached := int64(max(s.memo.furthest, s.next()) - s.start)
	if len(s.memo.observed) > 0 && steps > maxSteps+maxStepsPerRow*reached {
		return errkind.Unsupported.Errorf("MATCH_RECOGNIZE exceeded the limit of %d steps for a match that starts at "+
			"one row; make the conditions in DEFINE mutually exclusive, or bound the pattern with {n,m} or WITHIN",
			maxSteps)
	}
	bytes := s.ownedBytes + s.outputBytes + s.memo.bytes + int64(8*cap(s.memo.bits)+4*cap(s.path)+8*cap(s.choices))
	for set, rows := range s.members {
		bytes += int64(cap(rows) * (4 + runningStateBytes*len(s.setUsers[set])))
	}
	// Small searches are not charged, so that they still run when a low limit forces spilling.
	if err := s.account.Set(max(0, bytes-vec.UnmeteredBytes)); err != nil && bytes > vec.UnmeteredBytes {
		return err
	}
	return s.checkStopped()
}
