package tails

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// textInput is an in-memory file.
type textInput struct{ *bytes.Reader }

func (textInput) Forget(int64) {}
func (textInput) Close() error { return nil }

func inputOf(text string) scan.Input { return textInput{bytes.NewReader([]byte(text))} }

// An epoch reads at most a thousand files and one gigabyte, unless a single file is larger.
func TestEpochFiles(t *testing.T) {
	for _, tc := range []struct {
		files int
		size  int64
		want  int
	}{
		{0, 0, 0}, {1, 1, 1}, {999, 1, 999}, {1000, 1, 1000}, {1001, 1, 1000}, {3, 1 << 29, 2}, {3, 1<<29 + 1, 1},
		{3, 2 << 30, 1}, {1, 2 << 30, 1},
	} {
		if got := countEpochFiles(slices.Repeat([]external.FileInfo{{Size: tc.size}}, tc.files)); got != tc.want {
			t.Errorf("of %d files of %d bytes %d are read, not %d", tc.files, tc.size, got, tc.want)
		}
	}
}

// New keys are reported once. The checks run at most once per second and stop after about a hundred
// keys.
func TestNewKeyNotices(t *testing.T) {
	now := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	var told []string
	k := newKeyWatcher{
		columns: types.Schema{{Name: "n", Type: types.INT}}, notice: func(text string) { told = append(told, text) },
	}
	notice := func(keys string) string {
		first, _, _ := strings.Cut(keys, ",")
		return "a has new keys, which are ignored: " + keys + "; add columns = (" + first +
			" TYPE) to start reading them"
	}
	many := "{"
	for i := range 98 {
		many += fmt.Sprintf(`"k%02d":1,`, i)
	}
	for _, step := range []struct {
		after        time.Duration
		format, text string
		want         string // expected prefix of the notice
	}{
		{0, "csv", "n,m\n1,2\n", ""},
		{0, "jsonl", "", ""},
		{0, "jsonl", `{"n":1,"b":2,"a":3}` + "\n", notice("a, b")},
		{time.Second - 1, "jsonl", `{"c":1}` + "\n", ""},
		{1, "jsonl", `{"b":1}` + "\n" + `{"N":1}` + "\n", ""},
		{time.Second, "jsonl.gz", `{"c":1}` + "\n", notice("c")},
		{time.Second, "json", `[{"d":1}, {"n":1,"e":2}]`, notice("d, e")},
		{time.Second, "logfmt", "n=1 f=2\n", notice("f")},
		{time.Second, "jsonl", many + `"n":1}` + "\n", "a has new keys, which are ignored: k00, k01, "},
		{time.Minute, "jsonl", `{"last":1}` + "\n", ""},
	} {
		now, told = now.Add(step.after), nil
		k.checkFirstRows(inputOf(step.text), FileRange{Name: "a", To: int64(len(step.text))},
			connect.Options{Format: step.format}, now)
		if got := strings.Join(told, "|"); !strings.HasPrefix(got, step.want) || step.want == "" && got != "" {
			t.Errorf("%s %.50s: %q, not %q", step.format, step.text, got, step.want)
		}
	}
}

// A new file must have the same delimiters as the earlier files and share at least one column with
// them. Extra columns are reported once.
func TestNewFiles(t *testing.T) {
	var told []string
	l := newFileChecker{
		columns: types.Schema{{Name: "n", Type: types.INT}, {Name: "s", Type: types.STRING}},
		notice:  func(text string) { told = append(told, text) },
	}
	written := &connect.Reading{Written: &connect.TextLayout{Header: true, Delimiter: ",", Quote: `"`}}
	many := "n"
	for i := range 99 {
		many += fmt.Sprintf(",k%d", i)
	}
	for _, tc := range []struct {
		text    string
		reading *connect.Reading
		from    int64
		told    string
		wrong   string
	}{
		{text: "s,n\nx,1\n", reading: written},
		{text: "n,more\n1,2\n", reading: written, told: "b.csv has new columns, which are ignored: more"},
		{text: "n,more\n1,2\n", reading: written},
		{text: "other,columns\n1,2\n", reading: written,
			wrong: "b.csv: has none of the expected columns n, s; its columns are other, columns; narrow the glob"},
		{text: "other,columns\n1,2\n", reading: written, from: 3},
		{text: "other,columns\n1,2\n"},
		{text: "other,columns\n1,2\n", reading: &connect.Reading{}},
		{text: "", reading: written},
		{text: "n;s\n1;2\n", reading: written, wrong: "b.csv"},
		{text: many + "\n1" + strings.Repeat(",1", 99) + "\n", reading: written,
			told: "b.csv has new columns, which are ignored: k0, k1, "},
		{text: "n,late\n1,2\n", reading: written},
	} {
		told = nil
		err := l.check(t.Context(), inputOf(tc.text), FileRange{Name: "b.csv", From: tc.from, To: int64(len(tc.text))},
			connect.Options{Format: "csv", PlanningNotes: connect.PlanningNotes{Reading: tc.reading}})
		if got := strings.Join(told, "|"); !strings.HasPrefix(got, tc.told) || tc.told == "" && got != "" {
			t.Errorf("%.30q: told %q, not %q", tc.text, got, tc.told)
		}
		if tc.wrong == "" && err != nil || tc.wrong != "" && (err == nil || !strings.HasPrefix(err.Error(), tc.wrong)) {
			t.Errorf("%.30q: %v, not %q", tc.text, err, tc.wrong)
		}
	}
}

// An epoch can open only the ranges that were found.
func TestFileRanges(t *testing.T) {
	broken := errors.New("it is broken")
	list := []FileRange{
		{Name: "a", From: 2, To: 4, Lines: 1, Open: func() (scan.Input, error) { return inputOf("1\n2\n3\n"), nil }},
		{Name: "b", To: 4, Open: func() (scan.Input, error) { return nil, broken }},
	}
	p := FileRangePlace{List: &list}
	if names, err := p.Glob("*"); err != nil || !slices.Equal(names, []string{"a", "b"}) {
		t.Errorf("%q, %v", names, err)
	}
	in, err := p.Open("a", "a")
	if err != nil {
		t.Fatal(err)
	}
	s, ok := in.(interface {
		scan.Slice
		LinesBefore() int64
	})
	if !ok || s.From() != 2 || in.Size() != 4 || s.LinesBefore() != 1 {
		t.Errorf("%+v", in)
	}
	if _, err := p.Open("b", "b"); !errors.Is(err, broken) {
		t.Error(err)
	}
	if _, err := p.Open("c", "c"); !errors.Is(err, fs.ErrNotExist) ||
		!strings.HasPrefix(err.Error(), "c: is not an input of the current epoch") {
		t.Error(err)
	}
}
