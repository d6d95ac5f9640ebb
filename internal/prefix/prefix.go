// Package prefix shares memory between slices that are prefixes of one another.
package prefix

import "slices"

// A Buffer builds a series of slices in which each extends the previous one, such as the columns
// along a chain of joins. The slices share memory, which avoids quadratic growth. The zero value is
// ready to use.
type Buffer[T any] struct{ last []T }

// Extend returns the concatenation of its two arguments. The caller must not change the elements of
// the result.
func (b *Buffer[T]) Extend(prefix []T, more ...T) []T {
	if len(prefix) != len(b.last) || !IsShared(prefix, b.last) {
		b.last = slices.Clip(prefix)
	}
	b.last = append(b.last, more...)
	return slices.Clip(b.last)
}

// IsShared reports whether prefix is nonempty and shares its memory with the start of s.
func IsShared[T any](s, prefix []T) bool {
	return len(prefix) > 0 && len(prefix) <= len(s) && &s[0] == &prefix[0]
}
