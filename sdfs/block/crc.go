package block

import (
	"hash/crc32"
	"sync"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// A CRC is the remainder of a polynomial over GF(2) divided by the CRC32C polynomial. Appending a
// byte multiplies the preceding data by x^8, so the checksum of a concatenation can be computed
// from the checksums of its parts, as in zlib's crc32_combine (Mark Adler). The coefficient of x^0
// is the most significant bit, as in hash/crc32.

// multiplyCRC multiplies two polynomials modulo the CRC32C polynomial.
func multiplyCRC(a, b uint32) uint32 {
	p := uint32(0)
	for ; a != 0; a <<= 1 {
		if a>>31 != 0 {
			p ^= b
		}
		b = b>>1 ^ crc32.Castagnoli&-(b&1) // multiply by x
	}
	return p
}

// zerosCRC returns x^(8n), computed by repeated squaring.
func zerosCRC(n uint64) uint32 {
	power, square := uint32(1)<<31, uint32(1)<<23 // the polynomials x^0 and x^8
	for ; n != 0; n >>= 1 {
		if n&1 != 0 {
			power = multiplyCRC(power, square)
		}
		square = multiplyCRC(square, square)
	}
	return power
}

// CombineCRC returns the CRC32C of the concatenation of two byte sequences, given their checksums
// and the length of the second.
func CombineCRC(first, second uint32, secondLen uint64) uint32 {
	return multiplyCRC(first, zerosCRC(secondLen)) ^ second
}

// chunkShift returns a lookup table for multiplying a checksum by x^(8*Chunk), one byte at a time.
// The table is built on first use.
var chunkShift = sync.OnceValue(func() *[4][256]uint32 {
	t := new([4][256]uint32)
	power := zerosCRC(Chunk)
	for i := range t {
		for b := range uint32(256) {
			t[i][b] = multiplyCRC(b<<(8*i), power)
		}
	}
	return t
})

// MatchesChecksums reports whether the CRC32Cs of all of a block's chunks, in order, combine to the
// block's checksum. If so, each chunk can be verified against its own checksum alone.
func MatchesChecksums(b namespace.Block, sums []uint32) bool {
	if b.Length == 0 || len(sums) != chunkCount(b.Length) {
		return false
	}
	t := chunkShift()
	whole, last := sums[:len(sums)-1], sums[len(sums)-1]
	crc := uint32(0)
	for _, sum := range whole {
		crc = t[0][crc&0xff] ^ t[1][crc>>8&0xff] ^ t[2][crc>>16&0xff] ^ t[3][crc>>24] ^ sum
	}
	return CombineCRC(crc, last, uint64(b.Length)-uint64(len(whole))*Chunk) == b.CRC
}
