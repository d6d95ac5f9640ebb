package peeruser

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

var errNotFound = errors.New("no process has the socket open")

// socketOwner returns the user ID that owns the TCP socket with the given endpoints.
//
// A socket that its process has closed lingers with user ID 0 and inode 0. It must not be
// attributed to root, or anyone could impersonate root by sending a request and closing the socket.
func socketOwner(local, remote netip.AddrPort) (uint32, error) {
	uid, err := ownerByNetlink(local, remote)
	if err != nil { // a sandbox may forbid netlink, or the kernel may lack tcp_diag (ENOENT)
		return ownerByProc(local, remote)
	}
	return uid, nil
}

// socketID is struct inet_diag_sockid of sock_diag(7). Ports and addresses are big-endian.
type socketID struct {
	LocalPort, RemotePort [2]byte
	Local, Remote         [16]byte
	Interface             uint32
	Cookie                [2]uint32
}

// diagRequest is a netlink message with a struct inet_diag_req_v2.
type diagRequest struct {
	Header                          unix.NlMsghdr
	Family, Protocol, Extensions, _ uint8
	States                          uint32
	ID                              socketID
}

// diagResponse is a netlink message with a struct inet_diag_msg.
type diagResponse struct {
	Header                                        unix.NlMsghdr
	Family, State, Timer, Retransmissions         uint8
	ID                                            socketID
	Expires, ReceiveQueue, SendQueue, User, Inode uint32
}

// ownerByNetlink looks up the socket's owner through netlink, in constant time.
func ownerByNetlink(local, remote netip.AddrPort) (uint32, error) {
	const noCookie = ^uint32(0)
	request := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, States: ^uint32(0)}
	if local.Addr().Is4() {
		request.Family = unix.AF_INET
	}
	request.Header = unix.NlMsghdr{
		Len: uint32(binary.Size(request)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST,
	}
	request.ID.Cookie = [2]uint32{noCookie, noCookie}
	binary.BigEndian.PutUint16(request.ID.LocalPort[:], local.Port())
	binary.BigEndian.PutUint16(request.ID.RemotePort[:], remote.Port())
	copy(request.ID.Local[:], local.Addr().AsSlice())
	copy(request.ID.Remote[:], remote.Addr().AsSlice())
	message, err := binary.Append(nil, binary.NativeEndian, request)
	if err != nil {
		return 0, err
	}

	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0, err
	}
	defer unix.Close(fd) //nolint:errcheck // nothing is buffered
	if err := unix.Sendto(fd, message, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return 0, err
	}
	var buffer [1024]byte
	// The kernel has already responded by the time Sendto returns.
	n, _, err := unix.Recvfrom(fd, buffer[:], unix.MSG_DONTWAIT)
	if err != nil {
		return 0, err
	}
	var response diagResponse
	_, err = binary.Decode(buffer[:n], binary.NativeEndian, &response)
	// If no connected socket matches, the kernel returns a socket that is listening on the local
	// port.
	isExact := response.ID.RemotePort == request.ID.RemotePort
	if err != nil || response.Header.Type != unix.SOCK_DIAG_BY_FAMILY || !isExact || response.Inode == 0 {
		return 0, errNotFound
	}
	return response.User, nil
}

// ownerByProc finds the socket's owner by scanning the socket tables in /proc.
func ownerByProc(local, remote netip.AddrPort) (uint32, error) {
	if local.Addr().Is4() {
		if uid, err := scanTable("/proc/net/tcp", local, remote); !errors.Is(err, errNotFound) {
			return uid, err
		}
	}
	// Some clients, such as Java's, reach IPv4 addresses through IPv6 sockets.
	as16 := func(a netip.AddrPort) netip.AddrPort {
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr().As16()), a.Port())
	}
	return scanTable("/proc/net/tcp6", as16(local), as16(remote))
}

func scanTable(path string, local, remote netip.AddrPort) (uint32, error) {
	const localField, remoteField, userField, inodeField = 1, 2, 7, 9
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close() //nolint:errcheck // read-only
	wantLocal, wantRemote := tableAddress(local), tableAddress(remote)
	for lines := bufio.NewScanner(f); lines.Scan(); {
		row := strings.Fields(lines.Text())
		if len(row) > inodeField && row[localField] == wantLocal && row[remoteField] == wantRemote &&
			row[inodeField] != "0" {
			uid, err := strconv.ParseUint(row[userField], 10, 32)
			return uint32(uid), err
		}
	}
	return 0, errNotFound
}

// tableAddress formats an address as /proc/net/tcp does: 32-bit words in the machine's byte order.
func tableAddress(a netip.AddrPort) string {
	var text []byte
	for ip := a.Addr().AsSlice(); len(ip) > 0; ip = ip[4:] {
		text = fmt.Appendf(text, "%08X", binary.NativeEndian.Uint32(ip))
	}
	return fmt.Sprintf("%s:%04X", text, a.Port())
}
