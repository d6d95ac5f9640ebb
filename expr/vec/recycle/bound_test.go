package recycle

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// TestPoolIsBounded allocates, grows and frees buffers at random. It checks that idle memory never
// exceeds the limit and that buffers in use keep their contents.
func TestPoolIsBounded(t *testing.T) {
	const most = 300 << 10
	checked := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer checked.AssertSize(t, 0)
	p := New(checked, most)
	r := rand.New(rand.NewPCG(3, 4))
	size := func() int { return 1 + r.IntN(1<<(4+r.IntN(13))) }
	var held [][]byte
	inUse := 0
	for i := range 5000 {
		if r.IntN(2) == 0 || len(held) == 0 {
			b := p.Allocate(size())
			b[0], b[len(b)-1] = byte(i), byte(i)
			held, inUse = append(held, b), inUse+cap(b)
		} else {
			at := r.IntN(len(held))
			b := held[at]
			inUse -= cap(b)
			if r.IntN(3) > 0 {
				p.Free(b)
				held[at] = held[len(held)-1]
				held = held[:len(held)-1]
			} else {
				first, last, n := b[0], b[len(b)-1], len(b)
				b = p.Reallocate(size(), b)
				if b[0] != first || len(b) >= n && b[n-1] != last {
					t.Fatal("content is lost")
				}
				b[len(b)-1] = b[0]
				held[at], inUse = b, inUse+cap(b)
			}
		}
		if idle := checked.CurrentAlloc() - inUse; idle > most {
			t.Fatalf("%d bytes lie idle", idle)
		}
	}
	for _, b := range held {
		p.Free(b)
	}
	p.Close()
}
