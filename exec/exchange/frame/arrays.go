package frame

import (
	"errors"
	"math"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/bitutil"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
)

// readColumn reads an array of n rows. The caller must release it.
func (s *bufferSection) readColumn(c *columnLayout, n int) (*array.Data, error) {
	if n > MaxRows && (c.layout == nullLayout || c.layout == structure && len(c.children) == 0) {
		return nil, c.errorf("too many zero-width rows: %d", n)
	}
	if c.layout == nullLayout {
		return array.NewData(c.dt, n, []*memory.Buffer{nil}, nil, n, 0), nil
	}
	as := asViews
	if c.layout == text {
		var err error
		if as, err = s.number(asCodesWithDict); err != nil {
			return nil, c.wrapError(err)
		}
		if s.isDict && as != asViews {
			return nil, c.errorf("nested dictionary")
		}
	}
	nulls, err := s.number(n)
	if err != nil {
		return nil, c.wrapError(err)
	}
	b := arrayBuilder{c: c, n: n, nulls: nulls}
	defer b.release()
	b.bufs = append(b.bufs, nil)
	if nulls > 0 {
		valid, err := s.nextBuffer(int(bitutil.BytesForBits(int64(n))))
		if err != nil {
			return nil, c.errorf("validity bitmap: %w", err)
		}
		b.bufs[0] = valid
		if found := n - bitutil.CountSetBits(valid.Bytes(), 0, n); found != nulls {
			return nil, c.errorf("found %d NULLs, but %d are declared", found, nulls)
		}
	}
	switch {
	case as != asViews:
		err = s.readCodes(&b, as)
	case c.layout == text:
		err = s.readViews(&b)
	case c.layout == bitmap:
		err = s.readValues(&b, int(bitutil.BytesForBits(int64(n))))
	case c.layout == fixed:
		err = s.readValues(&b, n*c.width)
	case c.layout == list:
		err = s.readList(&b)
	default:
		err = s.readFields(&b)
	}
	if err != nil {
		return nil, c.wrapError(err)
	}
	return b.build(), nil
}

// An arrayBuilder holds the parts of an array while it is being decoded.
type arrayBuilder struct {
	c        *columnLayout
	n, nulls int
	bufs     []*memory.Buffer
	children []arrow.ArrayData
	dict     *array.Data
}

// build creates the array, which holds its own references to the buffers.
func (b *arrayBuilder) build() *array.Data {
	dt := b.c.dt
	switch {
	case b.dict != nil:
		return array.NewDataWithDictionary(b.c.dict, b.n, b.bufs, b.nulls, 0, b.dict)
	case b.c.layout == list:
		if child := b.children[0].DataType(); child != b.c.children[0].dt {
			dt = arrow.ListOf(child)
		}
	case b.c.layout == structure:
		for i, k := range b.children {
			if k.DataType() != b.c.children[i].dt {
				// Use the fields' actual layouts, which may differ from the declared ones.
				dt = structType(b.c.typ.Fields, func(i int) arrow.DataType { return b.children[i].DataType() })
				break
			}
		}
	}
	return array.NewData(dt, b.n, b.bufs, b.children, b.nulls, 0)
}

func (b *arrayBuilder) release() {
	for _, x := range b.bufs {
		if x != nil {
			x.Release()
		}
	}
	for _, k := range b.children {
		k.Release()
	}
}

func (s *bufferSection) readValues(b *arrayBuilder, size int) error {
	buf, err := s.nextBuffer(size)
	if err == nil {
		b.bufs = append(b.bufs, buf)
	}
	return err
}

func (s *bufferSection) readList(b *arrayBuilder) error {
	elems, err := s.number(math.MaxInt32)
	if err != nil {
		return err
	}
	size := 0
	if b.n > 0 {
		size = (b.n + 1) * 4
	}
	if err := s.readValues(b, size); err != nil {
		return err
	}
	last := int32(0)
	for i, o := range recast.Slice[int32](b.bufs[1].Bytes()) {
		if o < last || i == 0 && o != 0 {
			return errors.New("list offsets do not ascend from 0")
		}
		last = o
	}
	if int(last) != elems {
		return errors.New("last list offset does not match the element count")
	}
	return s.readChild(b, b.c.children[0], elems)
}

func (s *bufferSection) readFields(b *arrayBuilder) error {
	for _, c := range b.c.children {
		if err := s.readChild(b, c, b.n); err != nil {
			return err
		}
	}
	return nil
}

func (s *bufferSection) readChild(b *arrayBuilder, c *columnLayout, n int) error {
	k, err := s.readColumn(c, n)
	if err == nil {
		b.children = append(b.children, k)
	}
	return err
}

// readCodes reads a dictionary-encoded column. If the frame includes the dictionary, the dictionary
// precedes the codes.
func (s *bufferSection) readCodes(b *arrayBuilder, codeBytes int) error {
	slot, err := s.number(maxDictionaries - 1)
	if err != nil {
		return err
	}
	k := &s.d.dicts.slots[slot]
	if codeBytes == asCodesWithDict {
		if k.values != nil {
			return dictionaryError(slot, "already defined")
		}
		if err := s.readDictionary(b.c, slot); err != nil {
			return err
		}
	}
	if k.values == nil {
		return dictionaryError(slot, "not defined")
	}
	if k.of.utf8 != b.c.utf8 {
		return dictionaryError(slot, "wrong value type")
	}
	if err := s.readValues(b, b.n*4); err != nil {
		return err
	}
	b.dict = k.values
	return checkCodes(b, uint32(k.values.Len()))
}

// readDictionary reads a dictionary into a cache slot. It copies the values, so that the cached
// dictionary does not keep the frame alive.
func (s *bufferSection) readDictionary(c *columnLayout, slot int) error {
	n, err := s.number(MaxRows)
	if err != nil {
		return err
	}
	size, err := s.number(MaxBytes)
	if err != nil {
		return err
	}
	h := &s.d.dicts
	switch {
	case n == 0 || size%8 != 0:
		return errDescription
	case size > s.end-s.at:
		return dictionaryError(slot, "extends past the end of the frame")
	case int64(size) > maxDictionaryBytes-h.bytes:
		return dictionaryError(slot, "exceeds the dictionary memory limit")
	}
	own := memory.NewResizableBuffer(s.d.mem)
	defer own.Release()
	own.Resize(size)
	copy(own.Bytes(), s.from.Bytes()[s.at:])
	s.at += size
	inner := &bufferSection{descriptionReader: s.descriptionReader, from: own, end: size, isDict: true}
	if err := inner.readTexts(); err != nil {
		return err
	}
	defer inner.release()
	values, err := inner.readColumn(c, n)
	if err != nil {
		return err
	}
	if values.NullN() > 0 || inner.at != inner.end {
		values.Release()
		return dictionaryError(slot, "damaged")
	}
	k := &h.slots[slot]
	k.values, k.of, k.bytes = values, c, int64(size)
	h.bytes += k.bytes
	return nil
}
