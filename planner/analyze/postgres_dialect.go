package analyze

import (
	"slices"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/setting"
)

// This file holds the differences between the dialects. A LET, a function or a view keeps the
// dialect in which it was defined, whatever the dialect of the query that uses it.

// A dialect is a value of the dialect setting.
type dialect uint8

const (
	nativeDialect dialect = iota
	postgresDialect
)

// String returns the value of the setting.
func (d dialect) String() string {
	if d == postgresDialect {
		return setting.PostgresDialect
	}
	return setting.NativeDialect
}

// SetDialect sets the dialect of the statements that are bound next. The empty string selects the
// native dialect.
func (e *Env) SetDialect(name string) {
	e.dialect = nativeDialect
	if name == setting.PostgresDialect {
		e.dialect = postgresDialect
	}
}

// postgresViewHeader starts the text of a view that was created in the PostgreSQL dialect.
const postgresViewHeader = "/* dialect: postgres */ "

// usesPostgresNames reports whether type names and column names follow PostgreSQL. They do for all
// clients of its protocol, in either dialect.
func (a *Analyzer) usesPostgresNames() bool { return a.Postgres || a.env.dialect == postgresDialect }

// sortsNullsFirst reports whether a sort key puts NULLs first. By default they come last, except
// that PostgreSQL treats NULL as the greatest value.
func (a *Analyzer) sortsNullsFirst(k *ast.SortKey) bool {
	if k.Nulls == "" {
		return a.env.dialect == postgresDialect && strings.EqualFold(k.Dir, "DESC")
	}
	return strings.EqualFold(k.Nulls, "FIRST")
}

// An override replaces calls whose arguments match its parameters.
type override struct {
	parameters []func(expr.Expr) bool
	body       string // in the native dialect; $1 is the first argument
}

func overrideOf(body string, parameters ...func(expr.Expr) bool) override {
	return override{parameters, body}
}

func isAny(expr.Expr) bool        { return true }
func isInteger(x expr.Expr) bool  { return x.Type().IsInt() }
func isNumber(x expr.Expr) bool   { return x.Type().IsNumeric() }
func isFloating(x expr.Expr) bool { return x.Type().IsFloat() }
func hasClock(x expr.Expr) bool   { return x.Type().HasClock() }

// isUntyped reports whether x is a string constant or a parameter without a type, which PostgreSQL
// converts to the type of the other operand.
func isUntyped(x expr.Expr) bool {
	_, isConstant := x.(*expr.Literal)
	return x.Type().Kind == types.Null || isConstant && x.Type().IsPlainString()
}

func isKind(kind types.Kind) func(expr.Expr) bool {
	return func(x expr.Expr) bool { return x.Type().Kind == kind }
}

// isWord returns a test for a string constant that equals one of the words, ignoring case.
func isWord(words ...string) func(expr.Expr) bool {
	return func(x expr.Expr) bool {
		l, ok := x.(*expr.Literal)
		if !ok {
			return false
		}
		text, _ := l.Value.(string)
		return slices.Contains(words, strings.ToLower(text))
	}
}

// isOffset reports whether x is a string constant such as '+02:00'.
func isOffset(x expr.Expr) bool {
	l, ok := x.(*expr.Literal)
	if !ok {
		return false
	}
	name, _ := l.Value.(string)
	return strings.HasPrefix(name, "+") || strings.HasPrefix(name, "-")
}

// castToText is the key of postgresOverrides for casts to a string.
const castToText = "::text"

// postgresOverrides lists, by name, the operators and functions that have a different meaning in
// the PostgreSQL dialect. The first override that matches applies.
func postgresOverrides(name string) []override {
	isDate, isInterval, isString := isKind(types.Date), isKind(types.Interval), isKind(types.String)
	switch name {
	case "/":
		return []override{
			overrideOf("$1 // $2", isInteger, isInteger),
			overrideOf("$1 // $2::BIGINT", isInteger, isUntyped), overrideOf("$1::BIGINT // $2", isUntyped, isInteger),
			overrideOf("checked_divide($1, $2)", isNumber, isNumber),
		}
	case "+":
		return []override{
			overrideOf("$1::DATETIME + $2", isDate, isInterval), overrideOf("$2::DATETIME + $1", isInterval, isDate),
		}
	case "-":
		return []override{overrideOf("$1::DATETIME - $2", isDate, isInterval)}
	case "||":
		isList, isNull := isKind(types.List), isKind(types.Null)
		return []override{
			overrideOf("coalesce($1 || $2, $1, $2)", isList, isList),
			overrideOf("$1", isList, isNull), overrideOf("$2", isNull, isList),
			overrideOf("list_append($1, $2)", isList, isAny), overrideOf("list_prepend($1, $2)", isAny, isList),
		}
	case "round":
		return []override{
			overrideOf("round_even($1)", isFloating), overrideOf("$1::DECIMAL(19,0)", isInteger),
			overrideOf("round($1::DECIMAL(19,0), $2)", isInteger, isInteger),
		}
	// In PostgreSQL, these never return an integer, so dividing their results keeps the fraction.
	case "ceil", "ceiling", "floor", "trunc":
		return []override{
			overrideOf("$1::DECIMAL(19,0)", isInteger),
			overrideOf(name+"($1::DECIMAL(19,0), $2)", isInteger, isInteger),
		}
	case "sign", "factorial":
		return []override{overrideOf(name+"($1)::DECIMAL(19,0)", isNumber)}
	case "to_hex":
		return []override{
			overrideOf("lower(hex($1::BIGINT & 4294967295))", isKind(types.Int32)),
			overrideOf("lower(hex($1))", isInteger),
		}
	case "substr", "substring":
		return []override{
			overrideOf("substring($1, CASE WHEN $2 < 1 THEN 1 ELSE $2 END)", isAny, isInteger),
			overrideOf("standard_substring($1, $2, $3)", isAny, isInteger, isInteger),
		}
	case "date_part", "extract":
		isSecond, isMilli := isWord("second", "seconds", "sec", "s"), isWord("millisecond", "milliseconds", "ms")
		return []override{
			overrideOf("date_part('microsecond', $2) / 1000000", isSecond, isAny),
			overrideOf("date_part('microsecond', $2) / 1000", isMilli, isAny),
			overrideOf("epoch($2::DATETIME)", isWord("epoch"), isDate),
			overrideOf("date_part($1, $2)::FLOAT", isAny, isAny),
		}
	case "date_trunc":
		return []override{overrideOf("date_trunc($1, $2::TIMESTAMPTZ)", isAny, isDate)}
	case "make_timestamp": // the time of day is validated on a day without a change of UTC offset
		return []override{overrideOf(`make_date($1, $2, $3)::DATETIME +
			(make_timestamp(2003, 1, 20, $4, $5, $6) - make_timestamp(2003, 1, 20, 0, 0, 0))`,
			isInteger, isInteger, isInteger, isInteger, isInteger, isNumber)}
	case "timezone": // to PostgreSQL, these names are abbreviations with a fixed offset
		return []override{
			// In POSIX notation, a positive offset is west of UTC.
			overrideOf("timezone(translate($1, '+-', '-+'), $2)", isOffset, hasClock),
			overrideOf(`timezone(CASE upper($1) WHEN 'WET' THEN 'UTC' WHEN 'CET' THEN 'Etc/GMT-1'
			WHEN 'MET' THEN 'Etc/GMT-1' WHEN 'EET' THEN 'Etc/GMT-2' ELSE $1 END, $2)`, isString, hasClock),
		}
	case castToText:
		return []override{
			overrideOf("$1::DATETIME::STRING || strftime($1, '%z')", isKind(types.Timestamp)),
			overrideOf(`CASE $1::STRING WHEN 'inf' THEN 'Infinity' WHEN '-inf' THEN '-Infinity' WHEN 'nan' THEN 'NaN'
				ELSE regexp_replace($1::STRING, '\.0$', '') END`, isFloating),
			overrideOf(`'\x' || lower(hex($1))`, isKind(types.Bytes)),
			overrideOf(`regexp_replace($1::STRING, ' month', ' mon')`, isInterval),
		}
	}
	return nil
}

// overrideCall binds a call that has a different meaning in the current dialect. ok is false if it
// has its native meaning. The arguments of a concatenation or of a regular expression function may
// be replaced in either case.
func (b *exprBinder) overrideCall(at ast.Expr, name string, args []expr.Expr) (x expr.Expr, ok bool) {
	if b.a.env.dialect != postgresDialect || b.arguments != nil {
		return nil, false
	}
	name = strings.ToLower(name)
	b.letDotMatchNewline(at, name, args)
	if name == "concat" || name == "||" && slices.ContainsFunc(args, isKind(types.String)) &&
		!slices.ContainsFunc(args, isKind(types.Bytes)) {
		for i := range args {
			if text, _ := b.overrideCall(at, castToText, args[i:i+1]); text != nil {
				args[i] = text
			}
		}
	}
	for _, o := range postgresOverrides(name) {
		if slices.EqualFunc(o.parameters, args, func(accepts func(expr.Expr) bool, x expr.Expr) bool {
			return accepts(x)
		}) {
			return b.bindBuiltinBody(at, o.body, args), true
		}
	}
	return nil, false
}

// overrideCastToText binds a cast to a string type in the PostgreSQL dialect, which formats some
// types differently and truncates the result to the declared length. ok is false for other casts,
// including those to STRING, a name that PostgreSQL does not have and that generated casts use.
func (b *exprBinder) overrideCastToText(e *ast.Cast, x expr.Expr, to types.Type) (out expr.Expr, ok bool) {
	if b.a.env.dialect != postgresDialect || b.arguments != nil || !to.IsPlainString() ||
		e.Type.Text == "STRING" || x.Type().Catalog != "" || to.Catalog != "" {
		return nil, false
	}
	if t := x.Type(); t.Kind == types.List && !t.Elem.IsNested() {
		body := "list_transform($1, x -> x::STRING)"
		if t.Elem.Kind == types.Bool {
			body = "list_transform($1, x -> left(x::STRING, 1))"
		}
		out, ok = postgresArrayText(b.bindBuiltinBody(e, body, []expr.Expr{x})), true
	} else {
		out, ok = b.overrideCall(e, castToText, []expr.Expr{x})
	}
	_, declared, _ := strings.Cut(strings.TrimSuffix(e.Type.Text, ")"), "(")
	length, err := strconv.ParseInt(declared, 10, 32)
	if err != nil || ok && out == nil {
		return out, ok
	}
	if !ok {
		if out, err = expr.NewCast(x, to, e.Try); err != nil {
			return nil, false // the native cast reports the error
		}
	}
	return expr.MustCall("left", out, expr.Constant(length)), true
}

// overrideAggregateArguments makes the sum of BIGINT values a DECIMAL in the PostgreSQL dialect, so
// that dividing it keeps the fraction.
func (a *Analyzer) overrideAggregateArguments(c *ast.Call, args []expr.Expr) {
	if a.env.dialect != postgresDialect || !strings.EqualFold(c.Name.Text, "sum") || len(args) != 1 ||
		!args[0].Type().Equal(types.INT) {
		return
	}
	if _, isCast := ast.Unparen(c.Args[0]).(*ast.Cast); isCast || isBigint(args[0]) {
		args[0] = mustCast(args[0], types.DecimalOf(19, 0))
	}
}

// isBigint reports whether an integer expression has 64 bits in PostgreSQL. Here, constants and
// computed integers always have 64 bits.
func isBigint(x expr.Expr) bool {
	switch x := x.(type) {
	case *expr.Literal:
		n, _ := x.Value.(int64)
		return n != int64(int32(n))
	case *expr.Cast:
		if x.Arg.Type().IsInt() {
			return isBigint(x.Arg)
		}
	case *expr.Call:
		return x.T.IsInt() && slices.ContainsFunc(x.Args, isBigint)
	case *expr.Case:
		return x.Else != nil && isBigint(x.Else) ||
			slices.ContainsFunc(x.Whens, func(w expr.When) bool { return isBigint(w.Then) })
	}
	return x.Type().Equal(types.INT)
}
