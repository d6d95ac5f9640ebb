package block

import (
	"bytes"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

func TestLengthOf(t *testing.T) {
	for _, length := range []uint32{
		1, 2, Chunk - 1, Chunk, Chunk + 1, 7*Chunk - 3, 7 * Chunk, 100*Chunk + 5, namespace.MaxBlock - 1,
		namespace.MaxBlock,
	} {
		if got, ok := blockLength(int64(length) + footerSize(length)); !ok || got != length {
			t.Errorf("a block of %d bytes is taken for one of %d (%t)", length, got, ok)
		}
	}
	for _, size := range []int64{
		0, largeEnd, largeEnd + 4, Chunk + 1 + 4 + largeEnd, Chunk + 4 + 4 + largeEnd,
		namespace.MaxBlock + 1 + footerSize(namespace.MaxBlock),
		namespace.MaxBlock * 2,
	} {
		if got, ok := blockLength(size); ok {
			t.Errorf("a file of %d bytes is taken for a block of %d", size, got)
		}
	}
}

// TestForgedFigures checks that impossible offsets and lengths are rejected even if their checksum
// is valid.
func TestForgedFigures(t *testing.T) {
	const indexAt = segHeader + recHeader + 4*4 + MaxSmall // just after the largest possible record
	for _, tt := range []struct {
		off    int64
		length uint32
		want   bool
	}{
		{segHeader, MaxSmall, true}, {segHeader, 1, true}, {segHeader, 0, false}, {segHeader, MaxSmall + 1, false},
		{segHeader - 1, 1, false}, {segHeader + 1, MaxSmall, false}, {indexAt - recordSize(1), 1, true},
		{indexAt - recordSize(1) + 1, 1, false}, {-1, 1, false},
	} {
		records := []segmentRecord{{blk: namespace.Block{ID: namespace.BlockID{1}, Length: tt.length}, off: tt.off}}
		if got, ok := parseIndex(encodeSegEnd(records, indexAt), indexAt); ok != tt.want ||
			ok && !slices.Equal(got, records) {
			t.Errorf("%d bytes at %d: %v, %t", tt.length, tt.off, got, ok)
		}
	}
	if got, ok := parseIndex(encodeSegEnd(nil, segHeader), segHeader); !ok || len(got) > 0 {
		t.Errorf("an index without records: %v, %t", got, ok)
	}
	odd := le.AppendUint64([]byte("odd"), segHeader)
	odd = append(le.AppendUint32(odd, crc32.Checksum(odd, castagnoli)), segEndMagic...)
	if got, ok := parseIndex(odd, segHeader); ok {
		t.Errorf("an index of three bytes: %v", got)
	}
	const size = segHeader + 2*segIndexEntry + segEnd
	for off, want := range map[int64]bool{
		segHeader: true, segHeader + segIndexEntry: true, size - segEnd: true, segHeader + 1: false,
		segHeader - segIndexEntry: false, size - segEnd + segIndexEntry: false,
	} {
		end := encodeSegEnd(nil, off)
		if _, ok := parseSegEnd(end, size); ok != want {
			t.Errorf("an index at %d of %d bytes: %t", off, size, ok)
		}
		end[len(end)-1] ^= 1
		if _, ok := parseSegEnd(end, size); ok {
			t.Errorf("an index at %d behind which something else stands", off)
		}
	}
	b := namespace.Block{ID: namespace.BlockID{1}, Length: 10}
	if _, ok := parseFooter(encodeFooter(b, make([]byte, 4)), 10); !ok {
		t.Error("a right footer is refused")
	}
	if _, ok := parseFooter(encodeFooter(b, make([]byte, 4)), 11); ok {
		t.Error("a footer of ten bytes counts for eleven")
	}
	other := encodeFooter(b, make([]byte, 4))
	other[len(other)-1] ^= 1
	if _, ok := parseFooter(other, 10); ok {
		t.Error("a footer with another ending counts")
	}
	rec, blk := encodeRecord(namespace.BlockID{7}, make([]byte, Chunk+1))
	for _, size := range []int{0, 4, recHeader, recHeader + 4, recHeader + 7, recHeader + 8, len(rec)} {
		if got, ok := parseRecord(rec[:size]); ok != (size >= recHeader+8) || ok && got != blk {
			t.Errorf("the first %d bytes of a record: %v, %t", size, got, ok)
		}
	}
}

// TestRecordSizes checks that a small block is encoded as one record with exactly one checksum per
// chunk.
func TestRecordSizes(t *testing.T) {
	for _, length := range []int{1, Chunk - 1, Chunk, Chunk + 1, 2 * Chunk, MaxSmall - 1, MaxSmall} {
		rec, blk := encodeRecord(namespace.BlockID{7}, bytes.Repeat([]byte{5}, length))
		if got, ok := parseRecord(rec); !ok || got != blk || int64(len(rec)) != recordSize(uint32(length)) {
			t.Errorf("%d bytes: %v (%t) in a record of %d bytes, want %v in %d",
				length, got, ok, len(rec), blk, recordSize(uint32(length)))
		}
	}
	for _, length := range []int{0, MaxSmall + 1} {
		if rec, _ := encodeRecord(namespace.BlockID{7}, make([]byte, length)); len(rec) > 0 {
			if got, ok := parseRecord(rec); ok {
				t.Errorf("a record of %d bytes is taken for %v", length, got)
			}
		}
	}
}

// segmentOf returns the bytes of a sealed segment with blocks of the given sizes.
func segmentOf(sizes ...int) ([]byte, []segmentRecord) {
	data := encodeSegHeader(1)
	var records []segmentRecord
	for i, n := range sizes {
		rec, blk := encodeRecord(namespace.BlockID{byte(i + 1)}, bytes.Repeat([]byte{byte(i)}, n))
		records = append(records, segmentRecord{blk: blk, off: int64(len(data))})
		data = append(data, rec...)
	}
	return append(data, encodeSegEnd(records, int64(len(data)))...), records
}

func TestParseSegment(t *testing.T) {
	data, records := segmentOf(10, Chunk+5, 1, 300)
	body := records[3].off + recordSize(300)
	l := parseSegment(data[:body], 1)
	if !slices.Equal(l.records, records) || len(l.gaps) > 0 {
		t.Errorf("found %v, gaps %v", l.records, l.gaps)
	}
	// A damaged header makes only its own record unreadable.
	bad := slices.Clone(data[:body])
	bad[records[1].off+9] ^= 1
	l = parseSegment(bad, 1)
	if want := []segmentRecord{records[0], records[2], records[3]}; !slices.Equal(l.records, want) ||
		!slices.Equal(l.gaps, []segmentRange{{records[1].off, records[2].off}}) {
		t.Errorf("behind damage: found %v, gaps %v", l.records, l.gaps)
	}
	off, ok := parseSegEnd(data[len(data)-segEnd:], int64(len(data)))
	if !ok || off != body {
		t.Fatalf("the index is at %d (%t), want %d", off, ok, body)
	}
	index, ok := parseIndex(data[off:], off)
	for i := range index {
		index[i].blk.CRC = records[i].blk.CRC
	}
	if !ok || !slices.Equal(index, records) {
		t.Errorf("the index says %v (%t)", index, ok)
	}
}

func FuzzSegment(f *testing.F) {
	data, _ := segmentOf(10, Chunk+5, 1)
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		size := int64(len(data))
		at := int64(min(segHeader, len(data)))
		l := parseSegment(data, 1)
		for _, r := range l.records {
			if r.off < at || r.off+recordSize(r.blk.Length) > size {
				t.Fatalf("a record at %d overlaps or ends outside", r.off)
			}
			at = r.off + recordSize(r.blk.Length)
			firstBadChunk(data[r.off:at], r.blk)
		}
		if len(data) >= segEnd {
			if off, ok := parseSegEnd(data[len(data)-segEnd:], size); ok {
				if index, ok := parseIndex(data[off:], off); ok {
					for _, r := range index {
						if r.off+recordSize(r.blk.Length) > off {
							t.Fatal("the index points behind the records")
						}
					}
				}
			}
		}
	})
}

func FuzzFooter(f *testing.F) {
	f.Add(encodeFooter(namespace.Block{Length: Chunk + 1}, make([]byte, 8)), uint32(Chunk+1))
	f.Fuzz(func(t *testing.T, data []byte, length uint32) {
		length = length%namespace.MaxBlock + 1
		foot, ok := parseFooter(data, length)
		if !ok {
			return
		}
		if !bytes.Equal(encodeFooter(foot.blk, foot.sums), data) {
			t.Fatal("a footer does not read back as it was written")
		}
		foot.sum(chunkCount(length) - 1)
	})
}
