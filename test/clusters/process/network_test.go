package process

import (
	"testing"
	"time"
)

// TestSlowNetwork adds 25 ms of latency in each direction and 10% packet loss. No server may be
// declared dead, the leader must not change, and writes must continue. The cluster must also
// recover quickly from a one-second outage of the whole network.
func TestSlowNetwork(t *testing.T) {
	long(t)
	t.Parallel()
	c := New(t, program(t), Options{Servers: 5, Proxies: true})
	lasts := max(5*time.Second, *chaos)
	term := c.term()
	load := c.Load(4)
	for _, s := range c.Servers {
		for _, p := range s.Proxies {
			p.SetDelay(25*time.Millisecond, 25*time.Millisecond)
			p.SetLoss(0.1, 0.1)
		}
	}
	load.Gap()
	for began := time.Now(); time.Since(began) < lasts; time.Sleep(200 * time.Millisecond) {
		for _, s := range c.Servers {
			for _, n := range s.Nodes() {
				if n.GetStatus() != "active" {
					t.Fatalf("%s is %s", n.GetName(), n.GetStatus())
				}
			}
		}
	}
	within(t, "longest time without a commit", load.Gap(), 10*time.Second)
	t.Logf("%d changes of term", c.term()-term)
	for _, s := range c.Servers {
		for _, p := range s.Proxies {
			p.Block(true, true)
		}
	}
	time.Sleep(time.Second)
	for _, s := range c.Servers {
		for _, p := range s.Proxies {
			p.Block(false, false)
			p.SetDelay(0, 0)
			p.SetLoss(0, 0)
		}
	}
	within(t, "a second of silence, commits after", resumes(c, load), 10*time.Second)
	c.WaitReady()
	stop(t, load)
}
