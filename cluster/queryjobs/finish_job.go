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

// errRetry means that another attempt is to be made.
var errRetry = errors.New("another attempt")

// finishTimeout bounds the wait for the log after the client has gone.
const finishTimeout = 30 * time.Second

// detachedContext returns a context that outlives the client. It ends with the server, or when the server is cut off from the others.
func (r *gatewayJob) detachedContext() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.ctx), finishTimeout)
	stop, stopToo := context.AfterFunc(r.gateway.ctx, cancel), func() bool { return true }
	if r.sentRows.Load() == 0 { // else no other server can end the job, and the contact may be back in time
		stopToo = context.AfterFunc(r.gateway.gatewayCfg.ConnectedContext(), cancel)
	}
	return ctx, func() {
		stop()
		stopToo()
		cancel()
	}
}

// finishAttempt puts the result of an attempt into the log, and tells the client if the job has ended.
func (r *gatewayJob) finishAttempt(a *attempt, end *api.PartOver) error {
	ctx, cancel := r.detachedContext()
	defer cancel()
	e := state.Entry{Kind: state.JobEnd, Job: r.id, Attempt: a.job.Attempt, Outcome: state.Failed, Value: end.GetReason()}
	if end.GetEnd() != api.PartEnd_DONE && a.hasAllOutput() {
		end = &api.PartOver{} // the failure of a task whose rows were not needed any more does not count
	}
	if end.GetEnd() == api.PartEnd_DONE {
		return r.completeJob(ctx, a)
	}
	r.failure = errkind.Kind(end.GetErrorKind())
	a.filesChanged = end.GetEnd() == api.PartEnd_CHANGED
	a.close() // before the check for rows that were handed out: what runs of the attempt might still hand out some
	a.abandonResult()
	if end.GetEnd() == api.PartEnd_SURROUNDINGS {
		if !r.failure.IsServerFault() {
			r.failure = errkind.Unavailable
		}
		switch cause := context.Cause(r.ctx); {
		case cause != nil:
			return cause
		case a.isSuperseded():
			r.gateway.cfg.Logger.Info("an attempt of a job was overtaken", zap.Uint64("job", r.id), zap.Uint64("attempt", a.job.Attempt), zap.String("reason", end.GetReason()))
			return errRetry // waitForSlots finds out what the job is now
		}
		r.retryIfPossible(&e, a)
	}
	r.gateway.cfg.Logger.Info("an attempt of a job failed", zap.Uint64("job", r.id), zap.Uint64("attempt", a.job.Attempt), zap.String("reason", e.Value), zap.Bool("again", e.Kind == state.JobFail))
	return r.proposeEnd(ctx, e, a)
}

// retryIfPossible makes an entry end only the attempt and not the job, unless rows were handed out.
func (r *gatewayJob) retryIfPossible(e *state.Entry, a *attempt) {
	if r.sentRows.Load() > 0 {
		e.Value += rowsSentNote
	} else {
		e.Kind, e.Outcome, e.Servers = state.JobFail, 0, a.serversToAvoid()
	}
}

// proposeEnd puts the result of an attempt into the log and, if the job has ended with it, tells the client. Else, or if the entry was refused since
// the job has changed, it returns errRetry once the log here has the entry, and waitForSlots finds out what the job is now.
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

// waitThenRetry waits until the log here has an entry, and returns errRetry.
func (r *gatewayJob) waitThenRetry(ctx context.Context, index uint64) error {
	if _, err := r.log.WaitApplied(ctx, index); err != nil {
		return status.Error(codes.Aborted, err.Error())
	}
	return errRetry
}

// failWithoutRetry ends a job that cannot begin anew, for rows were handed out, unless another gateway has it by now.
func (r *gatewayJob) failWithoutRetry() error {
	ctx, cancel := r.detachedContext()
	defer cancel()
	e := state.Entry{Kind: state.JobEnd, Job: r.id, Outcome: state.Failed, Value: errCannotRetry.Error() + rowsSentNote, Servers: []state.Holder{r.gateway.cfg.Self}}
	return r.proposeEnd(ctx, e, r.lastAttempt)
}

// completeJob ends a job whose parts have all done theirs.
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
		if r.continuous != 0 {
			_, _ = rand.Read(e.Key[:]) // never fails
		}
		index, err := r.commitFiles(ctx, e, list)
		switch {
		case err == nil:
			r.gateway.nextEpochs.recordBegun(r.continuous, index)
			return r.reportEnd(done, a)
		case errors.Is(err, state.ErrJobOver) || errors.Is(err, state.ErrAttempt) || errors.Is(err, state.ErrNoJob):
			return r.waitThenRetry(ctx, index) // it may have been this entry, sent before
		case isOutcomeUnknown(ctx, err):
			return status.Error(codes.Aborted, err.Error())
		}
		e = state.Entry{Kind: state.JobEnd, Job: r.id, Attempt: a.job.Attempt, Outcome: state.Failed, Value: err.Error()}
		a.filesChanged = errors.Is(err, namespace.ErrConflict) // as where two queries begin a file
		r.failure = errkind.Of(err)
		a.denied = errors.Is(err, client.ErrDenied)
		if errors.Is(err, namespace.ErrLeaseEnded) { // of a server that did nothing for long
			r.retryIfPossible(&e, a)
		}
		return r.proposeEnd(ctx, e, a)
	}
	m, told := r.endMessage(done, a), make(chan error, 1)
	r.keepResult(a, m)
	go func() { told <- r.sendDone(m, a) }() // the client need not wait for the log, nor other jobs for the slots until the client reads
	e.Kind, e.Outcome = state.JobEnd, state.Done
	if _, err := r.log.propose(ctx, e); err != nil {
		r.gateway.cfg.Logger.Warn("the end of a job is not in the log", zap.Uint64("job", r.id), zap.Error(err))
	}
	a.close()
	return <-told
}

// isOutcomeUnknown reports whether the outcome of a change is unknown, or the change failed for the moment: a client that asks again by the job's key learns more. ctx is
// that of the change. If it has not ended, the cluster has refused the change, as when a disk is full, and would refuse it again.
func isOutcomeUnknown(ctx context.Context, err error) bool {
	if errors.Is(err, client.ErrUnavailable) && !errors.Is(err, client.ErrClock) && ctx.Err() == nil {
		return false
	}
	for _, e := range []error{client.ErrUnknown, client.ErrUnavailable, client.ErrUnreachable, sdfs.ErrUnknown, sdfs.ErrClosed, context.DeadlineExceeded, context.Canceled} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// commitFiles makes the files of all parts visible, in one step, and the job done.
func (r *gatewayJob) commitFiles(ctx context.Context, e state.Entry, list []*api.WrittenFile) (index uint64, err error) {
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
		if index, err := r.gateway.cfg.Backend.ProposeWithin(ctx, e, whole); try == maxCommits || !isFolderChanged(written, err) {
			return index, err
		}
	}
}

// reportLoggedEnd tells the client that the job has ended as the log has it.
func (r *gatewayJob) reportLoggedEnd(j *state.Job) error {
	if a := r.lastAttempt; a != nil && j.Status == state.Done && j.Attempt == a.job.Attempt {
		return r.reportEnd(j, a) // it was done here: the client has all rows
	}
	return r.reportEnd(j, nil)
}

// reportEnd tells the client that the job has ended; a is the attempt that ended it, if it ran at this gateway.
func (r *gatewayJob) reportEnd(j *state.Job, a *attempt) error {
	m := r.endMessage(j, a)
	if a != nil && j.Status == state.Done {
		return r.sendDone(m, a)
	}
	return r.sendEnd(m)
}

// sendDone sends the end of a job that is done, behind the rows of its result.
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
		m.Status, m.Reason = StatusResultLost, "the query was done, and the server that had its rows is gone"
		if list := r.graph.Targets(); len(list) > 0 { // a client that asks again may need to know
			m.Reason += "; it has written " + strings.Join(list, ", ")
		}
	} else if list := r.graph.Targets(); len(list) > 0 && j.Status == state.Done {
		m.Progress = &api.Progress{Written: []*api.Written{{Path: strings.Join(list, ", "), Rows: j.Rows}}}
	}
	return m
}

// States of a job that a client may be told, beside those in the log. The first two are for a client that asks for the job again.
// After all but the first, the job has had no effect, and will have none.
const (
	StatusResultLost   = "lost"    // another gateway has done it, and its rows are gone
	StatusClientGone   = "unasked" // it was ended, since its client seemed to be gone
	StatusFilesChanged = "changed" // it has failed: a file that it reads or writes has changed since the query was planned
	StatusDenied       = "denied"  // it has failed: its user may not change one of the files that it wrote
	StatusCannotRetry  = "spent"   // it has failed in its surroundings after rows were sent, and gets no further attempt: a client that has passed on none of them may submit it anew
)

// stopJob ends this gateway's work on a job that has not ended by itself.
func (r *gatewayJob) stopJob(cause error) error {
	var by *cancelError
	switch {
	case r.gateway.ctx.Err() != nil && !errors.As(cause, &by):
		return status.Error(codes.Aborted, errStopping.Error()) // streams end when the server does, and that is not the client's doing
	case errors.As(cause, &by), errors.Is(cause, errClientGone):
	case errors.Is(cause, context.Canceled): // the error of a stream that has ended
		cause = errClientGone
	case errors.Is(cause, errStopping), errors.Is(cause, errTakenOver), errors.Is(cause, errCutOff):
		return status.Error(codes.Aborted, cause.Error()) // by way of another server the job goes on
	default:
		return cause
	}
	ctx, cancel := r.detachedContext()
	defer cancel()
	e := state.Entry{Kind: state.JobEnd, Job: r.id, Outcome: state.Cancelled, Value: state.Truncate(cause.Error()), Servers: []state.Holder{r.gateway.cfg.Self}}
	o, err := r.log.propose(ctx, e)
	if err != nil {
		return status.Error(codes.Aborted, err.Error())
	}
	if errors.Is(o.Err, state.ErrAttempt) {
		return status.Error(codes.Aborted, errTakenOver.Error())
	}
	if errors.Is(o.Err, state.ErrJobOver) { // it was sooner
		if s, err := r.log.WaitApplied(ctx, o.Index); err == nil {
			if j, ok := s.Job(r.id); ok {
				return r.reportLoggedEnd(j)
			}
		}
	}
	return r.reportEnd(&state.Job{Status: state.Cancelled, Reason: cause.Error()}, nil)
}
