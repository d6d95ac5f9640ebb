package wire

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
)

// Size limits in bytes for responses and requests. A request contains at most one log entry.
const (
	MaxMessage = 16 << 20
	MaxRequest = 2 << 20
)

// Flow control windows in bytes, per call and per connection. The sizes are fixed, because gRPC
// would otherwise probe the bandwidth with each response. Such a probe costs both ends as much as a
// small response does.
const (
	callWindow = 4 << 20
	connWindow = 16 << 20
)

// Keepalive settings. Both ends share them, because a server rejects pings that are more frequent
// than it allows.
const (
	pingEvery = 10 * time.Second
	pingWait  = 5 * time.Second
)

// A Dialer creates connections. The Net field has the signature of net.Dialer.DialContext. If TLS
// is nil, connections are unencrypted.
type Dialer struct {
	Net func(ctx context.Context, network, addr string) (net.Conn, error)
	TLS *tls.Config
}

func (d Dialer) net() func(ctx context.Context, network, addr string) (net.Conn, error) {
	if d.Net != nil {
		return d.Net
	}
	return (&net.Dialer{}).DialContext
}

// GRPC returns a gRPC connection that is dialed on first use. The caller must close it.
func (d Dialer) GRPC(addr string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	creds := insecure.NewCredentials()
	if d.TLS != nil {
		creds = credentials.NewTLS(d.TLS)
	}
	dial := d.net()
	opts := append([]grpc.DialOption{
		grpc.WithTransportCredentials(creds),
		grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			return dial(ctx, "tcp", addr)
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time: pingEvery, Timeout: pingWait, PermitWithoutStream: true,
		}),
		grpc.WithInitialWindowSize(callWindow), grpc.WithInitialConnWindowSize(connWindow),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(MaxMessage), grpc.MaxCallSendMsgSize(MaxRequest)),
		// Reconnect to a restarted node quickly. gRPC's default backoff grows to two minutes.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{
				BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second,
			},
			MinConnectTimeout: 3 * time.Second,
		}),
		grpc.WithDisableServiceConfig(),
	}, options...)
	return grpc.NewClient("passthrough:///"+addr, opts...)
}

// Raft opens a Raft connection to the node with the given ID and address. If a different node is at
// that address, that node closes the connection.
func (d Dialer) Raft(node [16]byte, addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := d.net()(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	if d.TLS != nil {
		secure := tls.Client(conn, d.TLS)
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		conn = secure
	}
	if err = conn.SetDeadline(time.Now().Add(timeout)); err == nil {
		if _, err = conn.Write(append([]byte(raftPreface), node[:]...)); err == nil {
			err = conn.SetDeadline(time.Time{})
		}
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// RaftLayer is the stream layer for the Raft transport.
type RaftLayer struct {
	net.Listener
	Dialer Dialer
}

// Dial opens a Raft connection to another node. The address has the form id@host:port, with the ID
// in hexadecimal.
func (l RaftLayer) Dial(addr raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, at, _ := strings.Cut(string(addr), "@")
	var node [16]byte
	raw, err := hex.DecodeString(id)
	if err != nil || copy(node[:], raw) != len(node) || len(raw) != len(node) {
		return nil, fmt.Errorf("invalid Raft address %q", addr)
	}
	return l.Dialer.Raft(node, at, timeout)
}
