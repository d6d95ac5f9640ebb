package csv

import "golang.org/x/sys/cpu"

// classify fills the masks in m, which must have one word per block of data. It uses AVX2 if
// available.
func classify(data []byte, sep, quote byte, m *byteMasks) chunkSummary {
	if !cpu.X86.HasAVX2 || len(m.sep) == 0 {
		return classifyWords(data, sep, quote, m)
	}
	_ = data[len(m.sep)*blockBytes-1]
	var sum chunkSummary
	classifyAVX2(&data[0], len(m.sep), sep, quote, &m.sep[0], &m.nl[0], &m.quote[0], &sum)
	return sum
}

// classifyAVX2 is the AVX2 version of classifyWords and processes 32 bytes per instruction. Each
// mask must hold one word per block, and data must hold 64 bytes per block.
//
//go:noescape
func classifyAVX2(data *byte, blocks int, sep, quote byte, sepMask, nlMask, quoteMask *uint64, sum *chunkSummary)

// findEnds is equivalent to findEndsInWords but uses the BMI1 and POPCNT instructions if available.
func findEnds(ends []uint32, want int, sep, nl []uint64, from uint64, base uint32) int {
	if !cpu.X86.HasBMI1 || !cpu.X86.HasPOPCNT {
		return findEndsInWords(ends, want, sep, nl, from, base)
	}
	_, _ = ends[want+2*blockBytes-1], nl[len(sep)-1]
	return findEndsBMI(&ends[0], want, &sep[0], &nl[0], len(sep), from, base)
}

// findEndsBMI is the assembly version of findEndsInWords. It may find more positions than
// requested, by up to one block's worth, and it may write up to eight entries past the last
// position that it finds.
//
//go:noescape
func findEndsBMI(ends *uint32, want int, sep, nl *uint64, blocks int, from uint64, base uint32) int

// resolve is equivalent to resolveInWords but uses carry-less multiplication if available.
func resolve(quote, sep, nl []uint64, s *quoteState) int {
	if !cpu.X86.HasBMI1 || !cpu.X86.HasPCLMULQDQ || len(quote) == 0 {
		return resolveInWords(quote, sep, nl, s)
	}
	_, _ = sep[len(quote)-1], nl[len(quote)-1]
	return resolveProducts(&quote[0], &sep[0], &nl[0], len(quote), s)
}

//go:noescape
func resolveProducts(quote, sep, nl *uint64, blocks int, s *quoteState) int
