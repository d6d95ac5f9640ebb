package dag

import (
	"math"
	"reflect"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Readers skip rows based on these conditions, so every condition passed to a reader must apply
// directly to a stored column's values.
func TestReaderConditions(t *testing.T) {
	stored := types.Schema{
		{Name: "s", Type: types.STRING}, {Name: "f", Type: types.Type{Kind: types.Float32}},
		{Name: "ok", Type: types.BOOL}, {Name: "b", Type: types.BYTES},
		{Name: "rec", Type: types.StructOf(types.Field{Name: "s", Type: types.STRING})},
	}
	columns := []connect.Column{{Index: 0}, {Index: 1}, {Index: 2}, {Index: 3}, {Index: 4, Path: []string{"s"}}}
	of := func(id int, t types.Type) expr.Expr { return &expr.Column{ID: id, T: t} }
	call := func(fn string, args ...expr.Expr) expr.Expr { return &expr.Call{Fn: fn, Args: args, T: types.BOOL} }
	s, x := of(0, types.STRING), expr.Constant("x")
	widened, blob := &expr.Cast{
		Arg: of(1, stored[1].Type), T: types.FLOAT,
	}, &expr.Literal{Value: []byte("x"), T: types.BYTES}
	for name, tc := range map[string]struct {
		filter expr.Expr
		want   []connect.Condition
		oneOf  []connect.OneOf
	}{
		"a widened float": {filter: call("<", widened, expr.Constant(1.5)),
			want: []connect.Condition{{Index: 1, Op: connect.Less, Value: 1.5}}},
		"a truth value": {filter: call("=", of(2, types.BOOL), expr.Constant(true)),
			want: []connect.Condition{{Index: 2, Op: connect.Equal, Value: true}}},
		"bytes": {filter: call("=", of(3, types.BYTES), blob),
			want: []connect.Condition{{Index: 3, Op: connect.Equal, Value: "x"}}},
		"a part of a text": {filter: call("contains", s, x),
			want: []connect.Condition{{Index: 0, Op: connect.Contains, Value: "x"}}},
		"one of some": {filter: &expr.In{Arg: s, List: []expr.Expr{x}},
			oneOf: []connect.OneOf{{Index: 0, Values: []string{"x"}}}},
		"none of some":       {filter: &expr.In{Arg: s, List: []expr.Expr{x}, Not: true}},
		"NaN":                {filter: call("<", widened, expr.Constant(math.NaN()))},
		"a part of bytes":    {filter: call("contains", of(3, types.BYTES), x)},
		"a text of each row": {filter: call("contains", s, s)},
		"a wrong pattern":    {filter: call("regexp_matches", s, expr.Constant("x("))},
		"a field":            {filter: call("is_null", of(4, types.STRING))},
		"before all columns": {filter: call("is_null", of(-1, types.STRING))},
		"behind all columns": {filter: call("is_null", of(5, types.STRING))},
	} {
		scan := &Scan{Stored: stored, Columns: columns, Filter: &Expr{Expr: tc.filter}}
		if got, oneOf := scan.Conditions(), scan.Alternatives(); !reflect.DeepEqual(got, tc.want) ||
			!reflect.DeepEqual(oneOf, tc.oneOf) {
			t.Errorf("%s: %+v and %+v", name, got, oneOf)
		}
	}
}
