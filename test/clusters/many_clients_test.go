package clusters

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
	"time"
)

// TestManyClients runs many concurrent clients, some of which read slowly, stall, cancel or are
// killed. Clients that read to the end must get every row. Afterward, no slots, memory, spooled
// rows or goroutines may be leaked.
func TestManyClients(t *testing.T) {
	clients, span := 120, 10*time.Minute
	if testing.Short() {
		clients, span = 15, 20*time.Second
	}
	three(t, func(t *testing.T, c *Cluster) {
		numbers(t, c)
		for range 5 { // establish all connections between the servers
			for i := range c.Servers {
				(<-ask(t, c, i, 12, freshSumQuery())).want(t, sumAnswer, "")
			}
		}
		time.Sleep(time.Minute)
		before := runtime.NumGoroutine()
		end := time.Now().Add(span)
		var work sync.WaitGroup
		for i := range clients {
			work.Go(func() {
				rnd := rand.New(rand.NewPCG(uint64(i), 1))
				for time.Now().Before(end) {
					c.useOnce(t, rnd, i%len(c.Servers))
					time.Sleep(time.Duration(rnd.IntN(20)) * time.Second)
				}
			})
		}
		work.Wait()
		c.idle()
		left := ""
		defer func() {
			if left != "" {
				t.Log(left)
			}
		}()
		c.WaitUntil("nothing is left", 3*time.Minute, func() bool {
			left = ""
			for _, s := range c.Servers {
				g := s.Node().Gateway()
				for j := range g.Unlogged().OpenJobs() {
					left += fmt.Sprintf("%s has job %d, which is %s; ", s.Name, j.ID, j.Status)
				}
				if n := g.StoredResults(); n != 0 {
					left += fmt.Sprintf("%s has %d bytes of results; ", s.Name, n)
				}
			}
			if now := runtime.NumGoroutine(); now > before+10 { // the number of connections fluctuates
				left += fmt.Sprintf("%d goroutines, %d before", now, before)
			}
			return left == ""
		})
	})
}

// useOnce runs one query from a client that may randomly misbehave.
func (c *Cluster) useOnce(t *testing.T, rnd *rand.Rand, server int) {
	t.Helper()
	one := c.lostClient(server)
	defer one.client.Close()
	large := fmt.Sprintf("FROM 'numbers.csv' AS a JOIN 'numbers.csv' AS b ON a.word = b.word AND a.n < %d", 10+rnd.IntN(30))
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	switch rnd.IntN(6) {
	case 0, 1, 2:
		h := newOpenRows()
		if err := <-asking(c, one.client, ctx, freshSumQuery(), h); err != nil || h.n != 1 {
			t.Errorf("%d rows, %v", h.n, err)
		}
	case 3: // slow reader
		h := newRows()
		done := asking(c, one.client, ctx, large, h)
		<-h.seen
		time.Sleep(time.Duration(rnd.IntN(10)) * time.Second)
		close(h.gate)
		if err := <-done; err != nil || h.n < 10*numbersRows/7-10 {
			t.Errorf("%d rows, %v", h.n, err)
		}
	case 4: // client cancels
		h := newRows()
		done := asking(c, one.client, ctx, large, h)
		<-h.seen
		time.Sleep(time.Duration(rnd.IntN(3)) * time.Second)
		cancel(errors.New("interrupted"))
		close(h.gate)
		<-done
	case 5: // client is killed
		h := newRows()
		done := asking(c, one.client, ctx, large, h)
		<-h.seen
		one.host.Kill()
		close(h.gate)
		cancel(errors.New("killed"))
		<-done
	}
}
