package frame

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect/arrowipc/recast"
	"github.com/rainsql/rainsql/expr/vec"
)

func dictionaryError(slot int, what string) error { return fmt.Errorf("dictionary %d: %s", slot, what) }

// readViews reads a column of views and validates every view, including those of NULLs. A view must
// be within its buffer and have a matching prefix, and an inline view must be padded with zeros.
func (s *bufferSection) readViews(b *arrayBuilder) error {
	named, err := s.number(maxTexts)
	if err != nil {
		return err
	}
	if named > len(s.describe) {
		return errDescription
	}
	refs := make([]*receivedText, named)
	// Add a placeholder for the views, which are read below.
	b.bufs = append(append(make([]*memory.Buffer, 0, 2+named), b.bufs...), nil)
	for i := range refs {
		b.bufs = append(b.bufs, nil)
		r, err := s.number(len(s.texts))
		if err != nil {
			return err
		}
		if r > 0 {
			refs[i] = &s.texts[r-1]
			b.bufs[2+i] = refs[i].buf
			b.bufs[2+i].Retain()
		}
	}
	heads, err := s.nextBuffer(b.n * recast.ViewSize)
	if err != nil {
		return err
	}
	b.bufs[1] = heads
	return checkViews(recast.Slice[viewHeader](heads.Bytes()), refs, b.c.utf8)
}

func checkViews(heads []viewHeader, refs []*receivedText, utf bool) error {
	for i := range heads {
		h := &heads[i]
		size := h.size()
		if size <= recast.InlineMax {
			if h[0]>>32>>(8*min(size, 4)) != 0 || h[1]>>(8*(max(size, 4)-4)) != 0 {
				return fmt.Errorf("row %d: inline string is not zero-padded", i)
			}
			if utf && (h[0]>>32<<32|h[1])&highBits != 0 {
				var v [16]byte
				binary.LittleEndian.PutUint64(v[:], h[0])
				binary.LittleEndian.PutUint64(v[8:], h[1])
				if !utf8.Valid(v[4 : 4+size]) {
					return invalidTextError(i)
				}
			}
			continue
		}
		b := h.buf()
		if uint64(b) >= uint64(len(refs)) || refs[b] == nil {
			return fmt.Errorf("row %d: view refers to a missing buffer", i)
		}
		t, off := refs[b], uint64(h.off())
		end := off + uint64(size)
		if end > uint64(len(t.bytes)) {
			return fmt.Errorf("row %d: view is out of bounds", i)
		}
		if binary.LittleEndian.Uint32(t.bytes[off:]) != h.prefix() {
			return fmt.Errorf("row %d: view prefix does not match its data", i)
		}
		if utf && !t.isValidUTF8(int(off), int(end)) {
			return invalidTextError(i)
		}
	}
	return nil
}

func invalidTextError(row int) error { return fmt.Errorf("row %d: string is not valid UTF-8", row) }

// checkCodes checks that all codes are less than n, the dictionary size. The codes of NULLs are
// ignored.
func checkCodes(b *arrayBuilder, n uint32) error {
	codes := recast.Slice[uint32](b.bufs[1].Bytes())
	if b.nulls == 0 {
		if len(codes) > 0 && greatestCode(codes) >= n {
			return errors.New("dictionary code out of range")
		}
		return nil
	}
	null := vec.Bitmap(b.bufs[0].Bytes())
	for i, c := range codes {
		if c >= n && null.Valid(i) {
			return fmt.Errorf("row %d: dictionary code out of range", i)
		}
	}
	return nil
}

// greatestCode returns the largest of the codes. It uses four accumulators to shorten the
// dependency chain.
func greatestCode(codes []uint32) uint32 {
	var a, b, c, d uint32
	for ; len(codes) >= 4; codes = codes[4:] {
		a, b, c, d = max(a, codes[0]), max(b, codes[1]), max(c, codes[2]), max(d, codes[3])
	}
	for _, x := range codes {
		a = max(a, x)
	}
	return max(a, b, c, d)
}
