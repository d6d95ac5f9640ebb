package expr

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
)

// FuncError is the error of a call that cannot be built. The planner adds the position: of
// the argument Arg where that is 0 or more, else of the whole call.
type FuncError struct {
	Fn      string       // as the user wrote it
	Args    []types.Type // the types of the arguments
	Accepts []string     // the signatures that exist; nil for an unknown function
	Suggest string       // a function of a similar name, or ""
	Arg     int          // the argument at fault, or -1
	Err     error        // the fault of the argument, if more is known
}

// Error returns the message and the hint.
func (e *FuncError) Error() string {
	if e.Err != nil {
		return e.Err.Error()
	}
	msg, hint := e.Explain()
	if e.Accepts == nil {
		return msg + ": " + hint
	}
	return msg + "; " + hint
}

// ErrorKind implements errkind.Classified.
func (e *FuncError) ErrorKind() errkind.Kind {
	switch {
	case e.Err != nil:
		return cmp.Or(errkind.Of(e.Err), errkind.InvalidArgument)
	case comparison[e.Fn]:
		return errkind.TypeMismatch
	}
	return errkind.UndefinedFunction
}

// Unwrap returns the fault of the argument.
func (e *FuncError) Unwrap() error { return e.Err }

// comparison lists the operators whose signatures would not help a user.
var comparison = map[string]bool{"=": true, "<>": true, "<": true, "<=": true, ">": true, ">=": true}

// Explain returns the message and the hint separately, as diagnostics show them.
func (e *FuncError) Explain() (msg, hint string) {
	var hinted *functions.HintError
	var inner *FuncError
	switch {
	case errors.As(e.Err, &hinted):
		return hinted.Msg, hinted.Hint
	case errors.As(e.Err, &inner):
		return inner.Explain()
	case e.Err != nil:
		return e.Err.Error(), ""
	case e.Accepts == nil && e.Suggest != "":
		return fmt.Sprintf("no function %q", e.Fn), fmt.Sprintf("did you mean %q?", e.Suggest)
	case e.Accepts == nil:
		return fmt.Sprintf("no function %q", e.Fn), "SHOW FUNCTIONS lists what there is"
	}
	if comparison[e.Fn] && len(e.Args) == 2 {
		return fmt.Sprintf("%s and %s cannot be compared", e.Args[0], e.Args[1]), "CAST one of them"
	}
	args := make([]string, len(e.Args))
	for i, a := range e.Args {
		args[i] = a.String()
	}
	takes := make([]string, len(e.Accepts))
	for i, s := range e.Accepts {
		left, _, _ := strings.Cut(s, "->")
		takes[i] = "(" + strings.TrimSpace(left) + ")"
	}
	const most = 6
	if len(takes) > most {
		takes = append(takes[:most], "…")
	}
	return fmt.Sprintf("%s does not take (%s): it takes %s",
		e.Fn, strings.Join(args, ", "), strings.Join(takes, " or ")), "CAST what has another type"
}

// TextForNumber returns the place of an argument that is text where all that the
// call takes is numbers, or is next to a number in a comparison; else -1.
func (e *FuncError) TextForNumber() int {
	at, numbers := -1, 0
	for i, t := range e.Args {
		switch {
		case t.Kind == types.String && at < 0:
			at = i
		case t.IsNumeric():
			numbers++
		default:
			return -1
		}
	}
	switch {
	case at < 0, e.Err != nil:
		return -1
	case comparison[e.Fn] && numbers > 0:
		return at
	}
	if len(e.Accepts) == 0 {
		return -1
	}
	number := false
	for _, s := range e.Accepts {
		left, _, _ := strings.Cut(s, "->")
		params := strings.Split(strings.TrimSpace(left), ", ")
		if len(params) <= at {
			continue
		}
		switch p := params[at]; p {
		case "STRING":
			return -1
		case "INT", "DECIMAL", "FLOAT":
			number = true
		}
	}
	if !number {
		return -1
	}
	return at
}
