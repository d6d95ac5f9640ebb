package formats_test

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// TestOptionsOfFormats checks that each format accepts the options documented in docs/FILES.md and
// rejects the others by name.
func TestOptionsOfFormats(t *testing.T) {
	yes, text, one := true, "x", 1
	options := map[string]connect.Options{
		"header": {Header: &yes}, "delimiter": {Delimiter: &text}, "quote": {Quote: &text}, "escape": {Escape: &text},
		"comment": {Comment: &text}, "skip": {Skip: &one}, "null": {Null: &text}, "encoding": {Encoding: "latin1"},
		"": {OnError: "skip", Columns: types.Schema{{Name: "a", Type: types.INT}}},
	}
	for _, format := range append(formats.Names(), "csv.gz", "jsonl.zst") {
		takes := map[string][]string{
			"csv":  {"header", "delimiter", "quote", "escape", "comment", "skip", "null", "encoding"},
			"json": {"header"}, "jsonl": {"header"}, "xlsx": {"header", "skip", "null"},
		}
		takes["tsv"] = takes["csv"]
		base, _, _ := strings.Cut(format, ".")
		for name, o := range options {
			o.Format = format
			got, err := formats.ResolveOptions("a", "shown", o)
			if fits := name == "" || slices.Contains(takes[base], name); fits != (err == nil) ||
				!fits && err.Error() != "shown: option "+name+" does not apply to format "+
					base+"; it applies only to csv and tsv" {
				t.Errorf("%s with option %q: %v", format, name, err)
			} else if fits && got.Format != format {
				t.Errorf("%s with option %q: format %s", format, name, got.Format)
			}
		}
	}
}

// TestFormatsOfNames checks the format that is detected from each file name, and the errors for
// unrecognized names.
func TestFormatsOfNames(t *testing.T) {
	for _, c := range []struct{ path, format, want string }{
		{"a.csv", "", "csv"}, {"a.TAB", "", "tsv"}, {"a.csv.gz", "", "csv.gz"}, {"a.csv.GZIP", "", "csv.gz"},
		{"a.csv.zstd", "", "csv.zst"}, {"a.csv.bz2", "", "csv.bz2"}, {"a.jsonl.xz", "", "jsonl.xz"},
		{"a.pq", "", "parquet"},
		{"a.feather", "", "arrow"}, {"a.arrows", "", "arrows"}, {"a.xlsm", "", "xlsx"},
		{"a.log.1.gz", "text", "text.gz"}, {"https://h/a.csv?b=c.json", "", "csv"}, {"a.csv", "ndjson", "jsonl"},
		{"a.csv", "TSV.GZ", "tsv.gz"}, {"a.csv.gz", "json", "json.gz"},
		{
			"a", "", "shown: cannot determine the format from the file name; specify (format = 'csv') or one of tsv, json",
		}, {"a.gz", "", "shown: cannot determine the format from the file name"},
		{"a.csv", "jsno", `shown: unknown format 'jsno'; did you mean "json"?`},
		{
			"a.parquet.gz", "", "shown: a parquet file cannot be compressed as a whole; the format uses internal compression: remove .gz",
		}, {"a.xlsx.zip", "", "xlsx.zip"},
	} {
		o, err := formats.ResolveOptions(c.path, "shown", connect.Options{Format: c.format})
		if got := o.Format; err == nil && got != c.want || err != nil && !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s with format %q: %s, %v, want %s", c.path, c.format, got, err, c.want)
		}
		if err == nil && o.FormatFromName != (c.format == "") {
			t.Errorf("%s with format %q: the format is that of the name: %t", c.path, c.format, o.FormatFromName)
		}
	}
}

// TestWritableFormats checks that unsupported formats and write modes are rejected before any file
// is touched.
func TestWritableFormats(t *testing.T) {
	line := types.Schema{{Name: "line", Type: types.STRING}}
	for format, want := range map[string]struct{ write, extend bool }{
		"csv": {true, true}, "tsv.gz": {true, true}, "jsonl.zst": {true, true}, "text": {true, true},
		"json": {true, false}, "json.gz": {true, false}, "parquet": {true, false}, "arrow": {true, false},
		"arrows":   {true, false},
		"combined": {}, "logfmt": {}, "syslog": {}, "xlsx": {true, false}, "csv.bz2": {}, "csv.xz": {}, "csv.zip": {},
	} {
		if got := formats.CanWrite(format); got != want.write {
			t.Errorf("%s can be written: %t", format, got)
		}
		for mode, fits := range map[string]bool{
			"": want.write, "error": want.write, "append": want.extend, "extend": false,
		} {
			if err := formats.CheckSink("t", line, connect.Options{Format: format, Mode: mode}); fits != (err == nil) ||
				err != nil && !strings.HasPrefix(err.Error(), "t: ") {
				t.Errorf("%s in mode %q: %v", format, mode, err)
			}
			if err := formats.CheckParts("t", line,
				connect.Options{Format: format, Mode: mode}); (want.write && mode != "extend") != (err == nil) {
				t.Errorf("a directory of %s in mode %q: %v", format, mode, err)
			}
		}
	}
	for dir, want := range map[string]string{"a.csv/": "csv", "a/": "parquet", "a.jsonl.gz/": "jsonl.gz"} {
		if o, err := formats.FolderFormat(dir, "t", connect.Options{}); err != nil || o.Format != want {
			t.Errorf("%s: %s, %v", dir, o.Format, err)
		}
	}
}

// TestShownNames checks that messages use a file's display name rather than its path.
func TestShownNames(t *testing.T) {
	semicolon := ";"
	schema := types.Schema{{Name: "a", Type: types.INT}}
	for want, call := range map[string]func() error{
		"shown: cannot determine the format from the file name; specify (format = 'csv')": func() error {
			_, err := formats.NewJoint(&memoryPlace{}, "dir/t", "shown", schema, connect.Options{},
				connect.ByTask, []int{0})
			return err
		},
		"shown: cannot determine the format from the file name; specify (format = 'csv') or one of tsv": func() error {
			_, err := formats.NewSink(&memoryPlace{}, "dir/t", "shown", schema, connect.Options{})
			return err
		},
		"shown: option delimiter does not apply to format jsonl": func() error {
			_, err := formats.FolderFormat("dir/a.jsonl/", "shown", connect.Options{Delimiter: &semicolon})
			return err
		},
		"shown: is an OpenDocument spreadsheet": func() error {
			_, err := formats.ResolveOptions("dir/t.ods", "shown", connect.Options{})
			return err
		},
		"shown: is a legacy Excel workbook; convert it to CSV first, in a spreadsheet application or with: soffice --convert-to csv shown": func() error {
			_, err := formats.Open(t.Context(), conntest.File{}, "dir/t.xls", "shown", connect.Options{})
			return err
		},
	} {
		if err := call(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%v, not %s", err, want)
		}
	}
}

// TestDetectByContent checks the format that is guessed from the first lines of files that have no
// name, and whether the guess is certain.
func TestDetectByContent(t *testing.T) {
	for head, want := range map[string]struct {
		format  string
		certain bool
	}{
		"": {"text", false}, " \n{\"a\":1}": {"jsonl", true}, "[ {\"a\":1}": {"json", true},
		"[1,2]\n[3": {"jsonl", true}, "[main] x\n": {"text", true}, "[\"a\",\n": {"text", true},
		"a,b\n": {"text", false}, "a,b\n1,2\n": {"csv", true}, "a;b\n1;2": {"csv", true}, "a\tb\r\n1\t2": {"csv", true},
		"a|b|c\n1|2": {"text", true}, "a,b\n1,2,3\n": {"csv", true}, "\"a b\",\"c.d\"\n1,2\n": {"csv", true},
		"a,a\n1,2\n": {"text", true}, "a,1\n1,2\n": {"text", true}, "Hello, world!\nHow, are you\n": {"text", true},
		"größe,_x\n1,2\n": {"csv", true}, "one line": {"text", true}, "a,b c; d\n1,2\n": {"text", true},
	} {
		if format, certain := formats.DetectByContent([]byte(head)); format != want.format || certain != want.certain {
			t.Errorf("%q: %s, certain: %t", head, format, certain)
		}
	}
	for head, want := range map[string]string{"PAR1": "parquet", "ARROW1": "arrow", "PAR": "", "a,b": ""} {
		if got := formats.DetectBinary([]byte(head)); got != want {
			t.Errorf("%q: %s", head, got)
		}
	}
}

// TestGrowingFiles checks that an incomplete final row is omitted in every layout.
func TestGrowingFiles(t *testing.T) {
	for _, c := range []struct{ format, text, want string }{
		{"csv", "a,b\n1,x\n2,y", "1 x|"}, {"csv", "a,b\n1,x\n2,y\n", "1 x|2 y|"}, {"tsv", "a\tb\n1\tx\n2\t", "1 x|"},
		{"csv", "a,b\n1,\"x\ny\"\n2,\"y\n", "1 x\ny|"}, {"csv", "a,b\r1,x\r2,y", "1 x|2 y|"},
		{"csv", "a,b\r\n1,x\r\n2,y", "1 x|"}, {"tsv", "a\tb\n1\t\"x\ny\"\n2\t\"y\n", "1 x\ny|"},
		{"csv", string(encoded("a,b\n1,x\n2,y\n", "utf-16le")), "1 x|2 y|"}, {"jsonl", "{\"a\":1}\n{\"a\":2}", "1|"},
		{"json", "[{\"a\":1},{\"a\":2},{\"a\"", "1|2|"}, {"text", "one\ntwo", "one|"}, {"text", "one", ""},
	} {
		read := func(at int) (calls int, text string, err error) {
			in := &failing{File: conntest.File{Data: []byte(c.text)}, at: at}
			src, err := formats.Open(t.Context(), in, "t", "t", connect.Options{
				Format: c.format, PlanningNotes: connect.PlanningNotes{Growing: true},
			})
			if err != nil {
				return in.calls, "", err
			}
			got, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
			for _, row := range got.Rows {
				text += strings.Join(row, " ") + "|"
			}
			return in.calls, text, errors.Join(err, src.Close())
		}
		calls, text, err := read(0)
		for at := 1; at <= calls; at++ {
			if _, text, err := read(at); !errors.Is(err, syscall.EIO) && (err != nil || text != c.want) {
				t.Errorf("%s %q, read %d of %d fails: %q, %v, want %q", c.format, c.text, at, calls, text, err, c.want)
			}
		}
		if err != nil || text != c.want {
			t.Errorf("%s %q: %q, %v, want %q", c.format, c.text, text, err, c.want)
		}
	}
}

// TestGrowingFormats checks CanFollow and LeavesRest for each format.
func TestGrowingFormats(t *testing.T) {
	for _, tc := range []struct {
		format              string
		follows, leavesRest bool
	}{
		{"csv", true, true}, {"tsv", true, true}, {"jsonl", true, true}, {"text", true, true}, {"json", true, false},
		{"logfmt", true, false},
		{"csv.gz", false, false}, {"parquet", false, false}, {"arrow", false, false}, {"xlsx", false, false},
		{"none", false, false},
	} {
		o := connect.Options{Format: tc.format}
		if follows, leaves := formats.CanFollow("t", o), formats.LeavesRest("t", o); follows != tc.follows ||
			leaves != tc.leavesRest {
			t.Errorf("%s: followed %t, without a rest %t; want %t, %t",
				tc.format, follows, leaves, tc.follows, tc.leavesRest)
		}
		o.Reading = &connect.Reading{Written: &connect.TextLayout{Odd: true}} // the text is normalized as it is read
		if formats.LeavesRest("t", o) {
			t.Errorf("%s of an odd layout is read without a rest", tc.format)
		}
	}
}
