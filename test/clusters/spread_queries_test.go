package clusters

import (
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/state"
)

// TestSpread checks that NotifyFollowers makes followers apply the latest change well before they
// otherwise would. NotifyFollowers must not append to the log if nothing has changed.
func TestSpread(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		leader := c.Leader()
		var slowest time.Duration
		for i := range 10 {
			time.Sleep(time.Second)
			propose(t, c.Client(), state.Entry{Kind: state.Set, Name: "x", Value: string(rune('a' + i))})
			changed := leader.Node().Coordinator().State().Index()
			leader.Node().Coordinator().NotifyFollowers()
			began := time.Now()
			for _, s := range c.Servers {
				if _, err := s.Node().Coordinator().WaitApplied(t.Context(), changed); err != nil {
					t.Error(err)
				}
			}
			slowest = max(slowest, time.Since(began))
		}
		if slowest > 20*time.Millisecond {
			t.Errorf("the slowest took %v", slowest)
		}
		time.Sleep(time.Second)
		before := leader.Node().Coordinator().State().Index()
		for range 10 {
			leader.Node().Coordinator().NotifyFollowers()
			time.Sleep(10 * time.Millisecond)
		}
		if after := leader.Node().Coordinator().State().Index(); after != before {
			t.Errorf("the log has grown by %d entries of nothing", after-before)
		}
	})
}

// TestSmallQuery checks that a query never waits for one of Raft's periodic timers. In simulated
// time, nothing else can delay it.
func TestSmallQuery(t *testing.T) {
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		for i, s := range c.Servers {
			for range 5 {
				time.Sleep(time.Second) // avoid staying in phase with any timer
				began := time.Now()
				(<-ask(t, c, i, 3, sumQuery)).want(t, sumAnswer, "")
				// this query opens its files right after the previous query ends
				(<-ask(t, c, i, 3, sumQuery)).want(t, sumAnswer, "")
				if took := time.Since(began); took > 20*time.Millisecond {
					t.Errorf("by way of %s it took %v", s.Name, took)
				}
			}
		}
	})
}
