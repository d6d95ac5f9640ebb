package clusters

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/test/disks"
)

// copied returns a copy of a server's Raft log and snapshots.
func copied(
	t *testing.T, log *raft.InmemStore, snaps *raft.InmemSnapshotStore,
) (*raft.InmemStore, *raft.InmemSnapshotStore) {
	t.Helper()
	fatal := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	toLog, toSnaps := raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	first, _ := log.FirstIndex() // the in-memory store never fails
	last, _ := log.LastIndex()
	for i := first; i > 0 && i <= last; i++ {
		var l raft.Log
		fatal(log.GetLog(i, &l))
		fatal(toLog.StoreLog(&l))
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm"} {
		n, _ := log.GetUint64([]byte(key)) // 0 if the key is not set
		fatal(toLog.SetUint64([]byte(key), n))
	}
	list, err := snaps.List()
	fatal(err)
	for _, m := range list {
		_, from, err := snaps.Open(m.ID)
		fatal(err)
		_, transport := raft.NewInmemTransport("")
		to, err := toSnaps.Create(m.Version, m.Index, m.Term, m.Configuration, m.ConfigurationIndex, transport)
		fatal(err)
		_, err = io.Copy(to, from)
		fatal(err)
	}
	return toLog, toSnaps
}

// TestRecoveryCrash simulates a power failure at each write of a recovery. Without --recover, the
// server must then start in either its old or its recovered state. With --recover, it must run
// alone with all of its files.
func TestRecoveryCrash(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		want := map[string][]byte{"a": []byte("small"), "b": random(1, 1<<20)}
		s := files.OpenStore(c.Client())
		for name, data := range want {
			put(t, s, name, data)
		}
		s.Close()
		left := c.Servers[2]
		id := left.Node().ID()
		if _, err := left.Node().Coordinator().WaitApplied(t.Context(),
			c.Leader().Node().Coordinator().Info().Applied); err != nil {
			t.Fatal(err) // this server may lag, because the other two form a quorum without it
		}
		for _, s := range c.Servers {
			s.Kill()
		}
		left.killed.Wait()
		disk, log, snaps := left.disk, left.log, left.snaps
		asBefore, recovered := 0, 0
		for n := 1; ; n++ {
			left.disk = disk.Restart(true, 0)
			left.log, left.snaps = copied(t, log, snaps)
			at, stopped := 0, atomic.Bool{} // the server may still be running in the background
			left.disk.SetHook(func(op disks.Op) disks.Fault {
				if !op.Mutates() || op.Path != "" &&
					!strings.Contains(op.Path, ".json") && !strings.Contains(op.Path, ".csv") {
					return disks.Fault{}
				}
				at++
				if at != n/2 {
					return disks.Fault{}
				}
				stopped.Store(true)
				return disks.Fault{Stop: true, Done: n%2 == 0}
			})
			left.cutsDeletions.Store(n == 1) // inject the crash into the Raft log instead of the disk
			left.recovers = true
			err := left.TryStart()
			if err == nil && !stopped.Load() {
				break
			}
			if err == nil {
				left.Kill()
				left.killed.Wait()
			}
			left.cutsDeletions.Store(false)
			left.disk = left.disk.Restart(false, uint64(n))
			left.recovers = false
			left.Start()
			if left.Node().ID() == id {
				asBefore++
			} else {
				recovered++
			}
			left.Kill()
			left.recoverAlone()
			if left.Node().ID() == id {
				t.Errorf("stopped at %d: it is not recovered", n)
			}
			s := files.OpenStore(c.Client(2))
			same(t, s, want)
			s.Close()
			left.Kill()
			left.killed.Wait()
		}
		if asBefore == 0 || recovered == 0 {
			t.Errorf("it started %d times as before, %d times as recovered", asBefore, recovered)
		}
		t.Logf("it started %d times as before, %d times as recovered", asBefore, recovered)
	})
}
