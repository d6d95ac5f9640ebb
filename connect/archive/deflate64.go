package archive

import (
	"bufio"
	"errors"
	"io"
	"math/bits"
	"slices"
)

// Deflate64 is Deflate (RFC 1951) with three changes: the window has 64 KB, the distance codes 30
// and 31 are valid, and the length code 285 has 16 extra bits. Neither the standard library nor
// klauspost/compress decodes it.
const (
	windowBytes = 64 << 10
	outputBytes = 256 << 10 // bytes decoded at a time
	maxCodeBits = 15
	fastBits    = 10 // codes up to this length are decoded by one table lookup
	endOfBlock  = 256
)

var errDeflate64 = errors.New("invalid Deflate64 data")

// deflate64Reader decompresses a Deflate64 stream.
type deflate64Reader struct {
	in    *bufio.Reader
	bits  uint64 // unconsumed input, least significant bit first
	nbits int
	err   error // first error; once set, bit reads return zeros

	out  []byte // the sliding window, followed by output that Read has not returned yet
	from int    // index of the first output byte that Read has not returned yet

	inBlock, lastBlock  bool // inBlock is set within a Huffman-coded block
	literals, distances huffmanCode
}

func newDeflate64Reader(r io.Reader) *deflate64Reader {
	return &deflate64Reader{in: bufio.NewReaderSize(r, 64<<10)}
}

// Read implements io.Reader.
func (d *deflate64Reader) Read(p []byte) (int, error) {
	if d.from == len(d.out) {
		d.out = d.out[:copy(d.out, d.out[max(0, len(d.out)-windowBytes):])]
		d.from = len(d.out)
		for d.err == nil && len(d.out) < outputBytes {
			switch {
			case d.inBlock:
				d.decodeSymbol()
			case d.lastBlock:
				d.err = io.EOF
			default:
				d.beginBlock()
			}
		}
		if d.from == len(d.out) {
			return 0, d.err
		}
	}
	n := copy(p, d.out[d.from:])
	d.from += n
	return n, nil
}

func (d *deflate64Reader) fail(err error) {
	if d.err == nil {
		d.err = err
	}
}

// fill loads at least 16 bits, unless the input ends first.
func (d *deflate64Reader) fill() {
	for d.nbits < 16 {
		b, err := d.in.ReadByte()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				d.fail(err)
			}
			return
		}
		d.bits |= uint64(b) << d.nbits
		d.nbits += 8
	}
}

// take consumes n bits, at most 16.
func (d *deflate64Reader) take(n int) int {
	if d.fill(); d.nbits < n {
		d.fail(io.ErrUnexpectedEOF)
		return 0
	}
	v := int(d.bits & (1<<n - 1))
	d.bits, d.nbits = d.bits>>n, d.nbits-n
	return v
}

func (d *deflate64Reader) beginBlock() {
	d.lastBlock = d.take(1) == 1
	switch d.take(2) {
	case 0:
		d.copyStoredBlock()
	case 1:
		d.setCodes(slices.Concat(
			slices.Repeat([]uint8{8}, 144), slices.Repeat([]uint8{9}, 112), slices.Repeat([]uint8{7}, 24),
			slices.Repeat([]uint8{8}, 8),
		), slices.Repeat([]uint8{5}, 32))
	case 2:
		d.readCodes()
	default:
		d.fail(errDeflate64)
	}
}

func (d *deflate64Reader) copyStoredBlock() {
	d.take(d.nbits % 8)
	n := d.take(16)
	if d.take(16) != n^0xFFFF {
		d.fail(errDeflate64)
	}
	for range n {
		b := d.take(8)
		if d.err != nil {
			return
		}
		d.out = append(d.out, byte(b))
	}
}

// readCodes reads the header of a block with dynamic codes (section 3.2.7).
func (d *deflate64Reader) readCodes() {
	literals, distances, count := d.take(5)+257, d.take(5)+1, d.take(4)+4
	var codeLengths [19]uint8
	for _, symbol := range []int{16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15}[:count] {
		codeLengths[symbol] = uint8(d.take(3))
	}
	if !d.literals.set(codeLengths[:]) {
		d.fail(errDeflate64)
	}
	var lengths []uint8
	for d.err == nil && len(lengths) < literals+distances {
		switch symbol := d.symbol(&d.literals); {
		case symbol < 16:
			lengths = append(lengths, uint8(symbol))
		case symbol == 17:
			lengths = append(lengths, make([]uint8, 3+d.take(3))...)
		case symbol == 18:
			lengths = append(lengths, make([]uint8, 11+d.take(7))...)
		case len(lengths) == 0:
			d.fail(errDeflate64)
		default:
			lengths = append(lengths, slices.Repeat(lengths[len(lengths)-1:], 3+d.take(2))...)
		}
	}
	if len(lengths) != literals+distances {
		d.fail(errDeflate64)
		return
	}
	d.setCodes(lengths[:literals], lengths[literals:])
}

func (d *deflate64Reader) setCodes(literals, distances []uint8) {
	if d.inBlock = d.literals.set(literals) && d.distances.set(distances); !d.inBlock {
		d.fail(errDeflate64)
	}
}

// decodeSymbol decodes a literal, a match or the end of the block (section 3.2.5).
func (d *deflate64Reader) decodeSymbol() {
	var length int
	switch symbol := d.symbol(&d.literals); {
	case d.err != nil:
		return
	case symbol < endOfBlock:
		d.out = append(d.out, byte(symbol))
		return
	case symbol == endOfBlock:
		d.inBlock = false
		return
	case symbol < 265:
		length = symbol - 254
	case symbol < 285:
		extra := (symbol - 261) / 4
		length = 3 + (4+(symbol-261)%4)<<extra + d.take(extra)
	case symbol == 285:
		length = 3 + d.take(16)
	default:
		d.fail(errDeflate64)
	}
	distance := d.symbol(&d.distances)
	if distance >= 4 {
		extra := distance/2 - 1
		distance = (2+distance%2)<<extra + d.take(extra)
	}
	start := len(d.out) - distance - 1
	if start < 0 {
		d.fail(errDeflate64)
	}
	for d.err == nil && length > 0 { // a match may overlap the bytes that it produces
		n := min(length, len(d.out)-start)
		d.out = append(d.out, d.out[start:start+n]...)
		length -= n
	}
}

// symbol consumes one Huffman code and returns the symbol that it encodes.
func (d *deflate64Reader) symbol(h *huffmanCode) int {
	d.fill()
	if entry := h.fast[d.bits&(1<<fastBits-1)]; entry != 0 {
		d.take(int(entry & 15))
		return int(entry >> 4)
	}
	code := int(bits.Reverse16(uint16(d.bits)))
	for length := fastBits + 1; length <= maxCodeBits; length++ {
		if i := code>>(16-length) - h.first[length]; i >= 0 && i < len(h.symbols[length]) {
			d.take(length)
			return int(h.symbols[length][i])
		}
	}
	d.fail(errDeflate64)
	return 0
}

// huffmanCode is a canonical Huffman code (section 3.2.2).
type huffmanCode struct {
	// entries are symbol<<4 | length, indexed by the next input bits; 0 for longer codes
	fast    [1 << fastBits]uint16
	first   [maxCodeBits + 1]int      // the first code of each length
	symbols [maxCodeBits + 1][]uint16 // indexed by code length, sorted by code
}

// set builds the Huffman code from the code length of each symbol. It returns false if the code is
// oversubscribed.
func (h *huffmanCode) set(lengths []uint8) bool {
	clear(h.fast[:])
	for length := range h.symbols {
		h.symbols[length] = h.symbols[length][:0]
	}
	for symbol, length := range lengths {
		h.symbols[length] = append(h.symbols[length], uint16(symbol))
	}
	for code, length := 0, 1; length <= maxCodeBits; code, length = code<<1, length+1 {
		if h.first[length] = code; code+len(h.symbols[length]) > 1<<length {
			return false
		}
		for _, symbol := range h.symbols[length] {
			for i := int(bits.Reverse16(uint16(code)) >> (16 - length)); length <= fastBits &&
				i < len(h.fast); i += 1 << length {
				h.fast[i] = symbol<<4 | uint16(length)
			}
			code++
		}
	}
	return true
}
