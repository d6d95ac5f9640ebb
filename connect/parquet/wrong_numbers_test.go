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

// smallFile is a file of one column with the numbers 1 to 3, and all that it says of itself.
type smallFile struct {
	elems  []meta.Element // without the root
	dict   []byte         // the page before the others
	page   meta.Page
	body   []byte
	pages  int // how often the page is there
	group  meta.WrittenGroup
	groups int // likewise
	rows   int64
}

func (f *smallFile) chunk() *meta.Chunk { return &f.group.Chunks[0] }

// smallFileWith writes the file after a change. The footer is changed if ofFooter is set, else what is before it.
func smallFileWith(ofFooter bool, change func(f *smallFile)) []byte {
	f := &smallFile{
		elems: []meta.Element{{Name: "a", IsLeaf: true, Physical: meta.Int32}}, page: meta.Page{Type: meta.DataPage, Values: 3, Encoding: meta.Plain}, pages: 1, groups: 1, rows: 3,
	}
	for _, n := range []uint32{1, 2, 3} {
		f.body = binary.LittleEndian.AppendUint32(f.body, n)
	}
	f.page.Uncompressed, f.page.Compressed, f.page.CRC = 12, 12, crc32.ChecksumIEEE(f.body)
	if !ofFooter {
		change(f)
	}
	pages := append(f.dict, slices.Repeat(append(meta.AppendPage(nil, f.page), f.body...), f.pages)...)
	f.group = meta.WrittenGroup{Rows: 3, Chunks: []meta.Chunk{{Physical: f.elems[0].Physical, Values: 3, Compressed: int64(len(pages)), Uncompressed: int64(len(pages)), DataPage: 4, Path: []string{"a"}}}}
	if ofFooter {
		change(f)
	}
	data := append([]byte(magic), pages...)
	schema := append([]meta.Element{{Name: "schema", Children: int32(len(f.elems))}}, f.elems...)
	footer := meta.AppendFile(nil, schema, len(f.elems), f.rows, slices.Repeat([]meta.WrittenGroup{f.group}, f.groups), "test")
	data = append(data, footer...)
	return append(binary.LittleEndian.AppendUint32(data, uint32(len(footer))), magic...)
}

// withTexts makes the column one of texts, x and yy, which the page has as codes.
func withTexts(dictionary string, declared int32, enc meta.Encoding, codes ...byte) func(f *smallFile) {
	return func(f *smallFile) {
		f.elems[0].Physical, f.body = meta.ByteArray, codes
		f.page.Encoding, f.page.Uncompressed, f.page.Compressed, f.page.CRC = meta.RLEDictionary, int32(len(codes)), int32(len(codes)), crc32.ChecksumIEEE(codes)
		size := int32(len(dictionary))
		f.dict = append(meta.AppendPage(nil, meta.Page{Type: meta.DictionaryPage, Values: declared, Encoding: enc, Uncompressed: size, Compressed: size, CRC: crc32.ChecksumIEEE([]byte(dictionary))}), dictionary...)
	}
}

// TestWrongNumbers changes one number of a footer or of the header of a page. What does not go together is told, and read as no other rows.
func TestWrongNumbers(t *testing.T) {
	const whole = "[[1] [2] [3]]"
	for i, c := range []struct {
		ofFooter bool
		change   func(f *smallFile)
		want     string
	}{
		{true, func(*smallFile) {}, whole},
		{true, func(f *smallFile) { f.rows = 4 }, "its row groups have 3 rows where its footer says 4"},
		{true, func(f *smallFile) { f.chunk().Physical = meta.Int64 }, `column "a" is not of the type that the schema says`},
		{true, func(f *smallFile) { f.chunk().Values = 2 }, `column "a" declares 2 values for 3 rows`},
		{true, func(f *smallFile) { f.chunk().Values = 4 }, `column "a" declares 4 values for 3 rows`},
		{true, func(f *smallFile) { f.chunk().Values = -3 }, `column "a" declares -3 values for 3 rows`},
		{true, func(f *smallFile) { f.chunk().Compressed = 1000 }, `column "a" lies outside of the file`},
		{true, func(f *smallFile) { f.chunk().Compressed = -1 }, `column "a" lies outside of the file`},
		{true, func(f *smallFile) { f.chunk().DataPage = 1 << 40 }, `column "a" lies outside of the file`},
		{true, func(f *smallFile) { f.chunk().DataPage = -1 }, `column "a" lies outside of the file`},
		{true, func(f *smallFile) { f.elems = append(f.elems, f.elems[0]) }, "there are 1 columns where the schema has 2"},
		{true, func(f *smallFile) { f.group.Chunks = append(f.group.Chunks, *f.chunk()) }, "there are more than the 1 columns of the schema"},
		{true, func(f *smallFile) { f.groups, f.rows = 2, 6 }, "its row groups lie on top of each other"},
		{true, func(f *smallFile) { f.groups, f.rows, f.chunk().Compressed = 2, 6, 0 }, "its row groups lie on top of each other"},
		{true, func(f *smallFile) { f.chunk().Codec = meta.LZO }, "is compressed with lzo, which cannot be read"},
		{true, func(f *smallFile) { f.chunk().Codec = 99 }, "is compressed with an unknown codec (99)"},
		{true, func(f *smallFile) { f.chunk().Compressed-- }, "a page reaches beyond the end of its column"},
		{true, func(f *smallFile) { f.chunk().DataPage++ }, "a page header"},

		{false, func(f *smallFile) { f.page.Values = 4 }, "a page declares 4 values where 3 are left"},
		{false, func(f *smallFile) { f.page.Values = 2 }, "the page ends before its last value"},
		{false, func(f *smallFile) { f.page.Values, f.pages = 2, 2 }, "a page declares 2 values where 1 are left"},
		{false, func(f *smallFile) { f.page.Values = -1 }, "a page header lacks its number of values"},
		{false, func(f *smallFile) { f.page.Compressed = 13 }, "a page reaches beyond the end of its column"},
		{false, func(f *smallFile) { f.page.Uncompressed = 11 }, "a page cannot be unpacked: does not unpack to the size it declares"},
		{false, func(f *smallFile) { f.page.Uncompressed = 13 }, "a page declares that its 12 bytes unpack to 13, which they cannot"},
		{false, func(f *smallFile) { f.page.Uncompressed = 1 << 30 }, "a page declares 1073741824 bytes unpacked; up to 268435456 are read"},
		{false, func(f *smallFile) { f.page.Uncompressed = 1 << 28 }, "a page declares that its 12 bytes unpack to 268435456, which they cannot"},
		{false, func(f *smallFile) { f.page.CRC++ }, "a page is damaged: its checksum does not match"},
		{false, func(f *smallFile) { f.page.Encoding = 42 }, "the page has encoding 42, which is not known for this type"},
		{false, func(f *smallFile) { f.page.Encoding = meta.RLEDictionary }, "the page refers to a dictionary that is not there"},
		{false, func(f *smallFile) { f.page.Type, f.pages = meta.DictionaryPage, 2 }, "a dictionary comes after the values"},
		{false, func(f *smallFile) { f.elems[0].Repetition = meta.Optional }, "the page ends before its last value"}, // its first number is taken for the length of levels

		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.Plain, 1, 3, 0b010), "[[x] [yy] [x]]"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.PlainDictionary, 1, 3, 0b111), "[[yy] [yy] [yy]]"},
		{false, withTexts("\x01\x00\x00\x00x\x03\x00\x00\x00yy", 2, meta.Plain, 1, 3, 0b010), "the page ends before its last value"},
		{false, withTexts("\x01\x00\x00\x00x\xFF\xFF\xFF\xFFyy", 2, meta.Plain, 1, 3, 0b010), "the page ends before its last value"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 3, meta.Plain, 1, 3, 0b010), "the page ends before its last value"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 1, meta.Plain, 1, 3, 0b010), "a code is beyond the end of the dictionary"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.DeltaByteArray, 1, 3, 0b010), "the page has encoding 7, which is not known for this type"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.Plain, 33, 3, 0b010), "values of more than 32 bits"},
		{false, withTexts("\x01\x00\x00\x00x\x02\x00\x00\x00yy", 2, meta.Plain), "the page ends before its last value"},
	} {
		rows, err := damage.Read(t, Open, smallFileWith(c.ofFooter, c.change))
		if got := fmt.Sprint(rows); err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d: %s, %v, want %s", i, got, err, c.want)
		}
	}
}
