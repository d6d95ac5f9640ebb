// Package prefix lets slices that extend one another share their memory.
package prefix

import "slices"

// Buffer builds slices of which each is the previous one plus a few elements, such as the columns
// along a chain of joins. They share their memory, which would otherwise be quadratic in their number.
// The zero value is ready to use.
type Buffer[T any] struct{ last []T }

// Extend returns prefix followed by more. The caller must not change the elements of the result.
func (b *Buffer[T]) Extend(prefix []T, more ...T) []T {
	if len(prefix) != len(b.last) || !IsShared(prefix, b.last) {
		b.last = slices.Clip(prefix)
	}
	b.last = append(b.last, more...)
	return slices.Clip(b.last)
}

// IsShared reports whether prefix is not empty and is the start of s in memory.
func IsShared[T any](s, prefix []T) bool {
	return len(prefix) > 0 && len(prefix) <= len(s) && &s[0] == &prefix[0]
}
