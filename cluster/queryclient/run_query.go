package queryclient

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/dag"
)

// NewRunner returns a function that runs graphs as jobs on a cluster. It is the distributed
// equivalent of task.RunGraph. The caller retains ownership of the client.
func NewRunner(cl *client.Client) func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error) {
	return NewEpochRunner(cl, 0)
}

// NewEpochRunner is like NewRunner, but for the epochs of a continuous job. The client must connect
// only to the server that drives the job.
func NewEpochRunner(
	cl *client.Client, job uint64,
) func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error) {
	return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		data, err := dag.Encode(g)
		if err != nil {
			return nil, err
		}
		q := &query{graph: g, data: data, rt: rt, stats: stats, continuous: job}
		_, _ = rand.Read(q.key[:]) // cannot fail
		err = cl.Call(ctx, true, q.runOn)
		if q.settled {
			err = q.err
		} else if q.hasBegun && len(g.Targets()) > 0 { // the job may have committed its files
			err = errkind.OutcomeUnknown.Wrap(err)
		}
		return q.report, err
	}
}

// query is the client-side state of a query that runs as a job.
type query struct {
	graph *dag.Graph
	data  []byte
	rt    *task.Runtime
	stats *task.Stats
	key   [16]byte

	continuous uint64 // ID of the continuous job if this is an epoch; otherwise 0

	rows          int64     // rows delivered to the caller
	resubmissions int       // times the query was resubmitted as a new job
	serverStops   time.Time // time of the first failure caused by an older server shutting down
	hasBegun      bool      // a server has accepted the query as a job
	settled       bool      // the outcome is final, so don't try another server
	err           error     // the outcome; valid once the field named settled is true
	report        *task.Report
}

// setResult records the final outcome of the query. It always returns nil.
func (q *query) setResult(err error) error {
	q.settled, q.err = true, err
	return nil
}

// cancelTimeout is how long to wait for a server to end a canceled job.
const cancelTimeout = time.Second

// runOn runs the job on one server. It returns an error only if the job may be retried on another
// server.
func (q *query) runOn(outer context.Context, conn grpc.ClientConnInterface) error {
	// keep the stream open, so that the reason for a cancellation can still be sent
	ctx, cancel := context.WithCancel(context.WithoutCancel(outer))
	var receiving sync.WaitGroup
	defer receiving.Wait()
	defer cancel()
	stream, err := api.NewJobsClient(conn).Run(ctx)
	if err != nil {
		return err
	}
	sender := &requestSender{stream: stream, sending: make(chan struct{}, 1)}
	sent := q.submit(sender)
	ended := make(chan struct{})
	defer close(ended)
	stop := context.AfterFunc(outer, func() {
		if client.IsSilenced(outer) { // the query will be retried on another server
			cancel()
			return
		}
		timer := time.AfterFunc(cancelTimeout, cancel) // in case the server is not reading messages
		defer timer.Stop()
		<-sent
		_ = sender.Send(&api.RunRequest{What: &api.RunRequest_Cancel{Cancel: context.Cause(outer).Error()}})
		<-ended
	})
	received := make(chan receivedMessage)
	receiving.Go(func() { receiveMessages(ctx, stream, received) })
	a := &answerReader{q: q, requests: sender, messages: received}
	err = a.handleMessages(ctx)
	// The query was interrupted before it succeeded.
	if !stop() && outer.Err() != nil && !client.IsSilenced(outer) && (!q.settled || q.err != nil) {
		return q.setResult(q.interruptedError(context.Cause(outer)))
	}
	if err != nil && q.rows > 0 && !q.settled {
		return q.setResult(errkind.Unavailable.Errorf("%s; %d rows were already returned, "+
			"so the query cannot be retried automatically: run it again", status.Convert(err).Message(), q.rows))
	}
	return err
}

// interruptedError returns the error for a query that was interrupted on the client side. If no
// server has confirmed the cancellation, the error warns that the query may still write its files.
func (q *query) interruptedError(cause error) error {
	if list := q.graph.Targets(); !q.settled && len(list) > 0 {
		return fmt.Errorf("%w; no server confirmed the cancellation, so the query may still write %s, or may "+
			"already have done so", cause, strings.Join(list, ", "))
	}
	return cause
}

// submit sends the job in the background. Send errors are ignored, because they also surface when
// the response is read.
func (q *query) submit(stream *requestSender) (sent chan struct{}) {
	sent = make(chan struct{})
	run := &api.Run{
		GraphBytes: int64(len(q.data)), MemoryLimit: q.rt.MemoryLimit, RowLimit: q.rt.RowLimit,
		SplitBytes: q.rt.SplitBytes, NowMicros: q.rt.Env.Eval.Now.UnixMicro(), Measure: q.rt.Measure,
		LowPriority: q.rt.LowPriority,
	}
	submit := &api.Submit{Key: q.key[:], Text: state.Truncate(q.rt.Text), Run: run, Stream: q.continuous}
	for _, f := range q.rt.Validate {
		submit.Validate = append(submit.Validate, &api.File{
			Name: f.Name, Id: f.ID, Generation: f.Generation, Bytes: f.Size,
		})
	}
	go func() {
		defer close(sent)
		if stream.Send(&api.RunRequest{What: &api.RunRequest_Submit{Submit: submit}}) != nil {
			return
		}
		_ = queryjobs.SendGraph(q.data, func(piece []byte) error {
			return stream.Send(&api.RunRequest{What: &api.RunRequest_Graph{Graph: piece}})
		})
	}()
	return sent
}

// requestSender serializes the messages sent to the server, because a gRPC stream does not allow
// concurrent sends.
type requestSender struct {
	stream  grpc.BidiStreamingClient[api.RunRequest, api.RunResponse]
	sending chan struct{} // semaphore held during a send
}

// Send sends a message, or returns an error if the stream ends first.
func (a *requestSender) Send(m *api.RunRequest) error {
	select {
	case a.sending <- struct{}{}:
		defer func() { <-a.sending }()
		return a.stream.Send(m)
	case <-a.stream.Context().Done():
		return a.stream.Context().Err()
	}
}

func (q *query) setProgress(m *api.Progress) {
	q.stats.Replace(report.DecodeProgress(m))
	q.rt.Env.Memory.SetRemoteUsage(m.GetMemory(), m.GetPeak(), m.GetSpilled())
}

// handleEnd handles the job's final message.
func (q *query) handleEnd(m *api.JobOver) error {
	if m.GetProgress() != nil {
		q.setProgress(m.GetProgress())
	}
	switch {
	case m.GetStatus() == "done":
		if q.rt.Measure {
			q.report = buildReport(q.graph, m)
		}
		return q.setResult(nil)
	case q.rows == 0 && q.mayResubmit(m):
		_, _ = rand.Read(q.key[:]) // cannot fail
		return status.Error(codes.Aborted, m.GetReason())
	case m.GetStatus() == "cancelled", m.GetStatus() == queryjobs.StatusClientGone:
		return q.setResult(errkind.Canceled.Errorf("the job was cancelled: %s", report.DisplayReason(m.GetReason())))
	case m.GetStatus() == queryjobs.StatusDenied:
		return q.setResult(&jobError{m.GetReason(), client.ErrDenied})
	case m.GetStatus() == queryjobs.StatusFilesChanged && q.rows == 0:
		return q.setResult(&jobError{m.GetReason(), dag.ErrChanged})
	}
	return q.setResult(errkind.Kind(m.GetErrorKind()).New(report.DisplayReason(m.GetReason())))
}

// maxResubmissions limits how many times a query is resubmitted as a new job, in case the query
// itself is crashing the servers.
const maxResubmissions = 5

// shutdownTimeout is how long to keep resubmitting a query that fails because an older server is
// shutting down. Such failures take only milliseconds, so they are limited by time instead of by
// count.
const shutdownTimeout = 30 * time.Second

// mayResubmit reports whether the query should be resubmitted as a new job, given how its last job
// ended.
func (q *query) mayResubmit(end *api.JobOver) bool {
	if queryjobs.IsShutdownFailure(end.GetStatus(), end.GetReason()) {
		if q.serverStops.IsZero() {
			q.serverStops = time.Now()
		}
		return time.Since(q.serverStops) < shutdownTimeout
	}
	q.resubmissions++
	return q.hadNoEffect(end.GetStatus()) && q.resubmissions <= maxResubmissions
}

// hadNoEffect reports whether a job that ended with the given status is guaranteed to have had no
// effect. Rows that were produced but not delivered do not count as an effect.
func (q *query) hadNoEffect(status string) bool {
	return status == queryjobs.StatusClientGone || status == queryjobs.StatusCannotRetry ||
		status == queryjobs.StatusResultLost && len(q.graph.Targets()) == 0
}

// jobError is an error message from a server, with a cause that callers can test with errors.Is.
type jobError struct {
	reason string
	cause  error
}

func (e *jobError) Error() string { return e.reason }
func (e *jobError) Unwrap() error { return e.cause }

// buildReport combines the statistics from all servers into a report.
func buildReport(g *dag.Graph, end *api.JobOver) *task.Report {
	r := task.NewReport(g)
	for _, t := range end.GetTasks() {
		d := t.GetDone()
		r.Tasks = append(r.Tasks, task.TaskOnNode{Node: t.GetNodeName(), TaskCount: task.TaskCount{
			Stage: int(d.GetStage()), Task: int(d.GetTask()), In: d.GetRowsIn(), Out: d.GetRowsOut(),
			Bytes: d.GetBytes(),
			Began: time.UnixMicro(d.GetBeganMicros()), Spent: time.Duration(d.GetNanos()),
			Waited: time.Duration(d.GetWaitedNanos()), Over: d.GetOver(), Failed: d.GetFailed(),
		}})
	}
	for _, m := range end.GetMeters() {
		of := r.Ops
		if m.GetEdge() {
			of = r.Edges
		}
		stage, at := int(m.GetStage()), int(m.GetAt())
		if stage < 0 || stage >= len(of) || at < 0 || at >= len(of[stage]) {
			continue
		}
		to := of[stage][at]
		to.Read.Add(m.GetRead())
		to.Rows.Add(m.GetRows())
		to.Bytes.Add(m.GetBytes())
		to.Nanos.Add(m.GetNanos())
	}
	return r
}
