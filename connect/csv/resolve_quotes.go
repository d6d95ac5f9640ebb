package csv

import (
	"math/bits"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/scan"
)

// quoteResolver removes the separators and newlines inside quotes from the masks. It also checks
// that every opening quote is at the start of a field and every closing quote is at the end. A
// quote anywhere else is an error, because it would invert the quoting for the rest of the file.
type quoteResolver struct {
	*walker
	start   int  // offset of the first row; -1 until it is known
	inQuote bool // whether the chunk starts inside quotes; updated to whether it ends inside quotes
}

func (r *quoteResolver) resolveChunk() {
	m := r.m
	// Allow a quote at the first byte. The byte before the chunk either ends a field or is checked
	// by another reader.
	s := quoteState{mayOpen: 1}
	if r.inQuote {
		s.inside = ^uint64(0)
	}
	for b := 0; b < len(m.quote); {
		done := resolve(m.quote[b:], m.sep[b:], m.nl[b:], &s)
		if r.start < 0 {
			r.firstNewline(b, b+done)
		}
		b += done
		if s.bad != 0 && r.fault == nil && r.start >= 0 {
			r.inspect(b-1, s.bad)
		}
	}
	r.inQuote = s.inside != 0
	if r.inQuote && r.last && r.fault == nil && r.start >= 0 {
		r.unterminated()
	}
}

// quoteState is the state that is carried from one block to the next.
type quoteState struct {
	inside  uint64 // all ones if the previous block ended inside quotes, otherwise 0
	mayOpen uint64 // 1 if a quote may open at the first byte
	mustEnd uint64 // 1 if the previous block ended with a closing quote
	bad     uint64 // possibly misplaced quotes in the last resolved block
}

// resolveInWords is the portable implementation of resolve. It clears the bits of seps and nls that
// are inside quotes. It stops after the first block with a possibly misplaced quote, and returns
// the number of blocks processed.
func resolveInWords(quotes, seps, nls []uint64, s *quoteState) int {
	for b, quote := range quotes {
		inside := prefixXor(quote) ^ s.inside
		s.inside = uint64(int64(inside) >> 63)
		sep, nl := seps[b]&^inside, nls[b]&^inside
		seps[b], nls[b] = sep, nl

		ends := sep | nl | quote
		closing := quote &^ inside
		s.bad = (quote & inside) &^ (ends<<1 | s.mayOpen)
		s.bad |= (closing<<1 | s.mustEnd) &^ ends
		s.mayOpen, s.mustEnd = ends>>63, closing>>63
		if s.bad != 0 {
			return b + 1
		}
	}
	return len(quotes)
}

// firstNewline sets r.start to the offset of the first row if that row starts in the given blocks.
func (r *quoteResolver) firstNewline(from, to int) {
	for b := from; b < to; b++ {
		if nl := r.m.nl[b]; nl != 0 {
			r.start = b*blockBytes + lowestBit(nl) + 1
			return
		}
	}
}

// inspect checks each suspicious position in a block. The suspicious positions are bytes that
// follow a closing quote, and opening quotes in the middle of a field.
func (r *quoteResolver) inspect(block int, suspicious uint64) {
	w := r.walker
	for ; suspicious != 0; suspicious &= suspicious - 1 {
		i := block*blockBytes + bits.TrailingZeros64(suspicious)
		switch {
		case i < r.start, i >= len(w.data):
			continue
		case w.data[i] == '\r' && (i+1 >= len(w.data) || w.data[i+1] == '\n'):
			continue
		}
		msg := "unexpected text after a closing quote"
		if w.data[i] == w.quote {
			msg = "unexpected quote in the middle of a field"
		}
		w.bad = i
		w.fault = &scan.Fault{At: i, Err: connect.Error{
			Msg: msg, Hint: w.strayQuoteHint(), Err: w.odd,
		}}
		return
	}
}

// unterminated records the error for a file that ends inside quotes. The error points to the last
// quote in the chunk, or to the first row if the quote opened earlier.
func (r *quoteResolver) unterminated() {
	w := r.walker
	at := 0
	for b := len(w.m.quote) - 1; b >= 0; b-- {
		if q := w.m.quote[b]; q != 0 {
			at = b*blockBytes + 63 - bits.LeadingZeros64(q)
			break
		}
	}
	w.bad = max(at, r.start)
	w.fault = &scan.Fault{At: w.bad, Err: connect.Error{
		Msg:  "unterminated quoted field",
		Hint: "add the closing quote, or use quote = '' to disable quoting", Err: w.odd,
	}}
}
