package analyze

import (
	"regexp"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
)

// regexpOptionsAt maps each function whose second argument is a regular expression to the index of
// its optional options argument.
var regexpOptionsAt = map[string]int{
	"~": 2, "regexp_like": 2, "regexp_matches": 2, "regexp_match": 2, "regexp_full_match": 2, "regexp_count": 2,
	"regexp_substr": 2, "regexp_split_to_array": 2, "regexp_replace": 3, "regexp_extract": 3, "regexp_extract_all": 3,
}

// multilineFlag matches a pattern that makes itself newline-sensitive.
var multilineFlag = regexp.MustCompile(`^(\(\?i\))?\(\?[a-z]*m`)

// letDotMatchNewline changes the arguments of a regular expression function so that "." matches a
// newline, as it does in PostgreSQL unless the match is newline-sensitive.
func (b *exprBinder) letDotMatchNewline(at ast.Expr, name string, args []expr.Expr) {
	options, ok := regexpOptionsAt[name]
	if !ok || len(args) < 2 || args[1].Type().Kind != types.String {
		return
	}
	pattern, isConstant := constantString(args[1])
	if isConstant && (!strings.Contains(pattern, ".") || multilineFlag.MatchString(pattern)) {
		return
	}
	switch {
	case options < len(args):
		if flags, ok := constantString(args[options]); ok && !strings.ContainsAny(flags, "mnp") {
			args[options] = expr.Constant(flags + "s")
		} else if !ok && args[options].Type().Kind == types.String {
			const body = "CASE WHEN $1 ~ '[mnp]' THEN $1 ELSE $1 || 's' END"
			args[options] = b.bindBuiltinBody(at, body, args[options:options+1])
		}
	case isConstant:
		args[1] = expr.Constant("(?s)" + pattern)
	default:
		args[1] = expr.MustCall("||", expr.Constant("(?s)"), args[1])
	}
}

func constantString(x expr.Expr) (s string, ok bool) {
	if l, isLiteral := x.(*expr.Literal); isLiteral && l.T.IsPlainString() {
		s, ok = l.Value.(string)
	}
	return s, ok
}
