// Package persistent implements an immutable sorted map. Each change returns a new map that shares
// its unchanged parts with the old one.
package persistent

import "iter"

// A Map is an immutable map whose keys are sorted bytewise. It is safe for concurrent use. Two maps
// that compare equal with == have the same contents. The zero value is an empty map.
type Map[V any] struct{ t *tree }

// Len returns the number of keys.
func (m Map[V]) Len() int { return m.t.length() }

// Get returns the value for key and reports whether it exists.
func (m Map[V]) Get(key []byte) (V, bool) { return as[V](m.t.get(key)) }

// With returns a copy of m in which key is set to v.
func (m Map[V]) With(key []byte, v V) Map[V] { return Map[V]{m.t.with(key, v)} }

// Without returns a copy of m without key.
func (m Map[V]) Without(key []byte) Map[V] { return Map[V]{m.t.without(key)} }

// All yields all keys and values in key order. The keys must not be modified.
func (m Map[V]) All() iter.Seq2[[]byte, V] { return m.Prefix(nil) }

// Prefix yields the entries whose keys start with prefix.
func (m Map[V]) Prefix(prefix []byte) iter.Seq2[[]byte, V] {
	return func(yield func([]byte, V) bool) {
		m.t.walk(prefix, func(key []byte, v any) bool { return !yield(key, v.(V)) })
	}
}

// Values yields the values in the order of their keys.
func (m Map[V]) Values() iter.Seq[V] {
	return func(yield func(V) bool) {
		m.t.walk(nil, func(_ []byte, v any) bool { return !yield(v.(V)) })
	}
}

// Edit starts a batch of changes, which is cheaper than making them one at a time. It does not
// modify m.
func (m Map[V]) Edit() Edit[V] { return Edit[V]{m.t.edit()} }

// An Edit is a batch of changes to a Map. It is not safe for concurrent use.
type Edit[V any] struct{ e *edit }

// Get returns the value for key, including changes made in this edit.
func (e Edit[V]) Get(key []byte) (V, bool) { return as[V](e.e.get(key)) }

// Set sets key to v.
func (e Edit[V]) Set(key []byte, v V) { e.e.set(key, v) }

// Delete removes key if it exists.
func (e Edit[V]) Delete(key []byte) { e.e.delete(key) }

// Map finishes the edit and returns the resulting map.
func (e Edit[V]) Map() Map[V] { return Map[V]{e.e.done()} }

func as[V any](v any, ok bool) (V, bool) {
	if !ok {
		var none V
		return none, false
	}
	return v.(V), true
}
