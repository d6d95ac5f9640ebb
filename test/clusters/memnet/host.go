package memnet

import (
	"context"
	"net"
)

// firstPort is the start of the ephemeral port range.
const firstPort = 32768

// A Host is a simulated machine. It is safe for concurrent use.
type Host struct {
	net    *Network
	id     int
	name   string
	ip     string
	port   int // next ephemeral port
	frozen bool
	now    *Process
	sent   map[int]int64 // bytes sent, by service port
}

// countSent records bytes sent by the host. It treats the lower port as the service port, because
// clients use ephemeral ports. The network's lock must be held.
func (h *Host) countSent(from, to, bytes int) {
	if h.sent == nil {
		h.sent = map[int]int64{}
	}
	h.sent[min(from, to)] += int64(bytes)
}

// SentBytes returns the number of bytes that the host has sent for the service on the given port.
// The count covers packets and streams, as both a server and a client.
func (h *Host) SentBytes(port int) int64 {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.sent[port]
}

// Name returns the name that was passed to Network.Host.
func (h *Host) Name() string { return h.name }

// IP returns the host's IP address.
func (h *Host) IP() string { return h.ip }

// Process returns the host's current process, which is valid until the next Kill. Code that a test
// will kill should hold the Process instead of the Host. That code's goroutines survive Kill and
// must not open connections on behalf of a later process.
func (h *Host) Process() *Process {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.now
}

// Listen calls Listen on the host's current process.
func (h *Host) Listen(port int) (net.Listener, error) { return h.Process().Listen(port) }

// ListenPacket calls ListenPacket on the host's current process.
func (h *Host) ListenPacket(port int) (net.PacketConn, error) { return h.Process().ListenPacket(port) }

// Dial calls Dial on the host's current process.
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return h.Process().Dial(ctx, addr)
}

// Kill terminates the host's process, even if it is frozen, and closes its listeners and
// connections. Peers read any data that was already sent and then get a reset as soon as they are
// reachable. The host can be reused immediately.
func (h *Host) Kill() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.frozen = false
	h.now.end()
	h.now = newProcess(h)
	h.net.recheckWaiters()
}

// Freeze suspends the host's networking, so that to its peers it looks like a process stopped with
// SIGSTOP. Nothing is read or sent, dials in both directions block, and incoming data is queued
// until the buffers are full. The host's goroutines keep running. Their network calls block but
// still honor deadlines and contexts.
func (h *Host) Freeze() { h.net.change(func() { h.frozen = true }) }

// Thaw undoes Freeze.
func (h *Host) Thaw() { h.net.change(func() { h.frozen = false }) }

// freePort returns an unused ephemeral port.
func (h *Host) freePort(used func(port int) bool) int {
	for {
		port := h.port
		h.port++
		if h.port > 65535 {
			h.port = firstPort
		}
		if !used(port) {
			return port
		}
	}
}
