package persistent

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestVersions applies random changes and compares each version with a built-in map. Later changes
// must not affect earlier versions.
func TestVersions(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	type version struct {
		m    Map[int]
		want map[string]int
	}
	versions := []version{{want: map[string]int{}}}
	key := func() string { return strings.Repeat("ab", r.IntN(3)) + string(rune('a'+r.IntN(3))) }
	for i := range 2000 {
		from := versions[r.IntN(len(versions))]
		next := version{from.m, maps.Clone(from.want)}
		switch k := key(); r.IntN(3) {
		case 0:
			next.m, next.want[k] = next.m.With([]byte(k), i), i
		case 1:
			next.m = next.m.Without([]byte(k))
			delete(next.want, k)
		default:
			e := next.m.Edit()
			for range r.IntN(5) {
				k, gone := key(), key()
				e.Set([]byte(k), i)
				e.Delete([]byte(gone))
				next.want[k] = i
				delete(next.want, gone)
				want, there := next.want[k]
				if got, ok := e.Get([]byte(k)); got != want || ok != there {
					t.Fatalf("%q is %d, %t within a change, want %d, %t", k, got, ok, want, there)
				}
			}
			next.m = e.Map()
		}
		versions = append(versions, next)
	}
	for _, v := range versions {
		check(t, v.m, v.want)
	}
}

func check(t *testing.T, m Map[int], want map[string]int) {
	t.Helper()
	for _, prefix := range []string{"", "a", "ab", "x"} {
		var keys []string
		for k, v := range m.Prefix([]byte(prefix)) {
			if keys = append(keys, string(k)); want[string(k)] != v {
				t.Fatalf("%q is %d, want %d", k, v, want[string(k)])
			}
		}
		left := slices.DeleteFunc(slices.Sorted(maps.Keys(want)), func(k string) bool {
			return !strings.HasPrefix(k, prefix)
		})
		if !slices.Equal(keys, left) {
			t.Fatalf("keys with prefix %q: %q, want %q", prefix, keys, left)
		}
	}
	if values := slices.Collect(m.Values()); m.Len() != len(want) || len(values) != len(want) {
		t.Fatalf("length %d and %d values, want %d", m.Len(), len(values), len(want))
	}
	if _, ok := m.Get([]byte("x")); ok {
		t.Fatal("a key that was never set has a value")
	}
}

// TestSame checks that a no-op change returns a map that is == to the original. Callers rely on
// this to skip work.
func TestSame(t *testing.T) {
	var none Map[string]
	one := none.With([]byte("a"), "x")
	if none.Without([]byte("a")) != none || one.Without([]byte("b")) != one || one.Without([]byte("a")) == one {
		t.Error("maps are told apart wrongly")
	}
}
