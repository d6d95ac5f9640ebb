package places

import (
	"context"

	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/connect/registry"
)

// TakeSnapshots prepares the bounded scans of a query that is about to run. See
// connector.Snapshotter. The caller must call the release function when the query has ended, even
// if TakeSnapshots fails.
func (h *SessionOpener) TakeSnapshots(ctx context.Context, scans []connector.BoundedScan) (release func(), _ error) {
	var releases []func()
	release = func() {
		for _, f := range releases {
			f()
		}
	}
	byConnector := map[connector.Snapshotter][]connector.BoundedScan{}
	for _, s := range scans {
		if registry.Lookup(s.Path).Files || len(s.Options.Splits) > 0 {
			continue
		}
		c, err := h.Source(ctx, s.Path)
		if err != nil {
			return release, err
		}
		if snapshotter, ok := c.(connector.Snapshotter); ok {
			byConnector[snapshotter] = append(byConnector[snapshotter], s)
		}
	}
	for c, scans := range byConnector {
		f, err := c.Snapshot(ctx, scans)
		if err != nil {
			return release, err
		}
		releases = append(releases, f)
	}
	return release, nil
}
