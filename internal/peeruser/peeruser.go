// Package peeruser identifies the operating system user at the other end of a loopback TCP
// connection.
package peeruser

import (
	"errors"
	"net/netip"
	"os"
)

// ErrUnsupported means that the operating system does not reveal the owners of sockets.
var ErrUnsupported = errors.New("this system cannot identify the user of a connection")

// Check returns ErrUnsupported if it cannot determine the owner of the given listening socket,
// which must belong to this process.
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

// IsSelf reports whether the client end of the connection between client and server belongs to the
// same user as this process. It returns false if the owner cannot be determined.
func IsSelf(client, server netip.AddrPort) bool {
	uid, err := socketOwner(unmap(client), unmap(server))
	return err == nil && int(uid) == os.Geteuid()
}

func unmap(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }
