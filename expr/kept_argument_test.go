package expr

import (
	"testing"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestKeptArguments checks that a pattern, path, format or zone cached for one row is not wrongly
// reused for the next.
func TestKeptArguments(t *testing.T) {
	for _, tt := range []struct {
		src         string
		first, last string // values of x in the two rows
		want        [2]string
	}{
		{`json_extract('{"a": 1, "b": 2}', x)`, "$.a", "$.b", [2]string{"1", "2"}},
		{`json_extract_string('{"a": 1, "b": 2}', x)`, "$.a", "$.b", [2]string{"1", "2"}},
		{`json_exists('{"a": 1}', x)`, "$.a", "$.b", [2]string{"true", "false"}},
		{"'ab' like x", "a%", "b%", [2]string{"true", "false"}},
		{"'ab' ilike x", "A%", "B%", [2]string{"true", "false"}},
		{"regexp_matches('ab', x)", "^a", "^b", [2]string{"true", "false"}},
		{"regexp_matches('ab', 'A', x)", "i", "c", [2]string{"true", "false"}},
		{"regexp_extract('ab', x)", "^.", ".$", [2]string{"a", "b"}},
		{"regexp_replace('ab', x, 'c')", "a", "b", [2]string{"cb", "ac"}},
		{"regexp_replace('ab', 'a', x)", "c", "d", [2]string{"cb", "db"}},
		{`regexp_replace('ab', x, '\1c')`, "(a)", "(b)", [2]string{"acb", "abc"}},
		{"translate('ab', x, 'c')", "a", "b", [2]string{"cb", "ac"}},
		{"translate('ab', 'a', x)", "c", "d", [2]string{"cb", "db"}},
		{"trim('ab', x)", "a", "b", [2]string{"b", "a"}},
		{"strftime(DATE '2026-01-31', x)", "%Y", "%d", [2]string{"2026", "31"}},
		{"strptime('01.02.2026', x)::DATE::STRING", "%d.%m.%Y", "%m.%d.%Y", [2]string{"2026-02-01", "2026-01-02"}},
		{"timezone(x, TIMESTAMP '2026-01-31 12:00:00')::STRING", "UTC", "Asia/Tokyo",
			[2]string{"2026-01-31 12:00:00", "2026-01-31 21:00:00"}},
	} {
		e := parse(t, tt.src, types.Field{Name: "x", Type: types.STRING})
		mem := checked(t)
		in := Input{Rows: 3}
		in.Cols = append(in.Cols, makeColumn(t, mem, types.STRING, tt.first, tt.last, tt.first))
		got, err := show(t, mem, e, in, nil)
		if err != nil || got[0] != tt.want[0] || got[1] != tt.want[1] || got[2] != tt.want[0] {
			t.Errorf("%s for %q and %q: %q, %v", tt.src, tt.first, tt.last, got, err)
		}
		vec.ReleaseAll(in.Cols)
	}
}
