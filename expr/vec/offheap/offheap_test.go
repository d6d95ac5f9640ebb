package offheap

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
)

// TestContentStays checks that contents are preserved when an allocation grows and shrinks across
// the mapping threshold.
func TestContentStays(t *testing.T) {
	under := memory.NewCheckedAllocator(memory.DefaultAllocator)
	defer under.AssertSize(t, 0)
	a := New(under, 10_000)
	rnd := rand.New(rand.NewPCG(3, 4))
	for range 50 {
		b, kept := a.Allocate(1), 0
		for i := range 20 {
			size := 1 + rnd.IntN(50_000)
			b = a.Reallocate(size, b)
			if len(b) != size {
				t.Fatalf("%d bytes instead of %d", len(b), size)
			}
			kept = min(kept, size)
			for j := range kept {
				if b[j] != byte(j) {
					t.Fatalf("step %d: byte %d of %d is %d", i, j, size, b[j])
				}
			}
			for ; kept < size; kept++ {
				b[kept] = byte(kept)
			}
		}
		a.Free(b)
	}
}

func TestLargeIsZero(t *testing.T) {
	a := New(memory.DefaultAllocator, 10_000)
	for range 3 {
		b := a.Allocate(20_001)
		for i, v := range b {
			if v != 0 {
				t.Fatalf("byte %d is %d", i, v)
			}
			b[i] = 1
		}
		a.Free(b)
	}
}
