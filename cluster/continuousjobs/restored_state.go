package continuousjobs

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/sdfs"
)

// RestoredFolder returns the directory that holds the restored state of the named job until the job
// is created.
func RestoredFolder(name string) string { return "system/jobs/restored/" + name + "/" }

// AdoptRestoredState moves a job's restored state into the job's directory, so that the first epoch
// resumes from that state. The progress argument names the file that marks the state as complete.
// That file is moved last, so that a later call can finish the move after a crash.
func AdoptRestoredState(ctx context.Context, job Job, progress string) error {
	if _, err := job.Store.Stat(ctx, job.Folder+progress); !errors.Is(err, sdfs.ErrNotFound) {
		return err // err is nil if the job has already run
	}
	from := RestoredFolder(job.Name)
	list, err := job.Store.List(ctx, from+"**")
	if err != nil {
		return err
	}
	last := slices.IndexFunc(list, func(f sdfs.FileInfo) bool { return f.Name == from+progress })
	if last < 0 {
		return nil
	}
	list = append(slices.Delete(slices.Clone(list), last, last+1), list[last])
	for _, f := range list {
		if err := job.Store.Rename(ctx, f.Name, job.Folder+strings.TrimPrefix(f.Name, from)); err != nil {
			return err
		}
	}
	return nil
}
