package clusters

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs"
)

// TestOneOfThreeFull fills the disk of one of three servers. Large and small writes through any
// server must continue with two replicas, and every server must report which disk is full. The full
// server must catch up once it has space. With two full disks, writes must fail with a clear error,
// because only one replica would be stored.
func TestOneOfThreeFull(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		r := files.NewClusterStore(c.Client())
		defer r.Close()
		want := filesOf(t, r.Store, 1, 4)
		full := c.Servers[2]
		full.Disk().SetCapacity(full.Disk().Used())
		began := time.Now()
		for i := range 6 {
			s := files.OpenStore(c.Client(i % 3))
			defer s.Close()
			name := fmt.Sprint("while full ", i)
			want[name] = random(uint64(i), 1+i%2<<20)
			put(t, s, name, want[name])
			if err := s.Append(t.Context(), "log", []byte{byte('a' + i)}); err != nil {
				t.Fatal(err)
			}
		}
		want["log"] = []byte("abcdef")
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("the writers waited for %v", took)
		}
		if ready, why := full.Node().Ready(); !ready || full.Node().DiskFullError() == nil {
			t.Errorf("the server that is full: ready %v (%s), full: %v", ready, why, full.Node().DiskFullError())
		}
		faults, report, err := r.Check(t.Context(), false, nil)
		if err != nil || len(faults) > 0 || strings.Join(report.GetFull(), " ") != full.Name {
			t.Errorf("the check has found %v, %v: %v", faults, report, err)
		}
		readsAll(t, r.Store, want)

		full.Disk().SetCapacity(0)
		c.WaitUntil("the third server has all", 5*time.Minute, func() bool {
			least, _, _ := c.copies(t)
			return least == 3 && c.Servers[0].Node().Coordinator().State().RequiredCopies() == 3
		})
		if full.Node().DiskFullError() != nil {
			t.Error(full.Node().DiskFullError())
		}
		for _, s := range c.Servers[1:] {
			s.Disk().SetCapacity(s.Disk().Used())
		}
		time.Sleep(5 * time.Second)
		w, err := r.Create(t.Context(), "too much", sdfs.MustNotExist)
		if err != nil {
			t.Fatal(err)
		}
		began = time.Now()
		if _, err = w.Write(random(3, 1<<20)); err == nil {
			err = w.Commit(t.Context())
		}
		if err == nil || !strings.Contains(err.Error(), "no space for new blocks") {
			t.Errorf("two of three are full: %v", err)
		}
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("that was said after %v", took)
		}
	})
}

// TestFullLeader fills the disk that holds the leader's log. Another server must take over quickly
// without any write being rejected. The old leader must recover without a restart once it has
// space.
func TestFullLeader(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		cl, n := c.Client(), 0
		commitSome := func() {
			for range 20 {
				commit(t, cl, fmt.Sprint("f", n))
				n++
			}
		}
		commitSome()
		full := c.Leader()
		full.LogOnDisk()
		full.Disk().SetCapacity(full.Disk().Used())
		commitSome()
		c.WaitUntil("another leads", 10*time.Second, func() bool { return c.Leader() != nil && c.Leader() != full })
		for range 20 {
			time.Sleep(time.Second)
			if c.Leader() == full {
				t.Fatal("the server that is full leads again")
			}
		}
		commitSome()
		if ready, _ := full.Node().Ready(); ready || !full.Node().Coordinator().IsDiskFull() {
			t.Error("its disk is full, and it says nothing")
		}
		full.Disk().SetCapacity(0)
		c.WaitUntil("it is ready again", 10*time.Second, func() bool { ready, _ := full.Node().Ready(); return ready })
		if full.ExitError() != nil {
			t.Error(full.ExitError())
		}
		for c.Leader() != full {
			if err := c.Leader().Node().Coordinator().HandOver(t.Context()); err != nil {
				t.Fatal(err)
			}
			c.WaitUntil("one leads", 10*time.Second, func() bool { return c.Leader() != nil })
		}
		commitSome()
	})
}

// TestFullAlone checks that a single server rejects entries that add data while its log has no
// space, and accepts them as soon as space is available.
func TestFullAlone(t *testing.T) {
	one(t, func(t *testing.T, c *Cluster) {
		cl := c.Client()
		commit(t, cl, "before")
		s := c.Servers[0]
		s.LogOnDisk()
		s.Disk().SetCapacity(s.Disk().Used())
		time.Sleep(time.Second)
		add := state.Entry{Kind: state.Set, Name: "a", Value: "b"}
		_, _, _ = s.Node().Coordinator().Propose(t.Context(), add) // makes the server notice that the disk is full
		_, _, err := s.Node().Coordinator().Propose(t.Context(), add)
		if !errors.Is(err, coordinator.ErrNoSpace) {
			t.Errorf("%v, not that there is no room", err)
		}
		s.Disk().SetCapacity(0)
		time.Sleep(5 * time.Second)
		if _, _, err = s.Node().Coordinator().Propose(t.Context(), add); err != nil {
			t.Error(err)
		}
	})
}

// one runs the given test on a single-server cluster.
func one(t *testing.T, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1)
		defer c.Close()
		test(t, c)
	})
}

// TestReserveLater checks that a server that started without space for its reserve file creates the
// file as soon as space is available.
func TestReserveLater(t *testing.T) {
	one(t, func(t *testing.T, c *Cluster) {
		s := c.Servers[0]
		s.Kill()
		if err := s.Disk().Remove("reserve"); err != nil {
			t.Fatal(err)
		}
		s.Disk().SetCapacity(s.Disk().Used() + 2000)
		s.Start()
		c.WaitReady()
		there := func() bool { _, err := s.Disk().Stat("reserve"); return err == nil }
		if there() {
			t.Fatal("there was room for it")
		}
		s.Disk().SetCapacity(0)
		c.WaitUntil("the reserve is kept", 5*time.Second, there)
	})
}
