package expr

import (
	"errors"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// eachOperand calls the visit function once for each operand of e, at any depth. Each call receives
// a copy of e in which f has replaced that operand.
func eachOperand(e Expr, f func(Expr) Expr, visit func(Expr)) {
	args := children(e)
	for i, a := range args {
		with := func(changed Expr) {
			own := slices.Clone(args)
			own[i] = changed
			visit(withChildren(e, own))
		}
		with(f(a))
		eachOperand(a, f, with)
	}
}

// examples maps expressions to their expected results. It includes each function's documented
// example, plus an example for every other kind of expression node.
func examples(t *testing.T) map[string]string {
	t.Helper()
	list := map[string]string{
		"case when 1 = 2 then 'a' when 2 = 2 then 'b' else 'c' end": "b", "1 = 1 and 2 = 3": "false",
		"1 = 2 or 2 = 2": "true", "3 in (1, 2, 3)": "true", "'7'::INT + 1": "8",
		"list_transform([1, 2], x -> x + 1)": "[2,3]", "list_filter([1, 2, 3], x -> x > 1 and x < 3)": "[2]",
	}
	for _, f := range Functions() {
		if !f.Aggregate && !f.Volatile {
			list[f.Example] = f.Result
		}
	}
	return list
}

// TestFailedOperands checks that an error in any operand fails the whole expression, unless the
// operand is not needed.
func TestFailedOperands(t *testing.T) {
	tried, failed := 0, 0
	for src, want := range examples(t) {
		e, err := tryParse(src)
		if err != nil {
			t.Fatalf("%s: %v", src, err)
		}
		mem := checked(t)
		unknown := func(e Expr) Expr { return &Call{Fn: "no such function", T: e.Type()} }
		eachOperand(e, unknown, func(e Expr) {
			if ev, err := NewEvaluator(e, mem, nil); err == nil {
				ev.Close()
				t.Errorf("%s has a function that there is not, and can be evaluated", String(e))
			}
		})
		failing := func(e Expr) Expr {
			return &Case{
				Whens: []When{{If: &Cast{Arg: &Literal{Value: "x", T: types.STRING}, T: types.BOOL}, Then: e}},
				Else:  e, T: e.Type(),
			}
		}
		eachOperand(e, failing, func(e Expr) {
			tried++
			got, err := show(t, mem, e, Input{Rows: 1}, nil)
			if err != nil {
				failed++
			} else if got[0] != want {
				t.Errorf("%s fails, and gives %s in place of %s", String(e), got[0], want)
			}
		})
	}
	if failed < tried*8/10 {
		t.Errorf("%d of %d expressions fail", failed, tried)
	}
}

// refusing is a fake memory budget that rejects exactly one request.
type refusing struct{ left int }

func (r *refusing) Hold(_ string, more, _ int64) error {
	if more < 0 {
		return nil
	}
	if r.left--; r.left == 0 {
		return errRefused
	}
	return nil
}

// refuseEachRequest evaluates e repeatedly, rejecting a different memory request each time. Each
// run must either report the error or return the correct result. It returns the number of requests
// tested.
func refuseEachRequest(t *testing.T, e Expr, want string) (requests int) {
	t.Helper()
	defer func(bytes int64) { vec.UnmeteredBytes = bytes }(vec.UnmeteredBytes)
	vec.UnmeteredBytes = -1
	const most = 20 // limit the number of runs, because long lists make many requests
	for at := 1; at <= most; at++ {
		budget := &refusing{left: at}
		got, err := show(t, &vec.Limited{Allocator: checked(t), Budget: budget}, e, Input{Rows: 1}, nil)
		if budget.left > 0 {
			break // all requests have been tested
		}
		requests++
		if !errors.Is(err, errRefused) && (err != nil || got[0] != want) {
			t.Errorf("%s, request %d: %v, %v", String(e), at, got, err)
		}
	}
	return requests
}

func TestEachRequestRefused(t *testing.T) {
	requests := 0
	for src, want := range examples(t) {
		requests += refuseEachRequest(t, parse(t, src), want)
	}
	if requests < 90 {
		t.Errorf("only %d requests were refused", requests)
	}
}
