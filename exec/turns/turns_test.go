package turns

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// work starts a goroutine that works in 1 ms steps until ctx is canceled, adding its run time to
// the given counter.
func work(ctx context.Context, s *Share, wg *sync.WaitGroup, worked *time.Duration) {
	wg.Go(func() {
		own := s.With(context.WithoutCancel(ctx))
		defer Of(own).Release()
		for ctx.Err() == nil {
			Of(own).Yield(ctx)
			time.Sleep(time.Millisecond)
			*worked += time.Millisecond
		}
	})
}

func near(got, want time.Duration) bool { return got > want*8/10 && got < want*12/10 }

// Users get equal shares of two CPUs regardless of their task counts. A low-priority query gets a
// tenth of a normal share.
func TestFairness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(2)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		var wg sync.WaitGroup
		ann, bob, low := p.NewShare("ann", false), p.NewShare("bob", false), p.NewShare("cat", true)
		var times [13]time.Duration
		for i := range times {
			switch {
			case i < 8:
				work(ctx, ann, &wg, &times[i])
			case i < 10:
				work(ctx, bob, &wg, &times[i])
			default:
				work(ctx, low, &wg, &times[i])
			}
		}
		wg.Wait()
		sum := func(list []time.Duration) (all time.Duration) {
			for _, d := range list {
				all += d
			}
			return all
		}
		if a, b, c := sum(times[:8]), sum(times[8:10]), sum(times[10:]); !near(a, b) || !near(c, b/10) ||
			!near(a+b+c, 20*time.Second) {
			t.Errorf("%v, %v and %v", a, b, c)
		}
		ann.Close()
		bob.Close()
		low.Close()
		if len(p.users) != 0 || p.short.free != 2 || p.long.free != 2 || len(p.holders) != 0 ||
			len(p.long.waiting) != 0 {
			t.Errorf("%+v", p)
		}
	})
}

// A very short task needs no slot, even while a long task is running.
func TestSmallTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(1)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var wg sync.WaitGroup
		var worked time.Duration
		long := p.NewShare("ann", false)
		work(ctx, long, &wg, &worked)
		time.Sleep(500 * time.Millisecond)
		small := p.NewShare("ann", false)
		own := small.With(ctx)
		began := time.Now()
		for range 9 {
			Of(own).Yield(ctx)
			time.Sleep(time.Millisecond)
		}
		if time.Since(began) != 9*time.Millisecond {
			t.Errorf("it took %v", time.Since(began))
		}
		Of(own).Release()
		wg.Wait()
	})
}

// Short tasks that need CPU slots do not wait for long tasks, and long tasks do not wait for short
// ones.
func TestShortBesideLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(2)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		var wg sync.WaitGroup
		var long [10]time.Duration
		s := p.NewShare("ann", false)
		for i := range long {
			work(ctx, s, &wg, &long[i])
		}
		time.Sleep(5 * time.Second)
		for ctx.Err() == nil {
			small := s.With(ctx)
			began := time.Now()
			for range 50 {
				Of(small).Yield(ctx)
				time.Sleep(time.Millisecond)
			}
			Of(small).Release()
			if d := time.Since(began); d != 50*time.Millisecond {
				t.Errorf("50 ms of work took %v", d)
			}
		}
		wg.Wait()
		for i, d := range long {
			if !near(d, 2*time.Second) {
				t.Errorf("long task %d of ten has worked for %v in ten seconds, on two processors", i, d)
			}
		}
	})
}

// When a task becomes long-running, it immediately frees its slot for the next short task.
func TestTurnOfShortTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(1)
		ctx, cancel := context.WithTimeout(t.Context(), 2*longTime+6*turnTime)
		defer cancel()
		var wg sync.WaitGroup
		var worked [2]time.Duration
		s := p.NewShare("ann", false)
		for i := range worked {
			work(ctx, s, &wg, &worked[i])
		}
		wg.Wait()
		if min(worked[0], worked[1]) < longTime+turnTime {
			t.Errorf("two tasks have worked for %v", worked)
		}
	})
}

// Time spent waiting does not count as run time.
func TestWaitIsNoWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(1)
		s := p.NewShare("ann", false)
		ctx := s.With(t.Context())
		turn := Of(ctx)
		for range 9 {
			turn.Yield(ctx)
			time.Sleep(time.Millisecond)
			turn.Release()
			time.Sleep(time.Second)
			turn.Resume()
		}
		if turn.Yield(ctx); turn.asked || turn.worked != 9*time.Millisecond {
			t.Errorf("it has worked for %v", turn.worked)
		}
		time.Sleep(time.Millisecond)
		if turn.Yield(ctx); !turn.asked {
			t.Error("it works on without a turn")
		}
		turn.Release()
	})
}

// A task that never yields blocks others only for a limited time.
func TestLostTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewPool(1)
		s := p.NewShare("ann", false)
		stuck := s.With(t.Context())
		time.Sleep(freeTime)
		Of(stuck).Yield(t.Context())
		began := time.Now()
		other := s.With(t.Context())
		time.Sleep(freeTime)
		Of(other).Yield(t.Context())
		if d := time.Since(began); d < maxTurnTime || d > 2*maxTurnTime+freeTime {
			t.Errorf("it waited for %v", d)
		}
		Of(stuck).Release()
		Of(other).Release()
		if p.short.free != 1 || len(p.holders) != 0 {
			t.Errorf("%d turns are free", p.short.free)
		}
	})
}

// A nil Share never blocks.
func TestNoTurns(t *testing.T) {
	var s *Share
	ctx := s.With(t.Context())
	Of(ctx).Yield(ctx)
	Of(ctx).Release()
	s.Close()
}
