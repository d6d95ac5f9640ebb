package block

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestEverythingAtOnce runs all methods concurrently on the same few blocks. No call may return
// wrong bytes or an unexpected error, and the accounting must be correct afterward.
func TestEverythingAtOnce(t *testing.T) {
	const blocks = 60
	disk := newDisk(t)
	opts := tiny(disk)
	opts.MemoryBytes, opts.CacheBytes = 8<<10, 32<<10 // small caches force reads from disk
	s := openAll(t, opts)
	content := func(n int) []byte { return dataOf(n, 1+n*n*3) } // up to 10 KB
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	fine := func(err error) {
		var corrupt *CorruptError
		if err == nil || errors.Is(err, context.DeadlineExceeded) ||
			errors.As(err, &corrupt) && (corrupt.Reason == notHere || corrupt.Reason == fileMissing) {
			return
		}
		t.Error(err)
		cancel()
	}
	var wg sync.WaitGroup
	loop := func(times int, do func(n int, id namespace.BlockID)) {
		for range times {
			wg.Go(func() {
				for ctx.Err() == nil {
					n := rand.IntN(blocks)
					do(n, idOf(n))
				}
			})
		}
	}
	loop(2, func(n int, _ namespace.BlockID) {
		var small []SmallBlock
		for i := n; i < min(n+5, blocks); i++ {
			small = append(small, SmallBlock{idOf(i), content(i)})
		}
		_, err := s.PutAll(ctx, small)
		fine(err)
	})
	loop(2, func(n int, id namespace.BlockID) {
		_, err := writeFile(s, id, content(n))
		fine(err)
	})
	loop(1, func(_ int, id namespace.BlockID) { fine(s.Free(id)) })
	loop(1, func(_ int, id namespace.BlockID) { fine(outOfUse(s, namespace.Block{ID: id})) })
	loop(1, func(n int, id namespace.BlockID) { fine(s.QuarantineIfDifferent(ctx, blockOf(id, content(n)))) })
	loop(1, func(int, namespace.BlockID) {
		_, err := s.Compact(ctx, 1<<20)
		fine(err)
		fine(s.DropUnusedSegment())
	})
	loop(2, func(n int, id namespace.BlockID) {
		want := content(n)
		got := make([]byte, len(want))
		err := s.Read(blockOf(id, want), 0, got, n%2 == 0)
		fine(err)
		if err == nil && !bytes.Equal(got, want) {
			t.Error("wrong bytes")
		}
	})
	loop(1, func(n int, id namespace.BlockID) {
		b := blockOf(id, content(n))
		sums, err := s.ChunkChecksums(b)
		fine(err)
		if err == nil && !MatchesChecksums(b, sums) {
			t.Error("wrong checksums")
		}
		_, err = s.Describe(id)
		fine(err)
	})
	loop(1, func(n int, id namespace.BlockID) {
		last := namespace.BlockID{}
		for id := range s.IDs(Position(id), Position(idOf(n/2))) {
			if bytes.Compare(id[:], last[:]) <= 0 {
				t.Error("out of order")
			}
			last = id
		}
		s.Usage()
		fine(s.CheckSegments(ctx, func(e *CorruptError) { t.Error(e) }, func(int64) {}))
		fine(s.EmptyTrashBefore(time.Now().Add(-10 * time.Millisecond)))
	})
	wg.Wait()
	// Canceled calls may have left puts in the queue. This final put waits for the queue to drain.
	_, err := s.PutAll(t.Context(), []SmallBlock{{NewID(), []byte("last")}})
	must(t, err)

	books := func(s *Store) {
		t.Helper()
		live, own, count := map[uint64]int64{}, int64(0), 0
		for _, p := range s.index.all() {
			if count++; p.segment == 0 {
				own += int64(p.length) + footerSize(p.length)
			} else {
				live[p.segment] += recordSize(p.length)
			}
		}
		for number, seg := range s.segments {
			if seg.usedBytes != live[number] {
				t.Errorf("segment %d: %d bytes are wanted, %d is noted", number, live[number], seg.usedBytes)
			}
			delete(live, number)
		}
		if len(live) > 0 || own != s.diskBytes || count != s.Len() {
			t.Errorf("blocks in segments that are gone: %v; %d bytes in files, %d noted; %d blocks, %d noted",
				live, own, s.diskBytes, count, s.Len())
		}
		for n := range blocks {
			if _, ok := s.Has(idOf(n)); ok {
				must(t, holds(s, idOf(n), content(n)))
			}
		}
	}
	books(s)
	must(t, s.Err(), s.Close())
	s = openAll(t, tiny(disk.Restart(true, 0)))
	books(s)
	if len(s.Faults()) > 0 {
		t.Errorf("faults %v", s.Faults())
	}
	must(t, s.Close())
}
