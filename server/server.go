// Package server assembles a running server from a cluster node, an engine, the client protocols
// and the continuous job runner. Start runs a cluster member, and ServeLocal serves one user's
// local files.
package server

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"

	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server/commands"
	"github.com/rainsql/rainsql/server/session"
)

// Config configures a member of a cluster.
type Config struct {
	// Node configures the node. Start fills in the functions that run queries and serve clients.
	Node node.Config
	// AllowPrograms lets queries run external programs.
	AllowPrograms bool
	// External accesses remote storage using the operator's access rules and credentials.
	External *places.ExternalClients
}

// maxStateCacheBytes limits the cache for the state of continuous queries.
const maxStateCacheBytes = 256 << 20

// NodeConfig returns cfg.Node with the functions that run queries and continuous jobs, but without
// client protocols.
func (cfg Config) NodeConfig() node.Config {
	n, ranges, footers := cfg.Node, connect.NewSplitRanges(), connect.NewSampleCache()
	states := state.NewCache(int64(cfg.Node.Governor.CacheBytes(maxStateCacheBytes)))
	n.Opener = func(files *sdfs.Store, g *dag.Graph) queryjobs.Opener {
		return places.NewWorkerOpener(files, g, cfg.AllowPrograms).RememberRanges(ranges).CacheState(states).
			CacheFooters(footers).Reach(cfg.External)
	}
	n.Streams, n.StreamFiles = cfg.runContinuousJob, filesOfJob
	if cfg.External != nil {
		n.StreamConnectors = jobConnectors{cfg}
	}
	return n
}

// engineConfig returns the settings that all engines of a server share.
func (cfg Config) engineConfig() engine.Config {
	return engine.Config{External: cfg.External, Log: cfg.Node.Logger, SharedMemory: cfg.Node.Governor.Memory()}
}

// Server is a running member of a cluster.
type Server struct {
	*node.Node
	external  *places.ExternalClients // may be nil
	access    *clusterAccess
	protocols *protocols
}

// Start starts a server. It returns before the node has joined its cluster. The caller must call
// Stop.
func Start(cfg Config) (*Server, error) {
	s, nodeCfg := &Server{external: cfg.External}, cfg.NodeConfig()
	nodeCfg.ServeClients = func(n *node.Node, l net.Listener, conf *tls.Config,
		tlsOptional bool) (http.Handler, net.Listener) {
		var encryption *session.TLS
		if conf != nil {
			encryption = &session.TLS{Config: conf, Optional: tlsOptional}
		}
		s.access = &clusterAccess{cfg: cfg, node: n, connections: map[string]*sharedConnection{}}
		s.protocols = startProtocols(l, encryption, s.access,
			sessionInfo{Cluster: true, Server: n.Name(), Version: cfg.Node.Version})
		s.protocols.api.Handle(commands.Route, commands.Handler(s.access.newAdmin))
		return s.protocols.api, s.protocols.port.HTTP
	}
	var err error
	if s.Node, err = node.Start(nodeCfg); err != nil {
		return nil, errors.Join(err, s.closeProtocols())
	}
	return s, nil
}

// Access returns the session.Access that the protocols use to authenticate clients and open
// sessions.
func (s *Server) Access() session.Access { return s.access }

// HTTPRoutes returns the patterns of all HTTP routes.
func (s *Server) HTTPRoutes() []string {
	return append(s.Node.HTTPRoutes(), s.protocols.api.Routes()...)
}

// Stop stops the node and then disconnects the clients. Running queries may continue until ctx is
// done.
func (s *Server) Stop(ctx context.Context) error {
	err := s.Node.Stop(ctx)
	if s.external != nil {
		s.external.CloseIdleConnections()
	}
	return errors.Join(err, s.closeProtocols())
}

func (s *Server) closeProtocols() error {
	if s.protocols == nil {
		return nil
	}
	_ = s.protocols.stop() // errors are expected after the node closes the listener
	return errors.Join(s.protocols.port.Close(), s.access.close())
}
