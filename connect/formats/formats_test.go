package formats_test

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// table returns an INT, a STRING and a LIST<INT> column.
func table(t *testing.T, alloc memory.Allocator) (types.Schema, []arrow.Array) {
	t.Helper()
	schema := types.Schema{
		{Name: "n", Type: types.INT}, {Name: "a b", Type: types.STRING}, {Name: "l", Type: types.ListOf(types.INT)},
	}
	var cols []arrow.Array
	for i, data := range []string{`[1, null, -3]`, `["x,\"y\"", "", "line\nend"]`, `[[1,2], null, []]`} {
		col, _, err := array.FromJSON(alloc, schema[i].Type.Arrow(), strings.NewReader(data))
		if err != nil {
			t.Fatal(err)
		}
		cols = append(cols, col)
	}
	return schema, cols
}

func release(cols []arrow.Array) {
	for _, c := range cols {
		c.Release()
	}
}

func TestWrite(t *testing.T) {
	no, semi, null, minus, blank, dash := false, ";", "NULL", "-3", " ", "-"
	tests := []struct {
		format  string
		options connect.Options
		want    string
	}{
		{"csv", connect.Options{}, "n,a b,l\n1,\"x,\"\"y\"\"\",\"[1,2]\"\n,\"\",\n-3,\"line\nend\",[]\n"},
		{"tsv", connect.Options{}, "n\ta b\tl\n1\t\"x,\"\"y\"\"\"\t[1,2]\n\t\"\"\t\n-3\t\"line\nend\"\t[]\n"},
		{"csv", connect.Options{Header: &no, Delimiter: &semi, Null: &null},
			"1;\"x,\"\"y\"\"\";[1,2]\nNULL;\"\";NULL\n-3;\"line\nend\";[]\n"},
		{"csv", connect.Options{Null: &minus}, "n,a b,l\n1,\"x,\"\"y\"\"\",\"[1,2]\"\n-3,\"\",-3\n\"-3\",\"line\nend\",[]\n"},
		{"csv", connect.Options{Delimiter: &blank},
			"n \"a b\" l\n1 \"x,\"\"y\"\"\" [1,2]\n \"\" \n-3 \"line\nend\" []\n"},
		{"csv", connect.Options{Delimiter: &dash},
			"n-a b-l\n1-\"x,\"\"y\"\"\"-[1,2]\n-\"\"-\n\"-3\"-\"line\nend\"-[]\n"},
		{"jsonl", connect.Options{}, `{"n":1,"a b":"x,\"y\"","l":[1,2]}` + "\n" + `{"n":null,"a b":"","l":null}` +
			"\n" + `{"n":-3,"a b":"line\nend","l":[]}` + "\n"},
		{"jsonl", connect.Options{PlanningNotes: connect.PlanningNotes{Optional: []string{"n", "l"}}},
			`{"n":1,"a b":"x,\"y\"","l":[1,2]}` + "\n" + `{"a b":""}` + "\n" +
				`{"n":-3,"a b":"line\nend","l":[]}` + "\n"},
		{"json", connect.Options{}, "[\n" + `{"n":1,"a b":"x,\"y\"","l":[1,2]},` + "\n" +
			`{"n":null,"a b":"","l":null},` + "\n" + `{"n":-3,"a b":"line\nend","l":[]}` + "\n]\n"},
	}
	for _, tt := range tests {
		alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
		schema, cols := table(t, alloc)
		var b bytes.Buffer
		s, err := formats.NewWriter(&b, tt.format, schema, tt.options)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(s.Write(cols, 3), s.Commit()); err != nil {
			t.Fatal(err)
		}
		if b.String() != tt.want || s.Bytes() != int64(len(tt.want)) {
			t.Errorf("%s:\n%s\nwant\n%s", tt.format, b.String(), tt.want)
		}
		release(cols)
		alloc.AssertSize(t, 0)
	}
}

// TestWriteWithoutQuotes checks that names and values are written verbatim, and that a value that
// could not be read back causes an error.
func TestWriteWithoutQuotes(t *testing.T) {
	none, blank := "", " "
	schema, cols := table(t, memory.DefaultAllocator)
	defer release(cols)
	if _, err := formats.NewWriter(&bytes.Buffer{}, "csv", schema, connect.Options{Delimiter: &none}); err == nil ||
		err.Error() != "delimiter = '' requires a single column, but the output has 3; specify a delimiter character" {
		t.Errorf("three columns without a delimiter: %v", err)
	}
	for _, tt := range []struct {
		options    connect.Options
		rows       int
		want, fail string
	}{
		{connect.Options{Quote: &none}, 1, "", `column "a b": a value contains the delimiter or a newline and must be quoted; remove quote = '', or choose another delimiter`},
		{connect.Options{Quote: &none, Delimiter: &blank}, 2, "n a b l\n1 x,\"y\" [1,2]\n  \n", ""},
		{connect.Options{Delimiter: &none}, 2, "a b\n\"x,\"\"y\"\"\"\n\"\"\n", ""},
	} {
		only, from := schema, cols
		if tt.options.Quote == nil {
			only, from = schema[1:2], cols[1:2]
		}
		var b bytes.Buffer
		w, err := formats.NewWriter(&b, "csv", only, tt.options)
		if err != nil {
			t.Fatal(err)
		}
		if err = w.Write(from, tt.rows); err == nil {
			err = w.Commit()
		}
		if tt.fail != "" {
			if err == nil || err.Error() != tt.fail {
				t.Errorf("%v, not %s", err, tt.fail)
			}
		} else if err != nil || b.String() != tt.want {
			t.Errorf("%q, %v, not %q", b.String(), err, tt.want)
		}
	}
}

func TestWriteRefuses(t *testing.T) {
	twice := types.Schema{{Name: "a", Type: types.INT}, {Name: "a", Type: types.INT}}
	for format, want := range map[string]string{
		"jsonl": `two columns named "a"`, "json": `two columns named "a"`, "text": "exactly one STRING",
		"parquet.gz": "cannot be compressed as a whole", "cvs": `did you mean "csv"`,
	} {
		_, err := formats.NewWriter(&bytes.Buffer{}, format, twice, connect.Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", format, err)
		}
		dir := t.TempDir()
		if _, err := formats.NewSink(formats.Local{}, filepath.Join(dir, "x"), "x", twice,
			connect.Options{Format: format}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a file of %s: %v", format, err)
		}
		if left, err := os.ReadDir(dir); len(left) > 0 || err != nil {
			t.Errorf("%s leaves %v, %v", format, left, err)
		}
	}
}

// rows reads a file and returns its values as strings.
func rows(t *testing.T, path string, o connect.Options) [][]string {
	t.Helper()
	src, err := formats.OpenSource(context.Background(), formats.Local{}, path, path, o)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	r, err := conntest.Read(src, 5, memory.DefaultAllocator, conntest.Columns(src), 0)
	if err != nil {
		t.Fatal(err)
	}
	return r.Rows
}

func TestFileRoundTrip(t *testing.T) {
	want := [][]string{{"1", `x,"y"`, "[1,2]"}, {conntest.Null, "", conntest.Null}, {"-3", "line\nend", "[]"}}
	for _, name := range []string{"t.csv", "t.TSV", "t.jsonl", "t.csv.gz", "t.jsonl.zst"} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte("old"), 0o640); err != nil {
			t.Fatal(err)
		}
		schema, cols := table(t, memory.DefaultAllocator)
		write := func(mode string, end func(connect.Sink) error) {
			s, err := formats.NewSink(formats.Local{}, path, path, schema, connect.Options{Mode: mode})
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(s.Write(cols, 3), end(s), s.Abort()); err != nil {
				t.Fatal(err)
			}
		}
		write("", connect.Sink.Abort)
		if b, _ := os.ReadFile(path); string(b) != "old" {
			t.Errorf("after abort: %q", b)
		}
		write("", connect.Sink.Commit)
		if got := rows(t, path, connect.Options{}); !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s: %q", name, got)
		}
		write("append", connect.Sink.Commit)
		if got := rows(t, path, connect.Options{}); !slices.EqualFunc(got, append(slices.Clone(want), want...),
			slices.Equal) {
			t.Errorf("%s after append: %q", name, got)
		}
		if info, _ := os.Stat(path); info.Mode().Perm() != 0o640 {
			t.Errorf("permissions are now %v", info.Mode())
		}
		if _, err := formats.NewSink(formats.Local{}, path, path, schema,
			connect.Options{Mode: "error"}); !errors.Is(err, fs.ErrExist) {
			t.Errorf("mode error: %v", err)
		}
		if left, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "*")); len(left) != 1 {
			t.Errorf("left behind: %v", left)
		}
		if hidden, _ := filepath.Glob(filepath.Join(filepath.Dir(path), ".*.tmp")); len(hidden) != 0 {
			t.Errorf("left behind: %v", hidden)
		}
		release(cols)
	}
}

func TestAppendChecksHeader(t *testing.T) {
	path := filepath.Join(t.TempDir(), "t.csv")
	if err := os.WriteFile(path, []byte("other\n1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := formats.NewSink(formats.Local{}, path, "shown", types.Schema{{Name: "a", Type: types.INT}},
		connect.Options{Mode: "append"})
	if err == nil || !strings.HasPrefix(err.Error(), "shown:1: the header does not match the rows being appended") {
		t.Error(err)
	}
}

func TestText(t *testing.T) {
	path := filepath.Join(t.TempDir(), "t.log")
	if err := os.WriteFile(path, []byte("\xEF\xBB\xBFone\r\n\ntwo, \"x\"\nlast"), 0o600); err != nil {
		t.Fatal(err)
	}
	want := [][]string{{"one"}, {""}, {`two, "x"`}, {"last"}}
	src, err := formats.OpenSource(context.Background(), formats.Local{}, path, path, connect.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()
	for split := range int64(30) {
		alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
		r, err := conntest.Read(src, split, alloc, conntest.Columns(src), 3)
		if err != nil || !slices.EqualFunc(r.Rows, want, slices.Equal) || !slices.Equal(r.Lines, []int64{1, 2, 3, 4}) {
			t.Fatalf("split %d: %q, %v, %v", split, r.Rows, r.Lines, err)
		}
		if r, err := conntest.Read(src, split, alloc, nil, 0); err != nil || r.Count != 4 {
			t.Fatalf("split %d: count %d, %v", split, r.Count, err)
		}
	}
}

func TestOpenErrors(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.gz"), []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "b.csv.gz"), []byte("a,b\n1,2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"none.csv": "no such file", "": "is a directory", "a.gz": "cannot determine the format from the file name",
		"b.csv.gz": "is not gzip data",
	} {
		_, err := formats.OpenSource(context.Background(), formats.Local{}, filepath.Join(dir, name), "shown",
			connect.Options{})
		if err == nil || !strings.HasPrefix(err.Error(), "shown: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
		if (name == "none.csv") != errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: not found is %v", name, errors.Is(err, fs.ErrNotExist))
		}
	}
}
