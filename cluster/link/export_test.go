package link

import (
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"
)

// These names are exported for the external test package, which imports packages that depend on
// this one.
var (
	ServerOptions = serverOptions
	NewListener   = newListener
	Node          = node
)

// Connect connects to a server that listens on l.
func Connect(t testing.TB, l *bufconn.Listener) *grpc.ClientConn { return connect(t, l, &wires{}) }
