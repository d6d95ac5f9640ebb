package node

import (
	"time"

	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/state"
)

// zoneRetryDelay is the delay between attempts to announce the node's zone.
const zoneRetryDelay = 5 * time.Second

// announceZone records this node's zone in the Raft log. It waits until the node is a member and
// all other nodes support that kind of log entry.
func (n *Node) announceZone() {
	lastWarning := ""
	for {
		s, changed := n.coord.Watch()
		var again <-chan time.Time
		if me, known := s.Node(n.self.id); known && me.Incarnation == n.self.incarnation && me.Status != state.Evicted {
			if me.Zone == n.cfg.Zone {
				return
			}
			err := n.proposeNewKind(s, state.Entry{
				Kind: state.Zone, Node: n.self.id, Incarnation: n.self.incarnation, Zone: n.cfg.Zone,
			}, s.HasZones())
			if err == nil {
				n.log.Info("announced this node's zone", zap.String("zone", n.cfg.Zone))
				return
			}
			if text := err.Error(); text != lastWarning {
				lastWarning = text
				n.log.Warn("cannot announce this node's zone yet, so replica placement ignores it for now",
					zap.String("zone", n.cfg.Zone), zap.Error(err))
			}
			changed, again = nil, time.After(zoneRetryDelay)
		}
		select {
		case <-changed:
		case <-again:
		case <-n.ctx.Done():
			return
		}
	}
}
