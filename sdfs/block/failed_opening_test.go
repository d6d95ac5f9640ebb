package block

import (
	"context"
	"errors"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

// leftByKill returns the disk of a store that was killed while writing, with an invalid file added
// to the block directory.
func leftByKill(t *testing.T, at int) (*disks.Disk, played) {
	t.Helper()
	disk := newDisk(t)
	before := disk.Ops()
	disk.SetHook(func(op disks.Op) disks.Fault { return disks.Fault{Stop: op.N == before+at} })
	p, _ := run(disk)
	left := disk.Restart(true, 0)
	f, err := left.Create(blockName(idOf(1000)))
	must(t, err)
	_, err = f.WriteAt([]byte("no block has so few bytes"), 0)
	must(t, err, f.Sync(), f.Close(), left.SyncDir(blockDir))
	return left, p
}

// TestFailedOpening fails each operation while recovering a killed store. Opening must either
// return the error or find all acknowledged blocks. In both cases, the next open must find them.
func TestFailedOpening(t *testing.T) {
	for _, killed := range []int{12, 25, 43, 60, 78, 95, 110} {
		disk, _ := leftByKill(t, killed)
		before := disk.Ops()
		s, err := tryOpenAll(tiny(disk))
		must(t, err, s.Close())
		opening := disk.Ops() - before
		refused := 0
		for n := 1; n <= opening; n++ {
			for _, write := range []bool{false, true} {
				disk, p := leftByKill(t, killed)
				hit := false
				disk.SetHook(func(op disks.Op) disks.Fault {
					if op.N != before+n || op.Mutates() != write {
						return disks.Fault{}
					}
					hit = true
					return disks.Fault{Err: syscall.EIO}
				})
				s, err := tryOpenAll(tiny(disk))
				disk.SetHook(nil)
				if !hit {
					if err == nil {
						must(t, s.Close())
					}
					continue
				}
				if err != nil {
					refused++
				} else {
					// unreadable blocks are unavailable until the disk recovers
					if err := p.verify(s); err != nil && write {
						t.Errorf("killed at %d, operation %d fails: %v", killed, n, err)
					}
					_ = s.Close()
				}
				s, err = tryOpenAll(tiny(disk.Restart(true, 0)))
				if err == nil {
					err = p.verify(s)
					_ = s.Close()
				}
				if err != nil {
					t.Errorf("killed at %d, operation %d has failed, and the next opening: %v", killed, n, err)
				}
			}
		}
		if refused < opening/2 {
			t.Errorf("killed at %d: %d of %d operations can fail unnoticed", killed, opening-refused, opening)
		}
	}
}

// TestOpeningIsStopped checks that canceling the context stops the segment scan.
func TestOpeningIsStopped(t *testing.T) {
	disk, _ := leftByKill(t, 60)
	s, err := Open(t.Context(), tiny(disk))
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := s.OpenWithAll(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("stopped: %v", err)
	}
	must(t, s.Close())
}
