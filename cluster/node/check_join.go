package node

import (
	"context"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// connectionHints are the advice for a failed connection, by a part of the error's text. Those with certs are for nodes that have certificates.
var connectionHints = []struct {
	certs     bool
	says, way string
}{
	{false, "error reading server preface", "it speaks TLS, and this node has no certificates: make some with 'rainsql cert node' where the cluster's authority is, and name their folder with --certs"},
	{true, "first record does not look like a TLS handshake", "it has no certificates, and this node has: start all nodes of a cluster with certificates, or none"},
	{true, "signed by unknown authority", "its certificate is of another authority: make this node's with 'rainsql cert node' where the cluster's authority is"},
	{true, "unknown certificate authority", "this node's certificate is of another authority: make it with 'rainsql cert node' where the cluster's authority is"},
}

// connectionAdvice returns the advice for the text of a failed call to another node, or else the text.
func (n *Node) connectionAdvice(text string) string {
	for _, h := range connectionHints {
		if h.certs == (n.cfg.Certs != nil) && strings.Contains(text, h.says) {
			return h.way
		}
	}
	return text
}

// Times of checkJoinAddresses.
const (
	joinCheckInterval     = time.Second
	slowJoinCheckInterval = 10 * time.Second // once this node is in a cluster
	foundingTime          = 5 * time.Second  // a node may need this long to begin a cluster
)

// checkJoinAddresses checks the nodes that --join names, and logs once what is wrong with them: they are in another cluster than this node, which --join does not
// change, or none of them has begun one. It ends when it has logged that, or when all are in this node's cluster.
func (n *Node) checkJoinAddresses() {
	ask := slices.DeleteFunc(slices.Clone(n.cfg.Join), func(addr string) bool { return addr == n.addr })
	var since time.Time // when it was first found that none is in a cluster
	for wait := joinCheckInterval; len(ask) > 0; {
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(wait):
		}
		n.mu.Lock()
		mine := n.self.cluster
		n.mu.Unlock()
		answered, in := 0, 0
		ask = slices.DeleteFunc(ask, func(addr string) bool {
			its, begun, ok := n.fetchClusterID(addr)
			if !ok {
				return false
			}
			answered++
			if begun {
				in++
			}
			if its.IsZero() {
				return false
			}
			if !mine.IsZero() && its != mine {
				n.log.Error("--join names a node of another cluster, and is ignored: this node's data directory is of a cluster already. "+
					"To have it join that one, start it with --data naming an empty folder; to keep it where it is, take --join away",
					zap.String("join", addr), zap.String("its_cluster", its.Short()), zap.String("this_cluster", mine.Short()))
			}
			return !mine.IsZero()
		})
		switch {
		case !mine.IsZero():
			wait = slowJoinCheckInterval
		case answered == 0 || in > 0:
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= foundingTime:
			n.log.Error("there is no cluster to join: none of the nodes that --join names is in one, and a node with --join begins none. Start one of them without --join",
				zap.Strings("join", n.cfg.Join))
			return
		}
	}
}

// fetchClusterID asks a node for its cluster, a zero id if it has none yet, and whether it has any entry of a cluster's log.
func (n *Node) fetchClusterID(addr string) (id state.ID, begun, ok bool) {
	conn, err := n.pool.Get(addr)
	if err != nil {
		return state.ID{}, false, false
	}
	ctx, cancel := context.WithTimeout(n.ctx, forwardTime)
	defer cancel()
	resp, err := api.NewNodeClient(conn).Status(ctx, &api.StatusRequest{})
	return parseID(resp.GetCluster()), resp.GetLastIndex() > 0, err == nil
}
