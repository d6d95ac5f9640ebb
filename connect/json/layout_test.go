package json_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/json"
	"github.com/rainsql/rainsql/expr/types"
)

func TestLayouts(t *testing.T) {
	yes := true
	rows := func(lines ...string) (list [][]string) {
		for _, l := range lines {
			list = append(list, strings.Split(l, "|"))
		}
		return list
	}
	tests := []struct {
		name, data string
		formats    string
		options    connect.Options
		columns    string
		rows       [][]string
	}{
		{"objects on several lines", "{\n \"a\": 1\n}\n{\n \"a\": 2\n}\n", "json jsonl", connect.Options{}, "a",
			rows("1", "2")},
		{"a long list on several lines", "{\"a\": [" + strings.Repeat("\n", 5000) + "1]}\n", "json jsonl",
			connect.Options{}, "a", rows("[1]")},
		{"a broken first line", "{\"a\":1,\n{\"a\":2}\n" + strings.Repeat("\n", 5000), "jsonl",
			connect.Options{OnError: "skip"}, "a", rows("2")},
		{"several on a line", "{\"a\":1}{\"a\":2}\n{\"a\":3}", "json jsonl", connect.Options{}, "a",
			rows("1", "2", "3")},
		{"several on a later line", "{\"a\":1}\n{\"a\":2} {\"a\":3}\n", "json jsonl", connect.Options{}, "a",
			rows("1", "2", "3")},
		{"arrays of objects", "[{\"a\":1},{\"a\":2}]\n[{\"a\":3}] [] [{\"a\":4}]", "json jsonl", connect.Options{}, "a",
			rows("1", "2", "3", "4")},
		{"an array of arrays", `[["name","pop"],["Ulm",1],["Bonn",2,true]]`, "json jsonl", connect.Options{},
			"column0 column1 column2", rows("name|pop|"+null, "Ulm|1|"+null, "Bonn|2|true")},
		{"with names", "[[\"name\",\"pop\"],\n[\"Ulm\",1],[\"Bonn\",2]]", "json jsonl", connect.Options{Header: &yes},
			"name pop", rows("Ulm|1", "Bonn|2")},
		{"arrays on lines", "[\"name\",\"pop\"]\n[\"Ulm\",1]\n\n[\"Bonn\",2]", "jsonl", connect.Options{},
			"column0 column1", rows("name|pop", "Ulm|1", "Bonn|2")},
		{"arrays on lines with names", "[\"name\",\"pop\"]\n[\"Ulm\",1]\n\n[\"Bonn\",2]", "jsonl",
			connect.Options{Header: &yes}, "name pop", rows("Ulm|1", "Bonn|2")},
		{"one array on a line", "[1,2]", "jsonl", connect.Options{}, "column0 column1", rows("1|2")},
		{"an array of numbers", "[1,\n2]", "json", connect.Options{}, "value", rows("1", "2")},
		{"scalars", "1\n2\nnull\n4", "json jsonl", connect.Options{}, "value", rows("1", "2", null, "4")},
		{"a long text", `["` + strings.Repeat("x", 5000) + `", "b"]`, "json", connect.Options{}, "value",
			rows(strings.Repeat("x", 5000), "b")},
		{"long objects behind a number", "17\n{\"a\":\"" + strings.Repeat("x", 5000) + "\"}\n", "jsonl",
			connect.Options{OnError: "skip"}, "a", rows(strings.Repeat("x", 5000))},
		{"texts", "\"a\\n\"\n\"b\"", "json jsonl", connect.Options{}, "value", rows("a\n", "b")},
	}
	for _, tt := range tests {
		for format := range strings.FieldsSeq(tt.formats) {
			t.Run(tt.name+"/"+format, func(t *testing.T) {
				for split := int64(1); split <= int64(len(tt.data))+1; split += 1 + int64(len(tt.data))/100 {
					src, err := json.Open(context.Background(), conntest.File{Data: []byte(tt.data)}, "t",
						format, tt.options)
					if err != nil {
						t.Fatal(err)
					}
					if got := strings.Join(src.Schema().Names(), " "); got != tt.columns {
						t.Fatalf("columns %s, want %s", got, tt.columns)
					}
					r, err := conntest.Read(src, split, memory.DefaultAllocator, conntest.Columns(src), 0)
					if err != nil {
						t.Fatal(err)
					}
					if !slices.EqualFunc(r.Rows, tt.rows, slices.Equal) {
						t.Fatalf("split %d: rows %q, want %q", split, r.Rows, tt.rows)
					}
					src.Close()
				}
			})
		}
	}
}

// TestLateLayout checks that a multi-line value after the sample triggers replanning, regardless of
// which split contains it, and that the file can be read after replanning.
func TestLateLayout(t *testing.T) {
	var b strings.Builder
	for i := range 30_000 {
		fmt.Fprintf(&b, "{\"a\":%d}\n", i)
	}
	for range 2000 {
		b.WriteString("{\n  \"a\": 1,\n  \"b\": [\n    {}\n  ]\n}\n")
	}
	in := conntest.File{Data: []byte(b.String())}
	src, err := json.Open(context.Background(), in, "t", "jsonl", connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err = conntest.Read(src, 20_011, memory.DefaultAllocator, conntest.Columns(src), 0); !errors.Is(err,
		connect.ErrOdd) {
		t.Errorf("error %v, want one that triggers replanning", err)
	}
	src, err = json.Open(context.Background(), in, "t", "jsonl", connect.Options{
		PlanningNotes: connect.PlanningNotes{SampleAllRows: true, Reading: &connect.Reading{Careful: true}},
	})
	if err != nil {
		t.Fatal(err)
	}
	r, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
	if err != nil || len(r.Rows) != 32_000 {
		t.Errorf("%d rows, %v", len(r.Rows), err)
	}
	// The detected layout must carry over to another process that reads the rows.
	found := src.CompleteReading(connect.Reading{})
	src, err = json.Open(context.Background(), in, "t", "jsonl", connect.Options{
		PlanningNotes: connect.PlanningNotes{KnownColumns: src.Schema(), Reading: &found},
	})
	if err != nil {
		t.Fatal(err)
	}
	if r, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0); err != nil ||
		len(r.Rows) != 32_000 {
		t.Errorf("%d rows, %v", len(r.Rows), err)
	}
}

// TestBrokenLines checks that invalid or truncated lines do not disable line mode, so that the
// surrounding lines are still read.
func TestBrokenLines(t *testing.T) {
	data := strings.Repeat("{\"a\":1}\n", 1000) + "{\"a\":2,\n{\"a\":3}\npanic: [\n{\"a\":4}\n"
	for _, reading := range []*connect.Reading{nil, {Careful: true}} {
		src, err := json.Open(context.Background(), conntest.File{Data: []byte(data)}, "t", "jsonl", connect.Options{
			OnError: "skip", PlanningNotes: connect.PlanningNotes{Reading: reading, SampleAllRows: reading != nil},
		})
		if err != nil {
			t.Fatal(err)
		}
		if r, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0); err != nil ||
			len(r.Rows) != 1002 || r.Rows[1001][0] != "4" {
			t.Errorf("%d rows, %v", len(r.Rows), err)
		}
	}
}

// TestNamesInFirstArray checks the notice that is issued if the first array looks like a header. An
// array looks like a header if it contains strings and the next array does not.
func TestNamesInFirstArray(t *testing.T) {
	yes, no := true, false
	for _, tt := range []struct {
		data    string
		header  *bool
		notice  bool
		columns string
	}{
		{"[\"name\",\"pop\"]\n[\"Ulm\",1]\n", nil, true, "column0 column1"},
		{"[\"name\",\"pop\"]\n\n[\"Ulm\",\"1\"]\n", nil, true, "column0 column1"}, // a number in quotes
		{"[\"name\",\"pop\"]\n[\"Ulm\",true]\n", nil, true, "column0 column1"},
		{"[\"name\",\"pop\"]\n[\"Ulm\",null]\n", nil, false, "column0 column1"},
		{"[\"name\",\"pop\"]\n[\"Ulm\",\"big\"]\n", nil, false, "column0 column1"},
		{"[\"name\",\"pop\"]\n[\"Ulm\"]\n", nil, false, "column0 column1"},
		{"[\"name\",\"pop\"]\n", nil, false, "column0 column1"},
		{"[\"Ulm\",\"1\"]\n[\"Bonn\",2]\n", nil, false, "column0 column1"},
		{"[\"Ulm\",1]\n[\"Bonn\",2]\n", nil, false, "column0 column1"},
		{"[\"name\",\"pop\"]\n[\"Ulm\",1]\n", &no, false, "column0 column1"},
		{"[\"name\",\"pop\",\"name\",\"\",5]\n[\"Ulm\",1,2,3,4]\n", &yes, false, "name pop column2 column3 column4"},
	} {
		src, err := json.Open(t.Context(), conntest.File{Data: []byte(tt.data)}, "t", "jsonl",
			connect.Options{Header: tt.header})
		if err != nil {
			t.Fatalf("%q: %v", tt.data, err)
		}
		notice := slices.ContainsFunc(src.Notices, func(n string) bool {
			return strings.Contains(n, "add (header = true)")
		})
		if got := strings.Join(src.Schema().Names(), " "); got != tt.columns || notice != tt.notice {
			t.Errorf("%q: columns %q, want %q; notice: %t", tt.data, got, tt.columns, notice)
		}
		src.Close()
	}
}

// TestLongFirstValue checks layout detection for a file whose first value spans several lines. It
// truncates that value at each byte of each kind of token.
func TestLongFirstValue(t *testing.T) {
	const head, rest = "{\n \"pad\": \"", "\",\n \"a\": \"\\u00e9\\n\",\n \"b\": [true, null, -Infinity, -1.5e+3]\n}\n"
	for cut := -3; cut < len(rest); cut++ {
		data := head + strings.Repeat("x", 4096-len(head)-cut) + rest
		schema, got, err := read(t, data+data, 0, connect.Options{})
		if names := strings.Join(schema.Names(), " "); err != nil || names != "pad a b" || got.Count != 2 {
			t.Errorf("cut %d bytes behind the first text: columns %s, %d rows, %v", cut, names, got.Count, err)
		}
	}
}

// TestLayoutOfFormat checks that the format alone determines the layout when the columns are fixed.
func TestLayoutOfFormat(t *testing.T) {
	schema := types.Schema{{Name: "a", Type: types.INT}}
	o := connect.Options{
		OnError: "skip", PlanningNotes: connect.PlanningNotes{KnownColumns: schema, FixedColumns: true},
	}
	for format, data := range map[string]string{
		"json": "[{\n\"a\":1},\n{\"a\":2}]", "jsonl": "{\"a\":1}\n{\"a\":\n{\"a\":2}\n",
	} {
		src, err := json.Open(t.Context(), conntest.File{Data: []byte(data)}, "t", format, o)
		if err != nil {
			t.Fatal(err)
		}
		got, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
		if err := errors.Join(err, src.Close()); err != nil || fmt.Sprint(got.Rows) != "[[1] [2]]" {
			t.Errorf("%s: %q, %v", format, got.Rows, err)
		}
	}
}
