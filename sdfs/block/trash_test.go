package block

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/test/disks"
)

func TestTrashDelay(t *testing.T) {
	disk := newDisk(t)
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	opts := tiny(disk)
	opts.Now = func() time.Time { return now }
	s := openAll(t, opts)
	put := func(n int) {
		t.Helper()
		_, err := writeFile(s, idOf(n), dataOf(n, 1000))
		must(t, err)
	}
	inTrash := func(want ...int) {
		t.Helper()
		var names []string
		for _, n := range want {
			names = append(names, "trash/"+idOf(n).String())
		}
		slices.Sort(names)
		if got := inDir(disk, trashDir); !slices.Equal(got, names) {
			t.Errorf("in the trash: %v, want %v", got, want)
		}
	}
	for n := range 4 {
		put(n)
	}
	start := now
	must(t, s.Free(idOf(0)))
	now = start.Add(time.Minute)
	must(t, s.Free(idOf(1)))
	must(t, s.EmptyTrashBefore(start))
	inTrash(0, 1)
	must(t, s.EmptyTrashBefore(start.Add(time.Second)))
	inTrash(1)
	must(t, s.EmptyTrashBefore(start.Add(time.Minute))) // the cutoff is exclusive
	inTrash(1)

	// A block that is freed, stored and freed again gets a new retention period.
	put(1)
	now = start.Add(10 * time.Minute)
	must(t, s.Free(idOf(1)))
	if got := inDir(disk, trashDir); len(got) != 2 { // the second file must not overwrite the first
		t.Errorf("in the trash: %v", got)
	}
	must(t, s.EmptyTrashBefore(start.Add(5*time.Minute)))
	if got := inDir(disk, trashDir); len(got) != 1 || !strings.HasPrefix(got[0], "trash/"+idOf(1).String()) {
		t.Errorf("in the trash: %v", got)
	}
	must(t, s.EmptyTrashBefore(start.Add(11*time.Minute)))
	inTrash()
	must(t, s.Free(idOf(2)), s.Close())

	// Files already in the trash count as trashed at Open.
	disk = disk.Restart(true, 0)
	now = start.Add(time.Hour)
	opts.FS = disk
	s = openAll(t, opts)
	must(t, s.EmptyTrashBefore(now))
	inTrash(2)
	put(2)
	now = now.Add(time.Minute)
	must(t, s.Free(idOf(2))) // the trash already has a file with this name
	must(t, s.EmptyTrashBefore(now))
	if got := inDir(disk, trashDir); len(got) != 1 {
		t.Errorf("in the trash: %v", got)
	}
	must(t, s.EmptyTrash())
	inTrash()
	must(t, s.Free(idOf(3)))
	inTrash(3)
	must(t, s.Close())
}

// TestTrashIsGone checks that a file already removed from the trash does not cause an error.
func TestTrashIsGone(t *testing.T) {
	disk := newDisk(t)
	s := openAll(t, tiny(disk))
	_, err := writeFile(s, idOf(1), dataOf(1, 1000))
	must(t, err, s.Free(idOf(1)))
	removed := 0
	disk.SetHook(func(op disks.Op) disks.Fault {
		if op.Kind != "remove" {
			return disks.Fault{}
		}
		removed++
		return disks.Fault{Err: syscall.ENOENT, Done: true}
	})
	if err := s.EmptyTrash(); err != nil || removed != 1 || s.Usage().TrashBytes != 0 {
		t.Errorf("%v, after %d removals: %+v", err, removed, s.Usage())
	}
	must(t, s.Close())
}
