package external

import (
	"context"
	"sync"
)

// maxRequestsPerHost bounds the concurrent requests to one host.
const maxRequestsPerHost = 16

// hostLimit limits the concurrent requests to each host. http.Transport.MaxConnsPerHost is not
// suitable because it also counts the connections of streamed files, so a query with many such
// files open would deadlock.
type hostLimit struct {
	mu    sync.Mutex
	hosts map[string]*hostSlots
}

type hostSlots struct {
	taken chan struct{}
	users int // number of goroutines holding or waiting for a slot
}

// acquire waits for a slot. The returned release function may be called more than once.
func (l *hostLimit) acquire(ctx context.Context, host string) (release func(), err error) {
	l.mu.Lock()
	slots := l.hosts[host]
	if slots == nil {
		if l.hosts == nil {
			l.hosts = map[string]*hostSlots{}
		}
		slots = &hostSlots{taken: make(chan struct{}, maxRequestsPerHost)}
		l.hosts[host] = slots
	}
	slots.users++
	l.mu.Unlock()
	leave := func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if slots.users--; slots.users == 0 {
			delete(l.hosts, host)
		}
	}
	select {
	case slots.taken <- struct{}{}:
		return sync.OnceFunc(func() { <-slots.taken; leave() }), nil
	case <-ctx.Done():
		leave()
		return nil, context.Cause(ctx)
	}
}
