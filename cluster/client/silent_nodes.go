package client

import (
	"context"
	"slices"
	"time"

	"github.com/rainsql/rainsql/cluster/wire"
)

// A call to a silent node is abandoned if another node responds. If no node responds, the call
// fails after Config.RetryTimeout.
const (
	pingAfter     = 500 * time.Millisecond // how long a node may be silent before all nodes are pinged
	answerTimeout = time.Second            // time allowed for a response to a ping
)

// pingAll pings all nodes concurrently.
func (c *Client) pingAll() {
	if list := c.addresses(); len(list) > 1 {
		for _, addr := range list {
			c.pinger.Ping(addr)
		}
	}
}

// isLost reports whether a node has been silent for the given duration while another node has been
// responding.
func (c *Client) isLost(addr string, patience time.Duration) bool {
	return c.pinger.SilentFor(addr) >= patience && slices.ContainsFunc(c.addresses(), func(other string) bool {
		return c.pinger.HasAnswered(other) && c.pinger.SilentFor(other) < pingAfter
	})
}

// isCutOff reports whether all nodes have been silent for Config.RetryTimeout.
func (c *Client) isCutOff() bool {
	return c.cfg.RetryTimeout > 0 && !slices.ContainsFunc(c.addresses(), func(addr string) bool {
		return c.pinger.SilentFor(addr) < c.cfg.RetryTimeout
	})
}

// withSilenceGuard returns a call context that is canceled if the node stops responding. An
// unbounded call that has already been sent gets a longer timeout, which grows with each attempt.
// Such a call is expensive to restart, and its data may saturate a slow link and delay pings.
func (c *Client) withSilenceGuard(
	ctx context.Context, addr string, t *callProgress, unbounded bool, silentCalls int,
) (context.Context, func()) {
	if len(c.addresses()) < 2 {
		return ctx, func() {}
	}
	return wire.WithSilenceGuard(ctx, pingAfter, func() bool {
		if time.Since(time.Unix(0, t.last.Load())) < pingAfter {
			return false
		}
		c.pingAll()
		if t.stays.Load() {
			return c.isCutOff()
		}
		patience := answerTimeout
		if unbounded && t.sent.Load() {
			patience = 2 * answerTimeout << min(silentCalls, 5)
		}
		return c.isLost(addr, patience) || c.isCutOff()
	})
}

// IsSilenced reports whether a call's context was canceled because its node stopped responding. The
// client then tries another node.
func IsSilenced(ctx context.Context) bool { return wire.IsSilenced(ctx) }

// StayWithNode keeps a call on its current node as long as any node in the cluster responds. Use it
// for calls that cannot be restarted on another node. ctx must be the call's context or derived
// from it.
func StayWithNode(ctx context.Context) {
	if t, ok := ctx.Value(progressKey{}).(*callProgress); ok {
		t.stays.Store(true)
	}
}
