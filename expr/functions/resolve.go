package functions

import (
	"errors"
	"slices"

	"github.com/rainsql/rainsql/expr/types"
)

// An Arg describes a function argument at planning time.
type Arg struct {
	T         types.Type
	IsLiteral bool
	Value     any   // value of a literal, as in expr.Literal; otherwise nil
	Elements  []Arg // elements of a list written as [a, b, …]; used only by Check
}

func (a Arg) isText() bool { return a.T.IsPlainString() && a.Value != nil }

// Resolve returns the overload that needs the cheapest conversions, and the type to which each
// argument must be converted. It returns nil if no overload accepts the arguments.
func (e *Entry) Resolve(args []Arg) (best *Overload, argTypes []types.Type) {
	bestCost := 0
	for i := range e.Overloads {
		o := &e.Overloads[i]
		if want, cost, ok := o.match(args); ok && (best == nil || cost < bestCost) {
			best, argTypes, bestCost = o, want, cost
		}
	}
	return best, argTypes
}

// Check validates constant arguments before the query runs. If one is invalid, it returns that
// argument's index and an error.
func (o *Overload) Check(args []Arg) (at int, err error) {
	if o.check == nil {
		return 0, nil
	}
	return o.check(args)
}

// match reports whether o accepts args. It also returns the type that each argument must be cast to
// and the total cost of those casts.
func (o *Overload) match(args []Arg) (want []types.Type, cost int, ok bool) {
	if len(args) != len(o.params) && (!o.variadic || len(args) < len(o.params)) {
		return nil, 0, false
	}
	t, generic, ok := o.bind(args)
	if !ok {
		return nil, 0, false
	}
	if generic {
		cost++ // prefer an exact signature to a generic one
	}
	want = make([]types.Type, len(args))
	for i, a := range args {
		have := a.T
		switch p := o.param(i); p.kind {
		case anything:
			want[i] = have
			if have.Kind == types.List {
				cost += listAsText
			}
		case same:
			want[i] = t
		case listOfSame:
			want[i] = types.ListOf(t)
		case anyStruct:
			if have.Kind != types.Struct {
				return nil, 0, false
			}
			want[i] = have
		case anyDecimal:
			want[i] = have
			if have.Kind != types.Decimal {
				if !have.IsInt() && have.Kind != types.Null {
					return nil, 0, false
				}
				want[i] = decimalFor(a)
			}
		default:
			want[i] = p.t
		}
		c, ok := ConversionCost(a, want[i])
		if k := o.param(i).kind; !ok && t.Kind == types.Json && (k == same || k == listOfSame) {
			c, ok = jsonCost, true
		}
		if !ok {
			return nil, 0, false
		}
		cost += c
	}
	return want, cost, true
}

// listAsText is the cost of passing a list to a parameter of type "any". This cost makes a list
// signature win over a generic one that would convert the list to a string.
const listAsText = 100

func (o *Overload) param(i int) param { return o.params[min(i, len(o.params)-1)] }

// bind infers the type parameter T from the arguments.
func (o *Overload) bind(args []Arg) (t types.Type, generic, ok bool) {
	texts := false
	for i, a := range args {
		have := a.T
		switch o.param(i).kind {
		case same:
			if a.isText() {
				generic, texts = true, true
				continue
			}
		case listOfSame:
			switch have.Kind {
			case types.Null:
			case types.List:
				have = *have.Elem
			default:
				return t, true, false
			}
		default:
			continue
		}
		generic = true
		if t, ok = types.CommonType(t, have); !ok {
			return t, true, false
		}
	}
	for i, a := range args {
		if o.param(i).kind == same && a.isText() {
			t = TypeWithText(t, a.Value.(string))
		}
	}
	switch {
	case t.Kind != types.Null:
	case texts:
		t = types.STRING
	case !o.ofLists(): // a list's element type may stay NULL, so that [] is compatible with any list
		t = types.INT
	}
	return t, generic, true
}

// ofLists reports whether the overload accepts or returns LIST<T>.
func (o *Overload) ofLists() bool {
	is := func(p param) bool { return p.kind == listOfSame }
	return is(o.result) || slices.ContainsFunc(o.params, is)
}

// decimalFor returns the DECIMAL type that an integer argument is cast to. A small literal gets a
// smaller precision than a column would.
func decimalFor(a Arg) types.Type {
	if v, ok := a.Value.(int64); ok && int64(int32(v)) == v {
		return types.DecimalOf(10, 0)
	}
	if a.T.Kind == types.Null {
		return types.DecimalOf(18, 3)
	}
	return types.AsDecimal(a.T)
}

// jsonCost is the cost of a cast to JSON. It is high because every type has this cast, and a
// signature that avoids it is a better match.
const jsonCost = 20

// ConversionCost returns the cost of implicitly casting a to the given type, and reports whether
// such a cast is allowed.
func ConversionCost(a Arg, to types.Type) (int, bool) {
	if c, ok := implicitCost(a.T, to); ok {
		return c, true
	}
	if a.isText() && !to.IsNested() && to.Kind != types.Json {
		return 10, true
	}
	return 0, false
}

// implicitCost returns the cost of an implicit cast between two types, and reports whether it is
// allowed.
func implicitCost(from, to types.Type) (int, bool) {
	switch {
	case from.Equal(to):
		return 0, true
	case from.Kind == types.Null, from.Kind == types.String && to.IsPlainString():
		return 1, true
	case from.IsInt() && to.IsInt() && from.Kind < to.Kind:
		return 1, true
	case from.IsInt() && to.Kind == types.Decimal:
		return 2, true
	case from.Kind == types.Decimal && to.Kind == types.Decimal:
		return 1, true
	case from.IsInt() && to.Kind == types.Float64:
		return 4, true
	case from.Kind == types.Decimal && to.Kind == types.Float64:
		return 3, true
	case from.Kind == types.Float32 && to.Kind == types.Float64:
		return 1, true
	case from.Kind == types.Date && to.Kind == types.Timestamp:
		return 2, true
	case from.Kind == types.Date && to.Kind == types.Datetime:
		return 3, true
	case from.Kind == types.Datetime && to.Kind == types.Timestamp: // costs more than the cast from DATE to DATETIME
		return 4, true
	case from.Kind == types.Json:
		cost, ok := fromJSON[to.Kind]
		return cost, ok && to.Domain == types.NoDomain
	case from.Kind == types.List && to.Kind == types.List:
		return implicitCost(*from.Elem, *to.Elem)
	case from.Kind == types.Struct && to.Kind == types.Struct && len(from.Fields) == len(to.Fields):
		cost := 0
		for i, f := range from.Fields {
			c, ok := implicitCost(f.Type, to.Fields[i].Type)
			if !ok {
				return 0, false
			}
			cost += c
		}
		return cost, true
	}
	return 0, false
}

// ResultType returns the result type of a call whose arguments have been cast to the given types.
func (o *Overload) ResultType(have []types.Type, args []Arg) (types.Type, error) {
	if o.typeWith != nil {
		return o.typeWith(args)
	}
	if o.typeOf != nil {
		return o.typeOf(have)
	}
	switch o.result.kind {
	case same, listOfSame:
		for i, a := range have {
			switch o.param(i).kind {
			case same:
				if o.result.kind == same {
					return a, nil
				}
				return types.ListOf(a), nil
			case listOfSame:
				if o.result.kind == same {
					return *a.Elem, nil
				}
				return a, nil
			}
		}
	case exactly:
		return o.result.t, nil
	case anything, anyDecimal, anyStruct:
		if len(args) > 0 {
			return have[0], nil
		}
	}
	return types.Type{}, errors.New("cannot determine the result type")
}

// fromJSON holds the costs of implicit casts from JSON. STRING is preferred, and FLOAT is preferred
// to INT, which would round the value.
var fromJSON = map[types.Kind]int{
	types.String: 5, types.Float64: 6, types.Int64: 12, types.Bool: 13, types.Date: 16, types.Timestamp: 14,
	types.Datetime: 15, types.Interval: 18,
}

func constantText(a Arg) (string, bool) {
	s, ok := a.Value.(string)
	return s, ok
}
