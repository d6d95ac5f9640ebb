package sdfs

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

// TestOpenOnFailingDisk fails each disk call in turn while opening and reading a store, after both
// a clean close and a crash. Open must either return the error or find all files intact. In both
// cases, the next Open must find all files.
func TestOpenOnFailingDisk(t *testing.T) {
	closed, want := closedStore(t)
	killed := closed.Restart(true, 0)
	s, err := Open(t.Context(), tiny(killed))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Append(t.Context(), "p", []byte("more")); err != nil {
		t.Fatal(err)
	}
	more := maps.Clone(want)
	more["p"] += "more"
	killed.Stop()
	_ = s.Close() // simulate a killed process
	for name, tt := range map[string]struct {
		disk *disks.Disk
		want contents
	}{"closed": {closed, want}, "killed": {killed, more}} {
		t.Run(name, func(t *testing.T) {
			ignored := map[string]int{}
			failEach(t, func(hook func(disks.Op) disks.Fault) error {
				disk, failed := tt.disk.Restart(true, 0), disks.Op{}
				disk.SetHook(func(op disks.Op) disks.Fault {
					fault := hook(op)
					if fault.Err != nil {
						failed = op
					}
					return fault
				})
				s, err := Open(context.Background(), tiny(disk))
				if err == nil && failed.N > 0 {
					first, _, _ := strings.Cut(failed.Path, "/")
					ignored[failed.Kind+" "+first]++
				}
				if err == nil {
					var got contents
					if got, err = readAllFiles(s); err == nil && !maps.Equal(got, tt.want) {
						t.Errorf("the store holds %s", sizes(got))
					}
					_ = s.Close() // may fail with the same error
				}
				disk.SetHook(nil)
				s, again := Open(context.Background(), tiny(disk.Restart(true, 0)))
				if again != nil {
					t.Error("the next process:", again)
					return err
				}
				if got, again := readAllFiles(s); again != nil || !maps.Equal(got, tt.want) {
					t.Errorf("after %v the next process finds %s: %v", err, sizes(got), again)
				}
				if again := s.Close(); again != nil {
					t.Error(again)
				}
				return err
			})
			// Unreadable blocks are unavailable until the disk recovers. Errors are also ignored
			// for calls that only measure space usage, because those calls are repeated later.
			want := map[string]int{"list log": 1, "stat log": 1, "stat reserve": 1}
			delete(ignored, "read segments") // the number of these reads varies
			if !maps.Equal(ignored, want) {
				t.Errorf("opening goes on after these errors: %v, not %v", ignored, want)
			}
		})
	}
}

// TestUnknownEntry checks that Open fails rather than skipping a log entry that it cannot decode.
func TestUnknownEntry(t *testing.T) {
	disk := disks.New()
	s, _ := smallStore(t, disk)
	if err := errors.Join(s.local.log.Append([]byte{0xff}), s.Close()); err != nil {
		t.Fatal(err)
	}
	if s, err := Open(t.Context(), tiny(disk)); err == nil {
		t.Error("it is opened", s.Close())
	}
}
