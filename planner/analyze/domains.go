package analyze

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
)

// comparisonNames lists the functions that compare all of their arguments with each other.
var comparisonNames = []string{
	"=", "==", "<>", "!=", "<", "<=", ">", ">=", "between", "in", "is_distinct", "is_not_distinct", "nullif",
}

// compareInDomain converts the string literals that are compared with a TIME or UUID to that type,
// so that '9:00' equals 09:00:00.
//
// Earlier releases read such columns as strings. In the native dialect, a value that may come from
// a column is therefore still compared with the literal as written, and a warning reports this.
func (b *exprBinder) compareInDomain(fn string, args []expr.Expr) {
	at := slices.IndexFunc(args, func(x expr.Expr) bool { return x.Type().Domain != types.NoDomain })
	if at < 0 || !slices.Contains(comparisonNames, strings.ToLower(fn)) {
		return
	}
	t := args[at].Type()
	for i, x := range args {
		l, ok := x.(*expr.Literal)
		if !ok || !l.T.IsPlainString() || l.Value == nil {
			continue
		}
		written := l.Value.(string)
		canonical, ok := text.AppendCanonical(nil, t.Domain, []byte(written))
		switch {
		case !ok || string(canonical) == written:
		case b.a.env.dialect == postgresDialect || createsDomain(args[at]):
			args[i] = &expr.Literal{Value: string(canonical), T: t}
		default:
			b.a.warn(fmt.Sprintf("'%s' is compared with a %s column as a string; to compare the values, "+
				"write %[2]s '%[1]s'", written, t))
		}
	}
}

// createsDomain reports whether x, which is a TIME or UUID, is computed from values of other types.
func createsDomain(x expr.Expr) bool {
	switch x := x.(type) {
	case *expr.Literal, *expr.Cast:
		return true
	case *expr.Call:
		return x.Fn == "+" || x.Fn == "-" || x.Fn == "make_time"
	}
	return false
}
