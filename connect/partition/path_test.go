package partition

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/expr/types"
)

// TestPathsWithColumns checks the parsing and validation of path templates.
func TestPathsWithColumns(t *testing.T) {
	schema := types.Schema{
		{Name: "day", Type: types.DATE}, {Name: "Land", Type: types.STRING}, {Name: "n", Type: types.INT},
	}
	for _, c := range []struct {
		path            string
		columns         []string
		pattern, folder string
		wrong           string // expected error prefix
	}{
		{"out/{day}.csv", []string{"day"}, "out/*.csv", "out/", ""},
		{"out/{Land}/x{DAY}y.csv", []string{"day", "land"}, "out/*/x*y.csv", "out/", ""},
		{"{n}", []string{"n"}, "*", "", ""}, {"a/b{n}{n}", []string{"n"}, "a/b**", "a/", ""},
		{"out/{day.csv", []string{}, "out/{day.csv", "out/", ""},
		{"out/day}.csv", []string{}, "out/day}.csv", "out/", ""},
		{"out/{dya}.csv", []string{"day"}, "out/*.csv", "out/",
			`out/{dya}.csv: column "dya" in the path does not exist`},
		{"out/{day}{n}.csv", []string{"day"}, "out/**.csv", "out/",
			"out/{day}{n}.csv: {n} appears in the path but not in partition_by; use partition_by = (day, n)"},
		{"out/{day}.csv", []string{"day", "n"}, "out/*.csv", "out/",
			"out/{day}.csv: partition_by column n does not appear in the path; add {n} to the path, as in 'out/{n}.csv'"},
	} {
		err := CheckPath(c.path, slices.Clone(c.columns), schema)
		if (err == nil) != (c.wrong == "") || err != nil && !strings.HasPrefix(err.Error(), c.wrong) ||
			Pattern(c.path) != c.pattern || Folder(c.path) != c.folder {
			t.Errorf("%s by %v: %v, pattern %s, folder %q", c.path, c.columns, err, Pattern(c.path), Folder(c.path))
		}
	}
	for format, want := range map[string]string{
		"": "out/{a}/{b}.parquet", "text": "out/{a}/{b}.txt", "csv.gz": "out/{a}/{b}.csv.gz",
	} {
		if got := InFolder("out/", []string{"a", "b"}, format); got != want ||
			!slices.Equal(Names(got), []string{"a", "b"}) {
			t.Errorf("%s: %s with %q", format, got, Names(got))
		}
	}
}

// TestNamesOfValues checks that each value maps to a unique, decodable name that cannot escape its
// directory.
func TestNamesOfValues(t *testing.T) {
	names := map[string]string{}
	check := func(value string) {
		name := string(appendName(nil, []byte(value)))
		if other, ok := names[name]; ok {
			t.Errorf("%q and %q are both %s", value, other, name)
		}
		names[name] = value
		if strings.ContainsAny(name, `/\:*?"<>|{}`) || strings.HasPrefix(name, ".") ||
			strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			t.Errorf("%q is %q", value, name)
		}
		if back, err := url.PathUnescape(name); err != nil || back != value && value != "" {
			t.Errorf("%q is %q, which says %q, %v", value, name, back, err)
		}
	}
	for c := range 0x80 {
		check(string(rune(c)))
		check("a" + string(rune(c)))
	}
	if name := string(appendName(nil, []byte("São Paulo-2.x"))); name != "São Paulo-2.x" {
		t.Errorf("a harmless value becomes %s", name)
	}
	for _, value := range []string{"", "..", "a/../b", "%2F", "größe", "x y"} {
		check(value)
	}
}
