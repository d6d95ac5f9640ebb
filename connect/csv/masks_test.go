package csv

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestClassifyAgreesWithWords(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	for blocks := range 9 {
		data := make([]byte, blocks*blockBytes)
		for i := range data {
			data[i] = ",\n\"x\x00\x8a\xac\xa2"[rnd.IntN(8)]
		}
		var a, b byteMasks
		a.resize(blocks)
		b.resize(blocks)
		got, want := classify(data, ',', '"', &a), classifyWords(data, ',', '"', &b)
		if (got.high != 0) != (want.high != 0) || got.quote != want.quote {
			t.Fatalf("summary %v, want %v", got, want)
		}
		if !slices.Equal(a.sep, b.sep) || !slices.Equal(a.nl, b.nl) || !slices.Equal(a.quote, b.quote) {
			t.Fatalf("masks differ at %d blocks", blocks)
		}
		for i, c := range data {
			bit := b.sep[i/64]>>(i%64)&1 | b.nl[i/64]>>(i%64)&1<<1 | b.quote[i/64]>>(i%64)&1<<2
			if want := map[byte]uint64{',': 1, '\n': 2, '"': 4}[c]; bit != want {
				t.Fatalf("byte %q at %d: masks %b, want %b", c, i, bit, want)
			}
		}
	}
}

// noise returns n random words with varying bit density.
func noise(rnd *rand.Rand, n int) []uint64 {
	words := make([]uint64, n)
	for i := range words {
		words[i] = rnd.Uint64()
		for range rnd.IntN(5) {
			words[i] &= rnd.Uint64()
		}
	}
	return words
}

func TestFindEndsAgreesWithWords(t *testing.T) {
	rnd := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		n := 1 + rnd.IntN(9)
		sep, nl, from, want := noise(rnd, n), noise(rnd, n), ^uint64(0)<<rnd.IntN(64), 1+rnd.IntN(100)
		got, words := make([]uint32, want+2*blockBytes), make([]uint32, want+2*blockBytes)
		g, w := findEnds(got, want, sep, nl, from, 640), findEndsInWords(words, want, sep, nl, from, 640)
		if !slices.Equal(got[:g], words[:w]) {
			t.Fatalf("%x and %x from %x, %d wanted: %d, want %d", sep, nl, from, want, got[:g], words[:w])
		}
	}
}

func TestResolveAgreesWithWords(t *testing.T) {
	rnd := rand.New(rand.NewPCG(5, 6))
	for range 2000 {
		n := 1 + rnd.IntN(9)
		quote, sep, nl := noise(rnd, n), noise(rnd, n), noise(rnd, n)
		otherSep, otherNL := slices.Clone(sep), slices.Clone(nl)
		s := quoteState{inside: -uint64(rnd.IntN(2)), mayOpen: uint64(rnd.IntN(2)), mustEnd: uint64(rnd.IntN(2))}
		other := s
		for at := 0; at < n; {
			done, want := resolve(quote[at:], sep[at:], nl[at:], &s), resolveInWords(quote[at:], otherSep[at:],
				otherNL[at:], &other)
			if done != want || s != other || !slices.Equal(sep, otherSep) || !slices.Equal(nl, otherNL) {
				t.Fatalf("quotes %x at block %d: %d blocks and %+v, want %d and %+v", quote, at, done, s, want, other)
			}
			at += done
		}
	}
}
