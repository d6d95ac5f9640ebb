package vec

import (
	"bytes"
	"cmp"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// TestOrderOfJSON checks that Comparer and the JSON sort keys both produce the expected order.
func TestOrderOfJSON(t *testing.T) {
	ordered := []any{
		"false", "true", "-1e300", "-2", "-1.5", "-0.25", "0", "1e-300", "0.5", "1", "1.0", "9", "10", "1e300", `""`,
		`"Z"`, `"a"`, `"aa"`, `"b"`, `["a"]`, "[1]", `{"a":1}`, "null",
	}
	mem := checked(t)
	all := build(t, mem, types.JSON, ordered)
	defer all.Release()
	compare := Comparer(all, all)
	for i, v := range ordered {
		for k, w := range ordered {
			want := cmp.Compare(i, k)
			if got := compare(i, k); got != want {
				t.Errorf("%s and %s: %d", v, w, got)
			}
			if got := bytes.Compare(AppendJSONOrder(nil, []byte(v.(string))),
				AppendJSONOrder(nil, []byte(w.(string)))); got != want {
				t.Errorf("%s and %s by their bytes: %d", v, w, got)
			}
		}
	}
	if got := bytes.Compare(AppendJSONOrder(nil, []byte("-0")), AppendJSONOrder(nil, []byte("-0.25"))); got != 1 {
		t.Errorf("-0 and -0.25: %d", got)
	}
}
