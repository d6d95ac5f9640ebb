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

// Config is the configuration of a node. Dir is required. For all other fields, the zero value
// selects the default.
type Config struct {
	// Dir is the data directory. Only one process can use it at a time.
	Dir string
	// Name is the node's human-readable name, which must be unique in the cluster. It defaults to
	// the hostname.
	Name string

	// Listen, GossipListen and HTTPListen are host:port addresses, where port 0 selects a free
	// port. Listen defaults to 127.0.0.1:7400, and the others default to the next two ports on the
	// same host.
	Listen, GossipListen, HTTPListen string
	// Advertise and GossipAdvertise are the addresses announced to other nodes, as host or
	// host:port. They default to the listen addresses, or to a private IP address of this machine
	// if the node listens on all interfaces.
	Advertise, GossipAdvertise string
	// Join lists the addresses of other nodes. A new node bootstraps its own cluster only if Join
	// is empty.
	Join []string
	// Recover makes a surviving node continue alone, as a new cluster, after quorum has been
	// permanently lost. It takes effect only once per data directory.
	Recover bool

	// Certs are used to encrypt and authenticate all traffic. If Certs is nil, traffic is neither
	// encrypted nor authenticated.
	Certs *identity.Bundle
	// Insecure allows the node to listen on non-loopback addresses without Certs.
	Insecure bool
	// PrivateFiles lets any client append any local file that the node can read. It applies only if
	// Certs is nil; in that case, the default is to accept only world-readable files. If Certs is
	// set, only admins can append local files, and they can append any file that the node can read.
	PrivateFiles bool

	// Voters is the maximum number of voting nodes: 1, 3 or 5. The default is 5.
	Voters int
	// Profile names the gossip timing profile. The default is "lan".
	Profile string
	// DownAfter is how long gossip must consider a node dead before the Raft log marks it as down.
	// The default is 5 s.
	DownAfter time.Duration
	// EvictAfter is how long a node must be down before it is evicted and its data is replicated
	// elsewhere. The default is 10 minutes. A negative value disables eviction.
	EvictAfter time.Duration
	// Drain is how long a stopping node waits for in-flight requests. The default is 30 s.
	Drain time.Duration
	// ReserveBytes is the disk space reserved so that the Raft log can still be written when the
	// disk fills up. The default is 64 MB.
	ReserveBytes int64
	// MinFreeBytes is the free disk space required to accept new blocks. The default is 256 MB.
	MinFreeBytes int64
	// RepairBytes limits the rate at which the node fetches missing blocks, in bytes per second.
	// The default is 128 MB.
	RepairBytes int64
	// Replicas is the number of replicas of each block. It applies only if this node bootstraps the
	// cluster. The default is 3.
	Replicas int
	// Zone is the node's failure domain, such as a rack or a building. The replicas of a block are
	// spread across zones. By default a node has no zone.
	Zone string
	// Slots is the number of tasks per query stage that the node runs concurrently. The default is
	// four times the number of cores, because tasks spend much of their time waiting.
	Slots int
	// Memory limits the total memory of all queries on this node, in bytes. By default there is no
	// limit.
	Memory int64
	// Governor enforces the Memory limit for the whole process. If it is nil, the limit applies
	// only to memory that queries account for.
	Governor *governor.Governor
	// QueryMemory limits the memory of a single query, which may request a lower limit. By default
	// there is no limit.
	QueryMemory int64
	// QueryTime limits the running time of a query. It does not apply to continuous queries. By
	// default there is no limit.
	QueryTime time.Duration
	// Opener returns the object that opens a query's inputs and outputs in the file store. If the
	// field is nil, the node does not run queries.
	Opener func(*sdfs.Store, *dag.Graph) queryjobs.Opener
	// Streams runs the loops of continuous jobs. If it is nil, the node does not run continuous
	// jobs.
	Streams continuousjobs.LoopFunc
	// StreamFiles returns the files that a continuous job's query refers to. If it is nil, nothing
	// prevents two jobs from writing to the same file.
	StreamFiles func(text string, params map[string]string) continuousjobs.JobFiles
	// StreamConnectors lets the node check and clean up the resources that jobs use in external
	// systems. It may be nil.
	StreamConnectors continuousjobs.Connectors
	// ServeClients takes over the HTTPListen listener once the node can run queries. It returns a
	// handler for the requests that the node does not serve itself, and a listener that yields the
	// HTTP connections. The conf argument is nil if the node has no certificates. The tlsOptional
	// argument is true on loopback addresses, where clients may connect without TLS.
	ServeClients func(n *Node, l net.Listener, conf *tls.Config, tlsOptional bool) (http.Handler, net.Listener)
	// PublicMetrics serves /metrics without a token.
	PublicMetrics bool
	// Timing holds the coordinator's timing parameters.
	Timing coordinator.Timing

	// Logs lists globs for the log files that clients may search. The default is the node's own
	// log.
	Logs    []string
	ownLogs string // absolute path of the node's log directory
	// ShipLogs makes the node copy its own log and the files in Logs to the store.
	ShipLogs bool
	// KeepLogs maps each pattern in Logs to its retention policy in the store. The key "" applies
	// to all other logs. By default, logs are kept forever.
	KeepLogs map[string]ship.Retention
	// LogBacklog sets ship.Config.MaxBacklog. By default there is no limit.
	LogBacklog int64

	// Version is the version of the rainsql binary.
	Version string
	// Now returns the time on the local clock, which may be wrong. The default is time.Now.
	Now func() time.Time

	// Logger receives the node's log messages. By default they are discarded.
	Logger *zap.Logger
	// Audit receives the audit records, which show what clients have removed, replaced or granted.
	// The default is the Logger field.
	Audit *zap.Logger
	// LogLevel is the minimum level of Logger. The node adjusts it to follow the cluster setting
	// log_level. If it is nil, the level is fixed.
	LogLevel *zap.AtomicLevel
	// OnFatal is called with an unrecoverable error. It should exit the process without waiting for
	// in-flight requests. The default is to panic.
	OnFatal func(error)

	// The following fields are test hooks that replace the batch allocator, the disk, the network
	// and the Raft log storage.
	Alloc  memory.Allocator
	FS     vfs.FS
	Net    Network
	Stores func() (coordinator.Stores, error)
}

// Network is the network on which a node listens and dials. Addresses are host:port.
type Network interface {
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
	// Gossip returns a gossip transport and the address that it listens on.
	Gossip(addr string) (memberlist.NodeAwareTransport, string, error)
}

// osNetwork implements Network using the operating system's network.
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

// A ConfigError reports an invalid Config. It is returned before the node changes anything.
type ConfigError struct{ err error }

func (e *ConfigError) Error() string { return e.err.Error() }

// Unwrap returns the underlying error.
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
			return c, fmt.Errorf("%s: the gossip and HTTP ports default to the next two ports, "+
				"which are out of range; specify them explicitly", c.Listen)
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
		return c, fmt.Errorf("--down-after (%v) and --drain (%v) must not be negative", c.DownAfter, c.Drain)
	}
	c.EvictAfter = max(c.EvictAfter, 0)
	if _, err := members.FindTimingProfile(c.Profile); err != nil {
		return c, err
	}
	if c.Voters == 0 {
		c.Voters = 5
	}
	if c.Voters != 1 && c.Voters != 3 && c.Voters != 5 {
		return c, fmt.Errorf("invalid number of voters %d: must be 1, 3 or 5 (an even number tolerates no more "+
			"failures than the odd number below it)", c.Voters)
	}
	if c.Replicas == 0 {
		c.Replicas = state.DefaultReplicas
	}
	if c.Replicas < 1 || c.Replicas > state.MaxReplicas {
		return c, fmt.Errorf("invalid number of replicas %d: must be between 1 and %d", c.Replicas, state.MaxReplicas)
	}
	if c.Name != "" {
		if err := state.CheckName(c.Name); err != nil {
			return c, fmt.Errorf("invalid node name: %w", err)
		}
	}
	if err := state.CheckZone(c.Zone); err != nil {
		return c, fmt.Errorf("invalid zone: %w", err)
	}
	if c.Slots == 0 {
		c.Slots = 4 * processors.Count()
	}
	if c.Slots < 0 {
		return c, fmt.Errorf("invalid --slots %d: must be at least 1", c.Slots)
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

// checkExposure returns an error if the node would listen on a non-loopback address without
// certificates, unless Insecure is set.
func (c Config) checkExposure() error {
	if c.Certs != nil || c.Insecure {
		return nil
	}
	for _, addr := range []string{c.Listen, c.GossipListen, c.HTTPListen} {
		host, _, _ := splitPort(addr)
		if ip, err := netip.ParseAddr(host); host != "localhost" && (err != nil || !ip.IsLoopback()) {
			return fmt.Errorf("listening on %s without certificates would allow unauthenticated access; "+
				"create certificates with 'rainsql cert' and pass their directory with --certs, "+
				"or use --insecure on a trusted network", addr)
		}
	}
	return nil
}

// splitPort splits a host:port address. An empty host means all interfaces.
func splitPort(addr string) (string, int, error) {
	host, text, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, fmt.Errorf("invalid address %q: expected HOST:PORT", addr)
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("invalid address %q: the port must be a number from 0 to 65535", addr)
	}
	return host, int(port), nil
}

// advertisedAddress returns the address to announce to other nodes. It uses the configured address
// if there is one, and otherwise derives it from the listener's bound address.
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
		return "", fmt.Errorf("cannot determine which address to advertise when listening on %s; "+
			"specify it with --advertise", bound)
	}
	return net.JoinHostPort(private, port), nil
}
