package memnet

import (
	"math/rand/v2"
	"time"
)

const (
	segmentSize = 16 << 10               // unit of loss and retransmission in a stream
	resend      = 200 * time.Millisecond // initial retransmission timeout
	redial      = time.Second            // initial retransmission timeout for a handshake
	maxResend   = 10 * time.Second       // upper limit of the exponential backoff
	maxInFlight = 8192                   // limit on packets in flight per direction
)

// A link is one direction of the path between two hosts. It is guarded by the network's lock.
type link struct {
	blocked       bool
	delay, jitter time.Duration
	loss          float64
	rng           *rand.Rand
	inFlight      int // number of packets in flight
}

func (l *link) closed() bool { return l.blocked || l.loss >= 1 }

func (l *link) isLost() bool { return l.loss > 0 && l.rng.Float64() < l.loss }

// transit returns the delay, including jitter, for data that is sent now.
func (l *link) transit() time.Duration {
	if l.jitter <= 0 {
		return l.delay
	}
	return l.delay + time.Duration(l.rng.Int64N(int64(l.jitter)))
}

// resendDelay returns the extra delay that a segment suffers if it, or any of its retransmissions,
// is lost.
func (l *link) resendDelay(wait time.Duration) time.Duration {
	var late time.Duration
	for !l.closed() && l.isLost() {
		late += wait
		wait = min(2*wait, maxResend)
	}
	return late
}
