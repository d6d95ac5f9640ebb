package multi_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/multi"
	"github.com/rainsql/rainsql/expr/types"
)

// A partitionValue holds a partition key's value and its printed form. The value is nil for NULL.
type partitionValue struct {
	value any
	text  string
}

// partitionValues lists test values for the keys n INT, s STRING and day DATE.
var partitionValues = [][]partitionValue{
	{{int64(math.MinInt64), "-9223372036854775808"}, {int64(-1), "-1"}, {int64(0), "0"}, {int64(7), "7"},
		{int64(math.MaxInt64), "9223372036854775807"}, {nil, null}},
	{{"", ""}, {"a/b = c", "a/b = c"}, {"Köln", "Köln"}, {"z", "z"}, {nil, null}},
	{{int64(-1), "1969-12-31"}, {int64(0), "1970-01-01"}, {int64(20_454), "2026-01-01"}, {nil, null}},
}

// satisfies is a reference implementation of a condition on a partition value.
func satisfies(v any, c connect.Condition) bool {
	if v == nil || c.Op == connect.IsNull || c.Op == connect.NotNull {
		return (v == nil) == (c.Op == connect.IsNull)
	}
	order := 0
	switch v := v.(type) {
	case int64:
		order = cmp.Compare(v, c.Value.(int64))
	case string:
		if c.Op == connect.Contains {
			return strings.Contains(v, c.Value.(string))
		}
		order = cmp.Compare(v, c.Value.(string))
	}
	return map[connect.Comparison]bool{
		connect.Equal: order == 0, connect.Less: order < 0, connect.LessEqual: order <= 0, connect.Greater: order > 0,
		connect.GreaterEqual: order >= 0,
	}[c.Op]
}

// TestFolderColumns checks that only files whose partition directories satisfy the conditions are
// read.
func TestFolderColumns(t *testing.T) {
	r := rand.New(rand.NewPCG(6, 7))
	keys := []string{"n", "s", "day"}
	for n := range 200 {
		files, names, folders := map[string]string{}, []string{}, [][]partitionValue{}
		for i := range 1 + r.IntN(8) {
			path, values := "data", []partitionValue{}
			for k, list := range partitionValues {
				v := list[r.IntN(len(list))]
				written := url.PathEscape(v.text)
				if v.value == nil {
					written = "__HIVE_DEFAULT_PARTITION__"
				}
				path, values = path+"/"+keys[k]+"="+written, append(values, v)
			}
			path += fmt.Sprintf("/x=%d.csv", i) // this is a file name, so it is not a partition key
			files[path] = fmt.Sprintf("a,b\n%d,x\n%d,y\n", i, i)
			names, folders = append(names, path), append(folders, values)
		}
		if got := multi.FolderKeys(names); !slices.Equal(got, keys) {
			t.Fatalf("%q: keys %q", names, got)
		}
		live := 0
		stored, err := multi.Open(t.Context(), names, connect.Options{}, opener(files, &live))
		if err != nil {
			t.Fatal(err)
		}
		src := multi.WithFolders(stored, names, keys, types.Schema{
			{Name: "n", Type: types.INT}, {Name: "s", Type: types.STRING}, {Name: "day", Type: types.DATE},
		})
		scan := connect.Scan{
			Columns: []connect.Column{
				{Index: 4}, {Index: 1}, {Index: -1, Pseudo: connect.PseudoFile}, {Index: 2}, {Index: 3},
			},
		}
		some := r.Perm(len(scan.Columns))[:r.IntN(len(scan.Columns)+1)]
		for range r.IntN(3) {
			k := r.IntN(len(keys))
			c := connect.Condition{
				Index: 2 + k, Op: connect.Comparison(r.IntN(int(connect.NotNull) + 1)),
				Value: partitionValues[k][r.IntN(len(partitionValues[k])-1)].value,
			}
			if text, ok := c.Value.(string); ok && r.IntN(2) == 0 {
				c.Op, c.Value = connect.Contains, text[r.IntN(len(text)+1):]
			}
			scan.Where = append(scan.Where, c)
		}
		var want [][]string
		rows, passed := 0, int64(0)
		for i, values := range folders {
			if slices.ContainsFunc(scan.Where, func(c connect.Condition) bool {
				return !satisfies(values[c.Index-2].value, c)
			}) {
				passed++
				continue
			}
			for _, b := range []string{"x", "y"} {
				all, row := []string{values[2].text, b, names[i], values[0].text, values[1].text}, []string{}
				for _, at := range some {
					row = append(row, all[at])
				}
				want, rows = append(want, row), rows+1
			}
		}
		columns := scan.Columns
		scan.Columns = nil
		for _, at := range some {
			scan.Columns = append(scan.Columns, columns[at])
		}
		alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
		scan.Alloc = alloc
		got, err := conntest.Scan(src, 0, scan)
		if err != nil || got.Count != rows || len(some) > 0 && !slices.EqualFunc(got.Rows, want, slices.Equal) ||
			got.Stats.Pruned != passed {
			t.Errorf("%d: %q where %+v:\n%q, %d files passed over, %v\nwant\n%q, %d",
				n, names, scan.Where, got.Rows, got.Stats.Pruned, err, want, passed)
		}
		if err := src.Close(); err != nil || live != 0 {
			t.Errorf("%d files are left open, %v", live, err)
		}
		alloc.AssertSize(t, 0)
	}
}

// TestTypesOfFolders checks type inference for partition values, and the error for a value that
// does not match its declared type.
func TestTypesOfFolders(t *testing.T) {
	for _, c := range []struct {
		values, given, want string
	}{
		{"1 20", "", "INT"}, {"1 x", "", "STRING"}, {"01 02", "", "STRING"}, {"2026-01-31 2025-12-31", "", "DATE"},
		{"31.12.2026 30.12.2026", "", "STRING"}, {"1.5", "", "STRING"}, {"true", "", "STRING"},
		{"1 20", "STRING", "STRING"},
		{"1 x", "INT", "partition directory value 'x' is not INT"},
		{"2026-01-31 2026-02-30", "DATE", "partition directory value '2026-02-30' is not DATE"},
	} {
		files, names, live := map[string]string{}, []string{}, 0
		for v := range strings.FieldsSeq(c.values) {
			name := "k=" + v + "/t.csv"
			names, files[name] = append(names, name), "a\n1\n"
		}
		var given types.Schema
		if c.given != "" {
			typ, err := types.Parse(c.given)
			if err != nil {
				t.Fatal(err)
			}
			given = types.Schema{{Name: "k", Type: typ}}
		}
		stored, err := multi.Open(t.Context(), names, connect.Options{}, opener(files, &live))
		if err != nil {
			t.Fatal(err)
		}
		src := multi.WithFolders(stored, names, []string{"k"}, given)
		alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
		_, err = conntest.Read(src, 0, alloc, conntest.Columns(src), 0)
		if got := src.Schema()[1].Type.String(); err == nil && got != c.want ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %s, %v, want %s", c.values, got, err, c.want)
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
		alloc.AssertSize(t, 0)
	}
}

func TestFolderWithoutKey(t *testing.T) {
	if keys := multi.FolderKeys([]string{"data/=1/n=2/x=3.csv"}); !slices.Equal(keys, []string{"n"}) {
		t.Errorf("%q", keys)
	}
}
