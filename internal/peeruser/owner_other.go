//go:build !linux

package peeruser

import "net/netip"

func socketOwner(_, _ netip.AddrPort) (uint32, error) { return 0, ErrUnsupported }
