package join

import (
	"context"

	"github.com/rainsql/rainsql/expr/vec"
)

// A SharedBuild is the build side of a broadcast join, shared by all tasks of the stage in one
// process. One task builds it, and the others discard their build rows and wait. Closing the
// building task's join frees it for all tasks.
type SharedBuild struct {
	ready chan struct{}
	build buildSide
}

// NewSharedBuild returns an empty SharedBuild.
func NewSharedBuild() *SharedBuild { return &SharedBuild{ready: make(chan struct{})} }

// ShareBuild makes the join use a shared build side. It must be called before Open. The join must
// not have a range condition or implement IN.
func (j *Join) ShareBuild(s *SharedBuild, buildsTable bool) { j.shared, j.isBuilder = s, buildsTable }

func (j *Join) usesSharedBuild() bool { return j.shared != nil && !j.isBuilder }

// publishBuild makes the finished, immutable build side available to the other tasks.
func (j *Join) publishBuild() {
	if j.shared != nil {
		for _, c := range j.build.columns {
			vec.PrepareForSharing(c) // several tasks read it
		}
		j.shared.build = j.build.viewForTask()
		close(j.shared.ready)
	}
}

// viewForTask returns a view of the build side with separate lookup buffers.
func (t *buildSide) viewForTask() buildSide {
	out := *t
	out.table = t.table.View()
	return out
}

// waitForBuild waits until the shared build side is ready.
func (j *Join) waitForBuild(ctx context.Context) error {
	select {
	case <-j.shared.ready:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	j.build = j.shared.build.viewForTask()
	return nil
}
