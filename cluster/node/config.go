package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"strconv"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/hashicorp/go-sockaddr"
	"github.com/hashicorp/memberlist"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/logging"
	"github.com/rainsql/rainsql/cluster/logs/ship"
	"github.com/rainsql/rainsql/cluster/members"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/exec/governor"
	"github.com/rainsql/rainsql/expr/vec/offheap"
	"github.com/rainsql/rainsql/internal/processors"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// Config is the configuration of a node. Dir is needed; of everything else the zero value means the default.
type Config struct {
	// Dir is the data directory, held by one process at a time.
	Dir string
	// Name is the node's name for people, unique in the cluster. Default the host's name.
	Name string

	// Listen, GossipListen and HTTPListen are host:port; port 0 is one that is free. Default
	// 127.0.0.1:7400, and the ports behind it on the same host.
	Listen, GossipListen, HTTPListen string
	// Advertise and GossipAdvertise are the addresses that other nodes are told, host or host:port. Default the one that
	// is listened on; if that is every address, a private one of this machine.
	Advertise, GossipAdvertise string
	// Join are addresses of other nodes. A new node without any begins a cluster of its own, one with
	// some never does.
	Join []string
	// Recover has a node that is left of a cluster go on alone, in a new cluster, when a majority was lost for good. It does so once for a Dir.
	Recover bool

	// Certs encrypt and authenticate everything; nil: neither.
	Certs *identity.Bundle
	// Insecure allows listening beyond loopback without Certs.
	Insecure bool
	// PrivateFiles lets every client append any file of this machine that the node may read, if there are no Certs. Without it, the file must be
	// readable for every user of the machine. With Certs only admins may append files of the machine, and any that the node may read.
	PrivateFiles bool

	// Voters is the most nodes that vote: 1, 3 or 5. Default 5.
	Voters int
	// Profile is that of gossip. Default lan.
	Profile string
	// DownAfter is how long a node must be dead in gossip until it is marked down in the log. Default 5 s.
	DownAfter time.Duration
	// EvictAfter is how long a node must be down until its data is given to others. Default 10 min; negative: never.
	EvictAfter time.Duration
	// Drain is how long a stopping node waits for requests under way. Default 30 s.
	Drain time.Duration
	// ReserveBytes is the disk space kept back for the coordinator's log on a full disk. Default 64 MB.
	ReserveBytes int64
	// MinFreeBytes is how much room the disk must have for new blocks of files. Default 256 MB.
	MinFreeBytes int64
	// RepairBytes bounds the bytes a second that the node gets of the blocks that it lacks. Default 128 MB.
	RepairBytes int64
	// Replicas is how many copies of each block a cluster that this node founds keeps. Default 3.
	Replicas int
	// Zone is what may be lost as a whole together with this node, such as a rack or a building: the copies of a block are spread over the zones. Default: none.
	Zone string
	// Slots is how many tasks of each stage of queries the node runs at once. Default four times its cores: a task waits much of its time.
	Slots int
	// Memory bounds the bytes that all queries hold here together. Default: without limit.
	Memory int64
	// Governor enforces Memory for the whole process. nil: only what queries account for is limited.
	Governor *governor.Governor
	// QueryMemory bounds those of one query, which may ask for less. Default: without limit.
	QueryMemory int64
	// QueryTime is how long one query may run, but for continuous ones. Default: without limit.
	QueryTime time.Duration
	// Opener opens what queries read and write, on a file store. Without it the node runs none.
	Opener func(*sdfs.Store, *dag.Graph) queryjobs.Opener
	// Streams runs the loops of continuous jobs. Without it the node takes none.
	Streams continuousjobs.LoopFunc
	// StreamFiles reads from the text of a continuous job which files it names. Without it two jobs may write one file.
	StreamFiles func(text string, params map[string]string) continuousjobs.JobFiles
	// ServeClients takes over the listener of HTTPListen once the node can run queries. It returns the
	// handler for the requests that the node does not serve itself, and the HTTP connections. conf is nil
	// without certificates. If tlsOptional is set, which it is on loopback, clients may connect without TLS.
	ServeClients func(n *Node, l net.Listener, conf *tls.Config, tlsOptional bool) (http.Handler, net.Listener)
	// PublicMetrics serves /metrics without a token.
	PublicMetrics bool
	// Timing is that of the coordinator.
	Timing coordinator.Timing

	// Logs are patterns of the log files that clients may search. Default those of the node itself.
	Logs    []string
	ownLogs string // the folder of the node's own log, as an absolute path
	// ShipLogs has the node bring these and its own log into the store.
	ShipLogs bool
	// KeepLogs says how long the store keeps the lines of each of Logs, by the pattern, and under "" those of all others. Default: for ever.
	KeepLogs map[string]ship.Retention
	// LogBacklog is the Backlog of ship.Config. Default: without limit.
	LogBacklog int64

	// Version is the program's.
	Version string
	// Now is the machine's clock, which may be wrong. Default time.Now.
	Now func() time.Time

	// Logger takes the node's log. Default: nowhere.
	Logger *zap.Logger
	// Audit takes the lines about what clients removed, replaced or granted. Default: Logger.
	Audit *zap.Logger
	// LogLevel is the lowest level of Logger. The node changes it as the cluster's setting log_level says. nil: it has one for good.
	LogLevel *zap.AtomicLevel
	// OnFatal is called with an error that the node cannot survive. It should end the process, and not wait for
	// requests under way. Default: a panic.
	OnFatal func(error)

	// Seams for tests: the memory of batches, the disk, the network, and the place of raft's log.
	Alloc  memory.Allocator
	FS     vfs.FS
	Net    Network
	Stores func() (coordinator.Stores, error)
}

// Network is the network on which a node listens and dials. Addresses are host:port.
type Network interface {
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
	// Gossip gives a transport, and the address that it listens on.
	Gossip(addr string) (memberlist.NodeAwareTransport, string, error)
}

// osNetwork is the real one.
type osNetwork struct {
	dialer net.Dialer
	logger *zap.Logger
}

func (osNetwork) Listen(addr string) (net.Listener, error) { return net.Listen("tcp", addr) }

func (n osNetwork) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return n.dialer.DialContext(ctx, network, addr)
}

func (n osNetwork) Gossip(addr string) (memberlist.NodeAwareTransport, string, error) {
	t, err := members.Listen(addr, n.logger)
	if err != nil {
		return nil, "", err
	}
	host, _, _ := net.SplitHostPort(addr)
	return t, net.JoinHostPort(host, strconv.Itoa(t.GetAutoBindPort())), nil
}

// ConfigError is a mistake in a Config, found before anything was done.
type ConfigError struct{ err error }

func (e *ConfigError) Error() string { return e.err.Error() }

// Unwrap gives the reason.
func (e *ConfigError) Unwrap() error { return e.err }

func (c Config) withDefaults() (Config, error) {
	text := func(s *string, def string) {
		if *s == "" {
			*s = def
		}
	}
	span := func(d *time.Duration, def time.Duration) {
		if *d == 0 {
			*d = def
		}
	}
	text(&c.Listen, "127.0.0.1:7400")
	text(&c.Profile, "lan")
	host, port, err := splitPort(c.Listen)
	if err != nil {
		return c, err
	}
	for i, addr := range []*string{&c.GossipListen, &c.HTTPListen} {
		next := 0
		if port != 0 {
			next = port + 1 + i
		}
		if *addr == "" && next > 65535 {
			return c, fmt.Errorf("%s: the ports of gossip and HTTP are the two behind it, and there are none: name them, too", c.Listen)
		}
		text(addr, net.JoinHostPort(host, strconv.Itoa(next)))
		if _, _, err := splitPort(*addr); err != nil {
			return c, err
		}
	}
	span(&c.DownAfter, 5*time.Second)
	span(&c.EvictAfter, 10*time.Minute)
	span(&c.Drain, 30*time.Second)
	if c.DownAfter < 0 || c.Drain < 0 {
		return c, fmt.Errorf("--down-after %v, --drain %v: a time is not negative", c.DownAfter, c.Drain)
	}
	c.EvictAfter = max(c.EvictAfter, 0)
	if _, err := members.FindTimingProfile(c.Profile); err != nil {
		return c, err
	}
	if c.Voters == 0 {
		c.Voters = 5
	}
	if c.Voters != 1 && c.Voters != 3 && c.Voters != 5 {
		return c, fmt.Errorf("%d voters: 1, 3 or 5 may vote (an even number stands no more losses than the odd one below it)", c.Voters)
	}
	if c.Replicas == 0 {
		c.Replicas = state.DefaultReplicas
	}
	if c.Replicas < 1 || c.Replicas > state.MaxReplicas {
		return c, fmt.Errorf("%d replicas: 1 to %d copies can be kept of a block", c.Replicas, state.MaxReplicas)
	}
	if c.Name != "" {
		if err := state.CheckName(c.Name); err != nil {
			return c, fmt.Errorf("the node's name: %w", err)
		}
	}
	if err := state.CheckZone(c.Zone); err != nil {
		return c, fmt.Errorf("the node's zone: %w", err)
	}
	if c.Slots == 0 {
		c.Slots = 4 * processors.Count()
	}
	if c.Slots < 0 {
		return c, fmt.Errorf("--slots %d: at least one task is run at once", c.Slots)
	}
	if err := c.logDefaults(); err != nil {
		return c, err
	}
	if c.Opener == nil {
		c.Slots = 0
	}
	if c.ReserveBytes == 0 {
		c.ReserveBytes = 64 << 20
	}
	if c.Logger == nil {
		c.Logger = zap.NewNop()
	}
	if c.Audit == nil {
		c.Audit = c.Logger
	}
	c.Logger = c.Logger.WithOptions(zap.WrapCore(logging.LimitRepeated))
	if c.OnFatal == nil {
		c.OnFatal = func(err error) { panic(err) }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Alloc == nil {
		c.Alloc = offheap.New(memory.DefaultAllocator, offheap.MinBytes)
	}
	if c.FS == nil {
		c.FS = vfs.OS(c.Dir)
	}
	if c.Net == nil {
		c.Net = osNetwork{logger: c.Logger}
	}
	if c.Stores == nil {
		c.Stores = func() (coordinator.Stores, error) {
			return coordinator.OpenStores(filepath.Join(c.Dir, "raft"), c.Logger)
		}
	}
	return c, c.checkExposure()
}

// checkExposure refuses to listen beyond loopback without certificates, unless Insecure allows it.
func (c Config) checkExposure() error {
	if c.Certs != nil || c.Insecure {
		return nil
	}
	for _, addr := range []string{c.Listen, c.GossipListen, c.HTTPListen} {
		host, _, _ := splitPort(addr)
		if ip, err := netip.ParseAddr(host); host != "localhost" && (err != nil || !ip.IsLoopback()) {
			return fmt.Errorf("listening on %s without certificates would let anyone in: make some with 'rainsql cert' and name their folder with --certs, or say --insecure where the network is trusted", addr)
		}
	}
	return nil
}

// splitPort takes host:port apart; an empty host is every address.
func splitPort(addr string) (string, int, error) {
	host, text, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, fmt.Errorf("%q is no address: write HOST:PORT", addr)
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("%q: the port is a number up to 65535", addr)
	}
	return host, int(port), nil
}

// advertisedAddress returns the address that other nodes are told: the configured one, or the one that the listener is bound to.
func advertisedAddress(configured, bound string) (string, error) {
	host, port, err := net.SplitHostPort(bound)
	if err != nil {
		return "", err
	}
	if configured != "" {
		if h, p, err := net.SplitHostPort(configured); err == nil {
			return net.JoinHostPort(h, p), nil
		}
		return net.JoinHostPort(configured, port), nil
	}
	if ip, _ := netip.ParseAddr(host); host != "" && ip != netip.IPv4Unspecified() && ip != netip.IPv6Unspecified() {
		return bound, nil
	}
	private, err := sockaddr.GetPrivateIP()
	if err != nil || private == "" {
		return "", fmt.Errorf("listening on %s, it is not clear where others reach it: say so with --advertise", bound)
	}
	return net.JoinHostPort(private, port), nil
}
