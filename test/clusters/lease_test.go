package clusters

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/block"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestTwoLeases checks that a write fails if the lease of its first block has ended, even though
// its second block was written under a new lease.
func TestTwoLeases(t *testing.T) {
	long(t)
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		data := random(1, files.ClientBlockBytes+400_000)
		w, err := s.Create(t.Context(), "big", sdfs.MustNotExist)
		if err == nil {
			_, err = w.Write(data[:files.ClientBlockBytes])
		}
		if err != nil {
			t.Fatal(err)
		}
		c.WaitUntil("the first block is stored", time.Minute, func() bool { return c.strays() == 3 })
		lead := c.Leader().Node().Coordinator()
		for _, id := range lead.State().Files().Leases() {
			e := state.Entry{Kind: state.Files, Files: namespace.Entry{Kind: namespace.LeaseClose, Lease: id}}
			if _, _, err := lead.Propose(t.Context(), e); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(11 * time.Minute) // renewal fails, so the second block gets a new lease
		if _, err = w.Write(data[files.ClientBlockBytes:]); err == nil {
			err = w.Commit(t.Context())
		}
		if _, serr := s.Stat(t.Context(), "big"); !errors.Is(err, namespace.ErrLeaseEnded) ||
			!errors.Is(serr, sdfs.ErrNotFound) {
			t.Errorf("%v; and then: %v", err, serr)
		}
	})
}

// TestDeadWriterLeavesNothing checks that the uncommitted blocks of a killed server become garbage
// as soon as it is declared dead, while the other servers keep writing under their own leases.
func TestDeadWriterLeavesNothing(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		c.slowScans(30 * time.Millisecond)
		done := asking(c, c.Client(0), t.Context(),
			"FROM 'numbers.csv' TRANSFORM n, word INTO 'out/' (format = 'csv')", newRows())
		c.WaitUntil("it has written something", time.Minute, func() bool { return c.strays() > 0 })
		c.Servers[1].Kill()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		s := files.OpenStore(c.Client(0, 2))
		defer s.Close()
		n := 0
		c.WaitUntil("no disk has a block that no file names", 3*time.Minute, func() bool {
			if n++; n%10 == 0 {
				if w, err := s.Create(t.Context(), "other", sdfs.Append); err != nil {
					t.Error(err)
				} else if _, err = w.Write([]byte("more")); err != nil || w.Commit(t.Context()) != nil {
					t.Error(err)
				}
			}
			return c.Leader() != nil && c.strays() == 0
		})
	})
}

// TestLeaseOfWhoWasHeldDead covers a server whose lease ended while the cluster considered it dead.
// The server must acquire a new lease as soon as it returns.
func TestLeaseOfWhoWasHeldDead(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		c.slowScans(100 * time.Millisecond) // make sure that every server writes some rows
		into := "FROM 'numbers.csv' TRANSFORM n, word INTO 'out/' (format = 'csv')"
		(<-ask(t, c, 0, 12, into)).want(t, "", "")
		leases := func() []uint64 { return c.Leader().Node().Coordinator().State().Files().Leases() }
		before := leases()
		time.Sleep(5 * time.Second)
		if after := leases(); len(before) != 3 || !slices.Equal(after, before) {
			t.Errorf("the leases are %d, and %d five seconds after a query that was done", before, after)
		}
		frozen := c.Servers[(c.indexOf(c.Leader())+1)%3]
		frozen.Host.Freeze()
		node := frozen.Node().ID()
		status := func() state.NodeStatus {
			n, _ := c.Leader().Node().Coordinator().State().Node(node)
			return n.Status
		}
		c.WaitUntil("the server is presumed dead", time.Minute, func() bool { return status() == state.Down })
		frozen.Host.Thaw()
		c.WaitUntil("it is active again", time.Minute, func() bool {
			return c.Leader() != nil && status() == state.Active
		})
		c.untilAlive(frozen)
		cl := c.Client(c.indexOf(frozen))
		(<-ask(t, c, c.indexOf(frozen), 12, into)).want(t, "", "")
		if j := last(t, cl); j.GetStatus() != "done" || j.GetAttempts() != 1 {
			t.Errorf("it took %d attempts: %v", j.GetAttempts(), j)
		}
	})
}

// TestFailedSinkLeavesNothing checks that the output of a failed query becomes garbage immediately.
func TestFailedSinkLeavesNothing(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		(<-ask(t, c, 0, 6, sumQuery)).want(t, sumAnswer, "")
		time.Sleep(files.PinDuration) // after a file is first opened, a leader deletes nothing for this long
		c.slowScans(30 * time.Millisecond)
		failed := ask(t, c, 0, 6, "FROM 'numbers.csv' TRANSFORM n, word, 1 // (n - 19000) AS m INTO 'out.csv'")
		c.WaitUntil("it has written something", time.Minute, func() bool { return c.strays() > 0 })
		(<-failed).want(t, "", "division by zero")
		c.WaitUntil("no disk has a block that no file names", 40*time.Second, func() bool { return c.strays() == 0 })
	})
}

// TestReplacedOften checks that the disks retain only the last few minutes' versions of a
// frequently replaced file.
func TestReplacedOften(t *testing.T) {
	long(t)
	three(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		most := 0
		for i := range 300 {
			w, err := s.Create(t.Context(), "latest", sdfs.Replace)
			if err == nil {
				_, err = w.Write(random(uint64(i), 1000))
			}
			if err == nil {
				err = w.Commit(t.Context())
			}
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			most = max(most, c.strays())
		}
		if most > 3*120 {
			t.Errorf("%d blocks that no file names are there at once", most)
		}
	})
}

// TestReadyWhenFilled checks that a joining server does not become active until it has all of the
// blocks that it owns.
func TestReadyWhenFilled(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		filesOf(t, s, 1, 12)
		x := c.Add("x")
		x.Start()
		x.Disk().SetCapacity(x.Disk().Used() + 1000) // no space for blocks
		id := x.Node().ID()
		var st *state.State
		active := func() bool {
			st = c.Leader().Node().Coordinator().State()
			n, known := st.Node(id)
			return known && n.Status == state.Active
		}
		time.Sleep(time.Minute)
		if active() {
			t.Fatalf("it is active, with %+v", x.Node().Upkeep().Status())
		}
		x.Disk().SetCapacity(0)
		c.WaitUntil("it is active", 2*time.Minute, active)
		var v blocks.PlacementCache
		owned := 0
		for name, f := range st.Files().Files("") {
			for _, b := range f.Blocks.All() {
				if !slices.Contains(v.PlacementOf(st).Owners(block.Position(b.ID)), [16]byte(id)) {
					continue
				}
				owned++
				if !x.Node().Blocks().Local().Has(b) {
					t.Errorf("%s: block %s is not there", name, b.ID)
				}
			}
		}
		if owned == 0 {
			t.Error("nothing belongs to it")
		}
	})
}
