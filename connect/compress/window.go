package compress

import (
	"encoding/binary"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz/lzma"

	"github.com/rainsql/rainsql/connect/scan"
)

// WindowHeadBytes is enough of a file for ClaimWindow.
const WindowHeadBytes = 64

// ClaimWindow fails if the process cannot afford to decompress data that begins with head.
func ClaimWindow(kind string, head []byte) error {
	return scan.ClaimMemory("decompression window", declaredWindow(kind, head))
}

// declaredWindow returns the memory that the first frame or block of a file needs for decompression,
// or 0 if that is small or the header is not understood.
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

// xzDictionarySize reads the first block header (section 3.1 of the .xz format) if its first filter is LZMA2.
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
	size, _ := lzma.DecodeDictCap(rest[2]) // 0 for an invalid one, which the reader reports
	return size
}
