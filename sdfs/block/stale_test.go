package block

import (
	"context"
	"testing"
	"time"
)

// TestStaleSegment checks that repeatedly rewriting a small table next to a long-lived block uses
// little space, well before a segment fills up.
func TestStaleSegment(t *testing.T) {
	disk := newDisk(t)
	s := openAll(t, Options{
		FS: disk, SegmentBytes: 1 << 20, BlockBytes: 1 << 20, CacheBytes: 1 << 20, MemoryBytes: 16 << 10,
	})
	defer func() { must(t, s.Close()) }()
	kept := putOne(t, s, dataOf(0, 5000))
	last := putOne(t, s, dataOf(1, 8000))
	for n := range 100 {
		next := putOne(t, s, dataOf(n+2, 8000))
		must(t, s.Free(last.ID))
		last = next
	}
	for more := true; more; {
		var err error
		if more, err = s.Compact(context.Background(), 1<<20); err != nil {
			t.Fatal(err)
		}
	}
	must(t, s.EmptyTrashBefore(time.Time{}))
	var sum int64
	names, err := disk.List(segmentDir)
	must(t, err)
	for _, e := range names {
		sum += e.Size
	}
	if sum > 1<<19 {
		t.Errorf("%d bytes are used for 13,000", sum)
	}
	must(t, holds(s, kept.ID, dataOf(0, 5000)))
}

// TestStaleMove checks that a compaction move does not overwrite a block stored later under the
// same ID.
func TestStaleMove(t *testing.T) {
	s := openAll(t, tiny(newDisk(t)))
	defer func() { must(t, s.Close()) }()
	write := func(p *pendingPut, data []byte) {
		t.Helper()
		p.record, p.blk = encodeRecord(idOf(1), data)
		p.done = make(chan error, 1)
		if !s.queue.Put(p) {
			t.Fatal("the store is closed")
		}
		must(t, <-p.done)
	}
	write(&pendingPut{hasGivenID: true}, dataOf(1, 100))
	from, _, _ := s.locate(idOf(1))
	must(t, s.Free(idOf(1)))
	write(&pendingPut{hasGivenID: true}, dataOf(2, 200))
	write(&pendingPut{isMove: true, from: from}, dataOf(1, 100))
	must(t, holds(s, idOf(1), dataOf(2, 200)))
}
