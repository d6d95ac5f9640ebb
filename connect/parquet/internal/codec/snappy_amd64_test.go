package codec

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/s2"
	"golang.org/x/sys/cpu"
)

// repetitiveBytes returns a mix of random bytes and of repetitions at short and long distances.
func repetitiveBytes(rng *rand.Rand, n int) []byte {
	var b []byte
	for len(b) < n {
		length, offset := 1+rng.IntN(1<<rng.IntN(9)), 1+rng.IntN(1<<rng.IntN(18))
		isCopy := offset <= len(b) && rng.IntN(3) > 0
		for range length {
			if isCopy {
				b = append(b, b[len(b)-offset])
			} else {
				b = append(b, byte(rng.Uint32()))
			}
		}
	}
	return b[:n]
}

// TestDecodeSnappy compares the decoder with package s2 on intact and damaged blocks, and checks
// that it writes only inside its buffer.
func TestDecodeSnappy(t *testing.T) {
	if !cpu.X86.HasAVX2 {
		t.Skip("the CPU lacks AVX2")
	}
	const guard = 128
	rng := rand.New(rand.NewPCG(1, 2))
	for round := range 1500 {
		plain := repetitiveBytes(rng, rng.IntN(1<<rng.IntN(19)))
		block := [](func(dst, src []byte) []byte){s2.EncodeSnappy, s2.EncodeSnappyBetter}[round%2](nil, plain)
		for damage := range 6 {
			buf := make([]byte, len(plain)+2*guard)
			got := buf[guard : guard+len(plain)]
			ok := decodeSnappy(got, block)
			want, err := s2.Decode(nil, block)
			if damage == 0 && !ok || ok && (err != nil || !bytes.Equal(got, want)) {
				t.Fatalf("round %d with %d damaged bytes: ok = %v, but s2 returns %v", round, damage, ok, err)
			}
			if clear(got); bytes.Count(buf, []byte{0}) != len(buf) {
				t.Fatalf("round %d: wrote outside the buffer", round)
			}
			const header = 3
			if len(block) <= header {
				break
			}
			if at := header + rng.IntN(len(block)-header); damage == 4 {
				block = block[:at]
			} else {
				block[at] = byte(rng.Uint32())
			}
		}
	}
}
