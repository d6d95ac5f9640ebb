package blocks

import (
	"sync"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// slowServers tracks servers that are alive but take seconds to store small blocks. A slow server
// is sent only one group of blocks at a time until it stores a group quickly enough. Other writers
// skip the server in the meantime, so that their latency and memory use do not depend on how slow
// it is. The zero value is an empty set. It is safe for concurrent use.
type slowServers struct {
	mu    sync.Mutex
	peers map[state.ID]*peerState // servers that are slow or have groups in flight
}

type peerState struct {
	inFlight int  // number of groups being sent
	isSlow   bool // set when the server stores a group too slowly; cleared when it stores one in time
}

// beginSend records that a group is being sent to a server, and marks the server as slow if the
// send takes longer than the given limit. It returns false if the server should be skipped.
// Otherwise, the caller must call the returned end function.
func (l *slowServers) beginSend(id state.ID, limit time.Duration, evenIfSlow bool) (end func(error), ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	one := l.peers[id]
	if one == nil {
		one = &peerState{}
		if l.peers == nil {
			l.peers = map[state.ID]*peerState{}
		}
		l.peers[id] = one
	}
	if one.isSlow && one.inFlight > 0 && !evenIfSlow {
		return nil, false
	}
	one.inFlight++
	timer := time.AfterFunc(limit, func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		one.isSlow = true
	})
	return func(err error) {
		inTime := timer.Stop()
		l.mu.Lock()
		defer l.mu.Unlock()
		one.inFlight--
		if inTime && err == nil { // a failed write says nothing about the disk's speed
			one.isSlow = false
		}
		if one.inFlight == 0 && !one.isSlow {
			delete(l.peers, id)
		}
	}, true
}
