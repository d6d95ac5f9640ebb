package members

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/logging"
	"github.com/rainsql/rainsql/cluster/state"
)

// Config configures a node's gossip.
type Config struct {
	ID          state.ID
	Incarnation uint64
	Cluster     state.ID // nodes of other clusters are ignored
	Profile     TimingProfile
	Transport   memberlist.NodeAwareTransport // the Close method closes this transport
	Advertise   string                        // host:port at which other nodes reach the transport
	Key         []byte                        // 32-byte encryption key; nil disables encryption
	// OnChange is called when a member joins, leaves or fails. It must not block.
	OnChange func()
	Logger   *zap.Logger
}

// Members is one node's view of the cluster's membership. It is safe for concurrent use.
type Members struct {
	serf   *serf.Serf
	events chan serf.Event
	work   sync.WaitGroup
	stop   chan struct{}

	joining chan struct{} // semaphore held during Join

	mu    sync.Mutex
	known map[member]memberState
}

// member is one incarnation of a node.
type member struct {
	id          state.ID
	incarnation uint64
}

type memberState struct {
	alive bool
	since time.Time // when the field named alive last changed
	stops bool      // the member has announced that it is stopping
}

// stopping is the name of the serf user event with which a node announces its shutdown. Nodes that
// do not recognize the event still forward it.
const stopping = "stops"

// Start starts gossip without joining any other node.
func Start(cfg Config) (*Members, error) {
	m := &Members{
		events: make(chan serf.Event, 1024), known: map[member]memberState{}, stop: make(chan struct{}),
		joining: make(chan struct{}, 1),
	}
	mc := cfg.Profile.memberlist()
	mc.Transport = cfg.Transport
	mc.Label = "rainsql-" + cfg.Cluster.String()
	mc.SecretKey = cfg.Key
	mc.Logger = logging.NewSerfLogger(cfg.Logger)
	mc.LogOutput = nil
	if host, port, ok := splitAddr(cfg.Advertise); ok {
		mc.AdvertiseAddr, mc.AdvertisePort = host, port
	}
	sc := serf.DefaultConfig()
	sc.Init()
	sc.NodeName = memberName(member{cfg.ID, cfg.Incarnation})
	sc.MemberlistConfig = mc
	sc.Logger, sc.LogOutput = mc.Logger, nil
	sc.EventCh = m.events
	sc.ReconnectInterval = cfg.Profile.Reconnect
	// A terminated incarnation never returns, because the next one has a different name. During a
	// partition, serf keeps trying to reconnect until this timeout expires. After that, nodes
	// rejoin using the addresses in the Raft log.
	sc.ReconnectTimeout, sc.TombstoneTimeout = time.Hour, time.Hour
	sc.LeavePropagateDelay = cfg.Profile.GossipInterval * 3
	sc.EnableNameConflictResolution = false
	sc.DisableCoordinates = true
	var err error
	if m.serf, err = serf.Create(sc); err != nil {
		return nil, errors.Join(fmt.Errorf("starting gossip: %w", err), cfg.Transport.Shutdown())
	}
	m.work.Go(func() { m.handleEvents(cfg.OnChange) })
	return m, nil
}

// Join contacts the given addresses and returns the number that responded. Concurrent calls are
// serialized.
func (m *Members) Join(addrs []string) (int, error) {
	// Serf serializes joins with its own mutex, but blocking on a mutex stops the fake clock of
	// testing/synctest, so a channel is used here.
	m.joining <- struct{}{}
	defer func() { <-m.joining }()
	return m.serf.Join(addrs, true)
}

// IsAlive reports whether an incarnation of a node has been seen and is alive.
func (m *Members) IsAlive(id state.ID, incarnation uint64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.known[member{id, incarnation}].alive
}

// ChangedAt returns when the result of IsAlive last changed, or the zero time if the incarnation
// has never been seen.
func (m *Members) ChangedAt(id state.ID, incarnation uint64) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.known[member{id, incarnation}].since
}

// Count returns the number of live members, including this one.
func (m *Members) Count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := 0
	for _, s := range m.known {
		if s.alive {
			n++
		}
	}
	return n
}

// IsStopping reports whether an incarnation of a node has announced its shutdown or has left.
func (m *Members) IsStopping(id state.ID, incarnation uint64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.known[member{id, incarnation}].stops
}

// AnnounceStop announces that this node is shutting down. The node will finish its current work,
// and should not be assigned more.
func (m *Members) AnnounceStop() error {
	return m.serf.UserEvent(stopping, []byte(m.serf.LocalMember().Name), false)
}

// Leave announces that this incarnation has ended, so that other nodes do not have to detect it.
func (m *Members) Leave() error { return m.serf.Leave() }

// Close stops gossip.
func (m *Members) Close() error {
	err := m.serf.Shutdown()
	close(m.stop)
	m.work.Wait()
	return err
}

func (m *Members) handleEvents(onChange func()) {
	for {
		select {
		case <-m.stop:
			return
		case ev := <-m.events:
			switch ev := ev.(type) {
			case serf.MemberEvent:
				for _, who := range ev.Members {
					if id, ok := parseName(who.Name); ok {
						m.recordEvent(id, ev.Type)
					}
				}
			case serf.UserEvent:
				if id, ok := parseName(string(ev.Payload)); ok && ev.Name == stopping {
					m.recordStop(id)
				}
			default:
				continue
			}
			onChange()
		}
	}
}

func (m *Members) recordEvent(server member, what serf.EventType) {
	m.mu.Lock()
	defer m.mu.Unlock()
	stops := m.known[server].stops
	switch what {
	case serf.EventMemberJoin:
		m.known[server] = memberState{alive: true, since: time.Now(), stops: stops}
	case serf.EventMemberLeave, serf.EventMemberFailed:
		m.known[server] = memberState{since: time.Now(), stops: stops || what == serf.EventMemberLeave}
	case serf.EventMemberReap:
		delete(m.known, server)
	}
}

func (m *Members) recordStop(server member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if s, met := m.known[server]; met {
		s.stops = true
		m.known[server] = s
	}
}

func memberName(m member) string { return m.id.String() + "-" + strconv.FormatUint(m.incarnation, 10) }

func parseName(name string) (member, bool) {
	id, inc, ok := strings.Cut(name, "-")
	if !ok {
		return member{}, false
	}
	node, err := state.ParseID(id)
	n, err2 := strconv.ParseUint(inc, 10, 64)
	return member{node, n}, err == nil && err2 == nil
}
