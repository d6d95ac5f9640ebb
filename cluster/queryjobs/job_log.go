package queryjobs

import (
	"context"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
)

// A jobLog records the state changes of a gateway's jobs.
type jobLog interface {
	// watchJob returns the current state and a channel that is closed when the job may have
	// changed.
	watchJob(id uint64) (*state.State, <-chan struct{})
	WaitApplied(ctx context.Context, index uint64) (*state.State, error)
	propose(ctx context.Context, e state.Entry) (client.Outcome, error)
}

// replicatedLog is the jobLog backed by Raft. It records the epochs of continuous jobs and all jobs
// that write files, because those files must be committed atomically when the job completes.
type replicatedLog struct {
	Log
	client *client.Client
}

func (l replicatedLog) watchJob(uint64) (*state.State, <-chan struct{}) { return l.Watch() }

func (l replicatedLog) propose(ctx context.Context, e state.Entry) (client.Outcome, error) {
	return l.client.Propose(ctx, e)
}
