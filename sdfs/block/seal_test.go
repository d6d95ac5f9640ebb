package block

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

// TestSealIsTakenBack checks that a segment's index is removed again if its rename fails for lack
// of space. If that removal fails too, the store becomes read-only.
func TestSealIsTakenBack(t *testing.T) {
	for _, failing := range []string{"", "truncate", "sync"} {
		disk := newDisk(t)
		s := openAll(t, tiny(disk))
		putOne(t, s, dataOf(0, 4000))
		var full atomic.Bool
		disk.SetHook(func(op disks.Op) disks.Fault {
			switch {
			case op.Kind == "rename":
				full.Store(true)
				return disks.Fault{Err: syscall.ENOSPC}
			case op.Kind == failing && full.Load():
				return disks.Fault{Err: syscall.EIO}
			}
			return disks.Fault{}
		})
		var err error
		for n := 1; n < 10 && err == nil; n++ {
			_, err = s.Put(t.Context(), dataOf(n, 4000))
		}
		if !errors.Is(err, syscall.ENOSPC) || (s.Err() == nil) != (failing == "") {
			t.Errorf("%q fails: %v, and the store has failed by %v", failing, err, s.Err())
		}
		_ = s.Close() // the store may have failed
	}
}
