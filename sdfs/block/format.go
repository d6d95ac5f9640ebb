package block

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Chunk is the number of bytes of a block that one checksum covers.
const Chunk = 64 << 10

// MaxSmall is the maximum size of a block stored in a segment.
const MaxSmall = 4 * Chunk

// On disk, all numbers are little-endian and all checksums are CRC32C.
//
// A segment holds small blocks:
//
//	header: magic (8) | number (8) | checksum (4)
//	record: magic (4) | length (4) | id (16) | checksum of the block (4) | checksum of the record's
//	        other fields (4) | checksum of each chunk (4 each) | the block
//	index:  for each record: id (16) | offset (8) | length (4)
//	end:    offset of the index (8) | checksum of index and offset (4) | magic (8)
//
// The index and end marker are written when the segment is full. A large block has its own file:
//
//	the block | checksum of each chunk (4 each) | id (16) | length (8) | checksum of the block (4)
//	| checksum of the preceding footer fields (4) | magic (8)
const (
	segMagic      = "RSQSEG\x00\x01"
	segEndMagic   = "RSQSEGE\x01"
	recMagic      = "RSQB"
	largeMagic    = "RSQBLK\x00\x01"
	segHeader     = 8 + 8 + 4
	recHeader     = 4 + 4 + 16 + 4 + 4
	segIndexEntry = 16 + 8 + 4
	segEnd        = 8 + 4 + 8
	largeEnd      = 16 + 8 + 4 + 4 + 8
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var le = binary.LittleEndian

func chunkCount(length uint32) int { return (int(length) + Chunk - 1) / Chunk }

// recordSize returns the number of bytes that a small block occupies in a segment.
func recordSize(length uint32) int64 {
	return recHeader + 4*int64(chunkCount(length)) + int64(length)
}

func encodeSegHeader(number uint64) []byte {
	b := le.AppendUint64([]byte(segMagic), number)
	return le.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func validSegHeader(b []byte, number uint64) bool {
	return len(b) >= segHeader && string(b[:segHeader]) == string(encodeSegHeader(number))
}

// encodeRecord returns the segment record for a small block.
func encodeRecord(id namespace.BlockID, data []byte) ([]byte, namespace.Block) {
	blk := namespace.Block{ID: id, Length: uint32(len(data)), CRC: crc32.Checksum(data, castagnoli)}
	b := make([]byte, 0, recordSize(blk.Length))
	b = append(b, recMagic...)
	b = le.AppendUint32(b, blk.Length)
	b = append(b, id[:]...)
	b = le.AppendUint32(b, blk.CRC)
	b = append(b, 0, 0, 0, 0)
	for start := 0; start < len(data); start += Chunk {
		b = le.AppendUint32(b, crc32.Checksum(data[start:min(start+Chunk, len(data))], castagnoli))
	}
	le.PutUint32(b[28:], headCRC(b))
	return append(b, data...), blk
}

func headCRC(head []byte) uint32 {
	return crc32.Update(crc32.Checksum(head[:28], castagnoli), castagnoli, head[recHeader:])
}

// parseRecord parses a record header without checking the block data. It returns false if data does
// not start with a valid header.
func parseRecord(data []byte) (namespace.Block, bool) {
	if len(data) < recHeader || string(data[:4]) != recMagic {
		return namespace.Block{}, false
	}
	blk := namespace.Block{Length: le.Uint32(data[4:]), ID: namespace.BlockID(data[8:24]), CRC: le.Uint32(data[24:])}
	if blk.Length == 0 || blk.Length > MaxSmall {
		return namespace.Block{}, false
	}
	head := recHeader + 4*chunkCount(blk.Length)
	if len(data) < head || headCRC(data[:head]) != le.Uint32(data[28:]) {
		return namespace.Block{}, false
	}
	return blk, true
}

// firstBadChunk returns the index of the first chunk with a wrong checksum, or -1. The record's
// header must have been accepted by parseRecord.
func firstBadChunk(rec []byte, blk namespace.Block) int {
	sums := rec[recHeader:]
	data := rec[recHeader+4*chunkCount(blk.Length):]
	for i := range chunkCount(blk.Length) {
		part := data[i*Chunk : min((i+1)*Chunk, len(data))]
		if crc32.Checksum(part, castagnoli) != le.Uint32(sums[4*i:]) {
			return i
		}
	}
	return -1
}

// A segmentRecord is a block and the offset of its record in a segment.
type segmentRecord struct {
	blk namespace.Block // the CRC field is unset if the record came from an index
	off int64
}

func encodeSegEnd(records []segmentRecord, off int64) []byte {
	b := make([]byte, 0, len(records)*segIndexEntry+segEnd)
	for _, r := range records {
		b = append(b, r.blk.ID[:]...)
		b = le.AppendUint64(b, uint64(r.off))
		b = le.AppendUint32(b, r.blk.Length)
	}
	b = le.AppendUint64(b, uint64(off))
	b = le.AppendUint32(b, crc32.Checksum(b, castagnoli))
	return append(b, segEndMagic...)
}

// parseSegEnd returns the offset of a sealed segment's index. The size argument is the size of the
// file.
func parseSegEnd(end []byte, size int64) (int64, bool) {
	if len(end) != segEnd || string(end[12:]) != segEndMagic {
		return 0, false
	}
	off := int64(le.Uint64(end))
	ok := off >= segHeader && off <= size-segEnd && (size-segEnd-off)%segIndexEntry == 0
	return off, ok
}

// parseIndex parses the index and the end marker that follows it. The off argument is the file
// offset at which the data starts.
func parseIndex(data []byte, off int64) ([]segmentRecord, bool) {
	if len(data) < segEnd {
		return nil, false
	}
	list, end := data[:len(data)-segEnd], data[len(data)-segEnd:]
	if crc32.Checksum(data[:len(data)-12], castagnoli) != le.Uint32(end[8:]) || len(list)%segIndexEntry != 0 {
		return nil, false
	}
	records := make([]segmentRecord, 0, len(list)/segIndexEntry)
	for ; len(list) > 0; list = list[segIndexEntry:] {
		r := segmentRecord{off: int64(le.Uint64(list[16:]))}
		r.blk.ID, r.blk.Length = namespace.BlockID(list[:16]), le.Uint32(list[24:])
		if r.blk.Length == 0 || r.blk.Length > MaxSmall || r.off < segHeader || r.off > off-recordSize(r.blk.Length) {
			return nil, false
		}
		records = append(records, r)
	}
	return records, true
}

// A footer is the trailer that follows a large block in its file.
type footer struct {
	blk  namespace.Block
	sums []byte // 4 bytes per chunk
}

func (f footer) sum(chunk int) uint32 { return le.Uint32(f.sums[4*chunk:]) }

func encodeFooter(blk namespace.Block, sums []byte) []byte {
	b := append(make([]byte, 0, len(sums)+largeEnd), sums...)
	b = append(b, blk.ID[:]...)
	b = le.AppendUint64(b, uint64(blk.Length))
	b = le.AppendUint32(b, blk.CRC)
	b = le.AppendUint32(b, crc32.Checksum(b, castagnoli))
	return append(b, largeMagic...)
}

// footerSize returns the size of the footer for a large block of the given length.
func footerSize(length uint32) int64 { return 4*int64(chunkCount(length)) + largeEnd }

// parseFooter parses the footer of a block of the given length.
func parseFooter(b []byte, length uint32) (footer, bool) {
	n := 4 * chunkCount(length)
	if int64(len(b)) != footerSize(length) || string(b[len(b)-8:]) != largeMagic ||
		crc32.Checksum(b[:len(b)-12], castagnoli) != le.Uint32(b[len(b)-12:]) || le.Uint64(b[n+16:]) != uint64(length) {
		return footer{}, false
	}
	return footer{
		blk:  namespace.Block{ID: namespace.BlockID(b[n : n+16]), Length: length, CRC: le.Uint32(b[n+24:])},
		sums: b[:n:n],
	}, true
}

// blockLength returns the length of the block in a file of the given size. The caller must confirm
// it against the footer.
func blockLength(size int64) (uint32, bool) {
	rest := size - largeEnd
	if rest < 1+4 || rest > namespace.MaxBlock+4*namespace.MaxBlock/Chunk {
		return 0, false
	}
	// The equation length + 4*ceil(length/Chunk) = rest has at most one solution.
	length := rest - 4*((rest+Chunk+3)/(Chunk+4))
	if length < 1 || length+4*int64(chunkCount(uint32(length))) != rest {
		return 0, false
	}
	return uint32(length), true
}
