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

// majorityWait is how long to poll the other servers before concluding that quorum is lost. A new
// leader is elected within 2.6 s.
const majorityWait = 5 * time.Second

// checkMajorityLost returns an error if recovery is unnecessary, because the cluster has a leader
// or would have one if this server started normally. It also returns an error if another surviving
// server has a longer log.
func (n *Node) checkMajorityLost(stores coordinator.Stores, me nodeIdentity) error {
	voters, last, err := coordinator.ReadVoters(stores)
	if err != nil {
		return err
	}
	if _, votes := voters[me.id]; votes && len(voters) == 1 && stores.Damage == nil {
		return errors.New("the cluster has not lost quorum: this server is the only voter; start it without --recover")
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
	for end := time.Now().Add(majorityWait); len(addrs) > 0 &&
		time.Now().Before(end); time.Sleep(contactCheckInterval) {
		if leads := q.ask(n.ctx, addrs); leads != "" {
			return fmt.Errorf("the cluster has not lost quorum: %s is responding and has a leader; "+
				"start this server without --recover", leads)
		}
		votes := 0
		for id := range voters {
			if q.answered[id] != nil || id == me.id && stores.Damage == nil {
				votes++
			}
		}
		if votes > len(voters)/2 && len(q.answered) > 0 {
			return fmt.Errorf("the cluster has not lost quorum: this server and the responding servers (%s) form a "+
				"majority; start it without --recover", q.names())
		}
	}
	for _, s := range q.answered {
		if s.GetLastIndex() > last {
			return fmt.Errorf("%s has a longer Raft log than this server (%d entries, compared to %d); run "+
				"--recover on that server instead, or stop that server to recover without its data",
				s.GetName(), s.GetLastIndex(), last)
		}
	}
	return nil
}

// clusterInquiry polls the other servers to find out whether the cluster is still working.
type clusterInquiry struct {
	pool    *wire.Pool
	cluster state.ID

	mu            sync.Mutex
	leaderKnownAt string                           // address of a server that has a leader
	answered      map[state.ID]*api.StatusResponse // responses received so far, by server
}

// ask polls all addresses and returns the address of a server that has a leader, or "" if there is
// none.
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

// askOne polls one server and records its response. It ignores servers that belong to a different
// cluster.
func (q *clusterInquiry) askOne(ctx context.Context, addr string) {
	conn, err := q.pool.Get(addr)
	if err != nil {
		return
	}
	resp, err := api.NewCoordinatorClient(conn).Read(ctx,
		&api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err == nil && parseID(resp.GetCluster()) == q.cluster {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.leaderKnownAt = addr
		return
	}
	if _, err := api.NewNodeClient(conn).Meet(ctx, &api.MeetRequest{Cluster: q.cluster[:]}); err != nil {
		return // rely on Meet to check the cluster ID, because Status may omit the ID if there is no leader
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
