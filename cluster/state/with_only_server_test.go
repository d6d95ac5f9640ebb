package state

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestAlone checks that the last of three servers can continue alone under a new ID, regardless of
// the servers' previous statuses.
func TestAlone(t *testing.T) {
	for name, script := range map[string][]Entry{
		"all are active": nil,
		"the others are down": {{Kind: MarkDown, Node: id(1), Incarnation: 1},
			{Kind: MarkDown, Node: id(2), Incarnation: 1}},
		"it was down":         {{Kind: MarkDown, Node: id(3), Incarnation: 1}},
		"it had just started": {{Kind: Join, Node: id(3), Incarnation: 2, Name: "n3", Addr: "h:3"}},
		"it was to leave":     {{Kind: Leave, Node: id(3)}, {Kind: Drained, Node: id(3), Incarnation: 1}},
		"it was evicted": {{Kind: MarkDown, Node: id(3), Incarnation: 1},
			{Kind: Evict, Node: id(3), Incarnation: 1}},
		"its disk was full":      {{Kind: Room, Node: id(3), Incarnation: 1, Full: true}},
		"another's disk is full": {{Kind: Room, Node: id(1), Incarnation: 1, Full: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c, stream := streaming(t)
			if err := c.epoch(stream, 20, 1); err != nil {
				t.Fatal(err)
			}
			c.submit(30, 1)
			open := func(lease uint64, node ID) {
				e := Entry{
					Kind: Files, Node: node, Incarnation: 1,
					Files: namespace.Entry{Kind: namespace.LeaseOpen, Lease: lease, Until: 1000},
				}
				if res := c.do(e); res.Err != nil {
					t.Fatal(res.Err)
				}
			}
			open(7, ID{})
			open(11, id(1))
			open(13, id(3))
			c.do(Entry{Kind: Files, Files: namespace.Entry{Kind: namespace.Create, Name: "f"}})
			c.do(Entry{Kind: Set, Name: "replicas", Value: "2"})
			for _, e := range script {
				if res := c.do(e); res.Err != nil {
					t.Fatal(res.Err)
				}
			}
			before := c.s
			c.s = before.WithOnlyServer(id(98), id(3), id(4), 0)
			c.index++
			if c.s.Index() != before.Index()+1 || c.s.Epoch() != c.s.Index() || c.s.Cluster() != id(98) {
				t.Errorf("entry %d, epoch %d, cluster %s", c.s.Index(), c.s.Epoch(), c.s.Cluster())
			}
			for _, n := range []byte{1, 2, 3} {
				if old, _ := c.s.Node(id(n)); old.Status != Evicted || old.OnRing || old.DiskFull {
					t.Errorf("%+v", old)
				}
			}
			if _, ok := c.s.Files().Get("f"); !ok || c.s.Replicas() != 2 || c.s.RequiredCopies() != 1 {
				t.Errorf("file %v, %d replicas, %d needed", ok, c.s.Replicas(), c.s.RequiredCopies())
			}
			if got := c.s.Files().Leases(); !slices.Equal(got, []uint64{7}) {
				t.Errorf("leases %d are open", got)
			}
			if st := c.stream(stream); st.Driver != (Holder{}) || st.Wanted != Run || st.Retry > c.s.Time() {
				t.Errorf("%+v", st)
			}
			c.want(20, Cancelled, 0, "its driver was lost")
			c.want(30, Queued, 0, "") // the leader ends the job unless its client retries

			var b bytes.Buffer
			if err := c.s.Snapshot(&b); err != nil {
				t.Fatal(err)
			}
			again, err := Restore(&b)
			if err != nil {
				t.Fatal(err)
			}
			c.s = again
			me, _ := c.s.Node(id(4))
			join := Entry{
				Kind: Join, Node: id(4), Cluster: id(98), Incarnation: me.Incarnation + 1, Name: "n3", Addr: "h:3",
			}
			if res := c.do(join); res.Err != nil {
				t.Fatal(res.Err)
			}
			c.do(Entry{Kind: Ready, Node: id(4), Incarnation: me.Incarnation + 1})
			if me, _ = c.s.Node(id(4)); me.Status != Active || !me.OnRing {
				t.Errorf("%+v", me)
			}
			for cluster, want := range map[ID]error{id(99): ErrCluster, {}: ErrEvicted} {
				if res := c.do(Entry{
					Kind: Join, Node: id(1), Cluster: cluster, Incarnation: 9, Name: "n1", Addr: "h:1",
				}); !errors.Is(res.Err, want) {
					t.Errorf("a lost server comes back: %v", res.Err)
				}
			}
		})
	}
}

// TestAloneUnknown checks that a server that is not yet in the log is still placed on the ring.
func TestAloneUnknown(t *testing.T) {
	c := newCluster(t)
	c.join(1, 1)
	s := c.s.WithOnlyServer(id(98), id(3), id(4), 0)
	if me, ok := s.Node(id(4)); !ok || !me.OnRing || me.Status != Pending {
		t.Errorf("%+v", me)
	}
}
