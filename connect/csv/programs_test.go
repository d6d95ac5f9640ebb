package csv_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"golang.org/x/text/encoding/charmap"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/csv"
	"github.com/rainsql/rainsql/connect/internal/conntest"
)

// program describes the default CSV output of another tool.
type program struct {
	name       string
	delimiter  string
	lineEnd    string
	mark       string // byte order mark
	latin      bool   // encode as Windows-1252
	index      int    // first value of the unnamed index column; -1 for no index
	quoteText  bool   // quote all strings and names, but not numbers
	null       string
	emptyText  string // how an empty string is written; may be the same as for NULL
	yes, no    string
	day, clock string // time.Format layouts
	comma      bool   // use a decimal comma
}

var programs = []program{
	{
		name: "pandas", delimiter: ",", lineEnd: "\n", index: 0, yes: "True", no: "False", day: "2006-01-02",
		clock: "2006-01-02 15:04:05",
	},
	{
		name: "pandas without index", delimiter: ",", lineEnd: "\n", index: -1, yes: "True", no: "False",
		day: "2006-01-02", clock: "2006-01-02 15:04:05",
	},
	{
		name: "polars", delimiter: ",", lineEnd: "\n", index: -1, emptyText: `""`, yes: "true", no: "false",
		day: "2006-01-02", clock: "2006-01-02T15:04:05.000000",
	},
	{
		name: "R", delimiter: ",", lineEnd: "\n", index: 1, quoteText: true, null: "NA", emptyText: `""`, yes: "TRUE",
		no: "FALSE", day: "2006-01-02", clock: "2006-01-02 15:04:05",
	},
	{
		name: "DuckDB", delimiter: ",", lineEnd: "\n", index: -1, emptyText: `""`, yes: "true", no: "false",
		day: "2006-01-02", clock: "2006-01-02 15:04:05",
	},
	{
		name: "Excel", delimiter: ",", lineEnd: "\r\n", mark: "\ufeff", index: -1, yes: "TRUE", no: "FALSE",
		day: "2006-01-02", clock: "2006-01-02 15:04:05",
	},
	{
		name: "Excel in German", delimiter: ";", lineEnd: "\r\n", latin: true, index: -1, yes: "WAHR", no: "FALSCH",
		day: "02.01.2006", clock: "02.01.2006 15:04", comma: true,
	},
	{
		name: "LibreOffice", delimiter: ",", lineEnd: "\n", index: -1, yes: "TRUE", no: "FALSE", day: "2006-01-02",
		clock: "2006-01-02 15:04:05",
	},
}

// A cell is a value of a random table, in its written form and as it should be read.
type cell struct{ written, read string }

func (p program) quoted(text string, isText bool) string {
	if text == "" {
		return p.emptyText
	}
	if p.quoteText && isText || strings.ContainsAny(text, p.delimiter+"\"\r\n") {
		return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
	}
	return text
}

var words = []string{
	"ann", "Bob Smith", "Zoë", "a, b", "semi; colon", `5" pipe`, "two\nlines", "# 7", "x|y", "tab\there", "Straße 3",
	"N", "-", "it's", "100 %", "a@b.org", "(none)", "1st",
}

// column returns a value generator for a column of a random type.
func (p program) column(rnd *rand.Rand) func() cell {
	number := func(s string) cell {
		if p.comma {
			s = strings.Replace(s, ".", ",", 1)
		}
		return cell{s, s}
	}
	switch rnd.IntN(7) {
	case 0:
		return func() cell { return number(strconv.Itoa(rnd.IntN(2000) - 500)) }
	case 1:
		return func() cell { return number(strconv.FormatFloat(float64(rnd.IntN(100000))/100+0.005, 'f', -1, 64)) }
	case 2:
		return func() cell {
			if rnd.IntN(2) == 0 {
				return cell{p.yes, p.yes}
			}
			return cell{p.no, p.no}
		}
	case 3:
		return func() cell {
			at := randomTime(rnd)
			return cell{at.Format(p.day), at.Format("2006-01-02")}
		}
	case 4:
		return func() cell {
			at := randomTime(rnd)
			return cell{at.Format(p.clock), at.Format("2006-01-02T15:04")}
		}
	case 5:
		return func() cell { code := fmt.Sprintf("%05d", rnd.IntN(20000)); return cell{p.quoted(code, true), code} }
	}
	return func() cell { w := words[rnd.IntN(len(words))]; return cell{p.quoted(w, true), w} }
}

// TestPrograms writes random tables in the styles of other tools and checks that the names and
// values are read back correctly.
func TestPrograms(t *testing.T) {
	for _, p := range programs {
		t.Run(p.name, func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(41, uint64(len(p.name))))
			for table := range 100 {
				text, names, rows := p.table(rnd)
				if p.latin {
					var err error
					if text, err = charmap.Windows1252.NewEncoder().String(text); err != nil {
						t.Fatal(err)
					}
				}
				o := connect.Options{}
				if p.null != "" {
					o.Null = &p.null
				}
				if diff := compare(text, o, names, rows); diff != "" {
					t.Fatalf("table %d: %s\n%s", table, diff, text)
				}
			}
		})
	}
}

func (p program) table(rnd *rand.Rand) (text string, names []string, rows [][]string) {
	var b strings.Builder
	width, height := 1+rnd.IntN(6), 1+rnd.IntN(20)
	if p.comma && width == 1 { // skip this case, because a lone 447,045 could be two fields and the reader rejects it
		width = 2
	}
	columns := []func() cell{}
	if p.index >= 0 {
		names = append(names, "column0")
		b.WriteString(p.emptyText + p.delimiter)
	}
	for i := range width {
		name := []string{"id", "Name", "unit price", "Größe", "is_new", "a,b"}[i]
		names = append(names, name)
		b.WriteString(p.quoted(name, true) + map[bool]string{true: p.delimiter, false: p.lineEnd}[i < width-1])
		columns = append(columns, p.column(rnd))
	}
	nulls := rnd.IntN(3) == 0
	for r := range height {
		var row []string
		if p.index >= 0 {
			n := strconv.Itoa(r + p.index)
			row = append(row, n)
			b.WriteString(p.quoted(n, true) + p.delimiter)
		}
		for i, f := range columns {
			c := f()
			if nulls && rnd.IntN(5) == 0 {
				c = cell{p.null, conntest.Null}
			}
			row = append(row, c.read)
			b.WriteString(c.written + map[bool]string{true: p.delimiter, false: p.lineEnd}[i < width-1])
		}
		rows = append(rows, row)
	}
	return p.mark + b.String(), names, rows
}

// compare reads the CSV text and describes the first difference from the expected table. It returns
// "" if there is none.
func compare(text string, o connect.Options, names []string, rows [][]string) string {
	src, err := csv.Open(context.Background(), conntest.File{Data: []byte(text)}, "t.csv", "csv", o)
	if err != nil {
		return err.Error()
	}
	defer src.Close()
	if got := src.Schema().Names(); strings.Join(got, "|") != strings.Join(names, "|") {
		return fmt.Sprintf("the names are %q, not %q", got, names)
	}
	got, err := conntest.Read(src, 0, memory.DefaultAllocator, conntest.Columns(src), 0)
	if err != nil {
		return err.Error()
	}
	if len(got.Rows) != len(rows) {
		return fmt.Sprintf("there are %d rows, not %d", len(got.Rows), len(rows))
	}
	for i, row := range rows {
		for k, want := range row {
			if have := got.Rows[i][k]; !same(have, want) {
				return fmt.Sprintf("row %d, column %q: %q, not %q", i, names[k], have, want)
			}
		}
	}
	return ""
}

// same compares two formatted values. Numbers are compared by value, and times to the minute.
func same(have, want string) bool {
	if have == want ||
		strings.EqualFold(have, want) && (strings.EqualFold(want, "true") || strings.EqualFold(want, "false")) {
		return true
	}
	if len(want) == len("2006-01-02T15:04") && want[10] == 'T' {
		return strings.HasPrefix(strings.Replace(have, " ", "T", 1), want)
	}
	a, err1 := strconv.ParseFloat(have, 64)
	b, err2 := strconv.ParseFloat(want, 64)
	return err1 == nil && err2 == nil && a == b && !strings.HasPrefix(want, "0")
}

// randomTime returns a time whose day and month cannot be confused.
func randomTime(rnd *rand.Rand) time.Time {
	return time.Date(2020+rnd.IntN(7), time.Month(1+rnd.IntN(12)), 13+rnd.IntN(15), 1+rnd.IntN(22), 1+rnd.IntN(58),
		0, 0, time.UTC)
}
