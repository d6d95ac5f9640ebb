package fsops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs"
)

// fileStore is the store that a command operates on: either the embedded store or a cluster's.
type fileStore struct {
	*sdfs.Store
	embedded *sdfs.EmbeddedStore // nil for a cluster's store
	remote   *files.ClusterStore // nil for the embedded store
	client   *client.Client      // nil for the embedded store
}

// localNode is the name of the embedded store's only node.
const localNode = "local"

// with opens the store, calls the given function with it, and closes it again.
func (f *Ops) with(ctx context.Context, run func(context.Context, *fileStore) error) (err error) {
	if f.Cluster != nil {
		return f.withCluster(ctx, run)
	}
	e := f.newEngine()
	defer func() { err = errors.Join(err, e.Close()) }()
	s, err := e.Store(ctx)
	if err != nil {
		return err
	}
	return run(ctx, &fileStore{Store: s.Store, embedded: s})
}

func (f *Ops) withCluster(ctx context.Context, run func(context.Context, *fileStore) error) error {
	cl, r, err := f.Cluster(ctx)
	if err != nil {
		return err
	}
	defer cl.Close()
	defer r.Close() //nolint:errcheck // nothing to do on error
	return run(ctx, &fileStore{Store: r.Store, remote: r, client: cl})
}

// node returns the ID of the node with the given name or ID prefix. It returns an error if the node
// is down.
func (s *fileStore) node(ctx context.Context, text string) (state.ID, error) {
	resp, err := s.client.Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return state.ID{}, err
	}
	id, err := admin.FindNode(resp.GetNodes(), text, true)
	if err != nil {
		var names []string
		for _, n := range resp.GetNodes() {
			if n.GetStatus() != state.Evicted.String() {
				names = append(names, n.GetName())
			}
		}
		slices.Sort(names)
		return id, fmt.Errorf("%w (%s)", err, strings.Join(names, ", "))
	}
	for _, n := range resp.GetNodes() {
		if state.ID(n.GetId()) == id && n.GetStatus() == state.Down.String() {
			return id, fmt.Errorf("node %s is down", n.GetName())
		}
	}
	return id, nil
}

// embeddedNode returns an error unless text names the embedded store's node.
func embeddedNode(text string) error {
	if text != localNode {
		return errkind.Usage.Errorf("unknown node %q: the embedded store's only node is %s; "+
			"use --connect for a cluster", text, localNode)
	}
	return nil
}

// Complete returns the file names that start with the given word, for shell completion. It returns
// nil on error. If withDirectories is set, it also returns the next directory level of each name.
func (f *Ops) Complete(ctx context.Context, word string, withDirectories bool) []string {
	var list []sdfs.FileInfo
	var err error
	if f.Cluster != nil {
		err = f.withCluster(ctx, func(ctx context.Context, s *fileStore) error {
			list, err = s.List(ctx, word+"**")
			return err
		})
	} else {
		e := f.newEngine()
		list, err = e.Files(ctx, "")
		err = errors.Join(err, e.Close())
	}
	if err != nil {
		return nil
	}
	var names []string
	dir := ""
	for _, info := range list {
		below, ok := strings.CutPrefix(info.Name, word)
		if !ok {
			continue
		}
		if next, _, ok := strings.Cut(below, "/"); ok && withDirectories {
			if was := dir; word+next+"/" != was {
				dir = word + next + "/"
				names = append(names, dir)
			}
		}
		names = append(names, info.Name)
	}
	return names
}

// find returns the files that match pattern. It does not create the embedded store if it does not
// exist.
func (f *Ops) find(ctx context.Context, pattern string) (list []sdfs.FileInfo, err error) {
	if f.Cluster == nil {
		if f.From != "" {
			if err := embeddedNode(f.From); err != nil {
				return nil, err
			}
		}
		e := f.newEngine()
		list, err = e.Files(ctx, pattern)
		return list, errors.Join(err, e.Close())
	}
	err = f.withCluster(ctx, func(ctx context.Context, s *fileStore) error {
		from, done, err := f.source(ctx, s)
		if err != nil {
			return err
		}
		defer done()
		list, err = places.FindInStore(ctx, from, pattern)
		return err
	})
	return list, err
}
