package peeruser

import (
	"net"
	"net/netip"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// dialAs connects using a socket owned by the given user. Using another user's ID requires root.
func dialAs(t *testing.T, uid int, addr string) net.Conn {
	t.Helper()
	runtime.LockOSThread() // the file system user ID is per thread
	defer runtime.UnlockOSThread()
	if err := unix.Setfsuid(uid); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", addr)
	if restoreErr := unix.Setfsuid(os.Geteuid()); err != nil || restoreErr != nil {
		t.Fatal(err, restoreErr)
	}
	return conn
}

func TestSocketOwner(t *testing.T) {
	users := []int{os.Geteuid()}
	if os.Geteuid() == 0 {
		users = append(users, 65534)
	}
	lookups := map[string]func(local, remote netip.AddrPort) (uint32, error){"either": socketOwner, "proc": ownerByProc}
	for _, host := range []string{"127.0.0.1", "[::1]"} {
		l, err := net.Listen("tcp", host+":0")
		if err != nil {
			t.Log(err) // IPv6 may be disabled
			continue
		}
		server := netip.MustParseAddrPort(l.Addr().String())
		if err := Check(server); err != nil {
			t.Errorf("%s: %v", server, err)
		}
		for _, user := range users {
			conn := dialAs(t, user, server.String())
			client := netip.MustParseAddrPort(conn.LocalAddr().String())
			for name, lookup := range lookups {
				if uid, err := lookup(client, server); err != nil || int(uid) != user {
					t.Errorf("%s, %s: user %d, %v; want %d", host, name, uid, err, user)
				}
			}
			if got := IsSelf(client, server); got != (user == os.Geteuid()) {
				t.Errorf("%s: IsSelf for user %d is %t", host, user, got)
			}
			if err := conn.Close(); err != nil {
				t.Error(err)
			}
			for name, lookup := range lookups {
				if uid, err := lookup(client, server); err == nil {
					t.Errorf("%s, %s: a closed socket belongs to user %d", host, name, uid)
				}
			}
		}
		if IsSelf(server, netip.AddrPortFrom(server.Addr(), 1)) {
			t.Errorf("%s: a listening socket counts as a connection from its port", host)
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	}
}
