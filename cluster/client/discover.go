package client

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// Discover fetches the addresses of the other nodes, so that calls still succeed if the configured
// nodes go down. The configured nodes are still tried first, because the cluster's internal
// addresses may be unreachable from the client.
func (c *Client) Discover(ctx context.Context) error {
	resp, err := c.Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range resp.GetNodes() {
		runs := n.GetStatus() == state.Active.String() || n.GetStatus() == state.Leaving.String()
		if runs && n.GetAddr() != "" && !slices.Contains(c.addrs, n.GetAddr()) {
			c.addrs = append(c.addrs, n.GetAddr())
		}
	}
	return nil
}
