package block

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/disks"
)

// long enables all seeds, which takes about a minute.
var long = os.Getenv("SDFS_LONG") != ""

// played records the blocks that a run stored and which of them were acknowledged.
type played struct {
	data  map[namespace.BlockID][]byte // every block that the run tried to store
	acked map[namespace.BlockID]bool   // blocks that must exist
}

// play stores small and large blocks, frees some, quarantines and re-stores others, and compacts.
// It stops at the first error.
func play(s *Store) (played, error) {
	ctx := context.Background()
	p := played{data: map[namespace.BlockID][]byte{}, acked: map[namespace.BlockID]bool{}}
	n := 0
	group := func(sizes ...int) ([]SmallBlock, error) {
		var small []SmallBlock
		for _, size := range sizes {
			n++
			small = append(small, SmallBlock{idOf(n), dataOf(n, size)})
			p.data[idOf(n)] = dataOf(n, size)
		}
		_, err := s.PutAll(ctx, small)
		for _, b := range small {
			p.acked[b.ID] = p.acked[b.ID] || err == nil
		}
		return small, err
	}
	first, err := group(100, 5000, 1, 900)
	if err != nil {
		return p, err
	}
	for size := 300; size < 2000; size += 300 {
		if _, err := group(size, 700); err != nil {
			return p, err
		}
	}
	for range 2 {
		n++
		p.data[idOf(n)] = dataOf(n, 70000+n)
		if _, err := writeFile(s, idOf(n), p.data[idOf(n)]); err != nil {
			return p, err
		}
		p.acked[idOf(n)] = true
	}
	if _, err := s.PutAll(ctx, first); err != nil { // store the same blocks again
		return p, err
	}
	large := idOf(n)
	for _, id := range []namespace.BlockID{first[1].ID, idOf(6), idOf(8), large} {
		p.acked[id] = false
		if err := s.Free(id); err != nil {
			return p, err
		}
	}
	for _, id := range []namespace.BlockID{first[3].ID, idOf(n - 1)} { // one small block and one large block
		p.acked[id] = false
		if err := outOfUse(s, namespace.Block{ID: id}); err != nil {
			return p, err
		}
	}
	if _, err := s.PutAll(ctx, first[3:]); err != nil {
		return p, err
	}
	p.acked[first[3].ID] = true
	if _, err := writeFile(s, idOf(n-1), p.data[idOf(n-1)]); err != nil {
		return p, err
	}
	p.acked[idOf(n-1)] = true
	for more := true; more; {
		if more, err = s.Compact(ctx, 1<<20); err != nil {
			return p, err
		}
	}
	if err := s.EmptyTrash(); err != nil {
		return p, err
	}
	_, err = group(200, 300)
	return p, err
}

// verify checks that a reopened store has every acknowledged block and no torn blocks.
func (p played) verify(s *Store) error {
	for id, acked := range p.acked {
		if err := holds(s, id, p.data[id]); err != nil && acked {
			return fmt.Errorf("acknowledged: %w", err)
		}
	}
	for id := range s.IDs(0, 0) {
		if p.data[id] == nil {
			return fmt.Errorf("block %s was never put", id)
		}
		if err := holds(s, id, p.data[id]); err != nil {
			return fmt.Errorf("claimed: %w", err)
		}
	}
	return nil
}

// again repeats the write of every block, as a client does when the outcome is unknown, and marks
// the blocks as acknowledged.
func (p played) again(s *Store) error {
	for id, data := range p.data {
		var err error
		if len(data) > MaxSmall/4 {
			_, err = writeFile(s, id, data)
		} else {
			_, err = s.PutAll(context.Background(), []SmallBlock{{id, data}})
		}
		if err != nil {
			return err
		}
		p.acked[id] = true
	}
	return nil
}

// survives verifies the store left by a run, both in its current state and after a further power
// loss. The disk must be stopped.
func (p played) survives(t *testing.T, disk *disks.Disk, what string) {
	t.Helper()
	open := func(d *disks.Disk, step string, check func(*Store) error) {
		t.Helper()
		s, err := tryOpenAll(tiny(d))
		if err == nil {
			err = check(s)
			s.Close()
		}
		if err != nil {
			t.Fatalf("%s, %s: %v\n%s", what, step, err, d.Files())
		}
	}
	first := disk.Restart(true, 0)
	there := played{data: p.data, acked: map[namespace.BlockID]bool{}}
	open(first, "opened", func(s *Store) error {
		for id := range s.IDs(0, 0) {
			there.acked[id] = true
		}
		return p.verify(s)
	})
	// Once a block has been reported as present, it must survive any crash.
	open(first.Restart(false, 0), "opened, power lost", there.verify)
	p.acked = maps.Clone(p.acked)
	second := disk.Restart(true, 0)
	open(second, "put again", p.again)
	open(second.Restart(false, 0), "put again, power lost", p.verify)
}

func run(disk *disks.Disk) (played, error) {
	s, err := tryOpenAll(tiny(disk))
	if err != nil {
		return played{}, err
	}
	defer s.Close()
	return play(s)
}

// TestCrash crashes a store before, during and after each mutating disk operation, and again during
// recovery.
func TestCrash(t *testing.T) {
	disk := newDisk(t)
	p, err := run(disk)
	must(t, err)
	ops := disk.Ops()
	p.survives(t, disk, "not stopped")
	seeds := []uint64{0, 1, 2, 3}
	if long {
		seeds = make([]uint64, 30)
		for i := range seeds {
			seeds[i] = uint64(i)
		}
	}
	for n := 1; n <= ops; n++ {
		for kind, fault := range map[string]disks.Fault{
			"before": {Stop: true}, "after": {Stop: true, Done: true}, "within": {Stop: true, Tear: 1500},
		} {
			disk, hit := newDisk(t), false
			disk.SetHook(at(disk.Ops()+n-newDisk(t).Ops(), fault, &hit))
			p, _ := run(disk)
			if !hit {
				continue
			}
			p.survives(t, disk.Restart(true, 0), fmt.Sprintf("killed %s operation %d", kind, n))
			for _, seed := range seeds {
				what := fmt.Sprintf("power lost %s operation %d (seed %d)", kind, n, seed)
				left := disk.Restart(false, seed)
				p.survives(t, left, what)
				// Crash again during recovery.
				again, hit := disk.Restart(false, seed), false
				again.SetHook(at(4+n%17, fault, &hit))
				if s, err := tryOpenAll(tiny(again)); err == nil {
					s.Close()
				}
				p.survives(t, again.Restart(false, seed), what+", and again on opening")
			}
		}
	}
}

// at returns a hook that injects a fault at the nth operation, provided that the operation modifies
// the disk.
func at(n int, fault disks.Fault, hit *bool) func(disks.Op) disks.Fault {
	return func(op disks.Op) disks.Fault {
		if op.N != n || !op.Mutates() || fault.Tear > 0 && op.Kind != "write" {
			return disks.Fault{}
		}
		*hit = true
		return fault
	}
}

// TestFailedOperation fails each operation once, and checks that it can be retried in the same
// process or the next.
func TestFailedOperation(t *testing.T) {
	disk := newDisk(t)
	before := disk.Ops()
	_, err := run(disk)
	must(t, err)
	for n := before; n <= disk.Ops(); n++ {
		for _, fault := range []disks.Fault{{Err: syscall.EIO}, {Err: syscall.ENOSPC, Tear: 700}} {
			disk := newDisk(t)
			disk.SetHook(func(op disks.Op) disks.Fault {
				if op.N == n {
					return fault
				}
				return disks.Fault{}
			})
			s, err := tryOpenAll(tiny(disk))
			if err != nil {
				continue
			}
			p, err := play(s)
			// Remove the hook: this run may not have reached the fault, and verification must not
			// hit it.
			disk.SetHook(nil)
			if verr := p.verify(s); verr != nil {
				t.Fatalf("operation %d failed: %v", n, verr)
			}
			if err != nil && s.Err() == nil {
				if err := p.again(s); err != nil && s.Err() == nil {
					t.Fatalf("operation %d failed: again: %v", n, err)
				}
			}
			s.Close()
			p.survives(t, disk.Restart(true, 0), fmt.Sprintf("operation %d failed, then killed", n))
			p.survives(t, disk.Restart(false, uint64(n)), fmt.Sprintf("operation %d failed, then power lost", n))
		}
	}
}

// TestNewSegmentStays kills a process before a new segment's name is durable, and checks that the
// blocks added to the segment by the next process survive.
func TestNewSegmentStays(t *testing.T) {
	disk := newDisk(t)
	settle := func(claim ...namespace.Block) *Store {
		s, err := Open(t.Context(), tiny(disk))
		must(t, err)
		for _, b := range claim {
			if !s.Claim(b) {
				t.Errorf("block %s is gone: %v", b.ID, disk.Files())
			}
		}
		must(t, s.OpenWithClaimed(false))
		return s
	}
	s := settle()
	disk.SetHook(func(op disks.Op) disks.Fault {
		return disks.Fault{Stop: op.Kind == "syncdir" && op.Path == segmentDir}
	})
	if _, err := s.Put(t.Context(), []byte("x")); err == nil {
		t.Fatal("was not stopped")
	}
	s.Close()
	disk = disk.Restart(true, 0)
	if !slices.Contains(disk.Files(), "segments/0000000000000001.open") {
		t.Fatalf("no segment is left: %v", disk.Files())
	}
	s = settle()
	b := putOne(t, s, []byte("y"))
	must(t, s.Close())
	disk = disk.Restart(false, 0)
	must(t, settle(b).Close())
}
