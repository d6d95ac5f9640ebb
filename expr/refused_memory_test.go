package expr

import (
	"errors"
	"runtime"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

var errRefused = errors.New("there is no more memory")

// nothing is a fake memory budget that rejects every request.
type nothing struct{}

func (nothing) Hold(_ string, more, _ int64) error {
	if more > 0 {
		return errRefused
	}
	return nil
}

// TestRefusedMemory checks that functions do not allocate large scratch space after their memory
// request is rejected.
func TestRefusedMemory(t *testing.T) {
	const most = 2 << 20 // in bytes; a function may allocate 1 MiB without a request
	distinct := func(n int) string {
		var b strings.Builder
		for i := range n {
			b.WriteRune(rune(0x10000 + i))
		}
		return b.String()
	}
	in := Input{Rows: 1}
	var cols types.Schema
	for _, c := range []struct{ name, src string }{
		{"s", "'a'"}, {"long", "repeat('a', 500000)"}, {"chars", "'" + distinct(100_000) + "'"},
		{"l", "range(2000000)"}, {"same", "list_resize([1], 2000000, 1)"},
	} {
		e := parse(t, c.src)
		ev, err := NewEvaluator(e, memory.DefaultAllocator, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer ev.Close()
		a, err := ev.Eval(Input{Rows: 1}, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer a.Release()
		in.Cols, cols = append(in.Cols, a), append(cols, types.Field{Name: c.name, Type: e.Type()})
	}
	for _, src := range []string{
		"s like long", "s ilike long", "s like repeat('a', 100000)", "translate(s, chars, s)",
		"regexp_matches(s, '" + strings.Repeat("a{1000}", 20) + "')",
		"list_sum(l)", "list_distinct(l)", "list_intersect(l, same)", "list_has_any(same, same)", "list_grade_up(l)",
		"list_zip(l, same)", "list_concat(l, same)",
		"list_transform(l, x -> x + 1)", "range(2000000)",
	} {
		t.Run(src, func(t *testing.T) {
			e, err := tryParse(src, cols...)
			if err != nil {
				t.Fatal(err)
			}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			ev, err := NewEvaluator(e, &vec.Limited{Allocator: memory.DefaultAllocator, Budget: nothing{}}, nil)
			if err == nil {
				defer ev.Close()
				var a arrow.Array
				if a, err = ev.Eval(in, nil); err == nil {
					a.Release()
				}
			}
			runtime.ReadMemStats(&after)
			if !errors.Is(err, errRefused) {
				t.Error(err)
			}
			if got := after.TotalAlloc - before.TotalAlloc; got > most {
				t.Errorf("it allocates %d bytes", got)
			}
		})
	}
}
