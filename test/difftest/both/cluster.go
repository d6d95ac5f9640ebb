package both

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// A Cluster is a set of in-process servers that run queries over copies of the tables.
type Cluster struct {
	nodes  []*node.Node
	client *client.Client
	store  *sdfs.Store
}

// StartCluster starts n servers that store their data under dir.
func StartCluster(dir string, n int) (c *Cluster, err error) {
	c = &Cluster{}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
			c = nil
		}
	}()
	var addrs []string
	for i := range n {
		one, err := node.Start(node.Config{
			Dir: filepath.Join(dir, fmt.Sprint("n", i+1)), Name: fmt.Sprint("n", i+1), Profile: "local",
			ReserveBytes: 1 << 12, Drain: time.Second,
			Listen: "127.0.0.1:0", GossipListen: "127.0.0.1:0", HTTPListen: "127.0.0.1:0", Join: addrs, Slots: 8,
			Opener: func(f *sdfs.Store, g *dag.Graph) queryjobs.Opener { return places.NewWorkerOpener(f, g, true) },
		})
		if err != nil {
			return c, err
		}
		c.nodes = append(c.nodes, one)
		addrs = append(addrs, one.Addr())
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		err = one.WaitReady(ctx)
		cancel()
		if err != nil {
			return c, err
		}
	}
	c.client = client.New(client.Config{Addrs: addrs})
	c.store = files.OpenStore(c.client)
	return c, nil
}

// Close stops the servers.
func (c *Cluster) Close() error {
	var errs []error
	if c.store != nil {
		errs = append(errs, c.store.Close())
		c.client.Close()
	}
	for _, n := range c.nodes {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		errs = append(errs, n.Stop(ctx))
		cancel()
	}
	return errors.Join(errs...)
}

// Put copies the named local file to the cluster.
func (c *Cluster) Put(name string) error {
	data, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	w, err := c.store.Create(context.Background(), name, sdfs.Replace)
	if err == nil {
		_, err = w.Write(data)
	}
	if err == nil {
		err = w.Commit(context.Background())
	}
	return err
}

func (c *Cluster) remove(name string) error { return c.store.Remove(context.Background(), name) }

// config returns cfg modified to run queries on the cluster.
func (c *Cluster) config(cfg engine.Config) engine.Config {
	cfg.Files, cfg.Remote, cfg.Run = c.store, true, queryclient.NewRunner(c.client)
	return cfg
}

// text rewrites the paths in a query to refer to the cluster's copies.
func (*Cluster) text(src string) string { return strings.ReplaceAll(src, "'./", "'") }
