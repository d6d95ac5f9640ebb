//go:build !linux

package follow

import "context"

// changeWatcher is a no-op on this platform, so changes are found only by polling.
type changeWatcher struct{}

func newChangeWatcher() *changeWatcher       { return &changeWatcher{} }
func (*changeWatcher) watch(map[string]bool) {}
func (*changeWatcher) close() error          { return nil }

func (*changeWatcher) wait(ctx context.Context, w waitWindow) error { return sleep(ctx, w.latest) }
