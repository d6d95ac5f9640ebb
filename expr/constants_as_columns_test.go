package expr

import (
	"errors"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// checkConstants evaluates constant expressions. It then repeats each evaluation with the constants
// replaced by columns, and again with failing memory requests.
func checkConstants(t *testing.T, tests []struct{ src, want string }) {
	t.Helper()
	for _, tt := range tests {
		t.Run(tt.src, func(t *testing.T) {
			if e := checkResult(t, tt.src, tt.want); e != nil {
				checkOverColumns(t, e, tt.want)
				refuseEachRequest(t, e, tt.want)
			}
		})
	}
}

// checkResult evaluates src and returns the expression if its value matches the expected string. If
// that string starts with ERROR, the rest of it is the expected error message.
func checkResult(t *testing.T, src, want string) Expr {
	t.Helper()
	e, err := tryParse(src)
	got := []string{""}
	if err == nil {
		got, err = show(t, checked(t), e, Input{Rows: 1}, nil)
	}
	if fail, ok := strings.CutPrefix(want, "ERROR"); ok {
		if err == nil || !strings.Contains(err.Error(), strings.TrimPrefix(fail, ": ")) {
			t.Errorf("got %v, %v, want an error%s", got, err, fail)
		}
		return nil
	}
	if err != nil || got[0] != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
		return nil
	}
	return e
}

// checkOverColumns checks that the result does not change when constants are replaced by columns,
// both all together and one at a time. String columns are also tested with dictionary encoding.
func checkOverColumns(t *testing.T, e Expr, want string) {
	t.Helper()
	const rows, before = 3, 2 // the leading values give the columns a nonzero offset
	mem := checked(t)
	for only := -1; ; only++ {
		in := Input{Rows: rows}
		var texts []int // indexes of the string columns
		found := 0
		over := Rewrite(e, func(x Expr) Expr {
			l, ok := x.(*Literal)
			if !ok || l.Value == nil {
				return x
			}
			if found++; only >= 0 && found-1 != only {
				return x
			}
			a, err := vec.FromLiteral(mem, l.Value, l.T, before+rows)
			if err != nil {
				t.Fatal(err)
			}
			if l.T.Kind == types.String {
				texts = append(texts, len(in.Cols))
			}
			in.Cols = append(in.Cols, array.NewSlice(a, before, before+rows))
			a.Release()
			return &Column{ID: len(in.Cols) - 1, Name: "c", T: l.T}
		})
		if wire, err := MarshalExpr(over); err != nil {
			t.Fatal(err)
		} else if over, err = UnmarshalExpr(wire); err == nil {
			// Decoding fails if a function requires a constant argument, in which case the checks
			// are skipped.
			checkAllRows(t, over, in, want)
			if len(texts) > 0 {
				coded := Input{Rows: rows}
				for i, c := range in.Cols {
					c.Retain()
					if len(texts) > 0 && texts[0] == i {
						texts, c = texts[1:], asDictionary(t, mem, c, types.STRING)
					}
					coded.Cols = append(coded.Cols, c)
				}
				checkAllRows(t, over, coded, want)
				vec.ReleaseAll(coded.Cols)
			}
		}
		vec.ReleaseAll(in.Cols)
		if only+1 >= found {
			return
		}
	}
}

func checkAllRows(t *testing.T, e Expr, in Input, want string) {
	t.Helper()
	for _, sel := range [][]int32{nil, {0, 2}} {
		got, err := show(t, checked(t), e, in, sel)
		for _, s := range got {
			if s != want {
				err = errors.New("another result")
			}
		}
		if err != nil {
			t.Errorf("%s over columns of %v gives %q, %v, want %q", String(e), typesOfColumns(in.Cols), got, err, want)
		}
	}
}

func typesOfColumns(cols []arrow.Array) (list []arrow.DataType) {
	for _, c := range cols {
		list = append(list, c.DataType())
	}
	return list
}
