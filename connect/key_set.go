package connect

import "math/bits"

// A KeySet is an immutable set that contains some given integers, such as the keys on the build
// side of a join, and possibly others. It is exact if the integers are within a narrow range.
// Otherwise it is a Bloom filter.
type KeySet struct {
	words []uint64
	least int64
	// For a Bloom filter, the high bits of the hash select a word. The shift is 0 for an exact set.
	shift uint
}

const (
	bloomBitsPerKey = 16      // gives about 2% false positives
	minExactBits    = 1 << 21 // an exact set of this size fits in a core's cache
	hashMultiplier  = 0x9E3779B97F4A7C15
)

// NewKeySet returns a set of the given keys, which must be in the range [least, most]. It returns
// nil if the keys fill nearly all of that range, because the set would then exclude few values.
func NewKeySet(least, most int64, keys ...[]int64) *KeySet {
	span, count := uint64(most)-uint64(least), 0
	for _, some := range keys {
		count += len(some)
	}
	if span >= max(minExactBits, 2*bloomBitsPerKey*uint64(count)) {
		wordBits := bits.Len(uint(count*bloomBitsPerKey/64) | 1)
		s := &KeySet{words: make([]uint64, 1<<wordBits), shift: uint(64 - wordBits)}
		for _, some := range keys {
			for _, k := range some {
				word, mask := s.bloomBits(k)
				s.words[word] |= mask
			}
		}
		return s
	}
	s := &KeySet{words: make([]uint64, span/64+2), least: least} // allocate one extra word, which stays zero
	for _, some := range keys {
		for _, k := range some {
			at := uint64(k - least)
			s.words[at/64] |= 1 << (at % 64)
		}
	}
	distinct := 0
	for _, w := range s.words {
		distinct += bits.OnesCount64(w)
	}
	if uint64(distinct) > span-span/8 {
		return nil
	}
	return s
}

func (s *KeySet) bloomBits(key int64) (word, mask uint64) {
	hash := uint64(key) * hashMultiplier
	hash = (hash ^ hash>>32) * hashMultiplier
	return hash >> (s.shift & 63), 1<<(hash>>20%64) | 1<<(hash>>26%64)
}

// ClearAbsent sets keep[i] to false for each value that is known not to be in the set.
func ClearAbsent[T int8 | int16 | int32 | int64](s *KeySet, values []T, keep []bool) {
	values, words := values[:len(keep)], s.words
	if s.shift != 0 {
		for i, v := range values {
			word, mask := s.bloomBits(int64(v))
			keep[i] = both(keep[i], words[word]&mask == mask)
		}
		return
	}
	least, last := s.least, uint64(len(words)-1)
	for i, v := range values {
		at := uint64(int64(v) - least)
		keep[i] = both(keep[i], words[min(at/64, last)]>>(at%64)&1 != 0)
	}
}

// both computes a && b without a branch, because such a branch would often be mispredicted.
func both(a, b bool) bool {
	var x, y uint8
	if a {
		x = 1
	}
	if b {
		y = 1
	}
	return x&y != 0
}
