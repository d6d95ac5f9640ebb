package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/parquet/internal/codec"
	"github.com/rainsql/rainsql/connect/parquet/internal/encoding"
	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
	"github.com/rainsql/rainsql/connect/parquet/internal/thrift"
	"github.com/rainsql/rainsql/connect/scan"
)

const maxPageHeader = 1 << 20 // a header may include statistics for long strings

// chunk reads the pages of one column chunk.
type chunk struct {
	leaf *leaf
	col  columnReader
	mem  memory.Allocator
	win  chunkWindow
	pos  int64 // file offset of the next page
	left int64 // number of values, including NULLs, in the remaining pages
	kind meta.Codec

	page     meta.Page
	pageLeft int  // unread values in the current page
	loaded   bool // the current page has been decompressed
	first    bool // no data page has been seen yet
	defs     encoding.Hybrid
	reps     encoding.Hybrid
	scratch  []byte // buffer for pages that arrays do not retain
	mask     []uint8
	nested   levels

	// Skipping is deferred until the next read, so that a page, or even the whole chunk, is not
	// decompressed unless one of its rows is needed.
	deferred   int // rows to skip
	picks      encoding.Picks
	pickedMask []uint8

	expansion *scan.Expansion
	pageBytes int64 // bytes that the current data page has counted against the expansion limit
}

func newChunk(l *leaf, mem memory.Allocator, c *meta.Chunk, win chunkWindow, expansion *scan.Expansion) *chunk {
	start, end := c.Extent()
	win.end = end
	col := l.column(mem)
	if t, ok := col.(*textColumn); ok {
		t.views, t.chunkValues = l.nested && l.finish == nil, c.Values
	}
	return &chunk{
		leaf: l, col: col, mem: mem, win: win, pos: start, left: c.Values, kind: c.Codec, first: true,
		expansion: expansion,
	}
}

func (c *chunk) release() {
	c.col.release()
	c.win.release()
	if c.scratch != nil {
		c.mem.Free(c.scratch)
		c.scratch = nil
	}
}

// begin advances to a page that has unread values. It does not decompress the page.
func (c *chunk) begin() error {
	for c.pageLeft == 0 {
		if c.left == 0 {
			return encoding.ErrEnd
		}
		n, err := c.header()
		if err != nil {
			return err
		}
		c.pos += int64(n)
		switch c.page.Type {
		case meta.DictionaryPage:
			if !c.first {
				return errors.New("a dictionary page follows a data page")
			}
			c.first = false
			if err := c.loadDictionary(); err != nil {
				return err
			}
		case meta.DataPage, meta.DataPageV2:
			if int64(c.page.Values) > c.left {
				return fmt.Errorf("a page declares %d values, but only %d remain", c.page.Values, c.left)
			}
			c.first = false
			c.left -= int64(c.page.Values)
			c.pageLeft, c.loaded = int(c.page.Values), false
		}
		if c.page.Type == meta.IndexPage || c.page.Type > meta.DataPageV2 || c.page.Values == 0 {
			c.pos += int64(c.page.Compressed)
		}
	}
	return nil
}

// header reads and validates the page header at c.pos and returns its length.
func (c *chunk) header() (int, error) {
	for want := 64; ; want *= 4 {
		have := c.win.availableBytes(c.pos, want)
		if have == 0 {
			return 0, encoding.ErrEnd
		}
		b, err := c.win.at(c.pos, have)
		if err != nil {
			return 0, err
		}
		p, n, err := meta.ReadPage(b)
		if err == nil {
			c.page = p
			return n, c.checkHeader(n)
		}
		if !errors.Is(err, thrift.ErrShort) || have < want || want >= maxPageHeader {
			return 0, fmt.Errorf("a page header is damaged: %w", err)
		}
	}
}

func (c *chunk) checkHeader(n int) error {
	p := &c.page
	known := p.Type == meta.DataPage || p.Type == meta.DictionaryPage || p.Type == meta.DataPageV2
	switch {
	case c.pos+int64(n)+int64(p.Compressed) > c.win.end:
		return errors.New("a page extends past the end of its column chunk")
	case !known:
		return nil
	case !p.HasHeader || p.Values < 0:
		return errors.New("a page header has no value count")
	case p.Uncompressed > codec.MaxPage:
		return connect.Unsupported("a page declares %d uncompressed bytes, but the limit is %d",
			p.Uncompressed, codec.MaxPage)
	case int64(p.Uncompressed) > codec.MaxUnpacked(c.kind, int(p.Compressed)):
		return fmt.Errorf("a compressed page of %d bytes declares an impossible size of %d bytes",
			p.Compressed, p.Uncompressed)
	case p.Type == meta.DataPageV2 && (p.DefBytes < 0 || p.RepBytes < 0 ||
		int64(p.DefBytes)+int64(p.RepBytes) > int64(min(p.Compressed, p.Uncompressed))):
		return errors.New("a page's repetition or definition levels extend past the end of the page")
	}
	return nil
}

// load decompresses the current page.
func (c *chunk) load() error {
	if c.loaded {
		return nil
	}
	if c.page.Type == meta.DataPageV2 {
		if err := c.loadV2(); err != nil {
			return err
		}
	} else if err := c.loadV1(); err != nil {
		return err
	}
	c.pos += int64(c.page.Compressed)
	c.loaded = true
	return nil
}

// payload returns the raw bytes of the page after verifying its checksum.
func (c *chunk) payload() ([]byte, error) {
	b, err := c.win.at(c.pos, int(c.page.Compressed))
	if err == nil && c.page.HasCRC && crc32.ChecksumIEEE(b) != c.page.CRC {
		err = errors.New("a page is damaged: its checksum does not match")
	}
	return b, err
}

// space returns a buffer of n bytes for decompressed data.
func (c *chunk) space(n int, inColumnBuffer bool) ([]byte, *memory.Buffer) {
	if inColumnBuffer {
		buf := memory.NewResizableBuffer(c.mem)
		buf.Resize(n + encoding.Padding)
		return buf.Bytes()[:n], buf
	}
	if len(c.scratch) < n+encoding.Padding {
		if c.scratch != nil {
			c.mem.Free(c.scratch)
		}
		c.scratch = c.mem.Allocate(n + encoding.Padding)
	}
	return c.scratch[:n], nil
}

// decompress decompresses src, which must yield n bytes.
func (c *chunk) decompress(src []byte, n int, kind meta.Codec, inColumnBuffer bool) ([]byte, *memory.Buffer, error) {
	if kind == meta.Uncompressed && !inColumnBuffer && len(src) == n {
		return src, nil, nil
	}
	counted, err := c.expansion.Add(int64(len(src)), int64(n))
	if err != nil {
		return nil, nil, err
	}
	if c.page.Type != meta.DictionaryPage { // a dictionary is kept until the end of the row group
		c.expansion.Retire(c.pageBytes)
		c.pageBytes = counted
	}
	dst, buf := c.space(n, inColumnBuffer)
	if err := codec.Unpack(kind, dst, src); err != nil {
		if buf != nil {
			buf.Release()
		}
		return nil, nil, fmt.Errorf("cannot decompress a page: %w", err)
	}
	return dst, buf, nil
}

func (c *chunk) loadDictionary() error {
	b, err := c.payload()
	if err != nil {
		return err
	}
	if c.page.Encoding != meta.Plain && c.page.Encoding != meta.PlainDictionary {
		return encoding.Unknown(c.page.Encoding)
	}
	data, buf, err := c.decompress(b, int(c.page.Uncompressed), c.kind, true)
	if err != nil {
		return err
	}
	defer buf.Release()
	c.pos += int64(c.page.Compressed)
	c.page.Compressed = 0 // the page's bytes have already been skipped
	return c.col.dictionary(&page{enc: meta.Plain, data: data, buf: buf, values: int(c.page.Values)})
}

func (c *chunk) loadV1() error {
	b, err := c.payload()
	if err != nil {
		return err
	}
	data, buf, err := c.decompress(b, int(c.page.Uncompressed), c.kind, c.col.retainsPageData(c.page.Encoding))
	if err != nil {
		return err
	}
	if buf != nil {
		defer buf.Release()
	}
	if data, err = c.levelsV1(data, &c.reps, c.leaf.maxRep, c.page.RepEncoding); err != nil {
		return err
	}
	if data, err = c.levelsV1(data, &c.defs, c.leaf.maxDef, c.page.DefEncoding); err != nil {
		return err
	}
	return c.col.page(&page{enc: c.page.Encoding, data: data, buf: buf, values: int(c.page.Values)})
}

// levelsV1 starts decoding length-prefixed levels and returns the data that follows them.
func (c *chunk) levelsV1(data []byte, h *encoding.Hybrid, maxLevel uint8, enc meta.Encoding) ([]byte, error) {
	if maxLevel == 0 {
		return data, nil
	}
	if enc != meta.RLE {
		return nil, connect.Unsupported("level encoding %d is not supported", enc)
	}
	if len(data) < 4 || int64(binary.LittleEndian.Uint32(data)) > int64(len(data)-4) {
		return nil, errors.New("a page's repetition or definition levels extend past the end of the page")
	}
	n := 4 + int(binary.LittleEndian.Uint32(data))
	return data[n:], h.Reset(data[4:n], width(maxLevel))
}

func (c *chunk) loadV2() error {
	b, err := c.payload()
	if err != nil {
		return err
	}
	p := &c.page
	n := int(p.RepBytes) + int(p.DefBytes)
	kind := c.kind
	if !p.Packed {
		kind = meta.Uncompressed
	}
	values := int(p.Uncompressed) - n
	var data []byte
	var buf *memory.Buffer
	// Copy the levels, because they are needed until all values are read, and the read buffer may
	// be reused before then.
	lv := make([]byte, n, n+encoding.Padding)
	copy(lv, b)
	if values > 0 || len(b) > n {
		if data, buf, err = c.decompress(b[n:], values, kind, c.col.retainsPageData(p.Encoding)); err != nil {
			return err
		}
	} else {
		data, buf = c.space(0, c.col.retainsPageData(p.Encoding))
	}
	if buf != nil {
		defer buf.Release()
	}
	if err := c.reps.Reset(lv[:p.RepBytes], width(c.leaf.maxRep)); err != nil {
		return err
	}
	if err := c.defs.Reset(lv[p.RepBytes:], width(c.leaf.maxDef)); err != nil {
		return err
	}
	return c.col.page(&page{enc: p.Encoding, data: data, buf: buf, values: int(p.Values)})
}
