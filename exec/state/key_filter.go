package state

import "github.com/zeebo/xxh3"

// A keyFilter is a Bloom filter over the keys of a chunk. All bits for a key are in one cache line.
// The false positive rate is about 1%.
type keyFilter []byte

const (
	filterBitsPerKey = 10
	filterProbes     = 6
	filterLineBytes  = 64
)

func hashKey(key []byte) uint64 { return xxh3.Hash(key) }

func newKeyFilter(hashes []uint64) keyFilter {
	f := make(keyFilter, (len(hashes)*filterBitsPerKey/8/filterLineBytes+1)*filterLineBytes)
	for _, h := range hashes {
		line, probes := f.line(h)
		for range filterProbes {
			line[probes>>3%filterLineBytes] |= 1 << (probes & 7)
			probes >>= 9
		}
	}
	return f
}

func (f keyFilter) mayContain(hash uint64) bool {
	line, probes := f.line(hash)
	for range filterProbes {
		if line[probes>>3%filterLineBytes]&(1<<(probes&7)) == 0 {
			return false
		}
		probes >>= 9
	}
	return true
}

// line returns the cache line for a key, along with hash bits. Each probe within the line uses nine
// of those bits.
func (f keyFilter) line(hash uint64) (line []byte, probes uint64) {
	at := (hash >> 32) * uint64(len(f)/filterLineBytes) >> 32 * filterLineBytes
	return f[at : at+filterLineBytes], hash * 0x9e3779b97f4a7c15 >> 10
}
