package csv_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/expr/types"
)

// declared is a CSV layout that is fully specified by options.
type declared struct {
	delimiter, quote, escape, comment, null, encoding string
	skip                                              int
	header                                            bool
}

func randomLayout(r *rand.Rand) declared {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	l := declared{
		delimiter: pick(",", ";", "\t", "|", "~", "^"), quote: pick(`"`, `"`, "'", ""), comment: pick("", "#", "%"),
		null:     pick("", "NA", "NULL"),
		encoding: pick("", "utf-8", "windows-1252", "utf-16le", "utf-16be"), skip: r.IntN(3), header: r.IntN(3) > 0,
	}
	if l.quote != "" {
		l.escape = pick("", `\`)
	}
	return l
}

func (l declared) options(width int) connect.Options {
	o := connect.Options{
		Delimiter: &l.delimiter, Quote: &l.quote, Escape: &l.escape, Comment: &l.comment, Null: &l.null,
		Encoding: l.encoding, Skip: &l.skip, Header: &l.header,
	}
	for i := range width {
		o.Columns = append(o.Columns, types.Field{Name: fmt.Sprint("c", i), Type: types.STRING})
	}
	return o
}

// field formats a value. conntest.Null represents NULL.
func (l declared) field(r *rand.Rand, v string, first bool) string {
	special := v == "" || v == l.null || strings.ContainsAny(v, l.delimiter+l.quote+"\r\n\\") ||
		first && l.comment != "" && strings.HasPrefix(v, l.comment)
	switch {
	case v == conntest.Null && r.IntN(2) == 0:
		return ""
	case v == conntest.Null:
		return l.null
	case l.quote == "" || !special && r.IntN(4) > 0:
		return v
	case l.escape != "":
		v = strings.ReplaceAll(strings.ReplaceAll(v, l.escape, l.escape+l.escape), l.quote, l.escape+l.quote)
	default:
		v = strings.ReplaceAll(v, l.quote, l.quote+l.quote)
	}
	return l.quote + v + l.quote
}

// TestDeclaredLayouts writes random tables in random layouts and reads them back with the matching
// options.
func TestDeclaredLayouts(t *testing.T) {
	r := rand.New(rand.NewPCG(21, 22))
	for n := range 600 {
		l, width := randomLayout(r), 2+r.IntN(3)
		words := []string{conntest.Null, "x", "two words", "é", "12", "a#b", "Köln%", "x" + l.null}
		if l.quote != "" {
			words = append(words, "", l.delimiter, l.quote, "a"+l.quote+l.delimiter, "two\nlines", "#", "%x",
				`a\b`, l.quote+l.quote)
			if l.null != "" {
				words = append(words, l.null)
			}
		}
		var text strings.Builder
		for range l.skip {
			text.WriteString("anything, " + l.delimiter + "\n")
		}
		newline := []string{"\n", "\r\n"}[r.IntN(2)]
		if l.header {
			for i := range width {
				fmt.Fprintf(&text, "%sc%d", strings.Repeat(l.delimiter, min(i, 1)), i)
			}
			text.WriteString(newline)
		}
		var want [][]string
		for range 1 + r.IntN(8) {
			if l.comment != "" && r.IntN(3) == 0 {
				text.WriteString(l.comment + " a remark" + l.delimiter + l.quote + newline)
			}
			row := make([]string, width)
			for i := range row {
				if row[i] = words[r.IntN(len(words))]; i == 0 {
					row[i] = words[1+r.IntN(4)] // ensure that no row is blank
				}
				text.WriteString(strings.Repeat(l.delimiter, min(i, 1)) + l.field(r, row[i], i == 0))
			}
			text.WriteString(newline)
			want = append(want, row)
		}
		written := text.String()
		if r.IntN(4) == 0 {
			written = strings.TrimSuffix(written, newline)
		}
		var err error
		switch l.encoding {
		case "windows-1252":
			written, err = charmap.Windows1252.NewEncoder().String(written)
		case "utf-16le":
			written, err = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(written)
		case "utf-16be":
			written, err = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewEncoder().String(written)
		}
		if err != nil {
			t.Fatal(err)
		}
		src, err := csv.Open(t.Context(), conntest.File{Data: []byte(written)}, "t", "csv", l.options(width))
		if err != nil {
			t.Errorf("%d, %+v: %v\n%q", n, l, err, text.String())
			continue
		}
		got, err := conntest.Read(src, int64(r.IntN(3)*9), memory.DefaultAllocator, conntest.Columns(src), 3)
		if err != nil || !slices.EqualFunc(got.Rows, want, slices.Equal) {
			t.Errorf("%d, %+v: %q, %v\n%q", n, l, got.Rows, err, text.String())
		}
		if err := src.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestWrongOptions checks that an invalid option value produces an error that describes the valid
// values.
func TestWrongOptions(t *testing.T) {
	set := func(option, value string) (o connect.Options) {
		*map[string]**string{
			"delimiter": &o.Delimiter, "quote": &o.Quote, "escape": &o.Escape, "comment": &o.Comment,
		}[option] = &value
		return o
	}
	const one = "' is not a single byte: use one character, "
	for _, c := range []struct{ option, value, want string }{
		{"delimiter", "ab", "t: delimiter = 'ab" + one + `'\t', or '' for a single column`},
		{"delimiter", "é", "t: delimiter = 'é" + one + `'\t', or '' for a single column`},
		{"quote", "ab", "t: quote = 'ab" + one + "or '' for none"},
		{"escape", "ab", "t: escape = 'ab" + one + "or '' for none"},
		{"comment", "--", "t: comment = '--" + one + "or '' for none"},
		{"comment", "\n", "t: comment = '\n" + one + "or '' for none"},
		{"escape", "\r", "t: escape = '\r" + one + "or '' for none"},
		{"delimiter", "\n", "t: the delimiter and the quote cannot be a newline or NUL"},
		{"delimiter", "\x00", "t: the delimiter and the quote cannot be a newline or NUL"},
		{"quote", "\r", "t: the delimiter and the quote cannot be a newline or NUL"},
		{"delimiter", `"`, `t: delimiter and quote are both '"': they must differ`},
		{"delimiter", `\t`, ""}, {"delimiter", "", ""}, {"quote", "", ""}, {"escape", "", ""}, {"comment", "", ""},
		{"comment", "a", ""},
	} {
		src, err := csv.Open(t.Context(), conntest.File{Data: []byte("x,y\n1,2\n")}, "t", "csv", set(c.option, c.value))
		if c.want == "" && err != nil || c.want != "" && (err == nil || err.Error() != c.want) {
			t.Errorf("%s = %q: %v, want %s", c.option, c.value, err, c.want)
		}
		if err == nil {
			_ = src.Close()
		}
	}
}
