// Package peeruser finds the user at the other end of a loopback TCP connection.
package peeruser

import (
	"errors"
	"net/netip"
	"os"
)

// ErrUnsupported means that the operating system does not reveal the owners of sockets.
var ErrUnsupported = errors.New("this system cannot identify the user of a connection")

// Check returns ErrUnsupported unless the owner of a listening socket of this process can be found.
func Check(listening netip.AddrPort) error {
	anywhere := netip.IPv6Unspecified()
	if listening.Addr().Unmap().Is4() {
		anywhere = netip.IPv4Unspecified()
	}
	if !IsSelf(listening, netip.AddrPortFrom(anywhere, 0)) {
		return ErrUnsupported
	}
	return nil
}

// IsSelf reports whether the socket at client that is connected to server belongs to the user of this
// process. It is false whenever that cannot be established.
func IsSelf(client, server netip.AddrPort) bool {
	uid, err := socketOwner(unmap(client), unmap(server))
	return err == nil && int(uid) == os.Geteuid()
}

func unmap(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }
