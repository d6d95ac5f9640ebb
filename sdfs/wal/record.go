package wal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A log file consists of a header followed by records. All numbers are little-endian.
//
//	header: magic (8) | index of the first record (8) | CRC32C of these (4)
//	record: payload length (4) | CRC32C of other fields (4) | kind (1) | index (8) | durable (8) | payload
//
// The "durable" field is the highest index known to be on disk when the record was written. A later
// record thus proves that earlier records were acknowledged.
const (
	fileMagic    = "RSQLWAL\x01"
	fileHeader   = 8 + 8 + 4
	recordHeader = 4 + 4 + 1 + 8 + 8
	kindEntry    = 1
)

// MaxPayload is the maximum size of a record's payload in bytes.
const MaxPayload = 64 << 20

// A DamageError reports that one of the log's files is damaged.
type DamageError struct {
	Path   string // path on disk
	Offset int64  // byte offset in the file
	Reason string
}

func (e *DamageError) Error() string {
	return fmt.Sprintf("%s is damaged at byte %d: %s", e.Path, e.Offset, e.Reason)
}

type record struct {
	index, durable uint64
	payload        []byte
}

func appendFileHeader(b []byte, magic string, index uint64) []byte {
	start := len(b)
	b = append(b, magic...)
	b = binary.LittleEndian.AppendUint64(b, index)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// parseFileHeader returns the index in the header of a log file or snapshot.
func parseFileHeader(data []byte, magic string) (uint64, bool) {
	if len(data) < fileHeader || string(data[:8]) != magic ||
		crc32.Checksum(data[:16], castagnoli) != binary.LittleEndian.Uint32(data[16:]) {
		return 0, false
	}
	return binary.LittleEndian.Uint64(data[8:]), true
}

func appendRecord(b []byte, r record) []byte {
	start := len(b)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(r.payload)))
	b = append(b, 0, 0, 0, 0, kindEntry)
	b = binary.LittleEndian.AppendUint64(b, r.index)
	b = binary.LittleEndian.AppendUint64(b, r.durable)
	b = append(b, r.payload...)
	binary.LittleEndian.PutUint32(b[start+4:], recordCRC(b[start:]))
	return b
}

func recordCRC(rec []byte) uint32 {
	return crc32.Update(crc32.Checksum(rec[:4], castagnoli), castagnoli, rec[8:])
}

// parseRecord parses the record at the start of data. It returns the record's size, which is 0 if
// the record is incomplete or invalid.
func parseRecord(data []byte) (r record, n int) {
	if len(data) < recordHeader {
		return record{}, 0
	}
	size := int64(binary.LittleEndian.Uint32(data)) + recordHeader
	if size > MaxPayload+recordHeader || size > int64(len(data)) || data[8] != kindEntry {
		return record{}, 0
	}
	data = data[:size]
	if recordCRC(data) != binary.LittleEndian.Uint32(data[4:]) {
		return record{}, 0
	}
	return record{
		index:   binary.LittleEndian.Uint64(data[9:]),
		durable: binary.LittleEndian.Uint64(data[17:]),
		payload: data[recordHeader:],
	}, int(size)
}

// parseFile calls fn with each record of a log file and its offset, until a record is invalid or fn
// returns false. It returns the offset at which it stopped.
func parseFile(data []byte, fn func(off int64, r record) bool) int64 {
	off := min(int64(fileHeader), int64(len(data)))
	for off < int64(len(data)) {
		r, n := parseRecord(data[off:])
		if n == 0 || !fn(off, r) {
			break
		}
		off += int64(n)
	}
	return off
}

// provesDurable reports whether the record with the given index must have been durable. The data
// starts with an invalid record. provesDurable searches it for a valid record that was written
// after the given index was known to be on disk.
func provesDurable(data []byte, index uint64) bool {
	for i := 1; i+recordHeader <= len(data); i++ {
		at := binary.LittleEndian.Uint64(data[i+9:])
		durable := binary.LittleEndian.Uint64(data[i+17:])
		if data[i+8] != kindEntry || durable < index || durable >= at {
			continue // this cheap test avoids computing a checksum at most offsets
		}
		if _, n := parseRecord(data[i:]); n > 0 {
			return true
		}
	}
	return false
}
