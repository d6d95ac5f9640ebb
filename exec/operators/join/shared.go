package join

import (
	"context"

	"github.com/rainsql/rainsql/expr/vec"
)

// SharedBuild is the build side of a join that all tasks of a stage get whole:
// those of a process hold it once. One of them makes it; the others leave its
// rows alone and wait. Closing the maker ends it for all.
type SharedBuild struct {
	ready chan struct{}
	build buildSide
}

// NewSharedBuild returns one that is to be made.
func NewSharedBuild() *SharedBuild { return &SharedBuild{ready: make(chan struct{})} }

// ShareBuild has the join hold its build side together with others, before Open. It must have no range and no In.
func (j *Join) ShareBuild(s *SharedBuild, buildsTable bool) { j.shared, j.makes = s, buildsTable }

func (j *Join) usesSharedBuild() bool { return j.shared != nil && !j.makes }

// publishBuild gives the others the build side, which does not change any more.
func (j *Join) publishBuild() {
	if j.shared != nil {
		for _, c := range j.build.columns {
			vec.PrepareForSharing(c) // several tasks read it
		}
		j.shared.build = j.build.viewForTask()
		close(j.shared.ready)
	}
}

// viewForTask returns the build side for another task, with buffers of its own for lookups.
func (t *buildSide) viewForTask() buildSide {
	out := *t
	out.table = t.table.View()
	return out
}

// waitForBuild waits for the build side.
func (j *Join) waitForBuild(ctx context.Context) error {
	select {
	case <-j.shared.ready:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	j.build = j.shared.build.viewForTask()
	return nil
}
