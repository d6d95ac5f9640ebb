package state

import (
	"bytes"
	"slices"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestLeasesOfServers checks that when a server goes down or restarts, its leases end and other
// leases do not. This must also hold after the state is restored from a snapshot.
func TestLeasesOfServers(t *testing.T) {
	for name, tc := range map[string]struct {
		then Entry
		want []uint64
	}{
		"held dead": {Entry{Kind: MarkDown, Node: id(1), Incarnation: 4}, []uint64{7, 21, 22}},
		"restarts": {Entry{Kind: Join, Node: id(1), Incarnation: 5, Name: "n1", Addr: "h:1"},
			[]uint64{7, 21, 22}},
		"moves": {Entry{Kind: Join, Node: id(1), Incarnation: 4, Name: "n1", Addr: "h:2"},
			[]uint64{7, 11, 12, 21, 22}},
		"leaves":              {Entry{Kind: Leave, Node: id(1)}, []uint64{7, 11, 12, 21, 22}},
		"an earlier one dies": {Entry{Kind: MarkDown, Node: id(1), Incarnation: 3}, []uint64{7, 11, 12, 21, 22}},
		"another is ready":    {Entry{Kind: Ready, Node: id(2), Incarnation: 1}, []uint64{7, 11, 12, 21, 22}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			for n, incarnation := range map[byte]uint64{1: 4, 2: 1, 3: 1} {
				c.join(n, incarnation)
				c.do(Entry{Kind: Ready, Node: id(n), Incarnation: incarnation})
			}
			open := func(lease uint64, node ID, incarnation uint64) {
				t.Helper()
				e := Entry{
					Kind: Files, Node: node, Incarnation: incarnation,
					Files: namespace.Entry{Kind: namespace.LeaseOpen, Lease: lease, Until: 1000},
				}
				if res := c.do(e); res.Err != nil {
					t.Fatal(res.Err)
				}
			}
			open(7, ID{}, 0)
			open(11, id(1), 4)
			open(21, id(2), 1)
			open(12, id(1), 4)
			open(22, id(2), 1)
			open(13, id(1), 4)
			c.do(Entry{Kind: Files, Files: namespace.Entry{Kind: namespace.LeaseClose, Lease: 13}})
			var b bytes.Buffer
			if err := c.s.Snapshot(&b); err != nil {
				t.Fatal(err)
			}
			back, err := Restore(&b)
			if err != nil {
				t.Fatal(err)
			}
			c.s = back
			c.do(tc.then)
			if got := c.s.Files().Leases(); !slices.Equal(got, tc.want) {
				t.Errorf("%d are open, not %d", got, tc.want)
			}
			open(23, id(2), 1)
			if n := c.s.owners.Len(); n != len(c.s.Files().Leases())-1 {
				t.Errorf("the owners of %d leases are known, and %d are open", n, len(c.s.Files().Leases()))
			}
		})
	}
}
