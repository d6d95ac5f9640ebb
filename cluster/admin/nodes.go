package admin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/sdfs/ring"
)

// Nodes lists the nodes with their state in the Raft log and in gossip.
func (a *Admin) Nodes(ctx context.Context) error {
	return a.show(a.listNodes(ctx))
}

func (a *Admin) listNodes(ctx context.Context) (listing.Table, error) {
	resp, stale, err := a.readNodes(ctx)
	if err != nil {
		return listing.Table{}, err
	}
	t := listing.NewTextTable("name", "id", "state", "alive", "role")
	t.Column("incarnation", types.INT)
	for _, name := range []string{"addr", "gossip", "http"} {
		t.Column(name, types.STRING)
	}
	t.Column("since", types.TIMESTAMP)
	t.Column("work", types.STRING)
	t.Column("version", types.STRING)
	t.Column("zone", types.STRING)
	slices.SortStableFunc(resp.GetNodes(), func(a, b *api.NodeInfo) int {
		return cmp.Compare(a.GetName(), b.GetName())
	})
	for _, n := range resp.GetNodes() {
		id := idText(n.GetId())
		role := "non-voter"
		switch {
		case n.GetStatus() == state.Evicted.String():
			role = ""
		case id == resp.GetLeader():
			role = "leader"
		case n.GetVoter():
			role = "voter"
		}
		alive := "no"
		if n.GetAlive() {
			alive = "yes"
		}
		t.Add(n.GetName(), id[:8], n.GetStatus(), alive, role, n.GetIncarnation(), n.GetAddr(), n.GetGossip(),
			n.GetHttp(), time.UnixMicro(n.GetSinceMicros()), workText(n), nullIfEmpty(n.GetVersion()),
			nullIfEmpty(n.GetZone()))
	}
	return t, stale
}

// workText returns "yes" or "no" to show whether a node accepts work. For a node that is active but
// cordoned, it returns the kind of cordon instead.
func workText(n *api.NodeInfo) string {
	switch {
	case n.GetStatus() != state.Active.String():
		return "no"
	case n.GetCordon() != "":
		return n.GetCordon()
	}
	return "yes"
}

// Suspects lists the nodes that gossip considers dead but that the Raft log has not yet marked as
// down.
func (a *Admin) Suspects(ctx context.Context) error {
	resp, err := a.Client.Status(ctx)
	if err != nil {
		return err
	}
	t := listing.NewTextTable("name", "id", "seen_by")
	t.Column("since", types.TIMESTAMP)
	for _, s := range resp.GetSuspects() {
		var since any
		if s.GetSinceMicros() != 0 {
			since = time.UnixMicro(s.GetSinceMicros())
		}
		t.Add(s.GetName(), idText(s.GetId())[:8], resp.GetName(), since)
	}
	return a.show(t, nil)
}

// Ring lists each node's share of the hash ring.
func (a *Admin) Ring(ctx context.Context) error {
	return a.show(a.listRing(ctx))
}

func (a *Admin) listRing(ctx context.Context) (listing.Table, error) {
	resp, stale, err := a.readNodes(ctx)
	if err != nil {
		return listing.Table{}, err
	}
	var in [][16]byte
	for _, n := range resp.GetNodes() {
		if n.GetRing() {
			in = append(in, [16]byte(n.GetId()))
		}
	}
	shares := ring.NewRing(in).Shares()
	t := listing.NewTextTable("name", "id", "state")
	t.Column("positions", types.INT)
	t.Column("share", types.FLOAT)
	t.Column("epoch", types.INT)
	for _, n := range resp.GetNodes() {
		if n.GetRing() {
			t.Add(n.GetName(), idText(n.GetId())[:8], n.GetStatus(), ring.Positions,
				fmt.Sprintf("%.4f", shares[[16]byte(n.GetId())]), resp.GetEpoch())
		}
	}
	return t, stale
}

// Leave permanently removes a node from the cluster. If name is empty, it removes the node that the
// client is connected to.
func (a *Admin) Leave(ctx context.Context, name string) error {
	resp, err := a.Client.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return err
	}
	var id state.ID
	if name == "" {
		if len(a.Addrs) > 1 { // ambiguous: the client could be connected to any of these nodes
			return errkind.Usage.Errorf("--connect or $RAINSQL_CONNECT lists more than one node; " +
				"use 'rainsql leave NODE' to specify which to remove")
		}
		who, err := a.Client.Status(ctx)
		if err != nil {
			return err
		}
		id = state.ID(who.GetId())
	} else if id, err = FindNode(resp.GetNodes(), name, false); err != nil {
		return err
	}
	if err := Propose(ctx, a.Client, state.Entry{Kind: state.Leave, Node: id}); err != nil {
		return err
	}
	for _, n := range resp.GetNodes() { // clear the cordon, or it would stay in the settings forever
		if state.ID(n.GetId()) == id && n.GetCordon() != "" {
			if err := Propose(ctx, a.Client, state.NoCordon.SettingEntry(id)); err != nil {
				return err
			}
		}
	}
	a.Out.Noticef("node %s is leaving the cluster; its server will shut down if it is running", id.Short())
	return nil
}

// FindNode returns the ID of the node that has the given name or ID prefix. If several nodes match
// and the living argument is true, it prefers the node that is not down.
func FindNode(nodes []*api.NodeInfo, text string, living bool) (state.ID, error) {
	var live, down []state.ID
	gone := false
	for _, n := range nodes {
		if n.GetName() != text && (len(text) < 4 || !strings.HasPrefix(idText(n.GetId()), text)) {
			continue
		}
		switch n.GetStatus() {
		case state.Evicted.String():
			gone = true
		case state.Down.String():
			down = append(down, state.ID(n.GetId()))
		default:
			live = append(live, state.ID(n.GetId()))
		}
	}
	switch {
	case len(live) == 1 && (living || len(down) == 0):
		return live[0], nil
	case len(live) == 0 && len(down) == 1:
		return down[0], nil
	case len(live)+len(down) == 0 && gone:
		return state.ID{}, fmt.Errorf("%s has already left the cluster", text)
	case len(live)+len(down) == 0:
		return state.ID{}, fmt.Errorf("node %q does not exist; run 'rainsql nodes' to list nodes", text)
	}
	return state.ID{},
		fmt.Errorf("more than one node matches %q; specify the node by its ID, as shown by 'rainsql nodes'", text)
}

func idText(b []byte) string {
	if len(b) != len(state.ID{}) {
		return state.ID{}.String()
	}
	return state.ID(b).String()
}
