//go:build !amd64

package csv

// classify fills the masks in m, which must have one word per block of data.
func classify(data []byte, sep, quote byte, m *byteMasks) chunkSummary {
	return classifyWords(data, sep, quote, m)
}

func findEnds(ends []uint32, want int, sep, nl []uint64, from uint64, base uint32) int {
	return findEndsInWords(ends, want, sep, nl, from, base)
}

func resolve(quote, sep, nl []uint64, s *quoteState) int { return resolveInWords(quote, sep, nl, s) }
