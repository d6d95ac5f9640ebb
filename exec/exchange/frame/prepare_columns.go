package frame

import (
	"unsafe"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/expr/vec"
)

// A preparedColumn is a column in the form in which it will be sent.
type preparedColumn struct {
	n, nulls int
	valid    []byte // validity bitmap; nil if there are no NULLs
	values   []byte // numbers, bits, offsets, views or codes
	children []*preparedColumn

	// The remaining fields apply to string columns.
	as        uint8
	refs      []int           // for string views: each buffer's 1-based position in the frame; 0 if it is not sent
	slot      int             // for codes: the dictionary's slot
	dict      *preparedColumn // the dictionary's values, if this frame includes them
	dictTexts *textGatherer
}

// A framePreparation collects the contents of a frame before anything is written.
type framePreparation struct {
	e      *Encoder
	f      *Frame
	texts  *textGatherer
	forget []int // dictionary slots to evict before this frame is decoded
}

// column prepares an array, which the frame keeps alive.
func (p *framePreparation) column(c *columnLayout, a arrow.Array) (*preparedColumn, error) {
	if a.DataType().ID() == arrow.NULL && c.layout != nullLayout { // an all-NULL array may represent any type
		full, err := vec.FromLiteral(p.e.mem, nil, c.typ, a.Len())
		if err != nil {
			return nil, err
		}
		a = p.f.keepArray(full)
	}
	if !c.matchesType(a.DataType()) {
		return nil, c.errorf("unexpected Arrow type %s", a.DataType())
	}
	if c.layout == text {
		return p.text(c, a)
	}
	s := &preparedColumn{n: a.Len()}
	if s.n > MaxRows && (c.layout == nullLayout || c.layout == structure && len(c.children) == 0) {
		return nil, c.errorf("too many rows to send: %d", s.n)
	}
	if c.layout == nullLayout {
		return s, nil
	}
	p.validity(s, a)
	d := a.Data()
	switch c.layout {
	case bitmap:
		s.values = p.bitmap(d, 1)
	case fixed:
		s.values = values(d, c.width)
	case list:
		return p.list(c, s, a.(*array.List))
	case structure:
		for i, child := range c.children {
			k, err := p.column(child, a.(*array.Struct).Field(i))
			if err != nil {
				return nil, err
			}
			s.children = append(s.children, k)
		}
	}
	return s, nil
}

// values returns the value bytes of array d, given the width of each value in bytes.
func values(d arrow.ArrayData, width int) []byte {
	if d.Len() == 0 {
		return nil
	}
	return d.Buffers()[1].Bytes()[d.Offset()*width : (d.Offset()+d.Len())*width]
}

// bitmap returns one of the bitmaps of array d, shifted so that it starts at the array's first row.
func (p *framePreparation) bitmap(d arrow.ArrayData, buffer int) []byte {
	if d.Len() == 0 {
		return nil
	}
	b, n := d.Buffers()[buffer].Bytes(), int(bitutil.BytesForBits(int64(d.Len())))
	if d.Offset()%8 == 0 {
		return b[d.Offset()/8:][:n]
	}
	out := p.f.scratch(n)
	out[n-1] = 0
	bitutil.CopyBitmap(b, d.Offset(), d.Len(), out, 0)
	return out
}

// validity sets the null count and bitmap of a prepared column. It counts the NULLs itself, because
// Arrow computes a slice's null count lazily, which would write to the array.
func (p *framePreparation) validity(s *preparedColumn, a arrow.Array) {
	if s.nulls = countNulls(a); s.nulls > 0 {
		s.valid = p.bitmap(a.Data(), 0)
	}
}

func countNulls(a arrow.Array) int {
	if vec.ValidityOf(a).None() {
		return 0
	}
	d := a.Data()
	return d.Len() - bitutil.CountSetBits(d.Buffers()[0].Bytes(), d.Offset(), d.Len())
}

func (p *framePreparation) list(c *columnLayout, s *preparedColumn, l *array.List) (*preparedColumn, error) {
	first, last := int32(0), int32(0)
	if s.n > 0 {
		d := l.Data()
		offs := recast.Slice[int32](d.Buffers()[1].Bytes())[d.Offset() : d.Offset()+s.n+1]
		first, last = offs[0], offs[s.n]
		if first == 0 {
			s.values = d.Buffers()[1].Bytes()[d.Offset()*4 : (d.Offset()+s.n+1)*4]
		} else {
			s.values = p.f.scratch(len(offs) * 4)
			for i, o := range offs {
				recast.Slice[int32](s.values)[i] = o - first
			}
		}
	}
	k, err := p.column(c.children[0], p.f.keepArray(array.NewSlice(l.ListValues(), int64(first), int64(last))))
	s.children = []*preparedColumn{k}
	return s, err
}

// text prepares a string column as views or codes. Plain strings become views of the same bytes.
func (p *framePreparation) text(c *columnLayout, a arrow.Array) (*preparedColumn, error) {
	if d, ok := a.(*array.Dictionary); ok {
		return p.dictionary(c, d)
	}
	v, err := vec.Views(p.e.mem, a)
	if err != nil {
		return nil, c.errorf("%w", err)
	}
	s := &preparedColumn{n: v.Len()}
	p.validity(s, p.f.keepArray(v))
	p.texts.add(s, v)
	return s, nil
}

func (p *framePreparation) dictionary(c *columnLayout, d *array.Dictionary) (*preparedColumn, error) {
	known := p.e.dicts.find(p, d)
	if known == nil { // the dictionary is not worth sending or cannot be cached
		v, err := vec.Take(p.e.mem, d.Dictionary(), codesOfRows(d))
		if err != nil {
			return nil, c.errorf("%w", err)
		}
		return p.text(c, p.f.keepArray(v))
	}
	s := &preparedColumn{n: d.Len(), as: asCodes, slot: known.slot}
	p.validity(s, d)
	if d.Indices().DataType().ID() == arrow.INT32 {
		s.values = values(d.Data(), 4)
	} else {
		s.values = codeBytes(vec.Codes(d))
	}
	if known.sent {
		return s, nil
	}
	known.sent = true
	s.as = asCodesWithDict
	q := framePreparation{e: p.e, f: p.f, texts: newTexts(p.f)}
	var err error
	if s.dict, err = q.text(c, known.values); err != nil {
		return nil, err
	}
	s.dictTexts = q.texts
	return s, q.texts.chooseSentBytes()
}

func codeBytes(codes []int32) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(codes))), len(codes)*4)
}

// codesOfRows returns each row's dictionary index, or -1 for NULL.
func codesOfRows(d *array.Dictionary) []int32 {
	codes, null := vec.Codes(d), vec.ValidityOf(d)
	if null.None() {
		return codes
	}
	rows := make([]int32, len(codes))
	for i, c := range codes {
		rows[i] = c
		if null.Null(i) {
			rows[i] = -1
		}
	}
	return rows
}
