package parquet

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// TestSelectedRowsOfOthers reads random subsets of rows from files that other tools wrote.
// Together, the files cover all encodings.
func TestSelectedRowsOfOthers(t *testing.T) {
	w, rng := readWanted(t), rand.New(rand.NewPCG(1, 2))
	for name, table := range w.Files {
		data, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		src := open(t, data, connect.Options{}).(*Source)
		scan := connect.Scan{Columns: conntest.Columns(src), Alloc: checkedFor(t, src)}
		for range 10 {
			r, err := newReader(t.Context(), src, 0, len(src.groups), scan)
			if err != nil {
				t.Fatal(err)
			}
			for err = r.openGroup(); err == nil; err = r.openGroup() {
				checkRandomRows(t, rng, r.cur, name, w.Tables[table].Rows)
				r.closeGroup()
			}
			if r.Close(); !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
		}
	}
}

func checkRandomRows(t *testing.T, rng *rand.Rand, gr *groupReader, name string, want [][]string) {
	t.Helper()
	for first, end := gr.g.first, gr.g.first+gr.g.Rows; first < end; {
		n, share := 1+rng.IntN(int(end-first)), 1<<rng.IntN(6)
		rows := slices.DeleteFunc(vec.RowIndexes(n), func(int32) bool { return rng.IntN(share) > 0 })
		for _, c := range gr.cols {
			if len(rows) == 0 {
				if err := c.skip(n); err != nil {
					t.Fatal(err)
				}
				continue
			}
			a, err := gr.read(c, n, rows, first)
			if err != nil || a.Len() != len(rows) {
				t.Fatalf("%s, column %d: %v, or not %d rows", name, c.index, err, len(rows))
			}
			for i, row := range rows {
				at := first + int64(row)
				if got := conntest.Row([]arrow.Array{a}, i)[0]; got != want[at][c.index] {
					t.Fatalf("%s, column %d, row %d: %s, want %s", name, c.index, at, got, want[at][c.index])
				}
			}
			a.Release()
		}
		first += int64(n)
	}
}

// TestOmittedRows uses two conditions to omit rows. It checks that the remaining rows keep their
// original row numbers, including in error messages.
func TestOmittedRows(t *testing.T) {
	const rows, invalid = 1000, 613
	mem := checked(t)
	ones := vec.NewFixedBuilder[int64](mem, types.INT.Arrow(), rows)
	tens := vec.NewViewBuilder(mem, types.STRING.Arrow(), rows)
	texts := vec.NewViewBuilder(mem, types.STRING.Arrow(), rows)
	for i := range rows {
		ones.Values[i] = int64(i % 10)
		tens.AppendString(fmt.Sprintf("row %d has <%d> tens", i, i/10%10))
		if i == invalid {
			texts.AppendString("\xff")
		} else {
			texts.AppendString(fmt.Sprint("é", i))
		}
	}
	cols := []arrow.Array{ones.Finish(), tens.Finish(), texts.Finish()}
	defer vec.ReleaseAll(cols)
	schema := types.Schema{
		{Name: "a", Type: types.INT}, {Name: "b", Type: types.STRING}, {Name: "c", Type: types.STRING},
	}
	src := open(t, writeTable(t, schema, cols, rows, 0), connect.Options{})
	scan := connect.Scan{
		Columns: []connect.Column{
			{Index: 2}, {Index: -1, Pseudo: connect.PseudoLine}, {Index: -1, Pseudo: connect.PseudoOffset},
			{Index: 0}, {Index: 1},
		},
		Where: []connect.Condition{
			{Index: 1, Op: connect.Contains, Value: "<2>"}, {Index: 0, Op: connect.Equal, Value: int64(3)},
		},
		BatchRows: 250, Alloc: checkedFor(t, src),
	}
	got, err := conntest.Scan(src, 0, scan)
	if err != nil || len(got.Rows) != 10 {
		t.Fatalf("%d rows, %v", len(got.Rows), err)
	}
	for k, row := range got.Rows {
		i := 100*k + 23
		if !strings.Contains(row[0], fmt.Sprint("é", i)) || row[1] != fmt.Sprint(i+1) || row[2] != fmt.Sprint(i) ||
			got.Lines[k] != int64(i+1) {
			t.Errorf("row %d is %q at line %d", i, row, got.Lines[k])
		}
	}
	scan.Where[0].Value = "<1>"
	_, err = conntest.Scan(src, 0, scan)
	if e, ok := errors.AsType[*connect.Error](err); !ok || e.Line != invalid+1 {
		t.Errorf("got %v, want an error in row %d", err, invalid+1)
	}
}

// TestPlainValuesUTF8 tests UTF-8 validation of plain-encoded values. The cases include characters
// that are split between two values, and length prefixes that look like continuation bytes.
func TestPlainValuesUTF8(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	ends := []string{"", "", "", "", "", "", "", "", "", "é", "é", "\xc3", "\xa9"}
	for range 5000 {
		var data []byte
		var spans []encoding.Span
		want := true
		for range 1 + rng.IntN(4) {
			v := ends[rng.IntN(len(ends))] + strings.Repeat("я", rng.IntN(2)*rng.IntN(150)) + ends[rng.IntN(len(ends))]
			data = append(data, byte(len(v)), byte(len(v)>>8), 0, 0)
			spans = append(spans, encoding.Span{Off: int32(len(data)), Len: int32(len(v))})
			data, want = append(data, v...), want && utf8.ValidString(v)
		}
		if got := arePlainValuesUTF8(data, spans, 0); got != want {
			t.Fatalf("%q: got %v", data, got)
		}
	}
}

// TestValueMissingFromDictionary looks up values in a chunk whose writer has fallen back from
// dictionary encoding to plain encoding.
func TestValueMissingFromDictionary(t *testing.T) {
	elems := []meta.Element{value("id", meta.Required, meta.Int32, meta.None)}
	dictionary := plainInt32s(10, 30)
	header := meta.AppendPage(nil, meta.Page{
		Type: meta.DictionaryPage, Values: 2, Compressed: 8, Uncompressed: 8,
		CRC: crc32.ChecksumIEEE([]byte(dictionary)),
	})
	pages := string(header) + dictionary +
		pageV1(4, meta.RLEDictionary, "\x01\x04\x00\x04\x01") + pageV1(2, meta.Plain, plainInt32s(20, 30))
	src := open(t, assembleFile(1, elems, nil, assembledGroup{6, []assembledChunk{{values: 6, pages: pages}}}),
		connect.Options{})
	mem := checkedFor(t, src)
	for id, want := range map[int64]string{
		20: "[[20] [30]] [5 6]",
		30: "[[10] [10] [30] [30] [20] [30]] [1 2 3 4 5 6]",
	} {
		got, err := conntest.Scan(src, 0, connect.Scan{
			Columns: conntest.Columns(src), Where: []connect.Condition{{Op: connect.Equal, Value: id}}, Alloc: mem,
		})
		if err != nil || fmt.Sprint(got.Rows, got.Lines) != want {
			t.Errorf("id = %d: %v at %v, %v, want %s", id, got.Rows, got.Lines, err, want)
		}
	}
}
