package json_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/expr/types"
)

// TestObjectTypes checks that an object is a STRUCT unless it has many rare keys, and that nested
// types are inferred up to 64 levels deep.
func TestObjectTypes(t *testing.T) {
	keys := func(n int, between string) string {
		list := make([]string, n)
		for i := range list {
			list[i] = fmt.Sprintf(`"k%d":1`, i)
		}
		return `{"a":{` + strings.Join(list, between) + "}}"
	}
	const nextRow = "}}\n{\"a\":{"
	lists := func(depth int) string {
		return `{"a":` + strings.Repeat("[", depth) + "1" + strings.Repeat("]", depth) + "}"
	}
	for _, c := range []struct{ name, data, want string }{
		{"100 rare keys", keys(100, nextRow), "STRUCT<k0 INT"},
		{"101 rare keys", keys(101, nextRow), "JSON"},
		{"101 keys in each row", keys(101, ","), "STRUCT<k0 INT"},
		{"64 lists", lists(64), strings.Repeat("LIST<", 64) + "INT"},
		{"65 lists", lists(65), strings.Repeat("LIST<", 64) + "JSON"},
	} {
		schema, _, err := read(t, c.data, 0, connect.Options{})
		if err != nil || !strings.HasPrefix(schema[0].Type.String(), c.want) {
			t.Errorf("%s: %.400s, %v", c.name, fmt.Sprint(schema), err)
		}
	}
}

func TestColumnNamedTwice(t *testing.T) {
	_, _, err := read(t, `{"a":1}`, 0, connect.Options{
		Columns: types.Schema{{Name: "a", Type: types.INT}, {Name: "a", Type: types.FLOAT}},
	})
	if err == nil || !strings.Contains(err.Error(), `column "a" appears twice`) {
		t.Error(err)
	}
}
