package nexmark

import "math/bits"

// random is the xoshiro256++ generator by Blackman and Vigna, seeded by PCG32. Seeding and sampling
// match SmallRng in the Rust crate rand 0.8, which the nexmark crate uses, so the same seed
// produces the same events.
type random struct{ s [4]uint64 }

func seeded(seed uint64) random {
	var r random
	for i := range 8 {
		seed = seed*6364136223846793005 + 11634580027462260723
		x := bits.RotateLeft32(uint32((seed>>18^seed)>>27), -int(seed>>59))
		r.s[i/2] |= uint64(x) << (32 * (i % 2))
	}
	return r
}

func (r *random) next() uint64 {
	s := &r.s
	out := bits.RotateLeft64(s[0]+s[3], 23) + s[0]
	t := s[1] << 17
	s[2] ^= s[0]
	s[3] ^= s[1]
	s[1] ^= s[2]
	s[0] ^= s[3]
	s[2] ^= t
	s[3] = bits.RotateLeft64(s[3], 45)
	return out
}

// below returns a random number in [0, n), using 64 random bits.
func (r *random) below(n uint64) uint64 {
	zone := n<<bits.LeadingZeros64(n) - 1
	for {
		if hi, lo := bits.Mul64(r.next(), n); lo <= zone {
			return hi
		}
	}
}

// pick returns a random number in [0, n), using 32 random bits.
func (r *random) pick(n uint32) uint32 {
	zone := n<<bits.LeadingZeros32(n) - 1
	for {
		if m := (r.next() >> 32) * uint64(n); uint32(m) <= zone {
			return uint32(m >> 32)
		}
	}
}

// letters appends n random lowercase letters.
func (r *random) letters(b []byte, n int) []byte {
	const zone = 1<<32 - 1 - 1<<32%26
	for ; n > 0; n-- {
		m := (r.next() >> 32) * 26
		for uint32(m) > zone {
			m = (r.next() >> 32) * 26
		}
		b = append(b, 'a'+byte(m>>32))
	}
	return b
}

// fraction returns a random multiple of 2^-24 in [0, 1).
func (r *random) fraction() float32 {
	return float32(r.next()>>40) / (1 << 24)
}
