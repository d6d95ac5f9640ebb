package process

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"
)

// observers is the number of servers in BenchmarkDetection.
const observers = 10

// BenchmarkDetection measures failure detection for each gossip profile, on an idle machine and
// with all cores busy. It reports the time until a killed or frozen server is first suspected and
// until it is marked as down in the Raft log. It also counts false positives for healthy servers
// and for servers that pause for two seconds. It takes several minutes; run it with "make
// detection".
func BenchmarkDetection(b *testing.B) {
	for _, profile := range []string{"lan", "local"} {
		for _, load := range []string{"idle", "busy"} {
			b.Run(profile+"/"+load, func(b *testing.B) {
				c := New(b, program(b), Options{
					Servers: observers, Args: []string{"--profile", profile, "--down-after", "5s"},
				})
				if load == "busy" {
					burn(b)
				}
				time.Sleep(5 * time.Second)
				w := c.watch()
				b.Run("kill", func(b *testing.B) { measure(b, c.in(b), w, (*Server).Kill, (*Server).Start) })
				b.Run("stop", func(b *testing.B) { measure(b, c.in(b), w, (*Server).Freeze, (*Server).Thaw) })
				b.Run("pause", func(b *testing.B) { pause(b, c.in(b), w) })
				w.stop()
				c.in(b)
			})
		}
	}
}

// burn keeps all cores busy until the benchmark ends.
func burn(b *testing.B) {
	for range runtime.NumCPU() {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), burning+"=1")
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait() // an error is expected after Kill
		})
	}
}

// A watcher polls all servers for the peers that they consider dead.
type watcher struct {
	done chan struct{}
	work sync.WaitGroup

	mu      sync.Mutex
	victim  string // server that is expected to be reported
	suspect time.Time
	down    time.Time
	wrong   map[string]bool // set of false positives
}

func (c *Cluster) watch() *watcher {
	w := &watcher{done: make(chan struct{}), wrong: map[string]bool{}}
	for i, s := range c.Servers {
		cl := c.Client(i)
		w.work.Go(func() {
			for {
				select {
				case <-w.done:
					return
				case <-time.After(50 * time.Millisecond):
				}
				if !s.Running() {
					continue
				}
				ctx, cancel := shortTimeout()
				st, err := cl.Status(ctx)
				cancel()
				if err == nil {
					var names []string
					for _, dead := range st.GetSuspects() {
						names = append(names, dead.GetName())
					}
					w.note(s.Name, names, nil)
				}
				var down []string
				for _, n := range nodes(cl) {
					if n.GetStatus() == "down" {
						down = append(down, n.GetName())
					}
				}
				w.note(s.Name, nil, down)
			}
		})
	}
	return w
}

func (w *watcher) stop() {
	close(w.done)
	w.work.Wait()
}

// note records one server's view of its peers. The victim's own reports are ignored, because a
// server that was frozen is expected to suspect others.
func (w *watcher) note(says string, suspects, down []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if says == w.victim {
		return
	}
	for _, name := range suspects {
		switch {
		case name != w.victim:
			w.wrong[fmt.Sprint(name, " at ", now.Unix()/5)] = true
		case w.suspect.IsZero():
			w.suspect = now
		}
	}
	if slices.Contains(down, w.victim) && w.down.IsZero() {
		w.down = now
	}
}

// hurt sets the server whose failure is expected and clears the detection times.
func (w *watcher) hurt(victim string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.victim, w.suspect, w.down = victim, time.Time{}, time.Time{}
}

func (w *watcher) seen() (suspect, down time.Time, wrong int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.suspect, w.down, len(w.wrong)
}

// measure makes a follower fail b.N times and reports the detection times.
func measure(b *testing.B, c *Cluster, w *watcher, hurt, mend func(*Server)) {
	var first, logged []time.Duration
	_, _, before := w.seen()
	for i := range b.N {
		victim := c.Others(c.Leader())[i%(observers-1)]
		w.hurt(victim.Name)
		began := time.Now()
		hurt(victim)
		c.WaitUntil("the death is in the log", 5*time.Minute, func() string {
			if _, down, _ := w.seen(); down.IsZero() {
				return victim.Name
			}
			return ""
		})
		suspect, down, _ := w.seen()
		first, logged = append(first, suspect.Sub(began)), append(logged, down.Sub(began))
		mend(victim)
		c.WaitReady()
		w.hurt("")
	}
	_, _, wrong := w.seen()
	report(b, "first", first)
	report(b, "log", logged)
	b.ReportMetric(float64(wrong-before), "false")
}

// pause freezes a follower for two seconds, b.N times, and reports how often it is suspected or
// marked as down.
func pause(b *testing.B, c *Cluster, w *watcher) {
	held, logged := 0, 0
	_, _, before := w.seen()
	for i := range b.N {
		victim := c.Others(c.Leader())[i%(observers-1)]
		w.hurt(victim.Name)
		victim.Freeze()
		time.Sleep(2 * time.Second)
		victim.Thaw()
		time.Sleep(12 * time.Second)
		suspect, down, _ := w.seen()
		if !suspect.IsZero() {
			held++
		}
		if !down.IsZero() {
			logged++
		}
		c.WaitReady()
		w.hurt("")
	}
	_, _, wrong := w.seen()
	b.ReportMetric(float64(held)/float64(b.N), "suspected/op")
	b.ReportMetric(float64(logged)/float64(b.N), "down/op")
	b.ReportMetric(float64(wrong-before), "false")
	b.ReportMetric(0, "ns/op")
}

// report records the median and maximum of the given times as benchmark metrics. It suppresses
// ns/op, which would be meaningless.
func report(b *testing.B, what string, times []time.Duration) {
	slices.Sort(times)
	b.ReportMetric(times[len(times)/2].Seconds(), "s-"+what+"-median")
	b.ReportMetric(times[len(times)-1].Seconds(), "s-"+what+"-worst")
	b.ReportMetric(0, "ns/op")
}
