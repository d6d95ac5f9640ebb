// Package lru implements a least-recently-used cache that is bounded by the total cost of its
// entries, such as their size in bytes.
package lru

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// A Cache is an LRU cache that is safe for concurrent use. It does not copy values or synchronize
// access to them.
type Cache[K comparable, V any] struct {
	capacity int64

	mu      sync.Mutex
	cost    int64
	entries *simplelru.LRU[K, entry[V]]
}

type entry[V any] struct {
	value V
	cost  int64
}

// New returns an empty cache whose entries may cost up to capacity in total.
func New[K comparable, V any](capacity int64) *Cache[K, V] {
	c := &Cache[K, V]{capacity: capacity}
	// The error can be ignored, because NewLRU fails only for sizes below 1.
	c.entries, _ = simplelru.NewLRU(math.MaxInt, func(_ K, e entry[V]) { c.cost -= e.cost })
	return c
}

// Get returns the value for a key and marks it as recently used.
func (c *Cache[K, V]) Get(key K) (V, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries.Get(key)
	return e.value, ok
}

// Peek is like Get, but does not mark the entry as used.
func (c *Cache[K, V]) Peek(key K) (V, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries.Peek(key)
	return e.value, ok
}

// Add stores or replaces a value, evicting the least recently used entries as needed. A value that
// costs more than the capacity is not stored, but any previous value for the key is removed.
func (c *Cache[K, V]) Add(key K, value V, cost int64) {
	if cost > c.capacity {
		c.Remove(key)
		return
	}
	c.ForceAdd(key, value, cost)
}

// ForceAdd is like Add, but a value that costs more than the capacity is stored as the only entry.
func (c *Cache[K, V]) ForceAdd(key K, value V, cost int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old, _ := c.entries.Peek(key)
	c.entries.Add(key, entry[V]{value, cost})
	for c.cost += cost - old.cost; c.cost > c.capacity && c.entries.Len() > 1; {
		c.entries.RemoveOldest()
	}
}

// Remove deletes the entry for a key, if there is one.
func (c *Cache[K, V]) Remove(key K) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Remove(key)
}

// Cost returns the total cost of the entries.
func (c *Cache[K, V]) Cost() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cost
}

// Capacity returns the maximum total cost.
func (c *Cache[K, V]) Capacity() int64 { return c.capacity }
