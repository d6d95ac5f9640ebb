package formats_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/column"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

var rewrite = flag.Bool("rewrite", false, "write down what the files of testdata give now")

// readingOptions holds a query's options and the settings that replanning adds after a wrong guess.
type readingOptions struct {
	connect.Options
	AllRows bool `json:"all_rows"`
	Usual   bool `json:"usual"`  // disable layout detection
	Follow  bool `json:"follow"` // print the layout that would be used for appended rows
	Named   bool `json:"named"`  // the format was inferred from the file name
}

func (o readingOptions) complete() connect.Options {
	o.Options.SampleAllRows, o.Options.UsualLayout, o.Options.FormatFromName = o.AllRows, o.Usual, o.Named
	return o.Options
}

// describeFile reads a whole file and describes its columns, its rows with their line numbers, and
// all notices and errors.
func describeFile(t *testing.T, name string, data []byte, o readingOptions) string {
	t.Helper()
	o.Options = o.complete()
	alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
	var out strings.Builder
	src, err := formats.Open(t.Context(), conntest.File{Data: data}, "dir/"+name, name, o.Options)
	if err != nil {
		return fmt.Sprintf("error: %v\n", err)
	}
	for i, f := range src.Schema() {
		fmt.Fprintf(&out, "%s %v", f.Name, f.Type)
		if !src.(interface{ HasSeen(at int) bool }).HasSeen(i) {
			out.WriteString(", without a value")
		}
		if advice, _ := src.(interface {
			ParsingAdvice(name, text string) (string, types.Type)
		}).ParsingAdvice(f.Name, column.QuoteName(f.Name)); advice != "" {
			out.WriteString(", read by " + advice)
		}
		out.WriteString("\n")
	}
	whole, wholeErr := conntest.Read(src, 0, alloc, conntest.Columns(src), 0)
	for i, row := range whole.Rows {
		fmt.Fprintf(&out, "%d: %s\n", whole.Lines[i], strings.Join(row, " | "))
	}
	if s := whole.Stats; s.Skipped+s.Nulled > 0 {
		fmt.Fprintf(&out, "%d rows skipped, %d values nulled\n", s.Skipped, s.Nulled)
	}
	if wholeErr != nil {
		fmt.Fprintf(&out, "error: %v\n", wholeErr)
	}
	for _, n := range src.(interface{ UserNotices() []string }).UserNotices() {
		fmt.Fprintf(&out, "notice: %s\n", n)
	}
	if o.Follow {
		written, err := src.(interface {
			Written() (*connect.TextLayout, error)
		}).Written()
		if text, _ := json.Marshal(written); err == nil { // Marshal cannot fail, since the layout is plain data
			fmt.Fprintf(&out, "followed as %s\n", text)
		} else {
			fmt.Fprintf(&out, "not followed: %v\n", err)
		}
	}
	if err := src.Close(); err != nil {
		fmt.Fprintf(&out, "error of closing: %v\n", err)
	}
	// The rows must not depend on the split size or the batch size.
	if src, err = formats.Open(t.Context(), conntest.File{Data: data}, "dir/"+name, name, o.Options); err != nil {
		return fmt.Sprintf("error of opening again: %v\n", err)
	}
	parts, partsErr := conntest.Read(src, 7, alloc, conntest.Columns(src), 2)
	if parts.Stats.Bytes, whole.Stats.Bytes = 0, 0; fmt.Sprint(partsErr) != fmt.Sprint(wholeErr) ||
		wholeErr == nil && !reflect.DeepEqual(parts, whole) {
		fmt.Fprintf(&out, "in splits: %+v, %v\n", parts, partsErr)
	}
	if err := src.Close(); err != nil {
		fmt.Fprintf(&out, "error of closing: %v\n", err)
	}
	if n := alloc.CurrentAlloc(); n != 0 {
		fmt.Fprintf(&out, "%d bytes are left\n", n)
	}
	return out.String()
}

// special decodes the placeholder characters in the testdata files.
var special = strings.NewReplacer("␍", "\r", "␉", "\t", "␀", "\x00", "␦", "\xFF", "␄\n", "")

var visible = strings.NewReplacer("\r", "␍", "\t", "␉", "\x00", "␀")

// TestTexts reads the small inputs in testdata and compares the results with the expected output.
// In those files, ␍, ␉ and ␀ represent control characters, ␦ represents an invalid UTF-8 byte, and
// ␄ marks the end of an input without a final newline.
func TestTexts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no texts: %v", err)
	}
	for _, path := range files {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		for part := range strings.SplitSeq(strings.TrimSuffix(string(data), "====\n"), "====\n") {
			head, rest, _ := strings.Cut(part, "\n")
			text, want, _ := strings.Cut(rest, "----\n")
			name, options, _ := strings.Cut(head, " ")
			var o readingOptions
			if options != "" {
				if err := json.Unmarshal([]byte(options), &o); err != nil {
					t.Fatalf("%s: %s: %v", path, head, err)
				}
			}
			got := visible.Replace(describeFile(t, name, []byte(special.Replace(text)), o))
			if got != want && !*rewrite {
				t.Errorf("%s: %s\n%sgives\n%swant\n%s", path, head, text, got, want)
			}
			out.WriteString(head + "\n" + text + "----\n" + got + "====\n")
		}
		if *rewrite {
			if err := os.WriteFile(path, []byte(out.String()), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}
