package clusters

import (
	"bytes"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/files"
)

// TestSlowStart checks that a server that takes minutes to open its blocks does not delay the
// cluster, even if it is the first to start after a power failure.
func TestSlowStart(t *testing.T) {
	long(t)
	for range 3 { // repeat because the election outcome is random
		five(t, func(t *testing.T, c *Cluster) {
			s := files.OpenStore(c.Client())
			defer s.Close()
			put(t, s, "a", []byte("x"))
			for _, server := range c.Servers {
				server.Kill()
			}
			c.Servers[0].SlowList(90 * time.Second)
			var starts sync.WaitGroup
			starts.Go(c.Servers[0].Start)
			time.Sleep(300 * time.Millisecond)
			for _, server := range c.Servers[1:] {
				starts.Go(server.Start)
			}
			began := time.Now()
			if err := s.Append(t.Context(), "b", []byte("y")); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took > 30*time.Second {
				t.Errorf("four of five servers are up, and the first append takes %v", took)
			}
			starts.Wait()
		})
	}
}

// onTheWay returns the number of small-block groups whose writes are in flight.
func onTheWay() int {
	var b bytes.Buffer
	_ = pprof.Lookup("goroutine").WriteTo(&b, 2)
	return strings.Count(b.String(), "blocks.(*Placed).putMessages(")
}

// TestSlowDisk makes an fsync of small blocks take 20 seconds on one of five servers. Most appends
// must not be delayed, no backlog may build up on the healthy servers, and the slow server must
// receive all of its blocks once its disk recovers.
func TestSlowDisk(t *testing.T) {
	long(t)
	five(t, func(t *testing.T, c *Cluster) {
		const writers, long = 8, 45 * time.Second
		c.Servers[4].SlowSync(20 * time.Second)
		var work sync.WaitGroup
		var all, waited atomic.Int64
		end := time.Now().Add(long)
		for w := range writers {
			s := files.OpenStore(c.Client(w % 4))
			work.Go(func() {
				defer s.Close()
				data := random(uint64(w), 8<<10)
				for ; time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
					began := time.Now()
					if err := s.Append(t.Context(), "log", data); err != nil {
						t.Error(err)
					}
					all.Add(1)
					if time.Since(began) > time.Second {
						waited.Add(1)
					}
				}
			})
		}
		most := 0
		for time.Now().Before(end) {
			time.Sleep(time.Second)
			most = max(most, onTheWay())
		}
		t.Logf("%d appends, %d of them waited; %d groups on their way at most", all.Load(), waited.Load(), most)
		// Allow for the groups that each healthy server sent before it noticed the slow disk, plus
		// those that are not yet overdue.
		if most > 6*4 {
			t.Errorf("%d groups are on their way", most)
		}
		if n := waited.Load(); n > all.Load()/10 {
			t.Errorf("%d of %d appends had to wait", n, all.Load())
		}
		c.Servers[4].SlowSync(0)
		work.Wait()
		c.WaitUntil("every owner has its blocks, and nobody else", 5*time.Minute, func() bool {
			least, most, _ := c.copies(t)
			return least == 3 && most == 3
		})
	})
}
