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

// connectionHints maps substrings of connection errors to advice. An entry whose certs field is set
// applies only to nodes with certificates. The other entries apply only to nodes without
// certificates.
var connectionHints = []struct {
	certs             bool
	substring, advice string
}{
	{false, "error reading server preface",
		"the other node uses TLS, but this node has no certificates; run 'rainsql cert node' on the machine that has " +
			"the cluster's certificate authority, and pass the resulting directory with --certs"},
	{true, "first record does not look like a TLS handshake",
		"this node uses TLS, but the other node has no certificates; either all nodes of a cluster must use " +
			"certificates, or none"},
	{true, "signed by unknown authority",
		"the other node's certificate is signed by a different authority; issue this node's certificate with " +
			"'rainsql cert node' on the machine that has the cluster's certificate authority"},
	{true, "unknown certificate authority",
		"this node's certificate is signed by a different authority; reissue it with 'rainsql cert node' on the " +
			"machine that has the cluster's certificate authority"},
}

// connectionAdvice returns advice for the error message of a failed call to another node, or the
// message itself if no hint applies.
func (n *Node) connectionAdvice(text string) string {
	for _, h := range connectionHints {
		if h.certs == (n.cfg.Certs != nil) && strings.Contains(text, h.substring) {
			return h.advice
		}
	}
	return text
}

// Intervals for checkJoinAddresses.
const (
	joinCheckInterval     = time.Second
	slowJoinCheckInterval = 10 * time.Second // the interval once this node has joined a cluster
	foundingTime          = 5 * time.Second  // time allowed for another node to bootstrap a cluster
)

// checkJoinAddresses polls the nodes listed in --join to detect two misconfigurations: a listed
// node belongs to a different cluster than this node, or none of the listed nodes has bootstrapped
// a cluster. It logs each error once, and returns when there is nothing left to check.
func (n *Node) checkJoinAddresses() {
	ask := slices.DeleteFunc(slices.Clone(n.cfg.Join), func(addr string) bool { return addr == n.addr })
	var since time.Time // when this node first noticed that no listed node has a cluster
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
				n.log.Error("ignoring a --join address that belongs to a different cluster; remove --join, or set "+
					"--data to an empty directory to join that cluster",
					zap.String("join", addr), zap.String("its_cluster", its.Short()),
					zap.String("this_cluster", mine.Short()))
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
			n.log.Error("no cluster to join: none of the nodes in --join belongs to a cluster yet; start one of "+
				"them without --join to create the cluster",
				zap.Strings("join", n.cfg.Join))
			return
		}
	}
}

// fetchClusterID returns the cluster ID of the node at addr, or zero if that node has not joined a
// cluster yet. The result named begun reports whether the node's Raft log has any entries.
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
