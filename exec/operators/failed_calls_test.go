package operators_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

var errCall = errors.New("this call fails")

// failingCalls injects one failure per run. Each run fails at the first call site that has not
// failed in an earlier run.
type failingCalls struct {
	places map[[callersOfCall]uintptr]bool
	failed bool // a call has failed in this run
}

// callersOfCall is the number of stack frames that identify a call site. This many frames are
// enough to include the operator.
const callersOfCall = 12

func (f *failingCalls) next() error {
	var place [callersOfCall]uintptr
	runtime.Callers(2, place[:])
	if f.failed || f.places[place] {
		return nil
	}
	f.failed, f.places[place] = true, true
	return errCall
}

// Hold implements vec.Budget.
func (f *failingCalls) Hold(_ string, more, _ int64) error {
	if more < 0 {
		return nil
	}
	return f.next()
}

// failingOutput accepts rows until a call fails.
type failingOutput struct {
	to    chosenRows
	calls *failingCalls
}

func (o *failingOutput) Push(ctx context.Context, b *op.Batch) (op.Flow, error) {
	if err := o.calls.next(); err != nil {
		return op.Enough, err
	}
	return o.to.Push(ctx, b)
}

// failingContext reports cancellation only once: to a single check, and to the context.Cause call
// that follows it.
type failingContext struct {
	context.Context
	calls *failingCalls
	again bool
}

func (c *failingContext) Err() error {
	if c.again || c.calls.next() != nil {
		c.again = !c.again
		return errCall
	}
	return nil
}

// TestFailedCallsOfOperators injects a failure at every call site where an operator requests
// memory, uses the disk, emits rows or checks for cancellation. The operator must return that
// error. With too little memory, it must either fail or still produce the right result.
func TestFailedCallsOfOperators(t *testing.T) {
	defer func(bytes int64) { vec.UnmeteredBytes, spill.Fault = bytes, nil }(vec.UnmeteredBytes)
	vec.UnmeteredBytes = -1
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	r, d := rand.New(rand.NewPCG(13, 14)), domains()[2]
	sides := []*op.Batch{joinSide(t, r, mem, d, 40), joinSide(t, r, mem, d, 30)}
	defer sides[0].Release()
	defer sides[1].Release()
	calls := &failingCalls{places: map[[callersOfCall]uintptr]bool{}}
	spill.Fault = calls.next
	numbers := make([]int, sides[0].Rows)
	for c := 1; c <= 2; c++ {
		for i := range numbers {
			numbers[i] = r.IntN(10) - 1
		}
		sides[0].Cols[c].Release()
		sides[0].Cols[c] = keyColumn(t, mem, d.t, func(i int) any {
			return fmt.Sprint("the text of number ", i)
		}, numbers, true)
	}
	long, different := joinSide(t, r, mem, d, 250), differentRows(mem, 60, 60)
	defer long.Release()
	defer different.Release()
	for _, maker := range everyOperator(t, d, asItIs) {
		inputs, places := sides[:maker.inputs], []int64{0, 1}
		switch {
		case strings.HasPrefix(maker.name, "window of"): // spilling is the same for all window functions
			inputs, places = []*op.Batch{long}, places[:1]
		case strings.HasSuffix(maker.name, "in two steps"): // with many groups, the partial step passes rows through
			inputs = []*op.Batch{different}
		}
		for _, spillAt := range places {
			budget := op.NewMemory(0)
			run := func() ([]string, error) {
				env := &op.Env{
					Alloc: &vec.Limited{Allocator: mem, Budget: calls}, Memory: budget, Eval: &expr.Env{},
					SpillAt: spillAt,
				}
				rows := &collect{}
				err := runOperator(&failingContext{Context: t.Context(), calls: calls}, maker.make(), env, inputs,
					&failingOutput{chosenRows{rows}, calls})
				return inOrder(rows.rows), err
			}
			calls.failed = true // disables failures
			want, err := run()
			if err != nil {
				t.Fatalf("%s: %v", maker.name, err)
			}
			for calls.failed {
				calls.failed = false
				got, err := run()
				if calls.failed && !errors.Is(err, errCall) ||
					!calls.failed && (err != nil || !slices.Equal(got, want)) {
					t.Errorf("%s, on disk from %d bytes on: a call fails: %v, and the operator gives %v\n%v\nwant\n%v",
						maker.name, spillAt, calls.failed, err, got, want)
				}
			}
			calls.failed = true
			for peak, eighths := budget.Peak(), int64(1); eighths < 8; eighths += 3 {
				budget = op.NewMemory(max(1, peak*eighths/8))
				var exhausted *op.ExhaustedError
				if got, err := run(); err == nil && !slices.Equal(got, want) ||
					err != nil && !errors.As(err, &exhausted) {
					t.Fatalf("%s, on disk from %d bytes on, with %d of %d bytes: %v\n%v\nwant\n%v",
						maker.name, spillAt, budget.Limit(), peak, err, got, want)
				}
				if budget.Used() != 0 {
					t.Errorf("%s holds %d bytes at its end", maker.name, budget.Used())
				}
			}
		}
	}
	if len(calls.places) < 100 {
		t.Errorf("only %d calls have failed", len(calls.places))
	}
}

// Operators notice cancellation while they expand a batch into many rows or do lengthy work on
// buffered rows.
func TestOperatorsAreCancelled(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	r, d := rand.New(rand.NewPCG(15, 16)), domains()[2]
	sides := []*op.Batch{joinSide(t, r, mem, d, 40), joinSide(t, r, mem, d, 30)}
	defer sides[0].Release()
	defer sides[1].Release()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, maker := range everyOperator(t, d, asItIs) {
		if !strings.Contains(maker.name, "inner join") &&
			!slices.Contains([]string{"unnest", "sort", "window"}, maker.name) {
			continue
		}
		env := &op.Env{Alloc: mem, Memory: op.NewMemory(0), Eval: &expr.Env{}}
		if err := runOperator(ctx, maker.make(), env, sides[:maker.inputs], &chosenRows{&collect{}}); !errors.Is(err,
			context.Canceled) {
			t.Errorf("%s: %v", maker.name, err)
		}
	}
}

// TestOperatorsPassOnErrorsOfExpressions replaces each expression of each operator in turn, first
// with one that cannot be compiled and then with one that fails on a row.
func TestOperatorsPassOnErrorsOfExpressions(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer mem.AssertSize(t, 0)
	r, d := rand.New(rand.NewPCG(17, 18)), domains()[2]
	sides := []*op.Batch{joinSide(t, r, mem, d, 40), joinSide(t, r, mem, d, 30)}
	defer sides[0].Release()
	defer sides[1].Release()
	for want, broken := range map[string]func(expr.Expr) expr.Expr{
		"invalid constant in expression": func(e expr.Expr) expr.Expr { return &expr.Literal{Value: e, T: e.Type()} },
		"cannot read 'perhaps' as BOOL": func(e expr.Expr) expr.Expr {
			return &expr.Case{
				Whens: []expr.When{
					{If: &expr.Cast{Arg: expr.Constant("perhaps"), T: types.BOOL}, Then: e},
				}, T: e.Type(),
			}
		},
	} {
		for i, done := 1, false; !done; i++ {
			n, want := 0, want
			all := everyOperator(t, d, func(e expr.Expr) expr.Expr {
				if n++; n != i {
					return e
				}
				// A FLOAT constant is the fraction argument of a quantile, so replace it with one
				// that is out of range.
				if _, constant := e.(*expr.Literal); constant && e.Type().Kind == types.Float64 {
					want = "from 0 to 1"
					return expr.Constant(7.0)
				}
				return broken(e)
			})
			done = i == n
			at := slices.IndexFunc(all, func(m operatorMaker) bool { return m.expressions >= i })
			env := &op.Env{Alloc: mem, Memory: op.NewMemory(0), Eval: &expr.Env{}}
			if err := runOperator(t.Context(), all[at].make(), env, sides[:all[at].inputs],
				&chosenRows{&collect{}}); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s, of which expression %d is broken: %v, want %q", all[at].name, i, err, want)
			}
		}
	}
}
