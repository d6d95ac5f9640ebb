package parquet

import (
	"encoding/binary"
	"io"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/internal/conntest"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// claiming returns a file whose footer claims the given number of rows. Its columns have the given
// size but contain no data.
func claiming(rows int64, columns, bytes int) []byte {
	schema := []meta.Element{{Name: "schema", Children: int32(columns)}}
	group := meta.WrittenGroup{Rows: rows}
	data := []byte(magic)
	for range columns {
		schema = append(schema, meta.Element{Name: "a", IsLeaf: true, Physical: meta.Int32})
		group.Chunks = append(group.Chunks, meta.Chunk{
			Physical: meta.Int32, Values: rows, Compressed: int64(bytes), Uncompressed: int64(bytes),
			DataPage: int64(len(data)), Path: []string{"a"},
		})
		data = append(data, make([]byte, bytes)...)
	}
	footer := meta.AppendFile(nil, schema, columns, rows, []meta.WrittenGroup{group}, "test", "")
	data = append(data, footer...)
	return append(binary.LittleEndian.AppendUint32(data, uint32(len(footer))), magic...)
}

// TestClaimedRows checks that a footer's row count is rejected if that many rows cannot fit in a
// column's bytes. If the row count is plausible, it must be returned without reading the data.
func TestClaimedRows(t *testing.T) {
	for _, tc := range []struct {
		rows           int64
		columns, bytes int
		refused        string
	}{
		{rows: 1 << 40, columns: 1, bytes: 100, refused: `column "a" declares 1099511627776 values, which cannot fit in 100 bytes`},
		{rows: 1 << 62, columns: 1, bytes: 1 << 20, refused: "which cannot fit in 1048576 bytes"},
		{rows: 1 << 33, columns: 1, bytes: 100},
		{rows: 1 << 40, columns: 1, bytes: 1 << 20},
		{rows: 1 << 62},
	} {
		src, err := Open(t.Context(), conntest.File{Data: claiming(tc.rows, tc.columns, tc.bytes)}, "x.parquet",
			connect.Options{})
		if tc.refused != "" {
			if err == nil || !strings.Contains(err.Error(), tc.refused) {
				t.Errorf("%+v: %v", tc, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%+v: %v", tc, err)
			continue
		}
		splits, err := src.Splits(1 << 20)
		if err != nil || len(splits) != 1 {
			t.Fatal(splits, err)
		}
		r, err := src.Open(t.Context(), splits[0], connect.Scan{Count: true, Alloc: checkedFor(t, src)})
		if err != nil {
			t.Fatal(err)
		}
		if b, err := r.Next(); err != nil || int64(b.Rows) != tc.rows {
			t.Errorf("%+v: %+v, %v", tc, b, err)
		}
		if _, err := r.Next(); err != io.EOF { //nolint:errorlint // by contract
			t.Errorf("%+v: %v", tc, err)
		}
		_ = r.Close()
	}
}
