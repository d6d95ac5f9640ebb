package governor

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/exec/op"
)

const mb = 1 << 20

// fakeProcess reports the usage set by the test, plus garbage that remains until the next
// collection.
type fakeProcess struct{ used, garbage atomic.Int64 }

func (p *fakeProcess) measure() int64 { return p.used.Load() + p.garbage.Load() }

func (p *fakeProcess) collect(int64, bool) bool {
	p.garbage.Store(0)
	return true
}

// withGovernor runs a test, in simulated time, with a governor whose limit is 256 MB.
func withGovernor(t *testing.T, test func(t *testing.T, g *Governor, use func(bytes, garbage int64))) {
	synctest.Test(t, func(t *testing.T) {
		p := &fakeProcess{}
		g := newGovernor(256*mb, 256*mb, p)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go g.run(ctx)
		test(t, g, func(bytes, garbage int64) {
			p.used.Store(bytes)
			p.garbage.Store(garbage)
			time.Sleep(sampleInterval)
			synctest.Wait()
		})
	})
}

func TestOverheadCountsAgainstAccounts(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, use func(bytes, garbage int64)) {
		large, small := g.Memory().Reserve("large"), g.Memory().Reserve("small")
		use(100*mb, 500*mb)
		if err := large.Grow(80 * mb); err != nil || g.Memory().IsUnderPressure() {
			t.Errorf("180 of 256 MB: %v, under pressure: %t", err, g.Memory().IsUnderPressure())
		}
		if err := large.Grow(20 * mb); err != nil || !g.Memory().Share(0, 0).IsUnderPressure() {
			t.Errorf("200 of 256 MB: %v, or no pressure", err)
		}
		if err := large.Grow(60 * mb); !errors.As(err, new(*op.ExhaustedError)) || g.Memory().Used() != 100*mb {
			t.Errorf("260 of 256 MB: %v, and %d MB are held", err, g.Memory().Used()/mb)
		}
		large.Release()
		use(1000*mb, 0)
		if err := small.Grow(mb); err != nil {
			t.Errorf("a small request in a process that is over its limit without any queries: %v", err)
		}
	})
}

func TestAdmit(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, use func(bytes, garbage int64)) {
		admit := func(wantWait time.Duration, wantErr bool) {
			t.Helper()
			began := time.Now()
			_, err := g.Admit(t.Context())
			if waited := time.Since(began).Round(time.Second); waited != wantWait ||
				errors.As(err, new(*op.ExhaustedError)) != wantErr {
				t.Errorf("waited %v, %v; want %v, error: %t", waited, err, wantWait, wantErr)
			}
		}
		use(300*mb, 0)
		admit(0, false) // no other query is running
		admit(maxAdmissionWait, true)
		use(240*mb, 0)
		admit(comfortWait, false)
		use(100*mb, 0)
		admit(0, false)

		use(300*mb, 0)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := g.Admit(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a cancelled wait: %v", err)
		}
	})
}

func TestAbortsLargestQueries(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, use func(bytes, garbage int64)) {
		aborted := make(chan int64, 10)
		for _, size := range []int64{1, 50, 20} {
			var untrack func()
			untrack = g.Track(func() int64 { return size * mb }, func(error) {
				aborted <- size
				time.AfterFunc(2*sampleInterval, untrack)
			})
		}
		g.Track(func() int64 { return 90 * mb }, func(error) { aborted <- 90 })() // a query that has already finished
		use(260*mb, 100*mb)
		if len(aborted) != 0 {
			t.Fatal("a query was aborted for garbage")
		}
		if use(300*mb, 0); len(aborted) != 1 {
			t.Errorf("%d queries were aborted at once, though the first frees enough", len(aborted))
		}
		for range 8 {
			use(300*mb, 0)
		}
		if n := len(aborted); n != 2 || <-aborted != 50 || <-aborted != 20 {
			t.Errorf("%d queries were aborted; want those of 50 and 20 MB, in that order", n)
		}
	})
}

func TestClaims(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, use func(bytes, garbage int64)) {
		use(50*mb, 0)
		began := time.Now()
		if err := g.Claim("first", 150*mb); err != nil || time.Since(began) != 0 {
			t.Fatalf("%v after %v", err, time.Since(began))
		}
		// The second claim must wait until a measurement shows that the memory of the first claim
		// has been freed.
		if err := g.Claim("second", 150*mb); err != nil || time.Since(began) < claimLifetime {
			t.Errorf("%v after %v", err, time.Since(began))
		}
		use(200*mb, 0)
		if err := g.Claim("third", 150*mb); !errors.As(err, new(*op.ExhaustedError)) {
			t.Errorf("while the second one's memory is in use: %v", err)
		}
	})
}

// Twenty uploads need twice the available memory. They queue, and all succeed.
func TestLargeReservationsQueue(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, _ func(bytes, garbage int64)) {
		var uploads sync.WaitGroup
		for range 20 {
			uploads.Go(func() {
				release, err := g.Memory().ReserveQueued(t.Context(), "upload", 24*mb)
				if err != nil {
					t.Error(err)
					return
				}
				time.Sleep(time.Second)
				release()
			})
		}
		uploads.Wait()
		if peak, used := g.Memory().Peak(), g.Memory().Used(); peak != 5*24*mb || used != 0 {
			t.Errorf("the uploads held %d bytes at most, and %d in the end", peak, used)
		}
	})
}

func TestIdleReservationsDoNotBlockTheQueue(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, _ func(bytes, garbage int64)) {
		for i, want := range []bool{true, true, false} {
			release, err := g.Memory().ReserveQueued(t.Context(), "upload", 100*mb)
			if (err == nil) != want {
				t.Errorf("upload %d: %v", i, err)
			} else if err == nil {
				defer release()
			}
		}
	})
}

func TestBurstIsAdmittedGradually(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, use func(bytes, garbage int64)) {
		use(100*mb, 0)
		var admitted atomic.Int32
		for range 20 {
			go func() {
				if _, err := g.Admit(t.Context()); err == nil {
					admitted.Add(1)
				}
			}()
		}
		// 124 MB are free below the threshold of 7/8 of the limit, and each query counts as 16 MB.
		if synctest.Wait(); admitted.Load() < 6 || admitted.Load() > 8 {
			t.Errorf("%d queries were admitted at once", admitted.Load())
		}
		if time.Sleep(4 * warmUpTime); admitted.Load() != 20 {
			t.Errorf("%d of 20 queries were admitted, though they take no memory", admitted.Load())
		}
	})
}

func TestSmallQueriesSurviveAnOvershoot(t *testing.T) {
	withGovernor(t, func(t *testing.T, g *Governor, _ func(bytes, garbage int64)) {
		large := g.Memory().Share(0, 0)
		defer large.Close()
		if large.Account("join").Set(400*mb) == nil { // the failed request counts toward usage until the query ends
			t.Error("400 MB were granted")
		}
		granted := 0
		for range 10 {
			if g.Memory().Reserve("plan").Grow(3*mb) == nil {
				granted++
			}
		}
		if granted != 5 {
			t.Errorf("%d reservations of 3 MB were granted; the spare 16 MB hold 5", granted)
		}
	})
}
