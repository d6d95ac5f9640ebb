package parquet

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/connect/parquet/internal/thrift"
)

// assembledGroup is a row group that a test builds from raw pages.
type assembledGroup struct {
	rows   int64
	chunks []assembledChunk
}

type assembledChunk struct {
	values int64
	pages  string
	stats  meta.Statistics
}

// assembleFile builds an uncompressed file. The schema elements in elems exclude the root. The
// order argument lists the row group indexes in footer order; if it is nil, the footer uses file
// order.
func assembleFile(columns int32, elems []meta.Element, order []int, groups ...assembledGroup) []byte {
	leaves := slices.DeleteFunc(slices.Clone(elems), func(e meta.Element) bool { return !e.IsLeaf })
	data, rows := []byte(magic), int64(0)
	written := make([]meta.WrittenGroup, len(groups))
	for i, g := range groups {
		written[i].Rows = g.rows
		rows += g.rows
		for k, c := range g.chunks {
			size := int64(len(c.pages))
			written[i].Chunks = append(written[i].Chunks, meta.Chunk{
				Physical: leaves[k].Physical, Values: c.values, Compressed: size, Uncompressed: size,
				DataPage: int64(len(data)), Stats: c.stats,
			})
			data = append(data, c.pages...)
		}
	}
	listed := slices.Clone(written)
	for i, at := range order {
		listed[i] = written[at]
	}
	footer := meta.AppendFile(nil, append([]meta.Element{branch("schema", meta.Required, meta.None, columns)},
		elems...), len(leaves), rows, listed, "test", "")
	return append(binary.LittleEndian.AppendUint32(append(data, footer...), uint32(len(footer))), magic...)
}

func pageV1(values int32, enc meta.Encoding, body string) string {
	size := int32(len(body))
	header := meta.Page{
		Type: meta.DataPage, Values: values, Encoding: enc, Compressed: size, Uncompressed: size,
		CRC: crc32.ChecksumIEEE([]byte(body)),
	}
	return string(meta.AppendPage(nil, header)) + body
}

// pageV2 returns a version 2 data page with plain values. The argument named unpacked is the
// uncompressed size that its header declares.
func pageV2(values, repBytes, defBytes, unpacked int32, body string) string {
	w := &thrift.Writer{}
	w.Begin()
	w.I32(1, meta.DataPageV2)
	w.I32(2, unpacked)
	w.I32(3, int32(len(body)))
	w.Struct(8)
	w.I32(1, values)
	w.I32(2, 0)
	w.I32(3, values)
	w.I32(4, int32(meta.Plain))
	w.I32(5, defBytes)
	w.I32(6, repBytes)
	w.End()
	w.End()
	return string(w.Buf) + body
}

func plainInt32s(values ...int32) string {
	var b []byte
	for _, v := range values {
		b = binary.LittleEndian.AppendUint32(b, uint32(v))
	}
	return string(b)
}

// levelRuns encodes levels for a version 1 page, with a separate run for each level.
func levelRuns(levels ...byte) string {
	b := binary.LittleEndian.AppendUint32(nil, uint32(2*len(levels)))
	for _, l := range levels {
		b = append(b, 1<<1, l)
	}
	return string(b)
}

// TestLevelsOfPages reads two rows of one column. Inconsistent levels and values must cause an
// error, never wrong rows.
func TestLevelsOfPages(t *testing.T) {
	const (
		early    = "the page ends before its last value"
		tooLong  = "a page's repetition or definition levels extend past the end of the page"
		mismatch = "a nested column has inconsistent repetition or definition levels"
	)
	number := func(name string, rep meta.Repetition) meta.Element { return value(name, rep, meta.Int32, meta.None) }
	flat, list := []meta.Element{number("a", meta.Optional)}, []meta.Element{number("a", meta.Repeated)}
	pair := []meta.Element{
		branch("e", meta.Repeated, meta.None, 2), number("a", meta.Required), number("b", meta.Required),
	}
	plain := func(values int32, body string) assembledChunk {
		return assembledChunk{values: int64(values), pages: pageV1(values, meta.Plain, body)}
	}
	second := func(repBytes, defBytes, unpacked int32, body string) []assembledChunk {
		return []assembledChunk{{values: 2, pages: pageV2(2, repBytes, defBytes, unpacked, body)}}
	}
	two, three := plain(2, levelRuns(0, 0)+levelRuns(1, 1)+plainInt32s(1, 2)),
		plain(3, levelRuns(0, 1, 0)+levelRuns(1, 1, 1)+plainInt32s(1, 2, 3))
	for _, c := range []struct {
		name   string
		elems  []meta.Element
		chunks []assembledChunk
		want   string
	}{
		{"a NULL", flat, []assembledChunk{plain(2, levelRuns(0, 1)+plainInt32s(7))}, "[[∅] [7]]"},
		{"too few definition levels", flat, []assembledChunk{plain(2, levelRuns(0)+plainInt32s(7))}, early},
		{"no definition levels", flat, []assembledChunk{plain(2, levelRuns())}, early},
		{"too few booleans", []meta.Element{value("a", meta.Required, meta.Boolean, meta.None)},
			[]assembledChunk{plain(2, "")}, early},
		{"lists", list, []assembledChunk{three}, "[[[1,2]] [[3]]]"},
		{"too few repetition levels", list,
			[]assembledChunk{plain(2, levelRuns(0)+levelRuns(1, 1)+plainInt32s(1, 2))}, early},
		{"a repetition level too high", list,
			[]assembledChunk{plain(3, levelRuns(0, 2, 0)+levelRuns(1, 1, 1)+plainInt32s(1, 2, 3))},
			encoding.ErrLevel.Error()},
		{"repetition levels beyond the page", list,
			[]assembledChunk{plain(2, plainInt32s(99)+levelRuns(1, 1))}, tooLong},
		{"fields of one length", pair, []assembledChunk{two, two}, `[[[{"a":1,"b":1}]] [[{"a":2,"b":2}]]]`},
		{"fields of two lengths", pair, []assembledChunk{two, three}, mismatch},
		{"the same in a structure", append([]meta.Element{branch("s", meta.Required, meta.None, 1)}, pair...),
			[]assembledChunk{three, two}, mismatch},
		{"version 2", flat, second(0, 2, 10, "\x04\x01"+plainInt32s(7, 8)), "[[7] [8]]"},
		{"version 2 of NULLs", flat, second(0, 2, 2, "\x04\x00"), "[[∅] [∅]]"},
		{"version 2 with undeclared bytes", flat, second(0, 2, 2, "\x04\x00"+plainInt32s(7)),
			"the data does not decompress to its declared size"},
		{"version 2 with a negative length", flat, second(-1, 3, 10, "\x04\x01"+plainInt32s(7, 8)), tooLong},
	} {
		rows, err := damage.Read(t, Open, assembleFile(1, c.elems, nil, assembledGroup{2, c.chunks}))
		if got := fmt.Sprint(rows); err == nil && got != c.want ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %s, %v, want %s", c.name, got, err, c.want)
		}
	}
}

// TestDamageInSkippedRows requests a single row. It checks that damage is reported in any page that
// has to be decompressed to reach that row.
func TestDamageInSkippedRows(t *testing.T) {
	const rows, half = 64, 32
	keys := make([]int32, rows)
	for i := range keys {
		keys[i] = int32(i)
	}
	present, values := levelRuns(bytes.Repeat([]byte{1}, half)...), plainInt32s(keys[:half]...)
	whole := pageV1(half, meta.Plain, present+values)
	elems := []meta.Element{
		value("key", meta.Required, meta.Int32, meta.None), value("a", meta.Optional, meta.Int32, meta.None),
	}
	short := pageV1(half, meta.Plain, present+values[:40])
	fewLevels := pageV1(half, meta.Plain, levelRuns(bytes.Repeat([]byte{1}, 10)...)+values)
	changed := whole[:len(whole)-1] + "x"
	for _, c := range []struct {
		first string
		key   int
		want  string
	}{
		{whole, 20, ""},
		{short, 20, "the page ends before its last value"},
		{fewLevels, 20, "the page ends before its last value"},
		{changed, 1, "its checksum does not match"},
		{changed, 20, "its checksum does not match"},
		{whole + pageV1(half+1, meta.Plain, present+values), 63, "a page declares 33 values, but only 32 remain"},
		{changed, 63, ""}, // the damaged page is not decompressed
	} {
		src := open(t, assembleFile(2, elems, nil, assembledGroup{rows, []assembledChunk{
			{values: rows, pages: pageV1(rows, meta.Plain, plainInt32s(keys...))},
			{values: rows, pages: c.first + whole},
		}}), connect.Options{})
		mem := checkedFor(t, src)
		// The reader skips small batches entirely, and picks individual rows from a large batch.
		for _, scan := range []struct{ batch, key int }{{8, c.key}, {rows, c.key}} {
			bound := &connect.Bound{}
			bound.Tighten(int64(scan.key))
			where := []connect.Condition{{Op: connect.Equal, Value: bound}}
			got, err := conntest.Scan(src, 0, connect.Scan{
				Columns: conntest.Columns(src), Where: where, BatchRows: scan.batch, Alloc: mem,
			})
			found := slices.ContainsFunc(got.Rows, func(row []string) bool {
				return fmt.Sprint(row) == fmt.Sprint([]int{scan.key, scan.key % half})
			})
			if c.want == "" && (err != nil || !found) ||
				c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("%+v: %v, %v, want %q", scan, got.Rows, err, c.want)
			}
		}
	}
}

// TestNullsOfSeveralPages checks that a batch keeps the NULLs of an earlier page even if later
// pages have none.
func TestNullsOfSeveralPages(t *testing.T) {
	pages := pageV1(2, meta.Plain, levelRuns(0, 1)+plainInt32s(1))
	for n := range int32(2) {
		pages += pageV1(1, meta.Plain, levelRuns(1)+plainInt32s(2+n))
	}
	group := assembledGroup{4, []assembledChunk{{4, pages, meta.Statistics{Nulls: 1}}}}
	rows, err := damage.Read(t, Open,
		assembleFile(1, []meta.Element{value("a", meta.Optional, meta.Int32, meta.None)}, nil, group))
	if err != nil {
		t.Fatal(err)
	}
	compare(t, rows, [][]string{{conntest.Null}, {"1"}, {"2"}, {"3"}})
}
