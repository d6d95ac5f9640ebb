package op

import (
	"context"
	"math"

	"golang.org/x/sync/semaphore"
)

// BeginReload is called before a task loads a spilled partition. A partition that cannot be divided
// may need the whole budget, so its task is exclusive: it waits for the other reloads of the query and
// keeps new ones out. Otherwise it would depend on timing whether the query fits.
//
// Unless BeginReload fails, end must follow, and the task must not wait for other tasks before that.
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
