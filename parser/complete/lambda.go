package complete

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// arguments reads the arguments of a function call. The second may be a lambda over the elements of
// the first.
func (w *walker) arguments() {
	list := []string(nil)
	w.list(func() {
		if element := w.parameters(); element != "" && list != nil {
			before := w.elements
			w.elements = append(slices.Clip(before), elementOf{element, append(slices.Clone(list), Element)})
			defer func() { w.elements = before }()
		}
		w.operandPath = nil
		w.expr()
		list = w.operandPath
	})
}

// An elementOf is a lambda parameter that is bound to the elements of a list.
type elementOf struct {
	name string
	path []string // path of the element, as in Expected.Qualifier
}

// parameters reads the parameter list of a lambda, written as "x ->", "(x, i) ->" or "lambda x,
// i:", and returns the first parameter's name. It returns "" if no lambda follows.
func (w *walker) parameters() string {
	t := w.peek(0)
	switch {
	case isName(t) && isOp(w.peek(1), "->") && w.peek(2).Type != lex.String:
		w.at += 2
	case t.Type == lex.Ident && strings.EqualFold(t.Value, "lambda") && isName(w.peek(1)):
		t = w.peek(1)
		for w.at++; !w.op(":"); w.at++ {
			if w.end() {
				w.fail() // nothing to offer for a new name
			}
		}
	case isOp(t, "(") && isOp(w.peek(2), ",") && isOp(w.peek(4), ")") && isOp(w.peek(5), "->"):
		t = w.peek(1)
		w.at += 6
	default:
		return ""
	}
	return w.text(t)
}

func isName(t lexer.Token) bool { return t.Type == lex.Ident || t.Type == lex.Quoted }

// qualifier resolves a path. If the path starts with a lambda parameter, that name is replaced by
// the path of the list element that it is bound to.
func (w *walker) qualifier(path []string) []string {
	for _, e := range slices.Backward(w.elements) {
		if len(path) > 0 && strings.EqualFold(e.name, path[0]) {
			return append(slices.Clone(e.path), path[1:]...)
		}
	}
	return path
}
