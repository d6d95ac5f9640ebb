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

// An appendSource is a file on a node's local disk to be appended to a stored file.
type appendSource struct {
	node, path string
	id         state.ID // node ID; set only on a cluster
}

// MultiAppend concurrently appends files from the nodes' local disks. Each append is atomic.
func (f *Ops) MultiAppend(ctx context.Context, args []string) error {
	name := args[0]
	var list []appendSource
	for _, a := range args[1:] {
		node, path, ok := strings.Cut(a, "=")
		if !ok || node == "" || path == "" {
			return errkind.Usage.Errorf("%q: expected NODE=LOCAL", a)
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
		notices := make([]string, len(list))
		var all sync.WaitGroup
		for i, a := range list {
			all.Go(func() {
				if notices[i], errs[i] = f.appendOne(ctx, s, a, name); errs[i] != nil {
					errs[i] = fmt.Errorf("cannot append %s: %w", a.path, errs[i])
				}
			})
		}
		all.Wait()
		for _, text := range notices {
			if text != "" {
				f.Out.Noticef("%s", text)
			}
		}
		return errors.Join(errs...)
	})
}

// appendOne makes one node append its file, and returns a message that describes the result.
func (f *Ops) appendOne(ctx context.Context, s *fileStore, a appendSource, name string) (string, error) {
	if s.remote == nil {
		return "", f.upload(ctx, s, a.path, name, sdfs.Append)
	}
	n, err := s.remote.AppendLocal(ctx, a.id, a.path, name)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s: appended %s (%s)", a.node, a.path, human.Bytes(n)), nil
}
