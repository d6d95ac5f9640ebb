package state_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/exec/state"
)

// The test entries span several key groups and share long prefixes. Some of them are larger than a
// page.
func TestBufferSortsAcrossKeyGroups(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	key := func() string { return fmt.Sprintf("%c%07d", 7*random.IntN(10), random.IntN(40)) }
	for _, spillEvery := range []int{1 << 30, 700} {
		var b state.Buffer
		model := map[string]int64{}
		for i := range 6000 {
			padding := []int{0, 7, 8, 100, 200}[random.IntN(5)]
			if i%500 == 0 {
				padding = 32<<10 - 60 + random.IntN(100)
			}
			data, weight := fmt.Sprint(key(), strings.Repeat("x", padding), random.IntN(3)), random.Int64N(200)-100
			model[data] += weight
			if check(t, b.Add(entry(data, weight))); i%spillEvery == spillEvery-1 {
				_, err := b.Spill(t.Context())
				check(t, err)
			}
		}
		c, err := b.Sort(t.Context())
		check(t, err)
		want := expected(model)
		from := func(key string) int { at, _ := slices.BinarySearch(want, key); return at }
		for range 100 {
			k := key()
			if c.SeekKey([]byte(k)); !slices.Equal(read(t, c), want[from(k):from(k+"~")]) {
				t.Fatalf("key %q has the wrong entries", k)
			}
		}
		for _, k := range []string{"", "\x01", "\x0e9", "\x3f", "\xff"} {
			if c.Seek([]byte(k)); !slices.Equal(read(t, c), want[from(k):]) {
				t.Fatalf("the entries from %q are wrong", k)
			}
		}
		check(t, b.Reset())
	}
}

func TestIntegersRoundTripWithTrailingData(t *testing.T) {
	for shift := range 64 {
		for _, v := range []int64{1 << shift, 1<<shift - 1, -1 << shift, -1<<shift - 1} {
			for _, tail := range []string{"", "\xff\x00\xff\x00\xff\x00\xff\x00"} {
				got, rest := state.ReadInt(append(state.AppendInt(nil, v), tail...))
				if got != v || string(rest) != tail {
					t.Errorf("%d followed by %q was read as %d and %q", v, tail, got, rest)
				}
			}
		}
	}
}
