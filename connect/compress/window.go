package compress

import (
	"encoding/binary"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz/lzma"

	"github.com/rainsql/rainsql/connect/scan"
)

// WindowHeadBytes is the number of leading bytes that ClaimWindow needs.
const WindowHeadBytes = 64

// ClaimWindow returns an error if the process does not have enough memory to decompress the data
// whose first bytes are given in head.
func ClaimWindow(kind string, head []byte) error {
	return scan.ClaimMemory("decompression window", declaredWindow(kind, head))
}

// declaredWindow returns the memory needed to decompress the first frame or block of a file. It
// returns 0 if the amount is small or the header cannot be parsed.
func declaredWindow(kind string, head []byte) int64 {
	switch kind {
	case Zstd:
		var h zstd.Header
		if h.Decode(head) != nil {
			return 0
		}
		if h.SingleSegment {
			h.WindowSize = h.FrameContentSize
		}
		return int64(min(h.WindowSize, MaxWindow))
	case Xz:
		return min(xzDictionarySize(head), MaxWindow)
	}
	return 0
}

// xzDictionarySize returns the dictionary size from the first block header (section 3.1 of the .xz
// format), or 0 if the first filter is not LZMA2.
func xzDictionarySize(head []byte) int64 {
	const flagsOffset, hasCompressedSize, hasUncompressedSize, lzma2 = 13, 0x40, 0x80, 0x21
	if len(head) <= flagsOffset {
		return 0
	}
	flags, rest := head[flagsOffset], head[flagsOffset+1:]
	for _, field := range []byte{hasCompressedSize, hasUncompressedSize} {
		if _, n := binary.Uvarint(rest); flags&field != 0 && n > 0 {
			rest = rest[n:]
		}
	}
	if len(rest) < 3 || rest[0] != lzma2 {
		return 0
	}
	size, _ := lzma.DecodeDictCap(rest[2]) // size is 0 if the byte is invalid; the reader reports that error
	return size
}
