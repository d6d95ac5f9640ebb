//go:build !amd64

package json

// mark fills the output slice, which must have one element for each 64 bytes of data. The mask
// named first selects the bits to use in the first block.
func mark(data []byte, first uint64, out []blockMarks, before *blockState) {
	markWords(data, first, out, before)
}
