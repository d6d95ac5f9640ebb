package parquet

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/rainsql/rainsql/connect/parquet/internal/codec"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/expr/types"
)

// Limits for the pages of one column. Smaller pages let readers skip more data.
const (
	maxPageBytes  = 1 << 20 // before compression
	minPageBytes  = 64 << 10
	maxPageValues = 64 << 10
	maxValueBytes = 128 << 20 // keeps pages within the size that readers accept
)

// leafWriter builds the column chunks of one leaf, one row group at a time.
type leafWriter struct {
	domain         types.Domain // of the input, if it is a TIME or UUID; see storedType
	typ            types.Type
	elem           meta.Element
	path           []string
	maxDef, maxRep uint8
	pageBytes      int

	// The following fields hold the state of the current page.
	defs, reps []uint8
	plain      []byte // plain-encoded values, if there is no dictionary
	bits       int    // number of bits used in the plain buffer, for BOOL columns
	codes      []int32

	// The following fields hold the state of the current chunk.
	dict         *dictionary // nil once dictionary encoding is abandoned
	pages        [][]byte    // compressed pages, including their headers
	compressed   int         // total size of the compressed pages
	uncompressed int64
	values       int64
	nulls        int64
	hasCodes     bool
	hasPlain     bool
	bounds       valueBounds
	poor         bool // set if dictionary encoding was not worthwhile in an earlier row group
}

func newLeafWriter(t types.Type, e meta.Element, path []string, def, rep uint8) *leafWriter {
	w := &leafWriter{typ: t, elem: e, path: path, maxDef: def, maxRep: rep}
	w.reset()
	return w
}

// reset prepares the writer for the next row group.
func (w *leafWriter) reset() {
	w.pages, w.compressed, w.uncompressed, w.values, w.nulls = nil, 0, 0, 0, 0
	w.hasCodes, w.hasPlain = false, false
	w.bounds = valueBounds{}
	w.dict = nil
	if w.elem.Physical != meta.Boolean && !w.poor {
		w.dict = newDictionary()
	}
}

// heldBytes returns the number of bytes that are buffered until the row group ends.
func (w *leafWriter) heldBytes() int {
	n := w.compressed + len(w.plain) + 4*len(w.codes) + len(w.defs) + len(w.reps)
	if w.dict != nil {
		n += len(w.dict.data)
	}
	return n
}

// isPageFull reports whether the page should end before the next row.
func (w *leafWriter) isPageFull() bool {
	return len(w.defs) >= maxPageValues || len(w.plain) >= w.pageBytes || w.dict != nil && len(w.dict.data) >= dictBytes
}

// level appends the repetition and definition levels of a slot. The argument named value is false
// if the slot has no value.
func (w *leafWriter) level(rep, def uint8, value bool) {
	w.defs = append(w.defs, def)
	if w.maxRep > 0 {
		w.reps = append(w.reps, rep)
	}
	if !value {
		w.nulls++
	}
}

// number appends a 4- or 8-byte value, given as raw bits.
func (w *leafWriter) number(v uint64, size int) {
	if w.dict != nil {
		code, fresh := w.dict.number(v, size)
		w.codes = append(w.codes, code)
		if fresh {
			w.bounds.number(w, v)
		}
		return
	}
	w.bounds.number(w, v)
	if size == 4 {
		w.plain = binary.LittleEndian.AppendUint32(w.plain, uint32(v))
		return
	}
	w.plain = binary.LittleEndian.AppendUint64(w.plain, v)
}

// text appends a byte array value. If the chunk has a dictionary, it returns the value's code.
func (w *leafWriter) text(v []byte) (code int32, ok bool) {
	fixed := w.elem.Physical == meta.FixedByteArray
	if w.dict != nil {
		code, fresh := w.dict.text(v, fixed)
		w.codes = append(w.codes, code)
		if fresh {
			w.bounds.text(w, v)
		}
		return code, true
	}
	w.bounds.text(w, v)
	if !fixed {
		w.plain = binary.LittleEndian.AppendUint32(w.plain, uint32(len(v)))
	}
	w.plain = append(w.plain, v...)
	return 0, false
}

// bit appends a BOOL value.
func (w *leafWriter) bit(v bool) {
	if w.bits&7 == 0 {
		w.plain = append(w.plain, 0)
	}
	if v {
		w.plain[len(w.plain)-1] |= 1 << (w.bits & 7)
	}
	w.bits++
}

// dropPoorDictionary switches to plain encoding if the dictionary has grown too large or most
// values are unique.
func (w *leafWriter) dropPoorDictionary() error {
	if w.dict == nil {
		return nil
	}
	seen := int(w.values) + len(w.codes)
	if len(w.dict.data) < dictBytes && (seen < dictTrialValues || w.dict.count*2 < seen) {
		return nil
	}
	if w.hasCodes { // keep the dictionary for the pages already written
		if err := w.endPage(); err != nil {
			return err
		}
		w.dict.closed = true
	} else {
		w.plain = w.dict.expand(w.plain[:0], w.codes, w.elem)
		w.codes, w.poor = w.codes[:0], true
	}
	w.endDictionary()
	return nil
}

// endDictionary prepends the dictionary page if any page refers to it, and releases the dictionary.
func (w *leafWriter) endDictionary() {
	if w.dict.closed {
		w.pages = append([][]byte{w.dictPage()}, w.pages...)
		w.compressed += len(w.pages[0])
	}
	w.dict = nil
}

func (w *leafWriter) dictPage() []byte {
	return w.encodePage(meta.Page{
		Type: meta.DictionaryPage, Values: int32(w.dict.count), Encoding: meta.Plain,
	}, w.dict.data)
}

// encodePage returns the page header followed by the compressed body.
func (w *leafWriter) encodePage(p meta.Page, body []byte) []byte {
	packed := codec.Pack(nil, body)
	p.Uncompressed, p.Compressed, p.CRC = int32(len(body)), int32(len(packed)), crc32.ChecksumIEEE(packed)
	page := append(meta.AppendPage(nil, p), packed...)
	w.uncompressed += int64(len(page) - len(packed) + len(body))
	return page
}

var errLongRow = fmt.Errorf("a row is larger than %d MB, the most that Parquet readers accept", codec.MaxPage>>20)

// endPage finishes and compresses the current page, if there is one.
func (w *leafWriter) endPage() error {
	if len(w.defs) == 0 {
		return nil
	}
	var body []byte
	for _, l := range []struct {
		vals []uint8
		most uint8
	}{{w.reps, w.maxRep}, {w.defs, w.maxDef}} {
		if l.most == 0 {
			continue
		}
		at := len(body)
		body = encoding.AppendHybrid(append(body, 0, 0, 0, 0), l.vals, width(l.most))
		binary.LittleEndian.PutUint32(body[at:], uint32(len(body)-at-4))
	}
	p := meta.Page{Type: meta.DataPage, Values: int32(len(w.defs)), Encoding: meta.Plain}
	if w.dict != nil {
		p.Encoding = meta.RLEDictionary
		bits := encoding.Width(max(0, w.dict.count-1))
		body = encoding.AppendHybrid(append(body, byte(bits)), w.codes, bits)
		w.hasCodes = true
	} else {
		body = append(body, w.plain...)
		w.hasPlain = true
	}
	if len(body) > codec.MaxPage {
		return errLongRow
	}
	page := w.encodePage(p, body)
	w.pages = append(w.pages, page)
	w.compressed += len(page)
	w.values += int64(len(w.defs))
	w.defs, w.reps, w.plain, w.codes, w.bits = w.defs[:0], w.reps[:0], w.plain[:0], w.codes[:0], 0
	return nil
}

// finish ends the chunk and returns its metadata and its pages. The argument named at is the file
// offset of the chunk.
func (w *leafWriter) finish(at int64) (meta.Chunk, [][]byte, error) {
	if err := w.endPage(); err != nil {
		return meta.Chunk{}, nil, err
	}
	c := meta.Chunk{
		Physical: w.elem.Physical, Codec: meta.Snappy, Values: w.values, DataPage: at,
		Path: w.path, Encodings: []meta.Encoding{meta.RLE},
	}
	if w.dict != nil && w.hasCodes {
		w.dict.closed = true
		w.endDictionary()
	}
	if w.hasCodes {
		c.Dictionary, c.DataPage = at, at+int64(len(w.pages[0]))
		c.Encodings = append(c.Encodings, meta.RLEDictionary)
	}
	if w.hasPlain || w.hasCodes {
		c.Encodings = append(c.Encodings, meta.Plain)
	}
	c.Compressed, c.Uncompressed = int64(w.compressed), w.uncompressed
	c.Stats = w.bounds.statistics(w)
	c.Stats.Nulls = w.nulls
	return c, w.pages, nil
}
