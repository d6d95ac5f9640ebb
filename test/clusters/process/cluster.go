// Package process runs clusters of real rainsql server processes for tests. Servers can be killed,
// frozen, partitioned with network namespaces or delayed with proxies, and their disks can hang or
// fail. These tests run in real time. Package clusters offers the same faults in simulated time.
package process

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/wire"
	"github.com/rainsql/rainsql/test/clusters/hungfs"
	"github.com/rainsql/rainsql/test/clusters/netns"
	"github.com/rainsql/rainsql/test/clusters/proxy"
)

// Options configures a cluster. By default, servers listen on loopback addresses without TLS.
type Options struct {
	Servers int
	Args    []string // extra server arguments; {name} expands to the server's name
	// Namespaces runs each server in its own network namespace, with TLS.
	Namespaces bool
	// Proxies routes all traffic between servers through proxies.
	Proxies bool
	// Disks puts each data directory on a file system that can hang or fail.
	Disks bool
	// DiskBytes, if nonzero, puts each data directory on a separate file system of that size.
	DiskBytes int64
	// Before is called before any server starts. It can populate the directory that contains the
	// data directories n1, n2, and so on.
	Before func(folder string)
}

// A Cluster is a set of server processes. Each Server must be used by only one goroutine at a time.
type Cluster struct {
	Servers []*Server
	Net     *netns.Net // nil unless Options.Namespaces is set

	t      testing.TB
	bin    string
	opts   Options
	added  int // number of servers added so far
	dir    string
	client *identity.Bundle // nil without TLS
}

// New starts a cluster using the given binary and waits until it is ready. The servers are killed
// when the test ends, and the tails of their logs are printed if it failed. New skips the test if
// the machine does not support opts.
func New(t testing.TB, bin string, opts Options) *Cluster {
	t.Helper()
	c := &Cluster{t: t, bin: bin, opts: opts, dir: t.TempDir()}
	if opts.Namespaces {
		c.must(netns.Available(), "skip")
		var err error
		c.Net, err = netns.New(opts.Servers)
		c.must(err, "")
		t.Cleanup(func() { c.must(c.Net.Close(), "") })
		c.makeCerts()
	}
	if opts.Disks {
		c.must(hungfs.Available(), "skip")
	}
	for i := range opts.Servers {
		c.add(i)
	}
	t.Cleanup(c.close)
	if opts.Before != nil {
		opts.Before(c.dir)
	}
	for _, s := range c.Servers {
		s.Start()
	}
	c.WaitReady()
	return c
}

// must fails the test if err is not nil. If its second argument is "skip", it skips the test
// instead.
func (c *Cluster) must(err error, what string) {
	c.t.Helper()
	switch {
	case err == nil:
	case what == "skip":
		c.t.Skip(err)
	default:
		c.t.Fatal(what, err)
	}
}

func (c *Cluster) makeCerts() {
	c.t.Helper()
	ca, folder := filepath.Join(c.dir, "ca"), filepath.Join(c.dir, "client")
	c.must(identity.CreateCA(ca), "")
	c.must(identity.IssueClient(ca, folder, "test", identity.Admin), "")
	var err error
	c.client, err = identity.Load(folder, time.Now())
	c.must(err, "")
}

// block is a random loopback prefix, which makes address conflicts with other test processes
// unlikely.
var block = fmt.Sprintf("127.%d.%d.", 1+rand.IntN(254), rand.IntN(255))

// made is the number of loopback addresses assigned so far.
var made atomic.Int32

// add adds a server without starting it.
func (c *Cluster) add(i int) {
	c.t.Helper()
	s := &Server{Name: fmt.Sprint("n", i+1), c: c, place: i}
	s.Dir = filepath.Join(c.dir, s.Name)
	if c.opts.Disks {
		var err error
		s.Disk, err = hungfs.Mount(filepath.Join(c.dir, "disk-"+s.Name), s.Dir)
		c.must(err, "")
		c.t.Cleanup(func() { c.must(s.Disk.Unmount(), "") })
	}
	if c.opts.DiskBytes > 0 {
		remove, err := smallDisk(s.Dir, c.opts.DiskBytes)
		c.must(err, "skip")
		c.t.Cleanup(func() { c.must(remove(), "") })
	}
	host := ""
	if c.Net != nil {
		host = c.Net.Addr(i)
		c.must(identity.IssueNode(filepath.Join(c.dir, "ca"), filepath.Join(c.dir, "certs-"+s.Name), s.Name, nil), "")
	} else {
		host = block + fmt.Sprint(made.Add(1))
	}
	s.addr, s.gossip = host+":7400", host+":7401"
	s.args = []string{
		"server", "--data", s.Dir, "--name", s.Name, "--listen", s.addr, "--quiet", "--drain", "2s",
		"--down-after", "2s",
	}
	if c.Net != nil {
		s.args = append(s.args, "--certs", filepath.Join(c.dir, "certs-"+s.Name))
	}
	if c.opts.Proxies {
		s.args = append(s.args, "--advertise", s.proxied(&s.addr), "--gossip-advertise", s.proxied(&s.gossip))
	}
	if len(c.Servers) > 0 {
		s.args = append(s.args, "--join", c.Servers[0].addr)
	}
	for _, arg := range c.opts.Args {
		s.args = append(s.args, strings.ReplaceAll(arg, "{name}", s.Name))
	}
	c.Servers = append(c.Servers, s)
	c.added++
}

// proxied starts a proxy in front of *addr. It replaces *addr with the proxy's address and returns
// that address.
func (s *Server) proxied(addr *string) string {
	p, err := proxy.New(*addr)
	s.c.must(err, "")
	s.c.t.Cleanup(func() { s.c.must(p.Close(), "") })
	s.Proxies = append(s.Proxies, p)
	*addr = p.Addr()
	return *addr
}

func (c *Cluster) close() {
	for _, s := range c.Servers {
		s.Kill()
		if c.t.Failed() {
			c.t.Logf("%s said:\n%sand the end of its log is\n%s",
				s.Name, s.Stderr(), tail(filepath.Join(s.Dir, "logs", "rainsql.log")))
		}
	}
}

// tail returns the last 6000 bytes of a file.
func tail(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-6000):])
}

// Client returns a client for the servers with the given indexes, or for all servers if no index is
// given. The client is closed when the test ends.
func (c *Cluster) Client(which ...int) *client.Client {
	cfg := client.Config{NodeTimeout: 2 * time.Second, RetryTimeout: patience}
	if c.client != nil {
		cfg.Dialer = wire.Dialer{TLS: c.client.ClientTLS()}
	}
	if len(which) == 0 {
		for i := range c.Servers {
			which = append(which, i)
		}
	}
	for _, i := range which {
		cfg.Addrs = append(cfg.Addrs, c.Servers[i].addr)
	}
	cl := client.New(cfg)
	c.t.Cleanup(cl.Close)
	return cl
}

// Leader returns the server that a majority, including that server itself, considers the leader. It
// returns nil if no server qualifies.
func (c *Cluster) Leader() *Server {
	votes, themselves, members := map[string]int{}, map[string]*Server{}, 0
	for _, s := range c.Servers {
		if !s.left {
			members++
		}
		if st, err := s.Status(); err == nil {
			votes[st.GetLeader()]++
			if idText(st) == st.GetLeader() {
				themselves[st.GetLeader()] = s
			}
		}
	}
	for id, s := range themselves {
		if 2*votes[id] > members {
			return s
		}
	}
	return nil
}

func idText(st *api.StatusResponse) string { return fmt.Sprintf("%x", st.GetId()) }

// Others returns all servers except the given ones.
func (c *Cluster) Others(except ...*Server) []*Server {
	var list []*Server
	for _, s := range c.Servers {
		if !contains(except, s) {
			list = append(list, s)
		}
	}
	return list
}

func contains(list []*Server, s *Server) bool {
	for _, other := range list {
		if other == s {
			return true
		}
	}
	return false
}

// WaitReady waits until all running servers are ready and agree on the leader, and the cluster has
// the expected number of voters.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	c.WaitUntil("the cluster has settled", 2*time.Minute, func() string {
		running, leaders := 0, map[string]bool{}
		for _, s := range c.Servers {
			if !s.Running() {
				if s.shouldRun {
					c.t.Fatalf("%s has ended by itself: %s", s.Name, s.Stderr())
				}
				continue
			}
			running++
			st, err := s.Status()
			if err != nil {
				return fmt.Sprint(s.Name, ": ", err)
			}
			if !st.GetReady() || len(st.GetSuspects()) > 0 {
				return fmt.Sprint(s.Name, ": ", st.GetWhyNotReady(), st.GetSuspects())
			}
			leaders[st.GetLeader()] = true
		}
		leader := c.Leader()
		if len(leaders) != 1 || leader == nil {
			return fmt.Sprint("they know these leaders: ", slices.Collect(maps.Keys(leaders)))
		}
		voters, active := 0, 0
		for _, n := range leader.Nodes() {
			if n.GetStatus() == "active" {
				active++
			}
			if n.GetVoter() {
				voters++
			}
		}
		if active != running || voters < min(running, 5) && running != 2 && running != 4 {
			return fmt.Sprintf("%d run, %d are active, %d vote", running, active, voters)
		}
		return ""
	})
}

// WaitUntil polls the given function until it returns an empty string, and then returns the elapsed
// time. A nonempty string describes what is still missing, and is reported if the wait times out.
func (c *Cluster) WaitUntil(what string, timeout time.Duration, ok func() string) time.Duration {
	c.t.Helper()
	began := time.Now()
	for {
		why := ok()
		if why == "" {
			return time.Since(began)
		}
		if time.Since(began) > timeout {
			c.t.Fatalf("after %v: not yet: %s: %s", timeout, what, why)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// shortTimeout returns a context for a request to a single server.
func shortTimeout() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), 2*time.Second)
}
