package sdfs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/test/disks"
)

// TestCheckOnFailingDisk fails each disk call in turn while checking an open or a closed store. The
// check must return an error or report a fault, and must not change the store.
func TestCheckOnFailingDisk(t *testing.T) {
	closed, want := closedStore(t)
	for name, check := range map[string]func(disk *disks.Disk, hook func(disks.Op) disks.Fault) (Report, error){
		"open": func(disk *disks.Disk, hook func(disks.Op) disks.Fault) (Report, error) {
			s, err := Open(context.Background(), tiny(disk))
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close() //nolint:errcheck // read-only
			disk.SetHook(hook)
			defer disk.SetHook(nil)
			return s.Check(context.Background(), nil)
		},
		"closed": func(disk *disks.Disk, hook func(disks.Op) disks.Fault) (Report, error) {
			disk.SetHook(hook)
			defer disk.SetHook(nil)
			return CheckDir(context.Background(), tiny(disk))
		},
	} {
		t.Run(name, func(t *testing.T) {
			failEach(t, func(hook func(disks.Op) disks.Fault) error {
				disk, failed := closed.Restart(true, 0), disks.Op{}
				report, err := check(disk, func(op disks.Op) disks.Fault {
					switch {
					case op.Mutates(), op.Path == "trash": // ignore background work
						return disks.Fault{}
					case failed.N > 0 && op.Kind == failed.Kind && op.Path == failed.Path: // the failure is persistent
						return disks.Fault{Err: syscall.EIO}
					}
					fault := hook(op)
					if fault.Err != nil {
						failed = op
					}
					return fault
				})
				if failed.N > 0 && err == nil && len(report.Faults) == 0 {
					t.Errorf("%+v fails, and all is well", failed)
				}
				s, again := Open(context.Background(), tiny(disk.Restart(true, 0)))
				if again != nil {
					t.Fatal(again)
				}
				if got, again := readAllFiles(s); again != nil || !maps.Equal(got, want) {
					t.Errorf("after the check the store holds %s: %v", sizes(got), again)
				}
				return errors.Join(err, s.Close())
			})
		})
	}
}

// TestCheckIsStopped cancels a check at various files. It avoids the last few, because files are
// read concurrently and the cancellation would come too late.
func TestCheckIsStopped(t *testing.T) {
	disk, _ := closedStore(t)
	s, err := Open(t.Context(), tiny(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close() //nolint:errcheck // read-only
	var steps []int64
	if _, err := s.Check(t.Context(), func(done, _ int64) { steps = append(steps, done) }); err != nil ||
		len(steps) < 5 || !slices.IsSorted(steps) {
		t.Fatalf("the check reads %d: %v", steps, err)
	}
	for _, at := range steps[:len(steps)/2] {
		ctx, cancel := context.WithCancel(t.Context())
		_, err := s.Check(ctx, func(done, _ int64) {
			if done >= at {
				cancel()
			}
		})
		if cancel(); !errors.Is(err, context.Canceled) {
			t.Errorf("stopped after %d of %d bytes: %v", at, steps[len(steps)-1], err)
		}
	}
}

// TestFaultText checks that a fault's message includes all known location details.
func TestFaultText(t *testing.T) {
	for want, f := range map[string]Fault{
		"torn":                           {Reason: "torn"},
		"block b1: torn":                 {Reason: "torn", Block: "b1"},
		`"a.csv": torn`:                  {Reason: "torn", File: "a.csv"},
		"torn (/d/log at byte 7)":        {Reason: "torn", Path: "/d/log", Offset: 7},
		`"a": block b: r (/p at byte 0)`: {Reason: "r", Block: "b", File: "a", Path: "/p"},
	} {
		if got := fmt.Sprint(f); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}

// TestFaultsOnce checks that a fault found both by Open and by reading is reported once.
func TestFaultsOnce(t *testing.T) {
	all := []Fault{
		{Path: "a", Block: "1", File: "x"}, {Path: "a", Block: "2", File: "x"},
		{Path: "a", Offset: 7, Block: "2", File: "x"}, {Path: "b", Block: "2", File: "y"}, {Path: "c", Offset: 1},
		{Path: "c", Offset: 2},
	}
	var c checker
	for range 2 {
		for _, f := range all {
			c.addFault(f)
		}
	}
	c.addFault(Fault{Path: "elsewhere", Block: "1"}) // already reported along with its file
	c.addFault(Fault{Path: "elsewhere", Block: "3"})
	if want := append(all, Fault{Path: "elsewhere", Block: "3"}); !slices.Equal(c.report.Faults, want) {
		t.Errorf("%v\nwant\n%v", c.report.Faults, want)
	}
}
