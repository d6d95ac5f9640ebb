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

// A FuncError describes an invalid function call. The planner adds the source position of argument
// Arg, or of the whole call if Arg is negative.
type FuncError struct {
	Fn      string       // function name as the user wrote it
	Args    []types.Type // argument types
	Accepts []string     // accepted signatures; nil for an unknown function
	Suggest string       // function with a similar name, or ""
	Arg     int          // index of the invalid argument, or -1
	Err     error        // underlying error, if any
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

// Unwrap returns the underlying error.
func (e *FuncError) Unwrap() error { return e.Err }

// comparison lists the operators whose error messages omit the signatures, which would not help a
// user.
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
		return fmt.Sprintf("function %q does not exist", e.Fn), fmt.Sprintf("did you mean %q?", e.Suggest)
	case e.Accepts == nil:
		return fmt.Sprintf("function %q does not exist", e.Fn), "run SHOW FUNCTIONS to list the available functions"
	}
	if comparison[e.Fn] && len(e.Args) == 2 {
		return fmt.Sprintf("cannot compare %s with %s", e.Args[0], e.Args[1]), "cast one side to the type of the other"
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
	return fmt.Sprintf("%s does not accept (%s): expected %s",
		e.Fn, strings.Join(args, ", "), strings.Join(takes, " or ")), "cast the arguments to one of these types"
}

// TextForNumber returns the index of a string argument that is used as a number, either as a
// numeric parameter or in a comparison with a number. It returns -1 if there is no such argument.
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
