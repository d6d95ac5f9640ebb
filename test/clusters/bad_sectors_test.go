package clusters

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/test/disks"
)

// sectors simulates bad sectors in the blocks that are currently on the disk. All reads of small
// blocks fail. For large blocks, reads of the data fail, and reads of the footer also fail for
// every other block. The errors stop once a file is renamed.
func (s *Server) sectors(t *testing.T, why error) {
	t.Helper()
	const footer = 4096 // upper bound on the size of a footer
	least := map[string]int{}
	for _, name := range s.Disk().Files() {
		switch {
		case strings.HasPrefix(name, "segments/"):
			least[name] = 1
		case strings.HasPrefix(name, "blocks/"):
			least[name] = footer * ((len(least) + 1) % 2)
		}
	}
	s.Disk().SetHook(func(op disks.Op) disks.Fault {
		most, bad := least[op.Path]
		switch {
		case bad && op.Kind == "rename":
			delete(least, op.Path)
		case bad && op.Kind == "read" && op.Len > most:
			return disks.Fault{Err: why}
		}
		return disks.Fault{}
	})
}

func (c *Cluster) threeEach(t *testing.T) {
	t.Helper()
	c.WaitUntil("three whole copies of each", time.Minute, func() bool {
		least, most, _ := c.copies(t)
		return least == 3 && most == 3
	})
}

// TestBadSectors injects read errors on one or two of five servers. Reads must return the correct
// data, and every block must have three good replicas again within a minute.
func TestBadSectors(t *testing.T) {
	for _, bad := range []int{1, 2} {
		t.Run(fmt.Sprint("bad=", bad), func(t *testing.T) {
			five(t, func(t *testing.T, c *Cluster) {
				s := files.OpenStore(c.Client())
				defer s.Close()
				want := filesOf(t, s, 21, 12)
				for _, server := range c.Servers[:bad] {
					server.sectors(t, syscall.EIO)
				}
				for i := range c.Servers { // use every server, since each prefers its local replicas
					one := files.OpenStore(c.Client(i))
					readsAll(t, one, want)
					if err := one.Close(); err != nil {
						t.Error(err)
					}
				}
				c.threeEach(t)
				readsAll(t, s, want)
			})
		})
	}
}

// TestScrubBadSectors checks that the scrubber finds and repairs unreadable blocks that no client
// reads.
func TestScrubBadSectors(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		r := files.NewClusterStore(c.Client())
		defer r.Close()
		bad, _ := badHolder(t, c, r, syscall.EIO)
		time.Sleep(3 * time.Minute) // new blocks are first scrubbed after a minute
		if least, most, _ := c.copies(t); least != 3 || most != 3 {
			t.Errorf("%d to %d whole copies", least, most)
		}
		if kept := kept(bad); len(kept) == 0 {
			t.Error("no copy was taken out of use")
		}
	})
}

// kept returns the damaged files that the server has quarantined.
func kept(s *Server) []string {
	return slices.DeleteFunc(s.Disk().Files(), func(name string) bool { return !strings.HasPrefix(name, "bad/") })
}

// badHolder writes a large and a small file, then injects read errors on one of the servers that
// hold the large file.
func badHolder(t *testing.T, c *Cluster, r *files.ClusterStore, why error) (bad *Server, others []*Server) {
	t.Helper()
	put(t, r.Store, "big", random(1, 2<<20))
	put(t, r.Store, "small", random(2, 5000))
	list, err := r.Locate(t.Context(), "big")
	if err != nil {
		t.Fatal(err)
	}
	have := holders(c, list[0])
	have[0].sectors(t, why)
	return have[0], have[1:]
}

// TestCheckBadSectors checks that a store check finds and repairs unreadable blocks.
func TestCheckBadSectors(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		r := files.NewClusterStore(c.Client(0))
		defer r.Close()
		bad, _ := badHolder(t, c, r, syscall.EIO)
		faults, _ := checked(t, r, true)
		found := false
		for _, f := range faults {
			if !f.GetRepaired() {
				t.Errorf("not mended: %v", f)
			}
			found = found || f.GetNode() == bad.Name && f.GetFile() == "big" &&
				strings.Contains(f.GetPath(), "blocks/") &&
				strings.Contains(f.GetReason(), "disk read error: input/output error")
		}
		if !found {
			t.Errorf("it is not said of %s: %v", bad.Name, faults)
		}
		if least, _, _ := c.copies(t); least < 3 {
			t.Errorf("mended, and there are %d whole copies", least)
		}
		if faults, report := checked(t, r, false); len(faults) > 0 || report.GetCopies() != 6 {
			t.Errorf("after the repair: %v, %v", faults, report)
		}
	})
}

// TestCheckUnreadableDisk uses a disk that accepts a repaired block but cannot read it back. The
// write must not count as a repair, and another server must take over the replica.
func TestCheckUnreadableDisk(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		r := files.NewClusterStore(c.Client(0))
		defer r.Close()
		bad, _ := badHolder(t, c, r, syscall.EIO)
		bad.Disk().SetHook(func(op disks.Op) disks.Fault {
			if op.Kind == "read" && strings.HasPrefix(op.Path, "blocks/") && op.Len > 4096 {
				return disks.Fault{Err: syscall.EIO}
			}
			return disks.Fault{}
		})
		faults, _ := checked(t, r, true)
		if len(faults) == 0 {
			t.Error("nothing is said of it")
		}
		if least, _, _ := c.copies(t); least < 3 {
			t.Errorf("%d whole copies after a repair that says %v", least, faults)
		}
	})
}

// TestNoSuccessUnread checks that an unverifiable replica is never reported as present.
func TestNoSuccessUnread(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		r := files.NewClusterStore(c.Client(0))
		defer r.Close()
		bad, _ := badHolder(t, c, r, syscall.ENOMEM)
		n := 0
		// a follower may not have applied the writes yet
		for _, f := range c.Leader().Node().Coordinator().State().Files().Files("") {
			for _, b := range f.Blocks.All() {
				if local := bad.Node().Blocks().Local(); !local.Has(b) {
					continue
				}
				n++
				if err := bad.Node().Blocks().FetchCopy(t.Context(), blocks.WriteHeader{}, b, nil); !errors.Is(err,
					syscall.ENOMEM) || !strings.Contains(err.Error(), "cannot be verified") {
					t.Errorf("block of %d bytes: %v", b.Length, err)
				}
				if !bad.Node().Blocks().Local().Has(b) {
					t.Errorf("block of %d bytes: it was taken out of use", b.Length)
				}
			}
		}
		if n == 0 {
			t.Error("nothing is there")
		}
		if faults, _ := checked(t, r, true); len(faults) == 0 {
			t.Error("nothing is said of it")
		}
		if least, _, _ := c.copies(t); least < 3 { // another server takes over the replica
			t.Errorf("after the repair there are %d whole copies", least)
		}
		bad.Disk().SetHook(nil)
		c.threeEach(t)
	})
}

// TestLeaveWithBadSectors checks that a server can leave when a replica of one of its blocks is
// unreadable, either on another server or on its own disk.
func TestLeaveWithBadSectors(t *testing.T) {
	for _, own := range []bool{false, true} {
		t.Run(fmt.Sprint("own=", own), func(t *testing.T) {
			five(t, func(t *testing.T, c *Cluster) {
				cl := c.Client()
				r := files.NewClusterStore(cl)
				defer r.Close()
				leaves, others := badHolder(t, c, r, syscall.EIO)
				if !own {
					leaves = others[0]
				}
				id := leaves.Node().ID()
				if o, err := cl.Propose(t.Context(), state.Entry{Kind: state.Leave, Node: id}); err != nil ||
					o.Err != nil {
					t.Fatal(err, o.Err)
				}
				c.WaitUntil("it has left", 5*time.Minute, func() bool {
					l := c.Leader()
					if l == nil {
						return false
					}
					n, _ := l.Node().Coordinator().State().Node(id)
					return n.Status == state.Evicted
				})
				c.threeEach(t)
				if got := get(t, r.Store, "big"); !slices.Equal(got, random(1, 2<<20)) {
					t.Error("other content")
				}
			})
		})
	}
}

// TestStartWithBadSectors checks that a server with unreadable blocks starts and fetches them from
// other servers.
func TestStartWithBadSectors(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		want := filesOf(t, s, 22, 12)
		bad := c.Servers[1]
		bad.Kill()
		bad.sectors(t, syscall.EIO)
		bad.Start()
		c.threeEach(t)
		readsAll(t, s, want)
		if !slices.ContainsFunc(kept(bad), func(name string) bool { return strings.HasSuffix(name, ".open") }) {
			t.Errorf("of what it cannot read it keeps %v", kept(bad))
		}
	})
}
