package queryjobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// errRetry signals that the job needs another attempt.
var errRetry = errors.New("the job must be retried")

// finishTimeout limits how long to wait for the log after the client has disconnected.
const finishTimeout = 30 * time.Second

// detachedContext returns a context that is not canceled when the client disconnects. The context
// is canceled when the server stops or finishTimeout passes. If no rows have been sent, it is also
// canceled when the server is cut off from the cluster.
func (r *gatewayJob) detachedContext() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.ctx), finishTimeout)
	stop, stopToo := context.AfterFunc(r.gateway.ctx, cancel), func() bool { return true }
	// Once rows have been sent, no other server can finish the job, so keep waiting in case contact
	// is restored.
	if r.sentRows.Load() == 0 {
		stopToo = context.AfterFunc(r.gateway.gatewayCfg.ConnectedContext(), cancel)
	}
	return ctx, func() {
		stop()
		stopToo()
		cancel()
	}
}

// finishAttempt records the outcome of an attempt in the log, and notifies the client if the job
// has ended.
func (r *gatewayJob) finishAttempt(a *attempt, end *api.PartOver) error {
	ctx, cancel := r.detachedContext()
	defer cancel()
	e := state.Entry{
		Kind: state.JobEnd, Job: r.id, Attempt: a.job.Attempt, Outcome: state.Failed, Value: end.GetReason(),
	}
	if end.GetEnd() != api.PartEnd_DONE && a.hasAllOutput() {
		end = &api.PartOver{} // ignore failures of tasks whose rows are no longer needed
	}
	if end.GetEnd() == api.PartEnd_DONE {
		return r.completeJob(ctx, a)
	}
	r.failure = errkind.Kind(end.GetErrorKind())
	a.filesChanged = end.GetEnd() == api.PartEnd_CHANGED
	a.close() // close the attempt before checking whether rows were sent, because it could still send more
	a.abandonResult()
	if end.GetEnd() == api.PartEnd_SURROUNDINGS {
		if !r.failure.IsServerFault() {
			r.failure = errkind.Unavailable
		}
		switch cause := context.Cause(r.ctx); {
		case cause != nil:
			return cause
		case a.isSuperseded():
			r.gateway.cfg.Logger.Info("job attempt was superseded", zap.Uint64("job", r.id),
				zap.Uint64("attempt", a.job.Attempt), zap.String("reason", end.GetReason()))
			return errRetry // waitForSlots will look up the job's current state
		}
		r.retryIfPossible(&e, a)
	}
	r.gateway.cfg.Logger.Info("job attempt failed", zap.Uint64("job", r.id), zap.Uint64("attempt", a.job.Attempt),
		zap.String("reason", e.Value), zap.Bool("again", e.Kind == state.JobFail))
	return r.proposeEnd(ctx, e, a)
}

// retryIfPossible changes log entry e so that it fails only the attempt instead of the whole job.
// It does nothing if rows have already been sent.
func (r *gatewayJob) retryIfPossible(e *state.Entry, a *attempt) {
	if r.sentRows.Load() > 0 {
		e.Value += rowsSentNote
	} else {
		e.Kind, e.Outcome, e.Servers = state.JobFail, 0, a.serversToAvoid()
	}
}

// proposeEnd records the outcome of an attempt in the log, and notifies the client if that ends the
// job. If the job continues, or the entry is rejected because the job has changed, proposeEnd waits
// until the entry is applied locally and returns errRetry. waitForSlots then looks up the job's
// current state.
func (r *gatewayJob) proposeEnd(ctx context.Context, e state.Entry, a *attempt) error {
	reason := e.Value
	e.Value = state.Truncate(reason)
	o, err := r.log.propose(ctx, e)
	switch {
	case err != nil:
		return status.Error(codes.Aborted, err.Error())
	case o.Err == nil && e.Kind == state.JobEnd:
		return r.reportEnd(&state.Job{Status: e.Outcome, Reason: reason}, a)
	}
	return r.waitThenRetry(ctx, o.Index)
}

// waitThenRetry waits until the entry at the given index is applied locally, and returns errRetry.
func (r *gatewayJob) waitThenRetry(ctx context.Context, index uint64) error {
	if _, err := r.log.WaitApplied(ctx, index); err != nil {
		return status.Error(codes.Aborted, err.Error())
	}
	return errRetry
}

// failWithoutRetry fails a job that cannot be retried because rows have already been sent. It has
// no effect if another gateway has taken over the job.
func (r *gatewayJob) failWithoutRetry() error {
	ctx, cancel := r.detachedContext()
	defer cancel()
	e := state.Entry{
		Kind: state.JobEnd, Job: r.id, Outcome: state.Failed, Value: errCannotRetry.Error() + rowsSentNote,
		Servers: []state.Holder{r.gateway.cfg.Self},
	}
	return r.proposeEnd(ctx, e, r.lastAttempt)
}

// completeJob completes a job whose parts have all succeeded.
func (r *gatewayJob) completeJob(ctx context.Context, a *attempt) error {
	done := &state.Job{Status: state.Done}
	e := state.Entry{Job: r.id, Attempt: a.job.Attempt}
	if w := a.resultRows(); w != nil {
		e.Rows = w.madeRows.Load()
	}
	if list := a.writtenFiles(); len(list) > 0 {
		for _, w := range a.totalProgress().GetWritten() {
			e.Rows += w.GetRows()
		}
		e.Kind = state.JobCommit
		// The key starts the next epoch in the same slots. If the job's parallelism has changed,
		// the next epoch must ask for new slots instead.
		if r.continuous != 0 && a.job.Width == slotsNeeded(r.graph) {
			_, _ = rand.Read(e.Key[:]) // cannot fail
		}
		index, err := r.commitFiles(ctx, e, list)
		switch {
		case err == nil:
			r.gateway.nextEpochs.recordBegun(r.continuous, index)
			return r.reportEnd(done, a)
		case errors.Is(err, state.ErrJobOver) || errors.Is(err, state.ErrAttempt) || errors.Is(err, state.ErrNoJob):
			// this entry may have been sent before and may already have ended the job
			return r.waitThenRetry(ctx, index)
		case isOutcomeUnknown(ctx, err):
			return status.Error(codes.Aborted, err.Error())
		}
		e = state.Entry{
			Kind: state.JobEnd, Job: r.id, Attempt: a.job.Attempt, Outcome: state.Failed, Value: err.Error(),
		}
		a.filesChanged = errors.Is(err, namespace.ErrConflict) // for example, two queries created the same file
		r.failure = errkind.Of(err)
		a.denied = errors.Is(err, client.ErrDenied)
		if errors.Is(err, namespace.ErrLeaseEnded) { // a server stalled for so long that its lease expired
			r.retryIfPossible(&e, a)
		}
		return r.proposeEnd(ctx, e, a)
	}
	m, sendErr := r.endMessage(done, a), make(chan error, 1)
	r.keepResult(a, m)
	// Send the final message concurrently. This way, the client does not wait for the log, and
	// other jobs do not wait for slots while the client reads.
	go func() { sendErr <- r.sendDone(m, a) }()
	e.Kind, e.Outcome = state.JobEnd, state.Done
	if _, err := r.log.propose(ctx, e); err != nil {
		r.gateway.cfg.Logger.Warn("cannot record a job's outcome in the "+
			"Raft log", zap.Uint64("job", r.id), zap.Error(err))
	}
	a.close()
	return <-sendErr
}

// isOutcomeUnknown reports whether a change either has an unknown outcome or failed only
// temporarily. In both cases, the client can learn more by retrying with the job's key. The ctx
// argument is the context of the change. If that context has not been canceled, ErrUnavailable
// means that the cluster rejected the change and would do so again, for example because a disk is
// full.
func isOutcomeUnknown(ctx context.Context, err error) bool {
	if errors.Is(err, client.ErrUnavailable) && !errors.Is(err, client.ErrClock) && ctx.Err() == nil {
		return false
	}
	for _, e := range []error{
		client.ErrUnknown, client.ErrUnavailable, client.ErrUnreachable, sdfs.ErrUnknown, sdfs.ErrClosed,
		context.DeadlineExceeded, context.Canceled,
	} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// commitFiles atomically makes the files of all parts visible and marks the job as done.
func (r *gatewayJob) commitFiles(
	ctx context.Context, e state.Entry, list []*api.WrittenFile,
) (index uint64, err error) {
	written, disown, err := adoptBlocks(r.gateway.cfg.Backend, list)
	defer disown()
	if err != nil {
		return 0, err
	}
	if onBehalf := r.gateway.gatewayCfg.OnBehalfOfCaller; onBehalf != nil && r.continuous == 0 {
		ctx = onBehalf(ctx)
	}
	for try := 1; ; try++ {
		whole, err := r.gateway.cfg.Store.CombineOutputs(ctx, written)
		if err != nil {
			return 0, err
		}
		if err := r.gateway.checkProtectedFiles(ctx, r.continuous, state.ChangedFiles(whole)); err != nil {
			return 0, fmt.Errorf("%w: %s", client.ErrDenied, status.Convert(err).Message())
		}
		if index, err := r.gateway.cfg.Backend.ProposeWithin(ctx, e, whole); try == maxCommits ||
			!isDirChanged(written, err) {
			return index, err
		}
	}
}

// reportLoggedEnd sends the client the job's outcome as recorded in the log.
func (r *gatewayJob) reportLoggedEnd(j *state.Job) error {
	if a := r.lastAttempt; a != nil && j.Status == state.Done && j.Attempt == a.job.Attempt {
		return r.reportEnd(j, a) // the job finished on this gateway, so no rows were lost
	}
	return r.reportEnd(j, nil)
}

// reportEnd notifies the client that the job has ended. The argument a is the final attempt, or nil
// if that attempt did not run on this gateway.
func (r *gatewayJob) reportEnd(j *state.Job, a *attempt) error {
	m := r.endMessage(j, a)
	if a != nil && j.Status == state.Done {
		return r.sendDone(m, a)
	}
	return r.sendEnd(m)
}

// sendDone sends the remaining result rows of a successful job, followed by its final message.
func (r *gatewayJob) sendDone(m *api.JobOver, a *attempt) error {
	if w := a.resultRows(); w != nil {
		if err := w.finish(); err != nil {
			return err
		}
	}
	return r.sendEnd(m)
}

func (r *gatewayJob) endMessage(j *state.Job, a *attempt) *api.JobOver {
	m := &api.JobOver{Status: j.Status.String(), Reason: j.Reason}
	if j.Status == state.Failed {
		m.ErrorKind = string(r.failure)
	}
	if failedAfterSendingRows(j) {
		m.Status, m.ErrorKind = StatusCannotRetry, string(errkind.Unavailable)
	}
	if a != nil {
		if j.Status == state.Done && r.continuous == 0 {
			r.gateway.durations.Observe(time.Since(r.submittedAt).Seconds())
		}
		m.Progress, m.Meters = a.totalProgress(), a.meters()
		if r.spec.GetMeasure() {
			for _, st := range a.summary().stages {
				m.Tasks = append(m.Tasks, st.Tasks...)
			}
		}
		if a.filesChanged && j.Status == state.Failed {
			m.Status = StatusFilesChanged
		}
		if a.denied && j.Status == state.Failed {
			m.Status = StatusDenied
		}
	} else if endedForLackOfClient(j) {
		m.Status = StatusClientGone
	} else if j.Status == state.Done && r.graph.ReturnsRows() {
		m.ErrorKind = string(errkind.OutcomeUnknown)
		m.Status, m.Reason = StatusResultLost,
			"the query completed, but the server that held its result rows is no longer available"
		if list := r.graph.Targets(); len(list) > 0 { // a retrying client may need to know what was written
			m.Reason += "; the query wrote " + strings.Join(list, ", ")
		}
	} else if list := r.graph.Targets(); len(list) > 0 && j.Status == state.Done {
		m.Progress = &api.Progress{Written: []*api.Written{{Path: strings.Join(list, ", "), Rows: j.Rows}}}
	}
	return m
}

// A client may receive these job statuses in addition to those in the log. The first two statuses
// are sent to clients that retry a job. Every status except the first means that the job has had no
// effect and will never have one.
const (
	StatusResultLost   = "lost"    // the job finished on another gateway, and its rows are lost
	StatusClientGone   = "unasked" // the job was ended because its client seemed to be gone
	StatusFilesChanged = "changed" // a file that the job uses changed after planning
	StatusDenied       = "denied"  // the user may not modify one of the job's output files
	// StatusCannotRetry means that a server or link failed after rows were sent, so the job is not
	// retried. A client that has not delivered any of the rows may resubmit the query.
	StatusCannotRetry = "spent"
)

// stopJob stops this gateway's work on a job that has not finished.
func (r *gatewayJob) stopJob(cause error) error {
	var by *cancelError
	switch {
	case r.gateway.ctx.Err() != nil && !errors.As(cause, &by):
		// the stream was closed by the shutdown, not by the client
		return status.Error(codes.Aborted, errStopping.Error())
	case errors.As(cause, &by), errors.Is(cause, errClientGone):
	case errors.Is(cause, context.Canceled): // the client's stream was closed
		cause = errClientGone
	case errors.Is(cause, errStopping), errors.Is(cause, errTakenOver), errors.Is(cause, errCutOff):
		return status.Error(codes.Aborted, cause.Error()) // the job can continue through another server
	default:
		return cause
	}
	ctx, cancel := r.detachedContext()
	defer cancel()
	e := state.Entry{
		Kind: state.JobEnd, Job: r.id, Outcome: state.Cancelled, Value: state.Truncate(cause.Error()),
		Servers: []state.Holder{r.gateway.cfg.Self},
	}
	o, err := r.log.propose(ctx, e)
	if err != nil {
		return status.Error(codes.Aborted, err.Error())
	}
	if errors.Is(o.Err, state.ErrAttempt) {
		return status.Error(codes.Aborted, errTakenOver.Error())
	}
	if errors.Is(o.Err, state.ErrJobOver) { // the job had already ended
		if s, err := r.log.WaitApplied(ctx, o.Index); err == nil {
			if j, ok := s.Job(r.id); ok {
				return r.reportLoggedEnd(j)
			}
		}
	}
	return r.reportEnd(&state.Job{Status: state.Cancelled, Reason: cause.Error()}, nil)
}
