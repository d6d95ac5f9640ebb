package simd

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"unicode/utf8"
)

// TestValidUTF8 builds every four-byte sequence from a set of edge-case byte values. It tests each
// sequence across a block boundary and at the end of the input.
func TestValidUTF8(t *testing.T) {
	edges := []byte{
		0, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1, 0xc2, 0xdf, 0xe0, 0xe1, 0xec, 0xed, 0xee, 0xef,
		0xf0, 0xf1, 0xf3, 0xf4, 0xf5, 0xff,
	}
	n := len(edges)
	for _, place := range [][2]int{{0, 40}, {14, 40}, {29, 70}, {30, 64}, {31, 35}, {28, 32}, {60, 64}, {62, 66}} {
		b := bytes.Repeat([]byte("a"), place[1])
		for i := range n * n * n * n {
			copy(b[place[0]:], []byte{edges[i%n], edges[i/n%n], edges[i/n/n%n], edges[i/n/n/n]})
			if got := ValidUTF8(b); got != utf8.Valid(b) {
				t.Fatalf("ValidUTF8(%q) = %v", b, got)
			}
		}
	}
}

func TestIndex(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	text := func(n, letters int) []byte {
		b := make([]byte, n)
		for i := range b {
			b[i] = byte('a' + rng.IntN(letters))
		}
		return b
	}
	for range 50_000 {
		letters := 1 + rng.IntN(6)
		s, sep := text(rng.IntN(300), letters), text(rng.IntN(9), letters)
		if from := rng.IntN(len(s) + 1); rng.IntN(3) == 0 {
			sep = s[from:min(len(s), from+rng.IntN(70))]
		}
		if got, want := Index(s, sep), bytes.Index(s, sep); got != want {
			t.Fatalf("Index(%q, %q) = %d, want %d", s, sep, got, want)
		}
	}
}

func TestUnpackBits(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 5000 {
		width, data, dst := rng.IntN(33), make([]byte, rng.IntN(200)), make([]int32, rng.IntN(100))
		for i := range data {
			data[i] = byte(rng.Uint32())
		}
		n := UnpackBits(dst, data, width)
		for i, got := range dst {
			want := int32(0)
			for b := 0; b < width && i < n; b++ {
				at := i*width + b
				want |= int32(data[at/8]>>(at%8)&1) << b
			}
			if got != want {
				t.Fatalf("width %d: value %d of %d is %d, want %d", width, i, n, got, want)
			}
		}
	}
}
