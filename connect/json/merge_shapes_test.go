package json

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// TestMerge checks that the inferred schema does not depend on how the rows are divided between
// goroutines.
func TestMerge(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	var value func(depth int) string
	value = func(depth int) string {
		switch n := rnd.IntN(14); {
		case n < 3 && depth > 0:
			var list []string
			for range rnd.IntN(4) {
				list = append(list, fmt.Sprintf(`"k%d":%s`, rnd.IntN(5), value(depth-1)))
			}
			return "{" + strings.Join(list, ",") + "}"
		case n < 5 && depth > 0:
			return "[" + value(depth-1) + "," + value(depth-1) + "]"
		default:
			return []string{
				"1", "2.5", "null", "true", `"text"`, `"2026-01-31"`, `"2026-01-31T10:00:00.123456789Z"`,
				"123456789012345678901", `"NaN"`,
			}[rnd.IntN(9)]
		}
	}
	var c checker
	for range 3000 {
		var few []string // use few rows, so that columns often have a single type
		for range 1 + rnd.IntN(3) {
			few = append(few, fmt.Sprintf(`{"a":%s,"b%d":%s}`, value(3), rnd.IntN(3), value(2)))
		}
		if rnd.IntN(10) == 0 { // keys that are data rather than field names
			for i := range 150 {
				few = append(few, fmt.Sprintf(`{"a":{"id%d":1}}`, i))
			}
		}
		if rnd.IntN(100) == 0 { // exceed maxTypeDepth
			few = append(few, `{"deep":`+strings.Repeat("[", maxTypeDepth)+strings.Repeat("]", maxTypeDepth)+"}")
			few = append(few, `{"deep":`+strings.Repeat("[", maxTypeDepth+1)+strings.Repeat("]", maxTypeDepth+1)+"}")
		}
		all, parts := newFields(), newFields()
		for from := 0; from < len(few); {
			part := newFields()
			for range 1 + rnd.IntN(len(few)) {
				if from < len(few) {
					if err := all.addRow([]byte(few[from]), layout{}, &c); err != nil {
						t.Fatal(few[from], err)
					}
					_ = part.addRow([]byte(few[from]), layout{}, &c)
					from++
				}
			}
			parts.merge(part)
		}
		want, have := fmt.Sprint(all.schema(), all.notices(nil)), fmt.Sprint(parts.schema(), parts.notices(nil))
		if have != want {
			t.Fatalf("%s: %s, not %s", strings.Join(few, "\n"), have, want)
		}
	}
}

// TestMergeWideObjects checks that an object remains a STRUCT if it has many keys but they all
// appear in every row. This must hold even if each of the merged parts saw only a few rows.
func TestMergeWideObjects(t *testing.T) {
	var members []string
	for i := range maxFields + 1 {
		members = append(members, fmt.Sprintf(`"k%d":1`, i))
	}
	row := []byte(`{"a":{` + strings.Join(members, ",") + "}}")
	var c checker
	all := newFields()
	for range 2 * rareFields {
		part := newFields()
		if err := part.addRow(row, layout{}, &c); err != nil {
			t.Fatal(err)
		}
		all.merge(part)
	}
	if got := all.schema()[0].Type.String(); !strings.HasPrefix(got, "STRUCT<k0 INT, k1 INT") {
		t.Errorf("%.40s", got)
	}
}
