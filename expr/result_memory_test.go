package expr

import (
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestPrintedSize checks that the memory requested for a value's JSON form is at least its actual
// size.
func TestPrintedSize(t *testing.T) {
	mem := checked(t)
	in := testInput(t, mem)
	defer vec.ReleaseAll(in.Cols)
	for _, src := range []string{
		"i", "f", "m", "d", "s", "k", "y", "b", "[i, j]", "[s, s || s]", "{a: s, b: i}",
		"[{a: [d], long_name_of_a_field: s}]", "repeat(s || concat('\\', y), 900)", "[repeat(s, 5000), 'a']",
		"to_days(i)", "[d, d]", "repeat(concat('\x01', s), 2000)", "range(2000)", "[NULL, i]",
		"list_transform(range(100), x -> s)", "list_transform(range(3000), x -> x - 9223372036854775807)",
		"{a: NULL, b: ''}",
	} {
		ev, err := NewEvaluator(parse(t, src, testCols...), mem, nil)
		if err != nil {
			t.Fatal(err)
		}
		a, err := ev.Eval(in, nil)
		if err != nil {
			t.Fatalf("%s: %v", src, err)
		}
		for row := range a.Len() {
			size, long := vec.PrintedSize(a, row), text.AppendJSON(nil, a, row)
			if len(long) > size || len(long) > 8<<10 && size > 2*len(long)+100 && !strings.Contains(src, "range") {
				t.Errorf("%s in row %d: %d bytes, and %d are asked for", src, row, len(long), size)
			}
		}
		a.Release()
		ev.Close()
	}
}
