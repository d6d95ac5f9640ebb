package clusters

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/clusters/memnet"
)

// first returns a client that runs on host h and tries the given server before the others. The
// client is configured like the one in the rainsql binary.
func (c *Cluster) first(h *memnet.Host, server int, others ...int) *client.Client {
	cfg := client.Config{RetryTimeout: 10 * time.Second, Dialer: wire.Dialer{Net: network{h.Process()}.Dial}}
	for _, i := range append([]int{server}, others...) {
		cfg.Addrs = append(cfg.Addrs, c.Servers[i].addr())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	cl := client.New(cfg)
	c.clients = append(c.clients, cl)
	return cl
}

// apart returns the index of the leader and the indexes of the other servers.
func (c *Cluster) apart() (leader int, others []int) {
	leader = c.indexOf(c.Leader())
	for i := range c.Servers {
		if i != leader {
			others = append(others, i)
		}
	}
	return leader, others
}

// isolate blocks traffic between a server and its peers. If the "hears" flag is set, only the
// server's outgoing traffic is blocked. Clients can still reach every server.
func (c *Cluster) isolate(lost int, hears bool) {
	for _, s := range c.Servers {
		if s != c.Servers[lost] {
			if !hears {
				c.Net.Block(s.Host, c.Servers[lost].Host)
			}
			c.Net.Block(c.Servers[lost].Host, s.Host)
		}
	}
}

// TestGatewayCutOff isolates a gateway from the other servers but not from its clients. Both
// running and new queries must fail over to another server.
func TestGatewayCutOff(t *testing.T) {
	long(t)
	for _, tc := range []struct{ leads, hears bool }{{}, {leads: true}, {hears: true}} {
		five(t, func(t *testing.T, c *Cluster) {
			numbers(t, c)
			c.slowScans(100 * time.Millisecond)
			leader, others := c.apart()
			lost := others[0]
			if tc.leads {
				lost, others = leader, append(others[1:], others[0])
			}
			l := newLoad(t)
			for i := range 2 {
				cl := c.first(c.outside, lost, others[1], others[2], others[3])
				l.repeat(fmt.Sprint("query ", i), func(int) error {
					got, err := answered(t, cl, sumQuery)
					if err == nil && got != sumAnswer {
						err = fmt.Errorf("it gave %q", got)
					}
					return err
				})
			}
			time.Sleep(2 * time.Second)
			c.isolate(lost, tc.hears)
			time.Sleep(15 * time.Second)
			c.Net.Heal()
			time.Sleep(2 * time.Second)
			l.end()
			for what, took := range l.slowest {
				if took > 6*time.Second {
					t.Errorf("%s took %v: %+v", what, took, tc)
				}
			}
		})
	}
}

// TestLostServersHoldUpNobody makes the leader and one other server silently unreachable while
// clients still list them. Requests must take no longer than a leader election plus the time to
// find a live server.
func TestLostServersHoldUpNobody(t *testing.T) {
	for _, tc := range []struct {
		name string
		know func(leader int, others []int) []int // server indexes in the order that the client tries them
	}{
		{"the client asks one that is there", func(l int, o []int) []int { return []int{o[1], l, o[0], o[2], o[3]} }},
		{"the client asks the leader", func(l int, o []int) []int { return []int{l, o[0], o[1], o[2], o[3]} }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			five(t, func(t *testing.T, c *Cluster) {
				numbers(t, c)
				leader, others := c.apart()
				know := tc.know(leader, others)
				began := time.Now()
				var took []string
				l := newLoad(t)
				one := func(what string, do func(s *sdfs.Store, cl *client.Client) error) {
					l.work.Go(func() {
						cl := c.first(c.outside, know[0], know[1:]...)
						s := files.OpenStore(cl)
						defer s.Close()
						began := time.Now()
						err := do(s, cl)
						d := time.Since(began)
						l.mu.Lock()
						defer l.mu.Unlock()
						took = append(took, fmt.Sprintf("%s %v", what, d.Round(time.Millisecond)))
						if err != nil || d > 5*time.Second {
							t.Errorf("%s took %v: %v", what, d, err)
						}
					})
				}
				c.Net.Partition(append(c.Hosts(others[1:]...), c.outside), c.Hosts(leader, others[0]))
				for _, at := range []time.Duration{
					0, 500 * time.Millisecond, 2 * time.Second, 5 * time.Second, 15 * time.Second,
				} {
					time.Sleep(at - time.Since(began))
					when := fmt.Sprint(" at ", at)
					one("append"+when, func(s *sdfs.Store, _ *client.Client) error {
						return s.Append(t.Context(), "log.txt", []byte("x\n"))
					})
					one("put"+when, func(s *sdfs.Store, _ *client.Client) error {
						w, err := s.Create(t.Context(), "put"+when, sdfs.Replace)
						if err == nil {
							_, err = w.Write(bytes.Repeat([]byte("x"), 9000))
						}
						if err == nil {
							err = w.Commit(t.Context())
						}
						return err
					})
					one("large put"+when, func(s *sdfs.Store, _ *client.Client) error {
						w, err := s.Create(t.Context(), "large"+when, sdfs.Replace)
						if err == nil {
							_, err = w.Write(bytes.Repeat([]byte("x"), 1<<20))
						}
						if err == nil {
							err = w.Commit(t.Context())
						}
						return err
					})
					one("query"+when, func(_ *sdfs.Store, cl *client.Client) error {
						got, err := answered(t, cl, sumQuery)
						if err == nil && got != sumAnswer {
							err = fmt.Errorf("it gave %q", got)
						}
						return err
					})
				}
				l.work.Wait()
				t.Log(strings.Join(took, ", "))
				c.Net.Heal()
			})
		})
	}
}

// TestWritesWithoutOthers uses a client that can reach only one server, which is itself isolated.
// Writes must time out with an error that says that the other servers are unreachable.
func TestWritesWithoutOthers(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		_, others := c.apart()
		h := c.Net.Host("beside")
		for _, s := range c.Servers {
			s.SlowSync(200 * time.Millisecond) // keep some writes in flight
		}
		l := newLoad(t)
		for i := range 6 {
			cl := c.first(h, others[0])
			s := files.OpenStore(cl)
			l.work.Go(func() {
				defer s.Close()
				for n := 0; ; n++ {
					began := time.Now()
					err := error(nil)
					if i%2 == 0 {
						err = s.Append(t.Context(), fmt.Sprint("log", i), []byte("x\n"))
					} else {
						var w *sdfs.Writer
						if w, err = s.Create(t.Context(), fmt.Sprint(i, "-", n), sdfs.Replace); err == nil {
							_, err = w.Write([]byte("x\n"))
						}
						if err == nil {
							err = w.Commit(t.Context())
						}
					}
					if err == nil {
						time.Sleep(20 * time.Millisecond)
						continue
					}
					if took := time.Since(began); took > 14*time.Second ||
						strings.Contains(err.Error(), "there is no leader") && !strings.Contains(err.Error(),
							"and this node can reach 1") {
						t.Errorf("writer %d has failed after %v: %v", i, took, err)
					}
					return
				}
			})
		}
		time.Sleep(time.Second)
		c.Net.Partition(append(c.Hosts(others[0]), h),
			append(c.Hosts(append(others[1:], c.indexOf(c.Leader()))...), c.outside))
		l.work.Wait()
		c.Net.Heal()
	})
}
