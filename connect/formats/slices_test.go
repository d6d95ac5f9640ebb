package formats_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/scan"
	"github.com/rainsql/rainsql/expr/types"
)

// grown is a test file that is built row by row, along with the results that a reader should
// produce.
type grown struct {
	text   strings.Builder
	rows   [][]string // the fields, followed by _line and _offset
	starts []int64    // start offsets of the rows
	ends   []int64    // valid slice boundaries: the ends of rows and blank lines
	header int64      // length of the header
	lines  int
}

// add appends a line. The fields argument is nil if the line is not a row.
func (g *grown) add(text string, fields []string) {
	if fields != nil {
		g.starts = append(g.starts, int64(g.text.Len()))
		g.rows = append(g.rows, append(fields, strconv.Itoa(g.lines+1), strconv.Itoa(g.text.Len())))
	}
	g.text.WriteString(text)
	g.lines += strings.Count(text, "\n")
	if strings.HasSuffix(text, "\n") {
		g.ends = append(g.ends, int64(g.text.Len()))
	}
}

// between returns the rows that start in [from, to).
func (g *grown) between(from, to int64) (rows [][]string) {
	for i, at := range g.starts {
		if from <= at && at < to {
			rows = append(rows, g.rows[i])
		}
	}
	return rows
}

// cut returns the expected result of WholeRowsEnd.
func (g *grown) cut(from, most, size int64) int64 {
	best := from
	for _, end := range g.ends {
		if end <= max(from, g.header) || end > size {
			continue
		}
		if best == from || most <= 0 || end-from <= most {
			best = end
		}
	}
	return best
}

// fileKind describes a format whose files can be read in slices.
type fileKind struct {
	name    string
	options connect.Options
	row     func(r *rand.Rand) (text string, fields []string)
}

var pieces = []string{"a", "1", " ", "é", "x y", "long enough for several splits"}

func pick(r *rand.Rand, from ...string) string { return from[r.IntN(len(from))] }

// separated returns a generator of delimited rows with two fields.
func separated(sep string, quoting bool) func(*rand.Rand) (string, []string) {
	return func(r *rand.Rand) (string, []string) {
		if r.IntN(8) == 0 {
			return pick(r, "\n", "\r\n"), nil
		}
		text, fields := "", []string{}
		for i := range 2 {
			value, quoted := "", quoting && r.IntN(2) == 0
			for range r.IntN(4) {
				if quoted && r.IntN(2) == 0 {
					value += pick(r, "\n", "\r\n", `"`, sep, "\n\n", `"`+sep+`"`+"\n")
				} else {
					value += pick(r, pieces...)
				}
			}
			switch {
			case quoted:
				text += `"` + strings.ReplaceAll(value, `"`, `""`) + `"`
			case value == "":
				value = conntest.Null
			default:
				text += value
			}
			fields = append(fields, value)
			text += []string{sep, pick(r, "\n", "\r\n")}[i]
		}
		return text, fields
	}
}

func object(r *rand.Rand) (string, []string) {
	if r.IntN(8) == 0 {
		return pick(r, "\n", "\r\n", " \n"), nil
	}
	a, b := pick(r, pieces...), pick(r, pieces...)
	return fmt.Sprintf(`{"a":%q,"b":"%s\"\n"}%s`, a, b, pick(r, "\n", "\r\n")), []string{a, b + "\"\n"}
}

func line(r *rand.Rand) (string, []string) {
	text := ""
	for range r.IntN(4) {
		text += pick(r, append(pieces, `"`)...)
	}
	return text + pick(r, "\n", "\r\n"), []string{text}
}

func kinds() []fileKind {
	no, none, two := false, "", types.Schema{{Name: "a", Type: types.STRING}, {Name: "b", Type: types.STRING}}
	return []fileKind{
		{"csv", connect.Options{Format: "csv", Columns: two}, separated(",", true)},
		{"csv without header", connect.Options{Format: "csv", Columns: two, Header: &no}, separated(",", true)},
		{"tsv", connect.Options{Format: "tsv", Columns: two}, separated("\t", true)},
		{"tsv without quotes", connect.Options{Format: "tsv", Columns: two, Quote: &none}, separated("\t", false)},
		{"jsonl", connect.Options{Format: "jsonl", Columns: two}, object},
		{"text", connect.Options{Format: "text"}, line},
	}
}

// file generates a file with the given number of lines.
func (k fileKind) file(r *rand.Rand, lines int) *grown {
	g := &grown{}
	if r.IntN(4) == 0 {
		g.text.WriteString("\xEF\xBB\xBF")
	}
	if k.options.Header == nil && (k.options.Format == "csv" || k.options.Format == "tsv") {
		header := "a,b"
		if k.options.Quote == nil {
			header = pick(r, header, `"a","b"`)
		}
		if k.options.Format == "tsv" {
			header = strings.ReplaceAll(header, ",", "\t")
		}
		g.add(header+pick(r, "\n", "\r\n"), nil)
		g.header = int64(g.text.Len())
	}
	for i := range lines {
		text, fields := k.row(r)
		for i == 0 && fields == nil { // the first row determines the number of columns
			text, fields = k.row(r)
		}
		if i == lines-1 && fields != nil && fields[0] != "" && r.IntN(2) == 0 {
			text = strings.TrimRight(text, "\r\n")
		}
		g.add(text, fields)
	}
	return g
}

// slice is the part of a file that starts at an offset. It implements scan.Slice and
// scan.NumberedSlice.
type slice struct {
	conntest.File
	from, lines int64
}

func (s slice) From() int64        { return s.from }
func (s slice) LinesBefore() int64 { return s.lines }

// half is a file slice whose last row may be incomplete. It implements scan.GrowingInput.
type half struct {
	slice
	mu   sync.Mutex
	rest *int64
}

func (h *half) Rest(off int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*h.rest = min(*h.rest, off)
}

// read reads a slice with several readers, which may share split counts as if they were in separate
// processes. If the argument named rest is not nil, the last row may be incomplete, and *rest is
// set to the offset of that row.
func (k fileKind) read(r *rand.Rand, text string, from, to int64, rest *int64) (rows [][]string, err error) {
	in := slice{File: conntest.File{Data: []byte(text[:to])}, from: from}
	if r.IntN(2) == 0 {
		in.lines = int64(strings.Count(text[:from], "\n"))
	}
	var whole scan.Input = in
	if rest != nil {
		whole = &half{slice: in, rest: rest}
	}
	o := k.options
	o.UsualLayout = true // streams do not use layout detection
	src, err := formats.Open(context.Background(), whole, "", "t", o)
	if err != nil {
		return nil, err
	}
	defer src.Close()
	if src.Size() != to-from {
		return nil, fmt.Errorf("%d bytes to read", src.Size())
	}
	splits, err := src.Splits([]int64{1, 2, 7, 30, 100, 0}[r.IntN(6)])
	if err != nil {
		return nil, err
	}
	alloc := memory.NewCheckedAllocator(memory.DefaultAllocator)
	how := connect.Scan{Columns: conntest.Columns(src), Alloc: alloc}
	lines := r.IntN(3) > 0
	if lines {
		how.Columns = append(how.Columns, connect.Column{Index: -1, Pseudo: connect.PseudoLine})
	}
	how.Columns = append(how.Columns, connect.Column{Index: -1, Pseudo: connect.PseudoOffset})
	if r.IntN(2) == 0 {
		how.Counts = &lossyCounts{tallies: map[int]connect.SplitCounts{}, forget: r.IntN(3)}
	}
	parts, errs := make([][][]string, len(splits)), make([]error, len(splits))
	var mu sync.Mutex
	var wg sync.WaitGroup
	next := 0
	for range 3 {
		wg.Go(func() {
			for {
				mu.Lock()
				i := next
				next++
				mu.Unlock()
				if i >= len(splits) {
					return
				}
				parts[i], errs[i] = rowsOf(src, splits[i], how, lines)
			}
		})
	}
	wg.Wait()
	src.Close()
	if n := alloc.CurrentAlloc(); n != 0 {
		errs = append(errs, fmt.Errorf("%d bytes are left", n))
	}
	return slices.Concat(parts...), errors.Join(errs...)
}

// rowsOf reads a split. If the argument named lines is false, the line numbers come from
// Origin.Locate instead of the _line column.
func rowsOf(src connect.Source, s connect.Split, how connect.Scan, lines bool) (rows [][]string, err error) {
	r, err := src.Open(context.Background(), s, how)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	for {
		b, err := r.Next()
		if errors.Is(err, io.EOF) {
			return rows, nil
		}
		if err != nil {
			return rows, err
		}
		for i := range b.Rows {
			row := conntest.Row(b.Columns, i)
			_, at := b.Origin.Locate(i)
			if !lines {
				row = slices.Insert(row, len(row)-1, strconv.FormatInt(at, 10))
			} else if row[len(row)-2] != strconv.FormatInt(at, 10) {
				return nil, fmt.Errorf("row %q is on line %d for an error", row, at)
			}
			rows = append(rows, row)
		}
		b.Release()
	}
}

// lossyCounts is a connect.Counts that simulates readers in several processes and loses some of the
// published counts.
type lossyCounts struct {
	mu      sync.Mutex
	tallies map[int]connect.SplitCounts
	forget  int // drop the counts of splits whose index is a multiple of this value; 0 drops none
}

func (c *lossyCounts) Counted(int) bool { return false }
func (c *lossyCounts) Withdraw(int)     {}
func (c *lossyCounts) Publish(split int, t connect.SplitCounts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tallies[split] = t
}

func (c *lossyCounts) Before(_ context.Context, split int) (sum connect.SplitCounts, upto int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range split {
		t, ok := c.tallies[i]
		if !ok {
			return sum, i, nil
		}
		if c.forget > 0 && i%c.forget == 0 {
			delete(c.tallies, i)
			defer func() { c.forget = 0 }() // lose counts only once
			return sum, i, nil
		}
		sum = sum.Add(t)
	}
	return sum, split, nil
}

// TestSlices divides small files into slices in every possible way. Each slice must contain the
// rows that start in it, and WholeRowsEnd must find the slice's end for every prefix of the file.
func TestSlices(t *testing.T) {
	for _, k := range kinds() {
		t.Run(k.name, func(t *testing.T) {
			for seed := range uint64(50) {
				r := rand.New(rand.NewPCG(seed, 1))
				g := k.file(r, 1+r.IntN(9))
				text := g.text.String()
				size := int64(len(text))
				places := slices.DeleteFunc(append([]int64{0}, g.ends...), func(at int64) bool {
					return at > 0 && at < g.header
				})
				for _, from := range places {
					for _, to := range append(places, size) {
						if to < max(from, g.header) {
							continue
						}
						got, err := k.read(r, text, from, to, nil)
						if want := g.between(from, to); err != nil || !slices.EqualFunc(got, want, slices.Equal) {
							t.Fatalf("seed %d, %q from %d to %d: %q, %v, want %q", seed, text, from, to, got, err, want)
						}
					}
					for now := from; now <= size; now++ {
						most := int64(r.IntN(60))
						to, err := formats.WholeRowsEnd(t.Context(), conntest.File{Data: []byte(text[:now])}, from,
							most, "t", k.options)
						if want := g.cut(from, most, now); err != nil || to != want {
							t.Fatalf("seed %d, %q from %d, %d at most: to %d, %v, want %d",
								seed, text[:now], from, most, to, err, want)
						}
					}
				}
			}
		})
	}
}

// TestHalfWritten reads small files as they grow by arbitrary amounts. An incomplete row must be
// deferred to the next slice.
func TestHalfWritten(t *testing.T) {
	for _, k := range kinds() {
		k.options.KnownColumns = k.options.Columns // set the known columns, as a streaming source would
		t.Run(k.name, func(t *testing.T) {
			for seed := range uint64(300) {
				r := rand.New(rand.NewPCG(seed, 2))
				g := k.file(r, 1+r.IntN(9))
				text := g.text.String()
				var rows [][]string
				from, sizes := int64(0), []int64{}
				first := int64(len(text)) // end of the first row, which determines the columns
				if i := slices.IndexFunc(g.ends, func(end int64) bool {
					return len(g.starts) > 0 && end > g.starts[0]
				}); i >= 0 {
					first = g.ends[i]
				}
				for at := first; at < int64(len(text)); at += 1 + int64(r.IntN(40)) {
					sizes = append(sizes, at)
				}
				for _, size := range sizes {
					if size <= from {
						continue
					}
					rest := size
					got, err := k.read(r, text, from, size, &rest)
					if err != nil {
						t.Fatalf("seed %d, %q from %d to %d: %v", seed, text, from, size, err)
					}
					rows, from = append(rows, got...), rest
				}
				got, err := k.read(r, text, from, int64(len(text)), nil)
				if rows = append(rows, got...); err != nil || !slices.EqualFunc(rows, g.rows, slices.Equal) {
					t.Fatalf("seed %d, %q at %v: %q, %v", seed, text, sizes, rows, err)
				}
			}
		})
	}
}

// TestSlicesOfGrowingFile follows larger files that grow by any number of bytes.
func TestSlicesOfGrowingFile(t *testing.T) {
	for _, k := range kinds() {
		t.Run(k.name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(2, 2))
			g := k.file(r, 1500)
			text := g.text.String()
			var got [][]string
			from := int64(0)
			for now := 0; now < len(text); {
				now = min(len(text), now+1+r.IntN(5000))
				to, err := formats.WholeRowsEnd(t.Context(), conntest.File{Data: []byte(text[:now])}, from,
					int64(r.IntN(2)*3000), "t", k.options)
				if err != nil {
					t.Fatal(err)
				}
				if now == len(text) {
					to = int64(now) // the file is complete, so its last row needs no newline
				}
				if to == from {
					continue
				}
				rows, err := k.read(r, text, from, to, nil)
				if err != nil {
					t.Fatalf("from %d to %d: %v", from, to, err)
				}
				got, from = append(got, rows...), to
			}
			if !slices.EqualFunc(got, g.rows, slices.Equal) {
				t.Errorf("%d rows, want %d, or others", len(got), len(g.rows))
			}
		})
	}
}

var _ interface {
	scan.Slice
	scan.NumberedSlice
} = slice{}
