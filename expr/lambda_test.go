package expr

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestLambdas checks lambdas over constants against results from DuckDB 2.0.
func TestLambdas(t *testing.T) {
	checkConstants(t, []struct{ src, want string }{
		{"list_transform([1, 2, NULL], x -> x + 1)", "[2,3,null]"},
		{"list_transform([], x -> 1)", "[]"},
		{"list_transform(NULL, x -> 1)", "NULL"},
		{"list_transform([1, 2], x -> 'a')", `["a","a"]`},
		{"list_transform([5, 6, 7], (x, i) -> x * i)", "[5,12,21]"},
		{"list_transform([[1, 2], [3]], l -> list_transform(l, y -> y + len(l)))", "[[3,4],[4]]"},
		{"list_transform([{a: 'x'}, NULL], e -> struct_extract(e, 'a'))", `["x",null]`},
		{"list_filter([1, NULL, 3], x -> x > 1)", "[3]"},
		{"list_filter([1, NULL, 3], x -> NULL)", "[]"},
		{"list_filter([5, 6, 7], (x, i) -> i = 2)", "[6]"},
		{"list_filter(['a', NULL], x -> x IS NULL)", "[null]"},
		{"list_filter([1, 2], x -> x)", "ERROR: requires a BOOL condition"},
		{"list_transform(1, x -> x)", "ERROR: a LIST, not INT"},
		{"struct_extract([{a: 1}, NULL, {a: 3}], 'a')", "[1,null,3]"},
		{"struct_extract([[{a: 1}], [], NULL], 'a')", "[[1],[],null]"},
		{"struct_extract([{a: 1}], 'b')", `ERROR: field "b" does not exist`},
		{"struct_extract([1], 'b')", "ERROR: cannot extract a field from list elements of type INT"},
	})
}

// TestLambdasOverRows checks lambdas that read columns, with and without a selection.
func TestLambdasOverRows(t *testing.T) {
	for _, tt := range []struct{ src, want string }{
		{"list_transform([i, j], x -> x + i)", "[2,11] [4,22] [null,null] [-8,null] [10,55] [0,60]"},
		{"list_transform([1, 2], x -> k)", `["red","red"] ["blue","blue"] ["red","red"] [null,null] ["green","green"] ["red","red"]`},
		{"list_filter([i, j], (x, n) -> x > 4 OR n = 1)", "[1,10] [2,20] [null,30] [-4] [5,50] [0,60]"},
		{"list_transform([i, j], x -> list_transform([x, i], y -> x - y))",
			"[[0,0],[0,9]] [[0,0],[0,18]] [[null,null],[0,null]] [[0,0],[null,null]] [[0,0],[0,45]] [[0,0],[0,60]]"},
		{"list_transform([1, 2], x -> case when i > x then list_filter([i, x], y -> y > x) end)",
			"[null,null] [[2],null] [null,null] [null,null] [[5],[5]] [null,null]"},
		{"case when i > 1 then list_transform([j], x -> x // i) end", "NULL [10] NULL NULL [10] NULL"},
		{"list_transform([[i, j], [j]], l -> list_transform(l, (x, n) -> x - list_sum(l) + n))",
			"[[-9,1],[1]] [[-19,0],[1]] [[null,2],[1]] [[1,null],[null]] [[-49,-3],[1]] [[-59,2],[1]]"},
		{"list_transform([[i, j], [j]], l -> list_filter(l, x -> x * 2 > list_sum(l)))",
			"[[10],[10]] [[20],[20]] [[30],[30]] [[],[]] [[50],[50]] [[60],[60]]"},
		{"list_transform([[i, j], [j]], l -> list_transform([2, -2, NULL, 3], n -> list_extract(l, n)))",
			"[[10,1,null,null],[null,null,null,null]] [[20,2,null,null],[null,null,null,null]] [[30,null,null,null],[null,null,null,null]] [[null,-4,null,null],[null,null,null,null]] [[50,5,null,null],[null,null,null,null]] [[60,0,null,null],[null,null,null,null]]"},
		{"list_transform([[i, 7], NULL, [j]], l -> list_transform([7, j, NULL], x -> list_position(l, x)))",
			"[[2,null,null],[null,null,null],[null,1,null]] [[2,null,null],[null,null,null],[null,1,null]] [[2,null,1],[null,null,null],[null,1,null]] [[2,null,null],[null,null,null],[null,1,1]] [[2,null,null],[null,null,null],[null,1,null]] [[2,null,null],[null,null,null],[null,1,null]]"},
		{
			"list_transform([[i, 7], NULL], l -> list_filter([7, j, 1], (x, n) -> list_contains(list_concat(l, [j]), x) OR list_contains(l, n)))",
			"[[7,10,1],[10]] [[7,20],[20]] [[7,30],[30]] [[7],[]] [[7,50],[50]] [[7,60],[60]]",
		},
		{"list_transform([[i, i], [j]], l -> list_transform(l, x -> case when len(l) > 1 then 10 // (len(l) - 1) end))",
			strings.TrimSpace(strings.Repeat("[[10,10],[null]] ", 6))},
	} {
		t.Run(tt.src, func(t *testing.T) {
			mem := checked(t)
			in := testInput(t, mem)
			defer vec.ReleaseAll(in.Cols)
			e := parse(t, tt.src, testCols...)
			want := strings.Split(tt.want, " ")
			for _, sel := range [][]int32{nil, {}, {0, 2, 3, 5}, {4}} {
				got, err := show(t, mem, e, in, sel)
				if err != nil {
					t.Fatal(err)
				}
				rows := sel
				if sel == nil {
					rows = vec.RowIndexes(in.Rows)
				}
				if len(got) != len(rows) {
					t.Fatalf("%d rows of %d", len(got), len(rows))
				}
				for i, r := range rows {
					if got[i] != want[r] {
						t.Errorf("row %d of %v: %s, want %s", r, sel, got[i], want[r])
					}
				}
			}
			wire, err := MarshalExpr(e)
			if err != nil {
				t.Fatal(err)
			}
			if back, err := UnmarshalExpr(wire); err != nil || !Equal(e, back) {
				t.Errorf("%s comes back as %v, %v", wire, back, err)
			}
		})
	}
}

// TestSubstitute substitutes a parameter of an outer lambda into the body of an inner lambda.
func TestSubstitute(t *testing.T) {
	body := parse(t, "list_transform([1, 2], y -> y * j)", types.Field{Name: "j", Type: types.INT})
	outer := Substitute(body, map[int]Expr{0: &Element{Name: "x", T: types.INT}})
	e, err := NewLambda("list_transform", parse(t, "[10, 20]"), []string{"x"}, outer)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := show(t, checked(t), e, Input{Rows: 1}, nil); err != nil || got[0] != "[[10,20],[20,40]]" {
		t.Errorf("%v, %v", got, err)
	}
}

// TestStrayElements checks that a lambda parameter is rejected outside its lambda or with the wrong
// type.
func TestStrayElements(t *testing.T) {
	for _, src := range []string{
		`{"element":0,"name":"x","t":"INT"}`,
		`{"lambda":"list_transform","names":["x"],"list":{"lit":[1],"t":"LIST<INT>"},"body":{"element":1,"name":"x","t":"INT"},"t":"LIST<INT>"}`,
		`{"lambda":"list_transform","names":["x"],"list":{"lit":[1],"t":"LIST<INT>"},"body":{"element":0,"name":"x","t":"STRING"},"t":"LIST<STRING>"}`,
		`{"lambda":"list_transform","names":["x"],"list":{"lit":[1],"t":"LIST<INT>"},"body":{"element":0,"place":true,"name":"x","t":"INT"},"t":"LIST<INT>"}`,
	} {
		e, err := UnmarshalExpr([]byte(src))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := NewEvaluator(e, checked(t), nil); err == nil {
			t.Errorf("%s can be evaluated", src)
		}
	}
}

// TestLongLists checks that evaluating long lists in chunks does not affect the result. It also
// checks that subexpressions shared by all elements are evaluated only once; otherwise the longest
// case would take hours.
func TestLongLists(t *testing.T) {
	for _, tt := range []struct{ src, want string }{
		{"list_sum(list_transform(range(30000), x -> x + 1))", "450015000"},
		{"list_transform([range(20000), range(3)], l -> list_sum(list_transform(l, (x, i) -> i - x + len(l))))", "[400020000,12]"},
		{"list_transform([range(300000)], l -> list_sum(list_transform(l, x -> x - list_max(l))))", "[-44999850000]"},
		{"list_filter(range(30000), (x, i) -> i % 10000 = 0)", "[9999,19999,29999]"},
		{"list_transform([9000, 2], n -> len(list_filter(range(20000), x -> x >= n)))", "[11000,19998]"},
		{"list_transform(range(20000), x -> 1 // (x - 15000))", "ERROR: division by zero"},
	} {
		t.Run(tt.src, func(t *testing.T) { checkResult(t, tt.src, tt.want) })
	}
}
