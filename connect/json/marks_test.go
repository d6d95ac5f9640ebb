package json

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// naiveMarks is a byte-by-byte reference implementation of mark.
func naiveMarks(data []byte, start int, out []blockMarks) {
	inside, escaped := false, false
	for i, c := range data {
		if c >= 0x80 {
			out[i/blockBytes].high |= 1 << (i % blockBytes)
		}
		if i < start {
			continue
		}
		b, bit := &out[i/blockBytes], uint64(1)<<(i%blockBytes)
		if c == '\\' {
			b.slash |= bit
		}
		switch {
		case escaped:
			escaped = false
			if inside && c < ' ' {
				b.quote |= bit
			}
			if c != '\\' && !inside {
				break
			}
			if inside {
				continue
			}
		case c == '"':
			b.quote |= bit
			inside = !inside
			continue
		case c == '\\':
			escaped = true
			continue
		case inside:
			if c < ' ' {
				b.quote |= bit
			}
			continue
		}
		switch c {
		case '{', '[':
			b.open |= bit
		case '}', ']':
			b.close |= bit
		}
	}
}

func TestMarks(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	const letters = "\"\"\\\\\\{}[]:, ab\x01\x1f\x7f\n\xc3\xa9;;"
	for range 5000 {
		blocks := 1 + rnd.IntN(5)
		data := make([]byte, blocks*blockBytes)
		few := 1 + rnd.IntN(len(letters))
		for i := range data {
			data[i] = letters[rnd.IntN(few)]
		}
		start := rnd.IntN(blockBytes)
		want, words, have := make([]blockMarks, blocks), make([]blockMarks, blocks), make([]blockMarks, blocks)
		naiveMarks(data, start, want)
		markWords(data, ^uint64(0)<<start, words, &blockState{})
		var before blockState
		half := rnd.IntN(blocks + 1)
		mark(data[:half*blockBytes], ^uint64(0)<<start, have[:half], &before)
		first := ^uint64(0)
		if half == 0 {
			first <<= start
		}
		mark(data[half*blockBytes:], first, have[half:], &before)
		if !slices.Equal(words, want) {
			t.Fatalf("%q from %d: words %x, want %x", data, start, words, want)
		}
		if !slices.Equal(have, want) {
			t.Fatalf("%q from %d: %x, want %x", data, start, have, want)
		}
	}
}

func BenchmarkMark(b *testing.B) {
	data := make([]byte, 32<<10)
	for i := range data {
		data[i] = `{"a":[1,2],"text":"some words"},`[i%32]
	}
	out := make([]blockMarks, len(data)/blockBytes)
	for name, f := range map[string]func([]byte, uint64, []blockMarks, *blockState){"best": mark, "words": markWords} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				f(data, ^uint64(0), out, &blockState{})
			}
		})
	}
}
