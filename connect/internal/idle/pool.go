// Package idle keeps connections open between uses.
package idle

import (
	"slices"
	"sync"
	"time"
)

// Lifetime is how long a Pool keeps an unused connection.
const Lifetime = 30 * time.Second

// A Pool holds unused connections by key. A connection has one user at a time. A Pool is safe for
// concurrent use, and must not be copied.
type Pool[T any] struct {
	Close func(T) // closes a connection

	mu      sync.Mutex
	entries []*entry[T]
}

type entry[T any] struct {
	key    string
	value  T
	expiry *time.Timer
}

// Take removes and returns the most recently used connection with the given key, if there is one.
func (p *Pool[T]) Take(key string) (value T, ok bool) {
	return p.remove(func(e *entry[T]) bool { return e.key == key })
}

// Put adds a connection to the pool. The connection must be in good condition.
func (p *Pool[T]) Put(key string, value T) {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := &entry[T]{key: key, value: value}
	e.expiry = time.AfterFunc(Lifetime, func() {
		if _, ok := p.remove(func(other *entry[T]) bool { return other == e }); ok {
			p.Close(value)
		}
	})
	p.entries = append(p.entries, e)
}

// Clear closes all connections in the pool.
func (p *Pool[T]) Clear() {
	for {
		value, ok := p.remove(func(*entry[T]) bool { return true })
		if !ok {
			return
		}
		p.Close(value)
	}
}

func (p *Pool[T]) remove(matches func(*entry[T]) bool) (value T, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, e := range slices.Backward(p.entries) {
		if matches(e) {
			e.expiry.Stop()
			p.entries = slices.Delete(p.entries, i, i+1)
			return e.value, true
		}
	}
	return value, false
}
