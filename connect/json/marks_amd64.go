package json

import "golang.org/x/sys/cpu"

// mark fills the output slice, which must have one element for each 64 bytes of data. It uses AVX2
// if available. The mask named first selects the bits to use in the first block.
func mark(data []byte, first uint64, out []blockMarks, before *blockState) {
	if !cpu.X86.HasAVX2 || !cpu.X86.HasBMI1 || !cpu.X86.HasPCLMULQDQ || len(out) == 0 {
		markWords(data, first, out, before)
		return
	}
	_ = data[len(out)*blockBytes-1]
	markAVX2(&data[0], len(out), first, &out[0], before)
}

// markAVX2 is the AVX2 version of markWords and processes 32 bytes per instruction. For each block,
// the data slice must hold 64 bytes and the output slice must hold one element.
//
//go:noescape
func markAVX2(data *byte, blocks int, first uint64, out *blockMarks, before *blockState)
