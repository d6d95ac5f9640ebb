package frame

import (
	"math"
	"sync"
	"time"
)

// SentFrames tracks the frames of a stream that gRPC has not released yet. When a stream ends, gRPC
// releases all of its frames, except those that it was about to write when the connection broke. It
// is safe for concurrent use.
type SentFrames struct {
	mu     sync.Mutex
	frames map[*Frame]bool
	none   chan struct{} // closed when no frames remain; nil if there is no waiter
}

// Add starts tracking a frame. It must be called before the frame is sent.
func (l *SentFrames) Add(f *Frame) {
	f.inFlight = l
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.frames == nil {
		l.frames = map[*Frame]bool{}
	}
	l.frames[f] = true
}

func (l *SentFrames) remove(f *Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.frames, f)
	if len(l.frames) == 0 && l.none != nil {
		close(l.none)
		l.none = nil
	}
}

// Wait waits until gRPC has released all frames. It returns false on timeout. No frames may be
// added afterward.
func (l *SentFrames) Wait(timeout time.Duration) bool {
	l.mu.Lock()
	if len(l.frames) == 0 {
		l.mu.Unlock()
		return true
	}
	if l.none == nil {
		l.none = make(chan struct{})
	}
	none := l.none
	l.mu.Unlock()
	t := time.NewTimer(timeout)
	defer t.Stop()
	select {
	case <-none:
		return true
	case <-t.C:
		return false
	}
}

// Free frees the remaining frames, which must not be read afterward.
func (l *SentFrames) Free() {
	l.mu.Lock()
	left := l.frames
	l.frames = nil
	l.mu.Unlock()
	for f := range left {
		if f.refs.Swap(math.MinInt32/2) > 0 { // makes a late Release a no-op
			f.free()
		}
	}
}
