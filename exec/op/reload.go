package op

import (
	"context"
	"math"

	"golang.org/x/sync/semaphore"
)

// BeginReload is called before a task loads a spilled partition. A partition that cannot be split
// further may need the whole budget, so its reload is exclusive: it waits for the query's other
// reloads and blocks new ones. Otherwise, whether the query fits in memory would depend on timing.
//
// If BeginReload succeeds, the caller must call the returned end function, and must not wait for
// other tasks before doing so.
func (m *Memory) BeginReload(ctx context.Context, exclusive bool) (end func(), err error) {
	if m == nil {
		return func() {}, nil
	}
	const all = math.MaxInt32
	m.reloadsOnce.Do(func() { m.reloads = semaphore.NewWeighted(all) })
	weight := int64(1)
	if exclusive {
		weight = all
	}
	if m.reloads.Acquire(ctx, weight) != nil {
		return nil, context.Cause(ctx)
	}
	return func() { m.reloads.Release(weight) }, nil
}
