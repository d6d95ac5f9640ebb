package members

import (
	"fmt"
	"net"
	"strconv"

	"github.com/hashicorp/memberlist"
	"go.uber.org/zap"

	"github.com/rainsql/rainsql/cluster/logging"
)

// Listen creates a gossip transport that uses UDP and TCP on the same port. Port 0 selects a free
// port.
func Listen(addr string, logger *zap.Logger) (*memberlist.NetTransport, error) {
	host, port, ok := splitAddr(addr)
	if !ok {
		return nil, fmt.Errorf("invalid gossip address %q: use HOST:PORT", addr)
	}
	ip, err := net.ResolveIPAddr("ip", host)
	if err != nil {
		return nil, err
	}
	return memberlist.NewNetTransport(&memberlist.NetTransportConfig{
		BindAddrs: []string{ip.String()}, BindPort: port, Logger: logging.NewSerfLogger(logger),
	})
}

// splitAddr splits an address into host and port, without resolving the host.
func splitAddr(addr string) (host string, port int, ok bool) {
	host, text, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, false
	}
	port, err = strconv.Atoi(text)
	return host, port, err == nil
}
