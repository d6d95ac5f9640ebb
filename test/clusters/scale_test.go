package clusters

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/vfs"
	"github.com/rainsql/rainsql/test/clusters/memnet"
)

var scale = flag.Int("scale", 0, "number of servers for TestScale (0 skips the test)")

// startWhole starts n servers from a prebuilt cluster state, as if after a power failure. Joining
// them one at a time would take hours of CPU time.
func startWhole(t *testing.T, n int) *Cluster {
	c := &Cluster{t: t, Net: memnet.New(1)}
	c.outside = c.Net.Host("client")
	s, index := state.New(), uint64(0)
	apply := func(e state.Entry) {
		index++
		e.Time = time.Now().UnixMicro()
		var res state.Result
		if s, res = state.Apply(s, index, e); res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	var cluster state.ID
	_, _ = rand.Read(cluster[:]) // never fails
	apply(state.Entry{Kind: state.Found, Cluster: cluster})
	var conf raft.Configuration
	ids := make([]state.ID, n)
	for i := range n {
		server := c.Add(fmt.Sprint("n", i+1))
		_, _ = rand.Read(ids[i][:])
		at := func(p int) string { return fmt.Sprintf("%s:%d", server.Host.IP(), p) }
		apply(state.Entry{
			Kind: state.Join, Node: ids[i], Name: server.Name, Incarnation: 1, Addr: at(port), Gossip: at(port + 1),
			HTTP: at(port + 2), Slots: 4,
		})
		apply(state.Entry{Kind: state.Ready, Node: ids[i], Incarnation: 1})
		suffrage := raft.Nonvoter
		if i < 5 {
			suffrage = raft.Voter
		}
		conf.Servers = append(conf.Servers, raft.Server{
			Suffrage: suffrage, ID: raft.ServerID(ids[i].String()),
			Address: raft.ServerAddress(ids[i].String() + "@" + at(port)),
		})
	}
	var snapshot bytes.Buffer
	if err := s.Snapshot(&snapshot); err != nil {
		t.Fatal(err)
	}
	_, transport := raft.NewInmemTransport("")
	for i, server := range c.Servers {
		identity, err := json.Marshal(map[string]any{
			"format": 1, "id": ids[i].String(), "cluster": cluster.String(), "incarnation": 1, "logged": true,
		})
		if err == nil {
			err = vfs.WriteFile(server.disk, "node.json", identity)
		}
		sink, err2 := server.snaps.Create(1, index, 1, conf, 1, transport)
		if err := errors.Join(err, err2, server.log.SetUint64([]byte("CurrentTerm"), 1)); err != nil {
			t.Fatal(err)
		}
		if _, err := sink.Write(snapshot.Bytes()); err != nil {
			t.Fatal(err)
		}
		if err := sink.Close(); err != nil {
			t.Fatal(err)
		}
	}
	for _, server := range c.Servers {
		server.Start()
	}
	return c
}

// TestScale measures the resource usage of a large cluster and the time that it takes to detect a
// failed server.
func TestScale(t *testing.T) {
	if *scale == 0 {
		t.Skip("make scale runs it")
	}
	synctest.Test(t, func(t *testing.T) {
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		c := startWhole(t, *scale)
		defer c.Close()
		t.Logf("all servers are ready after %v", c.WaitUntil("all servers are ready", time.Hour, func() bool {
			for _, s := range c.Servers {
				if ready, _ := s.Node().Ready(); !ready {
					return false
				}
			}
			return true
		}))
		time.Sleep(5 * time.Second)
		runtime.GC()
		runtime.ReadMemStats(&after)
		t.Logf("%d servers: %d KB of memory each", *scale, (after.HeapAlloc-before.HeapAlloc)/uint64(*scale)>>10)
		leader := c.Leader()
		sent := func() (gossip, log, led int64) {
			for _, s := range c.Servers {
				gossip += s.Host.SentBytes(port + 1)
				log += s.Host.SentBytes(port)
			}
			return gossip, log, leader.Host.SentBytes(port)
		}
		g1, l1, d1 := sent()
		const span = 10 * time.Second
		time.Sleep(span)
		g2, l2, d2 := sent()
		perServer := func(bytes int64) float64 { return float64(bytes) / span.Seconds() / float64(*scale) / 1000 }
		t.Logf("KB a second and server: gossip %.1f, log and calls %.1f; the leader sends %.0f KB/s",
			perServer(g2-g1), perServer(l2-l1), float64(d2-d1)/span.Seconds()/1000)
		lost := c.Servers[len(c.Servers)-1]
		id := lost.Node().ID()
		lost.Kill()
		t.Logf("a killed server is down in the log after %v",
			c.WaitUntil("the loss is noticed", 5*time.Minute, func() bool {
				n, _ := leader.Node().Coordinator().State().Node(id)
				return n.Status == state.Down
			}))
		frozen := c.Servers[len(c.Servers)-2]
		id = frozen.Node().ID()
		frozen.Host.Freeze()
		t.Logf("a frozen server is down in the log after %v",
			c.WaitUntil("the loss is noticed", 5*time.Minute, func() bool {
				n, _ := leader.Node().Coordinator().State().Node(id)
				return n.Status == state.Down
			}))
		frozen.Host.Thaw()
	})
}
