package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	continuous "github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/connect/connector"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/planner/jobfiles"
	"github.com/rainsql/rainsql/sdfs"
)

// runContinuousJob runs the epoch loop of a continuous job.
func (cfg Config) runContinuousJob(ctx context.Context, job continuous.Job, report func(continuous.Status)) error {
	if err := continuous.AdoptRestoredState(ctx, job, engine.ProgressFile); err != nil {
		return fmt.Errorf("loading the job state from a backup: %w", err)
	}
	base := cfg.engineConfig()
	base.NoPrograms = !cfg.AllowPrograms
	e := newClusterEngine(base, job.Store, job.RunQuery, job.CountSlots())
	err := e.RunJob(ctx, engine.Job{
		Name: job.Name, Text: job.Text, Params: job.Params, Settings: job.Settings, Folder: job.Folder,
		Drain: job.Drain,
		Watch: job.NewFileWatcher, Parallelism: func() int { return parallelismOf(job.CountSlots()) },
		Report: func(s engine.JobStatus) {
			var operators []continuous.OperatorState
			for _, o := range s.Operators() {
				operators = append(operators, continuous.OperatorState(o))
			}
			report(continuous.Status{
				Epoch: uint64(s.Epochs), LagBytes: s.Lag, LagTime: s.LagTime, Watermark: s.Watermark,
				StateBytes: s.State, Files: s.Files,
				Read: s.Read, Used: s.Used, Filtered: s.Filtered, Late: s.Late, Untimed: s.Untimed, Skipped: s.Skipped,
				FutureRows: s.Ahead, LatestFuture: time.UnixMicro(s.Furthest), RecentRead: s.Recent.Read,
				RecentLate: s.Recent.Late, Operators: operators, Warnings: convertWarnings(s.Warnings()),
				WaitReason: s.WaitReason,
			})
		},
	})
	return errors.Join(err, e.Close())
}

func convertWarnings(warnings []connector.Warning) (list []continuous.Warning) {
	for _, w := range warnings {
		list = append(list, continuous.Warning(w))
	}
	return list
}

// jobConnectors implements continuous.Connectors with the server's credentials.
type jobConnectors struct{ cfg Config }

func (c jobConnectors) CheckURL(url string) error { return c.cfg.External.CheckAllowed(url) }

func (c jobConnectors) ReleaseResources(
	ctx context.Context, store *sdfs.Store, jobExists func(folder string) (bool, error),
) error {
	e := newClusterEngine(c.cfg.engineConfig(), store, nil, 1)
	return errors.Join(e.ReleaseJobResources(ctx, jobExists), e.Close())
}

func (c jobConnectors) CheckResources(ctx context.Context, store *sdfs.Store, folder string) []continuous.Warning {
	e := newClusterEngine(c.cfg.engineConfig(), store, nil, 1)
	defer e.Close() //nolint:errcheck // the engine does not own the store
	return convertWarnings(e.CheckJobResources(ctx, folder))
}

// filesOfJob returns the files that a continuous job's query refers to.
func filesOfJob(text string, params map[string]string) continuous.JobFiles {
	return continuous.JobFiles(jobfiles.InText(text, params))
}
