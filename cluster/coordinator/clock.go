package coordinator

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"
)

// ClockSlack is the maximum clock skew in microseconds. It limits how far a request's time may be
// ahead of the leader's, and how far the leader's clock may differ from the majority of voters. The
// log's time never decreases, so without this limit a clock that is a year ahead would expire all
// leases.
const ClockSlack = 60 * 1e6

// clockCheckInterval is how often the leader compares its clock with those of the other voters.
const clockCheckInterval = time.Minute

// correctClock compares this node's clock with those of the other voters until a majority agrees
// with this node or all voters have responded. If this node's clock is far from the time that a
// majority agrees on, the cluster uses the majority's time instead. If no majority agrees on a
// time, the clock is left unchanged.
func (c *Coordinator) correctClock() {
	ctx, cancel := context.WithTimeout(c.ctx, c.cfg.Timing.Heartbeat)
	defer cancel()
	var asked sync.WaitGroup
	responses := make(chan time.Duration)
	voters := 0
	for _, s := range c.servers() {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID != serverID(c.cfg.ID) {
			asked.Go(func() { c.fetchClockOffset(ctx, plainAddress(s.Address), responses) })
		}
	}
	go func() { asked.Wait(); close(responses) }()
	offsets, agree := []time.Duration{0}, 1
	for offset := range responses {
		offsets = append(offsets, offset)
		if offset.Abs() <= ClockSlack*time.Microsecond {
			agree++
		}
		if 2*agree > voters {
			cancel()
			break
		}
	}
	by := medianCorrection(offsets)
	if 2*len(offsets) <= voters || by == 0 && 2*agree <= voters {
		return // too few responses to determine which clock is wrong
	}
	if was := c.clock.set(c.cfg.Now(), by); by != 0 && was == 0 {
		c.cfg.Logger.Error("this node's clock is wrong; as leader, it will use the time reported by the majority "+
			"of voters", zap.Duration("they_are_ahead_by", by))
	}
}

// clock provides the timestamps that the leader assigns to entries. Between comparisons with the
// other voters, it advances with the monotonic clock and ignores the wall clock. Otherwise, a
// forward jump of the wall clock by an hour would expire all leases, because the log's time never
// decreases.
type clock struct {
	mu         sync.Mutex
	micros     int64
	read       time.Time // local time at which micros was last set
	correction time.Duration
}

// set resets the clock to the current time plus the given correction. It returns the previous
// correction.
func (c *clock) set(now time.Time, correction time.Duration) (previous time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	previous = c.correction
	c.micros, c.read, c.correction = now.Add(correction).UnixMicro(), time.Now(), correction
	return previous
}

// now returns the time in microseconds.
func (c *clock) now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.micros + time.Since(c.read).Microseconds()
}

// fetchClockOffset measures how far another node's clock is ahead of this node's, and sends the
// result on the offset channel unless ctx is canceled first.
func (c *Coordinator) fetchClockOffset(ctx context.Context, addr string, offset chan<- time.Duration) {
	began := c.cfg.Now()
	standing, err := c.cfg.FetchStatus(ctx, addr)
	if err != nil {
		return
	}
	select {
	case offset <- standing.Clock.Sub(began.Add(c.cfg.Now().Sub(began) / 2)):
	case <-ctx.Done():
	}
}

// medianCorrection returns the time to add to this node's clock: the median of all offsets, or 0 if
// the median is within ClockSlack.
func medianCorrection(offsets []time.Duration) time.Duration {
	slices.Sort(offsets)
	// With an even number of offsets, use whichever of the two middle values is closer to 0,
	// because only a majority may overrule the leader's clock.
	low, high := offsets[(len(offsets)-1)/2], offsets[len(offsets)/2]
	by := low
	if high.Abs() < low.Abs() {
		by = high
	}
	if by.Abs() <= ClockSlack*time.Microsecond {
		return 0
	}
	return by
}
