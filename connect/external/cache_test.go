package external

import (
	"fmt"
	"testing"

	"github.com/rainsql/rainsql/connect"
)

// TestCache checks that the cache evicts the least recently used chunks and stores only exact
// versions.
func TestCache(t *testing.T) {
	const size = 16 << 20
	data, c := make([]byte, size), NewCache()
	key := func(i int) chunkKey { return chunkKey{fmt.Sprint("a", i), "v", 0, size} }
	for i := range DefaultCacheBytes/size + 2 {
		c.add(key(i), data)
		c.add(key(i), data) // duplicate add
		if c.find(key(0)) == nil {
			t.Errorf("the first piece, which is used each time, is gone behind %d", i)
		}
	}
	for i := range DefaultCacheBytes/size + 2 {
		if want := i != 1 && i != 2; (c.find(key(i)) != nil) != want {
			t.Errorf("piece %d is there: %t", i, !want)
		}
	}
	if c.lru.Cost() != DefaultCacheBytes {
		t.Errorf("%d MB are kept", c.lru.Cost()>>20)
	}
	for _, version := range []string{"", connect.InexactVersion + "x"} {
		other := chunkKey{"b", version, 0, 1}
		if c.add(other, data[:1]); c.find(other) != nil {
			t.Errorf("a piece of version %q is kept", version)
		}
	}
	var none *Cache
	if none.add(key(0), data); none.find(key(0)) != nil {
		t.Error("there is no cache")
	}
}
