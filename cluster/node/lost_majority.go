package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
)

// majorityWait is how long the other servers are asked before a majority counts as lost. A new leader stands within 2.6 s.
const majorityWait = 5 * time.Second

// checkMajorityLost returns an error if the cluster has not lost a majority: it has a leader, or would have one if this server were started as before. It is also an
// error if another server that is left has more of the log.
func (n *Node) checkMajorityLost(stores coordinator.Stores, me nodeIdentity) error {
	voters, last, err := coordinator.ReadVoters(stores)
	if err != nil {
		return err
	}
	if _, votes := voters[me.id]; votes && len(voters) == 1 && stores.Damage == nil {
		return errors.New("the cluster is not lost: this server is the only one that votes. Start it without --recover")
	}
	d := wire.Dialer{Net: n.cfg.Net.Dial}
	if n.cfg.Certs != nil {
		d.TLS = n.cfg.Certs.ClientTLS()
	}
	q := clusterInquiry{pool: wire.NewPool(d), cluster: me.cluster, answered: map[state.ID]*api.StatusResponse{}}
	defer q.pool.Close()
	addrs := slices.Concat(n.cfg.Join, slices.Collect(maps.Values(voters)))
	for _, p := range n.loadPeers() {
		addrs = append(addrs, p.Addr)
	}
	slices.Sort(addrs)
	addrs = slices.DeleteFunc(slices.Compact(addrs), func(a string) bool { return a == "" || a == n.cfg.Listen })
	for end := time.Now().Add(majorityWait); len(addrs) > 0 && time.Now().Before(end); time.Sleep(contactCheckInterval) {
		if leads := q.ask(n.ctx, addrs); leads != "" {
			return fmt.Errorf("the cluster is not lost: %s answers, and knows its leader. Start this server without --recover", leads)
		}
		votes := 0
		for id := range voters {
			if q.answered[id] != nil || id == me.id && stores.Damage == nil {
				votes++
			}
		}
		if votes > len(voters)/2 && len(q.answered) > 0 {
			return fmt.Errorf("the cluster is not lost: with this server, those that answer are a majority (%s). Start it without --recover", q.names())
		}
	}
	for _, s := range q.answered {
		if s.GetLastIndex() > last {
			return fmt.Errorf("%s is left, too, and has more of the log: %d entries, and this server %d. Start that one with --recover, or stop it if it is to be given up",
				s.GetName(), s.GetLastIndex(), last)
		}
	}
	return nil
}

// clusterInquiry asks the other servers of a cluster whether it still works.
type clusterInquiry struct {
	pool    *wire.Pool
	cluster state.ID

	mu            sync.Mutex
	leaderKnownAt string                           // the address of a server that knows a leader
	answered      map[state.ID]*api.StatusResponse // the servers that have answered
}

// ask asks all, and returns the address of one that knows a leader, or "".
func (q *clusterInquiry) ask(ctx context.Context, addrs []string) string {
	ctx, cancel := context.WithTimeout(ctx, forwardTime)
	defer cancel()
	var all sync.WaitGroup
	for _, addr := range addrs {
		all.Go(func() { q.askOne(ctx, addr) })
	}
	all.Wait()
	return q.leaderKnownAt
}

// askOne notes the answer of a server. One that is of another cluster counts as none.
func (q *clusterInquiry) askOne(ctx context.Context, addr string) {
	conn, err := q.pool.Get(addr)
	if err != nil {
		return
	}
	resp, err := api.NewCoordinatorClient(conn).Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err == nil && parseID(resp.GetCluster()) == q.cluster {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.leaderKnownAt = addr
		return
	}
	if _, err := api.NewNodeClient(conn).Meet(ctx, &api.MeetRequest{Cluster: q.cluster[:]}); err != nil {
		return // without a leader, Status may not know the cluster
	}
	if s, err := api.NewNodeClient(conn).Status(ctx, &api.StatusRequest{}); err == nil {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.answered[parseID(s.GetId())] = s
	}
}

func (q *clusterInquiry) names() string {
	var list []string
	for _, s := range q.answered {
		list = append(list, s.GetName())
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}
