package fsops

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/sdfs"
)

// appendSource is a file of a node that the node appends to a file of the store.
type appendSource struct {
	node, path string
	id         state.ID // of the node, in a cluster
}

// MultiAppend appends files from the nodes' own disks concurrently, each atomically.
func (f *Ops) MultiAppend(ctx context.Context, args []string) error {
	name := args[0]
	var list []appendSource
	for _, a := range args[1:] {
		node, path, ok := strings.Cut(a, "=")
		if !ok || node == "" || path == "" {
			return errkind.Usage.Errorf("%q: write NODE=LOCAL", a)
		}
		list = append(list, appendSource{node: node, path: path})
	}
	for _, a := range list {
		if f.Cluster != nil {
			break
		}
		if err := embeddedNode(a.node); err != nil {
			return err
		}
	}
	if err := sdfs.CheckName(name); err != nil {
		return err
	}
	return f.with(ctx, func(ctx context.Context, s *fileStore) error {
		if f.Cluster != nil {
			for i, a := range list {
				var err error
				if list[i].id, err = s.node(ctx, a.node); err != nil {
					return err
				}
			}
		}
		errs := make([]error, len(list))
		said := make([]string, len(list))
		var all sync.WaitGroup
		for i, a := range list {
			all.Go(func() {
				if said[i], errs[i] = f.appendOne(ctx, s, a, name); errs[i] != nil {
					errs[i] = fmt.Errorf("%s was not appended: %w", a.path, errs[i])
				}
			})
		}
		all.Wait()
		for _, text := range said {
			if text != "" {
				f.Out.Noticef("%s", text)
			}
		}
		return errors.Join(errs...)
	})
}

// appendOne has one node append its file, and returns the message about it.
func (f *Ops) appendOne(ctx context.Context, s *fileStore, a appendSource, name string) (string, error) {
	if s.remote == nil {
		return "", f.upload(ctx, s, a.path, name, sdfs.Append)
	}
	n, err := s.remote.AppendLocal(ctx, a.id, a.path, name)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s: %s appended, %s", a.node, a.path, human.Bytes(n)), nil
}
