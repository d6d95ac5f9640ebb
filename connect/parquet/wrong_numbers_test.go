package parquet

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/internal/damage"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// smallFile describes a file with one column that contains the numbers 1 to 3, including all of its
// metadata.
type smallFile struct {
	elems  []meta.Element // excludes the root
	dict   []byte         // optional dictionary page
	page   meta.Page
	body   []byte
	pages  int // number of copies of the page
	group  meta.WrittenGroup
	groups int // number of copies of the row group
	rows   int64
}

func (f *smallFile) chunk() *meta.Chunk { return &f.group.Chunks[0] }

// smallFileWith applies the given callback to a small file and returns the encoded result. If
// ofFooter is set, the change affects the footer. Otherwise, it affects the data before the footer.
func smallFileWith(ofFooter bool, change func(f *smallFile)) []byte {
	f := &smallFile{
		elems: []meta.Element{{Name: "a", IsLeaf: true, Physical: meta.Int32}},
		page:  meta.Page{Type: meta.DataPage, Values: 3, Encoding: meta.Plain}, pages: 1, groups: 1, rows: 3,
	}
	for _, n := range []uint32{1, 2, 3} {
		f.body = binary.LittleEndian.AppendUint32(f.body, n)
	}
	f.page.Uncompressed, f.page.Compressed, f.page.CRC = 12, 12, crc32.ChecksumIEEE(f.body)
	if !ofFooter {
		change(f)
	}
	pages := append(f.dict, slices.Repeat(append(meta.AppendPage(nil, f.page), f.body...), f.pages)...)
	f.group = meta.WrittenGroup{
		Rows: 3, Chunks: []meta.Chunk{
			{
				Physical: f.elems[0].Physical, Values: 3, Compressed: int64(len(pages)),
				Uncompressed: int64(len(pages)), DataPage: 4, Path: []string{"a"},
			},
		},
	}
	if ofFooter {
		change(f)
	}
	data := append([]byte(magic), pages...)
	schema := append([]meta.Element{{Name: "schema", Children: int32(len(f.elems))}}, f.elems...)
	footer := meta.AppendFile(nil, schema, len(f.elems), f.rows,
		slices.Repeat([]meta.WrittenGroup{f.group}, f.groups), "test", "")
	data = append(data, footer...)
	return append(binary.LittleEndian.AppendUint32(data, uint32(len(footer))), magic...)
}

// withTexts turns the column into a dictionary-encoded string column with the given dictionary and
// codes.
func withTexts(dictionary string, declared int32, enc meta.Encoding, codes ...byte) func(f *smallFile) {
	return func(f *smallFile) {
		f.elems[0].Physical, f.body = meta.ByteArray, codes
		f.page.Encoding, f.page.Uncompressed, f.page.Compressed, f.page.CRC = meta.RLEDictionary, int32(len(codes)),
			int32(len(codes)), crc32.ChecksumIEEE(codes)
		size := int32(len(dictionary))
		f.dict = append(meta.AppendPage(nil, meta.Page{
			Type: meta.DictionaryPage, Values: declared, Encoding: enc, Uncompressed: size, Compressed: size,
			CRC: crc32.ChecksumIEEE([]byte(dictionary)),
		}), dictionary...)
	}
}

// TestWrongNumbers changes one number in a footer or a page header. Any inconsistency must be
// reported, and must never produce wrong rows.
func TestWrongNumbers(t *testing.T) {
	const whole = "[[1] [2] [3]]"
	for i, c := range []struct {
		ofFooter bool
		change   func(f *smallFile)
		want     string
	}{
		{true, func(*smallFile) {}, whole},
		{true, func(f *smallFile) { f.rows = 4 }, "the row groups have 3 rows, but the footer declares 4"},
		{true, func(f *smallFile) {
			f.chunk().Physical = meta.Int64
		}, `the type of column "a" does not match the schema`},
		{true, func(f *smallFile) { f.chunk().Values = 2 }, `column "a" declares 2 values for 3 rows`},
		{true, func(f *smallFile) { f.chunk().Values = 4 }, `column "a" declares 4 values for 3 rows`},
		{true, func(f *smallFile) { f.chunk().Values = -3 }, `column "a" declares -3 values for 3 rows`},
		{true, func(f *smallFile) { f.chunk().Compressed = 1000 }, `the data of column "a" is not within the file`},
		{true, func(f *smallFile) { f.chunk().Compressed = -1 }, `the data of column "a" is not within the file`},
		{true, func(f *smallFile) { f.chunk().DataPage = 1 << 40 }, `the data of column "a" is not within the file`},
		{true, func(f *smallFile) { f.chunk().DataPage = -1 }, `the data of column "a" is not within the file`},
		{true, func(f *smallFile) { f.elems = append(f.elems, f.elems[0]) }, "it has 1 columns, but the schema has 2"},
		{true, func(f *smallFile) {
			f.group.Chunks = append(f.group.Chunks, *f.chunk())
		}, "it has more than the 1 columns in the schema"},
		{true, func(f *smallFile) { f.groups, f.rows = 2, 6 }, "the row groups overlap"},
		{true, func(f *smallFile) { f.groups, f.rows, f.chunk().Compressed = 2, 6, 0 }, "the row groups overlap"},
		{true, func(f *smallFile) { f.chunk().Codec = meta.LZO }, "lzo compression is not supported"},
		{true, func(f *smallFile) { f.chunk().Codec = 99 }, "unknown compression codec (99)"},
		{true, func(f *smallFile) { f.chunk().Compressed-- }, "a page extends past the end of its column chunk"},
		{true, func(f *smallFile) { f.chunk().DataPage++ }, "a page header"},

		{false, func(f *smallFile) { f.page.Values = 4 }, "a page declares 4 values, but only 3 remain"},
		{false, func(f *smallFile) { f.page.Values = 2 }, "the page ends before its last value"},
		{false, func(f *smallFile) { f.page.Values, f.pages = 2, 2 }, "a page declares 2 values, but only 1 remain"},
		{false, func(f *smallFile) { f.page.Values = -1 }, "a page header has no value count"},
		{false, func(f *smallFile) { f.page.Compressed = 13 }, "a page extends past the end of its column chunk"},
		{false, func(f *smallFile) {
			f.page.Uncompressed = 11
		}, "cannot decompress a page: the data does not decompress to its declared size"},
		{false, func(f *smallFile) {
			f.page.Uncompressed = 13
		}, "a compressed page of 12 bytes declares an impossible size of 13 bytes"},
		{false, func(f *smallFile) {
			f.page.Uncompressed = 1 << 30
		}, "a page declares 1073741824 uncompressed bytes, but the limit is 268435456"},
		{false, func(f *smallFile) {
			f.page.Uncompressed = 1 << 28
		}, "a compressed page of 12 bytes declares an impossible size of 268435456 bytes"},
		{false, func(f *smallFile) { f.page.CRC++ }, "a page is damaged: its checksum does not match"},
		{false, func(f *smallFile) { f.page.Encoding = 42 }, "page encoding 42 is not supported for this type"},
		{false, func(f *smallFile) { f.page.Encoding = meta.RLEDictionary }, "the page refers to a missing dictionary"},
		{false, func(f *smallFile) {
			f.page.Type, f.pages = meta.DictionaryPage, 2
		}, "a dictionary page follows a data page"},
		// With this change, the first value is misread as the length of the levels.
		{false, func(f *smallFile) { f.elems[0].Repetition = meta.Optional }, "the page ends before its last value"},

		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.Plain, 1, 3, 0b010), "[[x] [yy] [x]]"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.PlainDictionary, 1, 3, 0b111),
			"[[yy] [yy] [yy]]"},
		{false, withTexts("\x01\x00\x00\x00x\x03\x00\x00\x00yy", 2, meta.Plain, 1, 3, 0b010),
			"the page ends before its last value"},
		{false, withTexts("\x01\x00\x00\x00x\xFF\xFF\xFF\xFFyy", 2, meta.Plain, 1, 3, 0b010),
			"the page ends before its last value"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 3, meta.Plain, 1, 3, 0b010),
			"the page ends before its last value"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 1, meta.Plain, 1, 3, 0b010),
			"a dictionary index is out of range"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.DeltaByteArray, 1, 3, 0b010),
			"page encoding 7 is not supported for this type"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.Plain, 33, 3, 0b010),
			"the bit width is greater than 32"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.Plain), "the page ends before its last value"},
	} {
		rows, err := damage.Read(t, Open, smallFileWith(c.ofFooter, c.change))
		if got := fmt.Sprint(rows); err == nil && got != c.want ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d: %s, %v, want %s", i, got, err, c.want)
		}
	}
}
