package vec

import (
	"math"
	"slices"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/decimal128"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/zeebo/xxh3"

	"github.com/rainsql/rainsql/expr/vec/recycle"
)

func TestFillAndAllSame(t *testing.T) {
	for n := range 70 {
		values := make([]int32, n)
		if Fill(values, 7); !slices.Equal(values, slices.Repeat([]int32{7}, n)) || !AllSame(values) {
			t.Fatalf("filled %v", values)
		}
		for i := 0; i < n && n > 1; i++ {
			if values[i] = 7 << 8; AllSame(values) {
				t.Fatalf("AllSame(%v) is true", values)
			}
			values[i] = 7
		}
	}
}

func TestRepeatedViews(t *testing.T) {
	mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
	defer mem.AssertSize(t, 0)
	b := NewViewBuilder(mem, arrow.BinaryTypes.StringView, 1)
	var want []string
	for i, s := range []string{"same head 1", "same head 2", "", "a long string 1", "a long string 2"} {
		b.AppendString(s)
		b.Repeat(10 * i)
		want = append(want, slices.Repeat([]string{s}, 1+10*i)...)
	}
	a := b.Finish()
	defer a.Release()
	hashes, r := make([]uint64, len(want)), Strings(a)
	Hash(a, hashes, false)
	for i, s := range want {
		if r.Str(i) != s || hashes[i] != xxh3.HashString(s) {
			t.Errorf("row %d is %q with hash %x, want %q", i, r.Str(i), hashes[i], s)
		}
	}
	if IsRepeatedView(a) {
		t.Error("different strings count as one repeated view")
	}
}

// Appending zeros makes a decimal too large for the 64-bit path, but must not change its hash.
func TestSmallDecimalsHashLikeLargeOnes(t *testing.T) {
	for _, v := range []int64{1, -1, 1500, -1500, 123_000, -7_000_000, math.MaxInt64, math.MinInt64} {
		for scale := range int32(6) {
			small := decimal128.FromI64(v)
			if hashDecimal(small, scale) != hashDecimal(small.IncreaseScaleBy(19), scale+19) {
				t.Errorf("%d with scale %d has different hashes", v, scale)
			}
		}
	}
}

func TestTakeOverwritesReusedMemory(t *testing.T) {
	pool := recycle.NewCleared(memory.NewGoAllocator(), 1<<20)
	defer pool.Close()
	dirty := pool.Allocate(8 * 512)
	Fill(dirty, 0xff)
	pool.Free(dirty)
	one, idx := Sequence(pool, 5, 1), slices.Repeat([]int32{0, -1}, 256)
	defer one.Release()
	a, err := Take(&Limited{Allocator: pool}, one, idx)
	if err != nil {
		t.Fatal(err)
	}
	if got := Values[int64](a); !slices.Equal(got, slices.Repeat([]int64{5, 0}, 256)) || a.NullN() != 256 {
		t.Errorf("got %v", got)
	}
	a.Release()
	if clean := pool.Allocate(8 * 512); !AllSame(clean) || clean[0] != 0 {
		t.Error("the pool returned memory that is not zeroed")
	}
}
