package expr

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/functions"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/headroom"
)

// NewCast casts e to type t. It returns e unchanged if e already has that type, and converts a
// constant immediately. If a constant cannot be converted, the cast is kept so that it fails only
// when a row reaches it. NewCast returns an error if there is no cast from e's type to t.
func NewCast(e Expr, t types.Type, try bool) (Expr, error) {
	from := e.Type()
	if from.Equal(t) {
		return e, nil
	}
	if err := functions.CheckCast(from, t); err != nil {
		return nil, err
	}
	c := &Cast{Arg: e, T: t, Try: try}
	// Casting a timestamp depends on the time zone, which is not set until later.
	if l, ok := e.(*Literal); ok && (from.Kind != types.Timestamp || l.Wall || l.Value == nil) {
		if out, err := castLiteral(l, t, try); err == nil {
			return out, nil
		}
	}
	return c, nil
}

// castLiteral converts a constant at planning time.
func castLiteral(l *Literal, t types.Type, try bool) (*Literal, error) {
	if l.Value == nil {
		return &Literal{T: t}, nil
	}
	if s, ok := l.Value.(string); ok && t.IsNested() {
		release, err := HoldForList(strings.Count(s, ",")+1, t)
		if err != nil {
			return nil, err
		}
		defer release()
	}
	a, err := vec.FromLiteral(memory.DefaultAllocator, l.Value, l.T, 1)
	if err != nil {
		return nil, err
	}
	defer a.Release()
	out, err := functions.Cast(memory.DefaultAllocator, a, l.T, t, try, "")
	if err != nil {
		var row *RowError
		if errors.As(err, &row) {
			err = row.Err
		}
		return nil, err
	}
	defer out.Release()
	return &Literal{Value: vec.ValueAt(out, 0), T: t, Wall: t.Kind == types.Timestamp && !isZoned(l)}, nil
}

// HoldForList reserves process memory for parsing a nested constant, given an upper bound on its
// number of elements. On success, the caller must call the returned release function.
func HoldForList(elements int, t types.Type) (release func(), err error) {
	const bytesPerValue = 96 // covers the string, the Arrow array and the Go value
	return headroom.Hold("list constant", int64(elements)*int64(widestElement(t))*bytesPerValue)
}

// widestElement returns the largest number of values per element of any list within t.
func widestElement(t types.Type) int {
	widest := 1
	if t.Elem != nil {
		widest = max(t.Elem.ValuesPerRow(), widestElement(*t.Elem))
	}
	for _, f := range t.Fields {
		widest = max(widest, widestElement(f.Type))
	}
	return widest
}

// isZoned reports whether l is a TIMESTAMP or a string with an explicit time zone.
func isZoned(l *Literal) bool {
	if s, ok := l.Value.(string); ok {
		w, _ := text.ParseLooseTimestamp([]byte(strings.TrimSpace(s)))
		return w.Zoned
	}
	return l.T.Kind == types.Timestamp
}

// coerce applies an implicit cast to t, which the caller has determined is allowed. Unlike NewCast,
// it fails immediately if a constant cannot be converted.
func coerce(e Expr, t types.Type) (Expr, error) {
	if e.Type().Equal(t) {
		return e, nil
	}
	if l, ok := e.(*Literal); ok {
		return castLiteral(l, t, false)
	}
	return NewCast(e, t, false)
}

// commonType returns the type that all of es can be coerced to. String literals adopt the type of
// the other expressions.
func commonType(es []Expr) (types.Type, error) {
	t, texts, ok := types.NULL, false, false
	for _, e := range es {
		if isTextLiteral(e) {
			texts = true
			continue
		}
		was := t
		if t, ok = types.CommonType(t, e.Type()); !ok {
			return t, fmt.Errorf("types %s and %s are incompatible: cast one to the type of the other", was, e.Type())
		}
	}
	if t.Kind == types.Null && texts {
		t = types.STRING
	}
	for _, e := range es {
		if t.Domain != types.NoDomain && isTextLiteral(e) {
			t = functions.TypeWithText(t, e.(*Literal).Value.(string))
		}
	}
	return t, nil
}

func coerceArguments(es []Expr, t types.Type) ([]Expr, error) {
	out := make([]Expr, len(es))
	for i, e := range es {
		var err error
		if out[i], err = coerce(e, t); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// NewCase builds a CASE expression. The conditions must be BOOL, and the results are coerced to
// their common type. If els is nil, the default is ELSE NULL.
func NewCase(whens []When, els Expr) (Expr, error) {
	if len(whens) == 0 {
		return nil, errors.New("CASE requires at least one WHEN")
	}
	results := make([]Expr, 0, len(whens)+1)
	c := &Case{Whens: make([]When, len(whens))}
	for i, w := range whens {
		cond, err := coerceToBool(w.If, "WHEN")
		if err != nil {
			return nil, err
		}
		c.Whens[i].If = cond
		results = append(results, w.Then)
	}
	if els != nil {
		results = append(results, els)
	}
	t, err := commonType(results)
	if err != nil {
		return nil, errkind.TypeMismatch.Errorf("the branches of CASE have no common type: %w", err)
	}
	if results, err = coerceArguments(results, t); err != nil {
		return nil, err
	}
	for i := range c.Whens {
		c.Whens[i].Then = results[i]
	}
	if els != nil {
		c.Else = results[len(results)-1]
	}
	c.T = t
	return c, nil
}

// coerceToBool coerces a condition to BOOL. It also accepts NULL, JSON, and string literals such as
// 'true'.
func coerceToBool(e Expr, where string) (Expr, error) {
	if k := e.Type().Kind; k != types.Bool && k != types.Null && k != types.Json && !isTextLiteral(e) {
		return nil, errkind.TypeMismatch.Errorf("%s requires a BOOL condition, not %s: use a comparison",
			where, e.Type())
	}
	return coerce(e, types.BOOL)
}

// NewLogic combines conditions with AND, or with OR if isOr is set. Arguments that use the same
// operator are flattened, and a single argument is returned without a Logic node.
func NewLogic(isOr bool, args ...Expr) (Expr, error) {
	name := "AND"
	if isOr {
		name = "OR"
	}
	var flat []Expr
	for _, a := range args {
		if l, ok := a.(*Logic); ok && l.Or == isOr {
			flat = append(flat, l.Args...)
			continue
		}
		c, err := coerceToBool(a, name)
		if err != nil {
			return nil, err
		}
		flat = append(flat, c)
	}
	switch len(flat) {
	case 0:
		return nil, fmt.Errorf("%s requires at least one condition", name)
	case 1:
		return flat[0], nil
	}
	return &Logic{Or: isOr, Args: flat}, nil
}

// NewNot negates a condition.
func NewNot(e Expr) (Expr, error) { return NewCall("not", e) }

// NewIn builds e [NOT] IN (list). The operands are coerced to their common type.
func NewIn(e Expr, list []Expr, not bool) (Expr, error) {
	if len(list) == 0 {
		return nil, errors.New("IN requires at least one value in its list")
	}
	all := append([]Expr{e}, list...)
	if slices.ContainsFunc(all, isJSON) {
		if err := castToText(all); err != nil {
			return nil, err
		}
	}
	t, err := commonType(all)
	if err != nil {
		return nil, errkind.TypeMismatch.Errorf("the values of IN have no common type: %w", err)
	}
	if all, err = coerceArguments(all, t); err != nil {
		return nil, err
	}
	return &In{Arg: all[0], List: all[1:], Not: not}, nil
}

// Null returns a NULL constant of type t.
func Null(t types.Type) *Literal { return &Literal{T: t} }

// Constant returns a literal whose type is inferred from v, which may be a bool, int (INT), int64,
// float64, string, []byte, arrow.Date32, arrow.Timestamp or interval. Any other value, including
// nil, becomes NULL, so construct literals of other types directly.
func Constant(v any) *Literal {
	t := types.NULL
	switch x := v.(type) {
	case bool:
		t = types.BOOL
	case int:
		v, t = int64(x), types.INT
	case int64:
		t = types.INT
	case float64:
		t = types.FLOAT
	case string:
		t = types.STRING
	case []byte:
		t = types.BYTES
	case arrow.Date32:
		t = types.DATE
	case arrow.Timestamp:
		t = types.TIMESTAMP
	case arrow.MonthDayNanoInterval:
		t = types.INTERVAL
	default:
		v = nil
	}
	return &Literal{Value: v, T: t}
}

// MustBuild returns e and panics if err is not nil. Use it when the operand types are known to be
// valid.
func MustBuild(e Expr, err error) Expr {
	if err != nil {
		panic("internal: " + err.Error())
	}
	return e
}

// MustCall is like NewCall but panics on error.
func MustCall(fn string, args ...Expr) Expr { return MustBuild(NewCall(fn, args...)) }

// MustAggregate is like NewAgg but panics on error.
func MustAggregate(fn string, filter Expr, args ...Expr) *AggCall {
	call, err := NewAgg(fn, args, false, filter, nil)
	if err != nil {
		panic("internal: " + err.Error())
	}
	return call
}

// NewStruct builds the struct literal {names[i]: values[i], …} as a call to struct_pack.
func NewStruct(names []string, values []Expr) (Expr, error) {
	args := make([]Expr, 0, 2*len(names))
	for i, n := range names {
		args = append(args, Constant(n), values[i])
	}
	return NewCall("struct_pack", args...)
}

// HasFields reports whether t supports field access (x.name). STRUCT, JSON, and lists of either do.
func HasFields(t types.Type) bool {
	for t.Kind == types.List {
		t = *t.Elem
	}
	return t.Kind == types.Struct || t.Kind == types.Json
}
