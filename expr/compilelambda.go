package expr

import (
	"errors"
	"fmt"

	"github.com/rainsql/rainsql/expr/types"
)

// compileLambda compiles a lambda. The lambda is pushed on ev.lambdas while its body is compiled.
func (ev *Evaluator) compileLambda(e *Lambda) (node, error) {
	list, err := ev.compile(e.List)
	if err != nil {
		return nil, err
	}
	ev.lambdas = append(ev.lambdas, e)
	body, err := ev.compile(e.Body)
	ev.lambdas = ev.lambdas[:len(ev.lambdas)-1]
	if err != nil {
		list.close()
		return nil, err
	}
	if e.Fn == "list_reduce" {
		return &reduceNode{list: list, body: body, t: e.T}, nil
	}
	alone := len(Columns(e.Body)) == 0 && !readsElement(e.Body, 1) && !Volatile(e.Body)
	return &lambdaNode{fn: e.Fn, list: list, body: body, t: e.T, places: len(e.Names) == 2, alone: alone}, nil
}

// compileElement compiles a reference to a lambda parameter and checks that it matches an enclosing
// lambda.
func (ev *Evaluator) compileElement(e *Element) (node, error) {
	at := len(ev.lambdas) - 1 - e.Depth
	if e.Depth < 0 || at < 0 {
		return nil, errors.New("lambda parameter is used outside of its lambda")
	}
	l := ev.lambdas[at]
	want := types.INT
	if !e.Place {
		want, _ = ElementType(l.List) // already validated by NewLambda
		if l.Fn == "list_reduce" {
			want = ReduceParameter(want)
		}
	}
	if !e.T.Equal(want) || e.Place && len(l.Names) != 2 {
		return nil, fmt.Errorf("lambda parameter is read as %s but has type %s", e.T, want)
	}
	return &elementNode{depth: e.Depth, place: e.Place}, nil
}
