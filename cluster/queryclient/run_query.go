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

// NewRunner runs graphs as jobs of a cluster, as task.RunGraph does in this process. The client stays the caller's.
func NewRunner(cl *client.Client) func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error) {
	return NewEpochRunner(cl, 0)
}

// NewEpochRunner does what NewRunner does, for graphs that are epochs of a continuous job. The client is that of the server that drives it, and asks no other server.
func NewEpochRunner(cl *client.Client, job uint64) func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error) {
	return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		data, err := dag.Encode(g)
		if err != nil {
			return nil, err
		}
		q := &query{graph: g, data: data, rt: rt, stats: stats, continuous: job}
		_, _ = rand.Read(q.key[:]) // never fails
		err = cl.Call(ctx, true, q.runOn)
		if q.settled {
			err = q.err
		} else if q.hasBegun && len(g.Targets()) > 0 { // its files may have been committed
			err = errkind.OutcomeUnknown.Wrap(err)
		}
		return q.report, err
	}
}

// query is a job, from its client's view.
type query struct {
	graph *dag.Graph
	data  []byte
	rt    *task.Runtime
	stats *task.Stats
	key   [16]byte

	continuous uint64 // the job whose epoch it is; 0: none

	rows          int64     // that were handed out
	resubmissions int       // times that the query was submitted as another job
	serverStops   time.Time // since when it fails because a server of an earlier version stops
	hasBegun      bool      // a server has accepted it as a job
	settled       bool      // no other server need be asked
	err           error     // then
	report        *task.Report
}

// setResult notes the result of the query.
func (q *query) setResult(err error) error {
	q.settled, q.err = true, err
	return nil
}

// cancelTimeout is how long a server may take to end a job that is not wanted any more.
const cancelTimeout = time.Second

// runOn has one server run the job. It returns an error if another may be asked.
func (q *query) runOn(outer context.Context, conn grpc.ClientConnInterface) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(outer)) // the server is told why the job ends, before the stream does
	var receiving sync.WaitGroup
	defer receiving.Wait()
	defer cancel()
	stream, err := api.NewJobsClient(conn).Run(ctx)
	if err != nil {
		return err
	}
	asks := &requestSender{stream: stream, sending: make(chan struct{}, 1)}
	sent := q.submit(asks)
	ended := make(chan struct{})
	defer close(ended)
	stop := context.AfterFunc(outer, func() {
		if client.IsSilenced(outer) { // another server will be asked
			cancel()
			return
		}
		patience := time.AfterFunc(cancelTimeout, cancel) // also if it does not read its messages
		defer patience.Stop()
		<-sent
		_ = asks.Send(&api.RunRequest{What: &api.RunRequest_Cancel{Cancel: context.Cause(outer).Error()}})
		<-ended
	})
	said := make(chan receivedMessage)
	receiving.Go(func() { receiveMessages(ctx, stream, said) })
	a := &answerReader{q: q, requests: asks, messages: said}
	err = a.handleMessages(ctx)
	if !stop() && outer.Err() != nil && !client.IsSilenced(outer) && (!q.settled || q.err != nil) { // unless it was done all the same
		return q.setResult(q.interruptedError(context.Cause(outer)))
	}
	if err != nil && q.rows > 0 && !q.settled {
		return q.setResult(errkind.Unavailable.Errorf("%s; %d rows had been handed out already, so the query cannot begin anew by itself: run it again", status.Convert(err).Message(), q.rows))
	}
	return err
}

// interruptedError returns the error of a query that its client has ended. If no server has confirmed that, its files may yet appear.
func (q *query) interruptedError(cause error) error {
	if list := q.graph.Targets(); !q.settled && len(list) > 0 {
		return fmt.Errorf("%w; no server has answered, so %s may have been written, or may yet be", cause, strings.Join(list, ", "))
	}
	return cause
}

// submit sends the job in the background; the server's answer tells of an error.
func (q *query) submit(stream *requestSender) (sent chan struct{}) {
	sent = make(chan struct{})
	run := &api.Run{
		GraphBytes: int64(len(q.data)), MemoryLimit: q.rt.MemoryLimit, RowLimit: q.rt.RowLimit,
		SplitBytes: q.rt.SplitBytes, NowMicros: q.rt.Env.Eval.Now.UnixMicro(), Measure: q.rt.Measure, LowPriority: q.rt.LowPriority,
	}
	submit := &api.Submit{Key: q.key[:], Text: state.Truncate(q.rt.Text), Run: run, Stream: q.continuous}
	for _, f := range q.rt.Validate {
		submit.Validate = append(submit.Validate, &api.File{Name: f.Name, Id: f.ID, Generation: f.Generation, Bytes: f.Size})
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

// requestSender sends the messages to the server, for several goroutines: gRPC takes from one at a time.
type requestSender struct {
	stream  grpc.BidiStreamingClient[api.RunRequest, api.RunResponse]
	sending chan struct{} // has a value while a message is sent
}

// Send sends a message, unless the stream ends before it can.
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

// handleEnd handles the job's end.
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
		_, _ = rand.Read(q.key[:]) // never fails
		return status.Error(codes.Aborted, m.GetReason())
	case m.GetStatus() == "cancelled", m.GetStatus() == queryjobs.StatusClientGone:
		return q.setResult(errkind.Canceled.Errorf("the job was cancelled: %s", m.GetReason()))
	case m.GetStatus() == queryjobs.StatusDenied:
		return q.setResult(&jobError{m.GetReason(), client.ErrDenied})
	case m.GetStatus() == queryjobs.StatusFilesChanged && q.rows == 0:
		return q.setResult(&jobError{m.GetReason(), dag.ErrChanged})
	}
	return q.setResult(errkind.Kind(m.GetErrorKind()).New(m.GetReason()))
}

// maxResubmissions bounds how often a query is submitted as a new job: the query may be what makes its servers crash.
const maxResubmissions = 5

// shutdownTimeout is how long a server of an earlier version may fail queries while it stops. They fail within milliseconds, so their number says nothing.
const shutdownTimeout = 30 * time.Second

// mayResubmit reports whether the query is submitted as a new job after one that ended so.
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

// hadNoEffect reports whether a job that ended so has had no effect, and will have none, but for rows that were not handed out.
func (q *query) hadNoEffect(status string) bool {
	return status == queryjobs.StatusClientGone || status == queryjobs.StatusCannotRetry || status == queryjobs.StatusResultLost && len(q.graph.Targets()) == 0
}

// jobError is the message of a server, with a cause that callers look for.
type jobError struct {
	reason string
	cause  error
}

func (e *jobError) Error() string { return e.reason }
func (e *jobError) Unwrap() error { return e.cause }

// buildReport adds up what the servers have measured.
func buildReport(g *dag.Graph, end *api.JobOver) *task.Report {
	r := task.NewReport(g)
	for _, t := range end.GetTasks() {
		d := t.GetDone()
		r.Tasks = append(r.Tasks, task.TaskOnNode{Node: t.GetNodeName(), TaskCount: task.TaskCount{
			Stage: int(d.GetStage()), Task: int(d.GetTask()), In: d.GetRowsIn(), Out: d.GetRowsOut(), Bytes: d.GetBytes(),
			Began: time.UnixMicro(d.GetBeganMicros()), Spent: time.Duration(d.GetNanos()), Waited: time.Duration(d.GetWaitedNanos()), Over: d.GetOver(), Failed: d.GetFailed(),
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
