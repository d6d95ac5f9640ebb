package queryjobs

import (
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/state"
)

// nextEpochs tracks pre-started epochs. The commit of one epoch starts the next epoch, which then
// waits for its graph. The zero value is ready to use. Losing track of an epoch is harmless,
// because endOrphanedJobs ends it.
type nextEpochs struct {
	mu     sync.Mutex
	chains map[uint64]epochChain // keyed by continuous job ID
}

// epochChain tracks the epochs of one continuous job.
type epochChain struct {
	waiting uint64   // ID of the epoch that is waiting for its graph; 0 if none
	lastKey state.ID // key of the last client request that claimed an epoch; not the same as the key in the log
	lastID  uint64   // ID of the epoch that the request with lastKey claimed
}

// recordBegun records that an epoch has started and is waiting for its graph.
func (n *nextEpochs) recordBegun(continuous, id uint64) {
	if continuous == 0 {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.chains == nil {
		n.chains = map[uint64]epochChain{}
	}
	t := n.chains[continuous]
	t.waiting = id
	n.chains[continuous] = t
}

// takeEpoch returns the ID of the epoch for a client's key, or 0 if there is none. A retry with the
// same key gets the same epoch, because that epoch may already have been committed.
func (n *nextEpochs) takeEpoch(continuous uint64, key state.ID) (id uint64, isRetry bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	t, known := n.chains[continuous]
	if !known || t.lastKey == key {
		return t.lastID, known
	}
	n.chains[continuous] = epochChain{lastKey: key, lastID: t.waiting}
	return t.waiting, false
}

// dropRemovedJobs removes the entries of continuous jobs that no longer exist.
func (n *nextEpochs) dropRemovedJobs(s *state.State) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for continuous := range n.chains {
		if _, ok := s.ContinuousJob(continuous); !ok {
			delete(n.chains, continuous)
		}
	}
}

// adoptNextEpoch attaches this job to a pre-started epoch, if the log has one for the job. On
// success, the caller must call the returned function.
func (r *gatewayJob) adoptNextEpoch(key state.ID) (leave func(), ready bool, err error) {
	leave = func() {}
	id, again := r.gateway.nextEpochs.takeEpoch(r.continuous, key)
	if id == 0 {
		return leave, false, nil
	}
	s, err := r.gateway.cfg.Log.WaitApplied(r.ctx, id)
	if err != nil {
		return nil, false, status.Error(codes.Aborted, err.Error())
	}
	j, ok := s.Job(id)
	if !again && (!ok || j.Status.HasEnded() || j.EpochOf != r.continuous || j.Gateway != r.gateway.cfg.Self) {
		r.gateway.nextEpochs.dropJob(r.continuous) // the epoch timed out, or its slots must be reassigned
		return leave, false, nil
	}
	if ok {
		if leave, err = r.gateway.registry.register(r.ctx, j.Key, r); err != nil {
			return nil, false, status.FromContextError(err).Err()
		}
	}
	r.id = id // if the epoch has ended, runAttempts reports the outcome
	return leave, true, nil
}

// dropJob discards the epoch state of a continuous job. The next epoch to be submitted is then
// identified in the log by the client's key.
func (n *nextEpochs) dropJob(continuous uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.chains, continuous)
}
