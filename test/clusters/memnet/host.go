package memnet

import (
	"context"
	"net"
)

// firstPort is the first of the ports that are given out for port 0.
const firstPort = 32768

// Host is a machine. It is safe for concurrent use.
type Host struct {
	net    *Network
	id     int
	name   string
	ip     string
	port   int // the next one to give
	frozen bool
	now    *Process
	sent   map[int]int64 // by the port of the service
}

// countSent counts bytes that the host sends. The port of the service is the lower one: clients have those from firstPort on. The network's lock is held.
func (h *Host) countSent(from, to, bytes int) {
	if h.sent == nil {
		h.sent = map[int]int64{}
	}
	h.sent[min(from, to)] += int64(bytes)
}

// SentBytes returns how many bytes the host has sent in packets and streams of the service at a port, also as its client.
func (h *Host) SentBytes(port int) int64 {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.sent[port]
}

// Name returns the name from Network.Host.
func (h *Host) Name() string { return h.name }

// IP is the host's address.
func (h *Host) IP() string { return h.ip }

// Process returns the host's process until the next Kill. Code that is to die by Kill
// should hold it instead of the host, so that its goroutines, which live on, can
// open nothing in the name of a process that is started later.
func (h *Host) Process() *Process {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.now
}

// Listen is Listen of the current Process.
func (h *Host) Listen(port int) (net.Listener, error) { return h.Process().Listen(port) }

// ListenPacket is ListenPacket of the current Process.
func (h *Host) ListenPacket(port int) (net.PacketConn, error) { return h.Process().ListenPacket(port) }

// Dial is Dial of the current Process.
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return h.Process().Dial(ctx, addr)
}

// Kill ends all processes of the host, frozen or not. Their listeners, conns and
// packet conns close. The other ends read the data sent and then a reset, as
// soon as one can get to them. The host can be used again at once.
func (h *Host) Kill() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.frozen = false
	h.now.end()
	h.now = newProcess(h)
	h.net.recheckWaiters()
}

// Freeze makes the host's network stand still, as SIGSTOP of its processes
// would for others: nothing is read or sent, dials to it and from it wait, incoming data
// queues up to the bounds of the buffers. The code on it runs on: its calls wait,
// but deadlines and contexts still end them.
func (h *Host) Freeze() { h.net.change(func() { h.frozen = true }) }

// Thaw undoes Freeze.
func (h *Host) Thaw() { h.net.change(func() { h.frozen = false }) }

// freePort gives a port from firstPort on that is not in use.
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
