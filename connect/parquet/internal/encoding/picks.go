package encoding

import (
	"encoding/binary"

	"github.com/rainsql/rainsql/connect/parquet/internal/meta"
)

// Picks selects some of the upcoming values of a page. Reading the selected values also consumes
// the values that are not selected.
type Picks struct {
	At []int32 // ascending indexes of the selected values
	Of int     // number of values to consume

	codes []int32
	spans []Span
}

// Pick copies the selected elements of the slice named all to dst.
func Pick[T any](p *Picks, dst, all []T) {
	dst = dst[:len(p.At)]
	for i, at := range p.At {
		dst[i] = all[at]
	}
}

// Codes returns the selected dictionary codes. The result is valid until the next call.
func (p *Picks) Codes(h *Hybrid) ([]int32, error) {
	p.codes = resized(p.codes, p.Of)
	if len(p.At) < p.Of/16 {
		return p.codes[:len(p.At)], p.findFewCodes(h)
	}
	if err := Decode(h, p.codes); err != nil {
		return nil, err
	}
	Pick(p, p.codes, p.codes)
	return p.codes[:len(p.At)], nil
}

// findFewCodes implements Codes by skipping runs and unpacking only the selected codes.
func (p *Picks) findFewCodes(h *Hybrid) error {
	next := 0
	for i, at := range p.At {
		if err := h.Skip(int(at) - next); err != nil {
			return err
		}
		if err := h.next(); err != nil {
			return err
		}
		if p.codes[i], next = int32(h.value), int(at); h.run == 0 {
			word := binary.LittleEndian.Uint64(h.data[h.bit>>3 : cap(h.data)])
			p.codes[i] = int32(word >> (h.bit & 7) & (1<<h.width - 1))
		}
	}
	return h.Skip(p.Of - next)
}

// ReadPicked fills dst with the selected values.
func (p *Numbers[T]) ReadPicked(dst []T, picks *Picks) error {
	if h := p.DictionaryCodes(); h != nil {
		return GatherPicked(h, p.dict, dst, picks)
	}
	if width := size[T](); p.enc == meta.Plain && len(picks.At) < picks.Of/16 {
		data := p.plain
		if err := p.Skip(picks.Of); err != nil {
			return err
		}
		for i, at := range picks.At {
			copyPlain(dst[i:i+1], data[int(at)*width:])
		}
		return nil
	}
	p.all = resized(p.all, picks.Of)
	if err := p.Read(p.all); err != nil {
		return err
	}
	Pick(picks, dst, p.all)
	return nil
}

// GatherPicked is like Gather, but for the selected codes.
func GatherPicked[T any](h *Hybrid, dict, dst []T, picks *Picks) error {
	codes, err := picks.Codes(h)
	if err != nil {
		return err
	}
	return lookUp(dst, dict, codes)
}

// ReadPicked is like Read, but locates only the selected values.
func (p *Strings) ReadPicked(dst []Span, picks *Picks, alloc func(n int) []byte) (arena []byte, err error) {
	picks.spans = resized(picks.spans, picks.Of)
	if arena, err = p.Read(picks.spans, alloc); err == nil {
		Pick(picks, dst, picks.spans)
	}
	return arena, err
}

// resized returns a slice of length n with arbitrary contents.
func resized[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n, n+n/4)
	}
	return s[:n]
}
