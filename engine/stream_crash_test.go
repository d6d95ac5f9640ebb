package engine_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/test/disks"
)

// randomCuts returns random epoch boundaries that read a file in nine steps.
func randomCuts(rnd *rand.Rand, size int64) []int64 {
	cuts := make([]int64, 8)
	for i := range cuts {
		cuts[i] = rnd.Int64N(size)
	}
	slices.Sort(cuts)
	return append(cuts, size)
}

// TestStreamSurvivesCrashes repeatedly simulates a kill or power loss while a stream writes to the
// store. The final output must equal that of the bounded query, with no lost or duplicate rows.
func TestStreamSurvivesCrashes(t *testing.T) {
	t.Chdir(t.TempDir())
	rnd := rand.New(rand.NewPCG(5, 6))
	size := events(t, rnd, 120)
	cuts := randomCuts(rnd, size)
	const source = "FROM './ev.csv' FOLLOW EVENT TIME ts WATERMARK 5s LATE INTO 'late.csv' "
	const windowed = "AGGREGATE count(*) AS c, sum(n) AS s, median(n) AS m BY tumble(ts, 10s), k INTO 'out.csv'"
	untimed := disks.New()
	if err := run(Store(untimed), "FROM './ev.csv' FILTER ts IS NULL INTO 'late.csv'"); err != nil {
		t.Fatal(err)
	}
	for _, q := range []string{
		"TEE INTO 'tee.csv' FILTER n > 3 TRANSFORM ts, k, text INTO 'out.csv'", windowed,
		"AGGREGATE count(*) AS c, avg(n) AS a BY k SORT k INTO 'out.csv'",
	} {
		follow := func(disk *disks.Disk) error {
			cfg := engine.WithCuts(Store(disk), func(string) []int64 { return slices.Clone(cuts) })
			cfg.Parallelism, cfg.SplitBytes = 1+rnd.IntN(4), 300 // vary which tasks read the saved state
			return run(cfg, "SET checkpoint_interval = 0s; "+source+q)
		}
		whole := disks.New()
		if err := run(Store(whole), "FROM './ev.csv' "+q); err != nil {
			t.Fatal(err)
		}
		want := contents(t, whole)
		late := "ts,k,n,text\n"
		if q == windowed { // rows without an event time belong to no window
			late = contents(t, untimed)["late.csv"]
		}
		disk := disks.New()
		if err := follow(disk); err != nil {
			t.Fatal(err)
		}
		ops := disk.Ops()
		for round := range 12 {
			disk := disks.New()
			crashes := 0
			for {
				if crashes < 6 {
					at := disk.Ops() + 1 + rnd.IntN(ops/(1+round%4))
					disk.SetHook(func(op disks.Op) disks.Fault {
						return disks.Fault{Stop: op.N == at, Done: round%2 == 0, Tear: op.Len / 2}
					})
				}
				err := follow(disk)
				disk = disk.Restart(round%3 == 0, rnd.Uint64())
				if err == nil {
					break
				}
				crashes++
			}
			got := contents(t, disk)
			for name, text := range want {
				if sorted(got[name]) != sorted(text) {
					t.Fatalf("%s\n%d crashes: %s\n--- stream\n%s--- whole\n%s", q, crashes, name, got[name], text)
				}
			}
			if found := got["late.csv"]; found != "" && sorted(found) != sorted(late) {
				t.Fatalf("%s: late rows and those without a time are\n%s--- not\n%s", q, found, late)
			}
		}
	}
}

// TestStreamSurvivesFailedCalls fails each disk operation of a stream in turn and restarts the
// stream if it fails. The store must end up with each row exactly once.
func TestStreamSurvivesFailedCalls(t *testing.T) {
	t.Chdir(t.TempDir())
	size := events(t, rand.New(rand.NewPCG(9, 10)), 30)
	follow := func(disk *disks.Disk, q string) error {
		cfg := engine.WithCuts(Store(disk), func(string) []int64 { return []int64{size / 3, size} })
		return run(cfg, "SET checkpoint_interval = 0s; FROM './ev.csv' FOLLOW "+q)
	}
	for _, q := range []string{
		"TEE INTO 'tee.csv' FILTER n > 3 TRANSFORM ts, k, text INTO 'out.jsonl'",
		"EVENT TIME ts WATERMARK 5s AGGREGATE count(*) AS c, list(n) AS l BY tumble(ts, 10s), k INTO 'out.jsonl'",
		"AGGREGATE count(*) AS c, count(DISTINCT n) AS a BY k INTO 'out.csv'",
	} {
		whole := disks.New()
		if err := follow(whole, q); err != nil {
			t.Fatal(err)
		}
		ops, want := whole.Ops(), contents(t, whole)
		ended := 0
		for at := 1; at <= ops; at++ {
			disk := disks.New()
			disk.SetHook(func(op disks.Op) (fault disks.Fault) {
				if op.N == at {
					fault.Err = syscall.EIO
				}
				return fault
			})
			err := follow(disk, q)
			disk.SetHook(nil) // this run may have made fewer calls
			if err != nil {
				ended++
				if disk = disk.Restart(true, 0); !errors.Is(err, syscall.EIO) {
					t.Errorf("%s, call %d of %d: %v", q, at, ops, err)
				}
				if err := follow(disk, q); err != nil {
					t.Errorf("%s, call %d of %d: started again, %v", q, at, ops, err)
				}
			}
			got := contents(t, disk)
			for name, text := range want {
				if !strings.HasPrefix(name, "system/") && sorted(got[name]) != sorted(text) {
					t.Errorf("%s, call %d of %d: %s has\n%s--- not\n%s", q, at, ops, name, got[name], text)
				}
			}
		}
		if ended == 0 {
			t.Errorf("%s: no failed call matters", q)
		}
	}
}

// After a thousand epochs, the disk holds only the state and the results.
func TestStreamLeavesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	size := events(t, rand.New(rand.NewPCG(7, 8)), 4000)
	used := func(epochs int64) int64 {
		cuts := make([]int64, epochs)
		for i := range cuts {
			cuts[i] = size * int64(i+1) / epochs
		}
		disk := disks.New()
		cfg := engine.WithCuts(Store(disk), func(string) []int64 { return slices.Clone(cuts) })
		if err := run(cfg, "SET checkpoint_interval = 0s; FROM './ev.csv' FOLLOW AGGREGATE count(*) AS c, median(n) AS m BY k INTO 'out.csv'"); err != nil {
			t.Fatal(err)
		}
		disk = disk.Restart(true, 0)
		contents(t, disk) // this opens and checks the store
		return disk.Used()
	}
	few, many := used(10), used(1000)
	t.Logf("%d bytes after 10 epochs, %d after 1000", few, many)
	if many > 2*few+1<<20 {
		t.Errorf("%d bytes after 10 epochs, %d after 1000", few, many)
	}
}
