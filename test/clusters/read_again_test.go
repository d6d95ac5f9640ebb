package clusters

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// TestReadAnew restarts all servers and immediately requests every block from each of them. No
// server may report a block as lost. A server that has not loaded its state or cannot find a leader
// must wait or report that it does not know.
func TestReadAnew(t *testing.T) {
	five(t, func(t *testing.T, c *Cluster) {
		s := files.OpenStore(c.Client())
		defer s.Close()
		want := filesOf(t, s, 1, 8)
		var list []namespace.Block
		for _, f := range c.Leader().Node().Coordinator().State().Files().Files("") {
			for _, b := range f.Blocks.All() {
				list = append(list, b)
			}
		}
		read := func(from []*Server) (unknown int) {
			var mu sync.Mutex
			var work sync.WaitGroup
			for _, server := range from {
				for _, b := range list {
					work.Go(func() {
						_, err := server.Node().Blocks().ReadRange(t.Context(), b, 0, int64(b.Length),
							func(int64, []byte) error { return nil })
						mu.Lock()
						defer mu.Unlock()
						if errors.Is(err, blocks.ErrNoAnswer) {
							unknown++
						} else if err != nil {
							t.Errorf("%s: %v", server.Name, err)
						}
					})
				}
			}
			work.Wait()
			return unknown
		}
		for _, server := range c.Servers {
			server.Kill()
		}
		for _, server := range c.Servers {
			server.Start()
		}
		t.Log(read(c.Servers), "reads were put off")
		readsAll(t, s, want)
		c.WaitReady()
		if n := read(c.Servers); n > 0 {
			t.Errorf("%d blocks could not be read from servers that have their state", n)
		}

		for _, server := range c.Servers {
			server.Kill()
		}
		for _, server := range c.Servers[:2] { // too few servers for a majority
			server.Start()
		}
		time.Sleep(time.Second)
		if n := read(c.Servers[:2]); n == 0 {
			t.Error(fmt.Sprint("two of five servers had all of ", len(list), " blocks"))
		}
	})
}
