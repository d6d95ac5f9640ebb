package queryjobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// scriptedSession is a fake partSession that returns the given requests and then an error.
type scriptedSession struct {
	ctx      context.Context // session context
	requests []*api.PartRequest
}

func (s *scriptedSession) Context() context.Context     { return s.ctx }
func (s *scriptedSession) Send(*api.PartResponse) error { return nil }

func (s *scriptedSession) Recv() (*api.PartRequest, error) {
	if len(s.requests) == 0 {
		return nil, io.ErrUnexpectedEOF
	}
	m := s.requests[0]
	s.requests = s.requests[1:]
	return m, nil
}

// TestPartRequests checks the errors that a worker returns for invalid part requests.
func TestPartRequests(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1, 2)
	w := r.gateway.worker
	graph := planQuery(t, "FROM range(5)")
	gateway, unlogged := nodeOf(1).Node, firstUnloggedID
	slots := func(n int) (list [][]byte) {
		for range n {
			list = append(list, gateway[:])
		}
		return list
	}
	part := func(job, attempt uint64, from []byte, slots [][]byte) *api.Part {
		return &api.Part{
			Job: job, Attempt: attempt, Gateway: from, Slots: slots, Run: &api.Run{GraphBytes: int64(len(graph))},
		}
	}
	const refused, failed = "rpc error: code = InvalidArgument desc = ", "rpc error: code = FailedPrecondition desc = "
	for name, tc := range map[string]struct {
		part   *api.Part
		pieces [][]byte // chunks of the encoded graph
		behind bool     // the worker's log is lagging
		want   string
	}{
		"nothing":      {nil, nil, false, "unexpected EOF"},
		"no graph":     {part(8, 9, gateway[:], nil), nil, false, "unexpected EOF"},
		"half a graph": {part(8, 9, gateway[:], nil), [][]byte{graph[:5]}, false, "unexpected EOF"},
		"more than a graph": {part(8, 9, gateway[:], nil), [][]byte{graph[:5], graph}, false,
			refused + "the graph does not match its declared size"},
		"no size": {&api.Part{}, nil, false,
			refused + "invalid graph size 0: must be between 1 and 67108864 bytes"},
		"too large": {&api.Part{Run: &api.Run{GraphBytes: dag.MaxWireBytes + 1}}, nil, false,
			refused + "invalid graph size 67108865: must be between 1 and 67108864 bytes"},
		"as large as may be": {&api.Part{Run: &api.Run{GraphBytes: dag.MaxWireBytes}}, nil, false, "unexpected EOF"},
		"no gateway": {part(8, 9, gateway[:3], nil), [][]byte{graph}, false,
			refused + "invalid server ID length: 3 bytes"},
		"no slots": {part(8, unlogged, gateway[:], nil), [][]byte{graph}, false,
			refused + "invalid number of slots for an attempt: 0"},
		"too many slots": {part(8, unlogged, gateway[:], slots(65)), [][]byte{graph}, false,
			refused + "invalid number of slots for an attempt: 65"},
		"a damaged slot": {part(8, unlogged, gateway[:], append(slots(63), gateway[:2])), [][]byte{graph}, false,
			refused + "invalid server ID length: 2 bytes"},
		"log behind": {part(8, 9, gateway[:], nil), [][]byte{graph}, true,
			"rpc error: code = Aborted desc = this server has not caught up with the Raft log"},
		"no job": {part(7, 9, gateway[:], nil), [][]byte{graph}, false, failed + "job 7 does not exist"},
		"earlier attempt": {part(8, 7, gateway[:], nil), [][]byte{graph}, false,
			failed + "attempt 7 of job 8 is no longer running: the current attempt is 9"},
	} {
		s := &scriptedSession{ctx: t.Context()}
		if tc.part != nil {
			s.requests = []*api.PartRequest{{What: &api.PartRequest_Part{Part: tc.part}}}
		}
		for _, piece := range tc.pieces {
			s.requests = append(s.requests, &api.PartRequest{What: &api.PartRequest_Graph{Graph: piece}})
		}
		r.record.waitErr = nil
		if tc.behind {
			r.record.waitErr = errNoAnswer
		}
		if err := w.RunPart(s, nil); err == nil || err.Error() != tc.want {
			t.Errorf("%s: %v, not %s", name, err, tc.want)
		}
	}
	w.Close()
	s := &scriptedSession{
		ctx: t.Context(), requests: []*api.PartRequest{
			{What: &api.PartRequest_Part{Part: part(8, unlogged, gateway[:], slots(64))}},
			{What: &api.PartRequest_Graph{Graph: graph}},
		},
	}
	if err := w.RunPart(s, nil); err == nil ||
		err.Error() != "rpc error: code = Unavailable desc = the server is stopping" {
		t.Errorf("after the end: %v", err)
	}
}

// TestWaitForPart checks that a request for a part that has not started yet keeps waiting as long
// as the part could still start.
func TestWaitForPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := recordJob(t, rowsGraph(), 1, 2)
		for _, tc := range []struct {
			job, attempt uint64
			want         string
			after        time.Duration
		}{
			{8, 9, "attempt 9 of job 8 has not started on this server", logCatchUpTimeout},
			{8, 7, "attempt 7 of job 8 is no longer running: the current attempt is 9", 0},
			{7, 9, "job 7 does not exist", 0},
		} {
			begun := time.Now()
			if _, err := r.gateway.worker.waitForPart(t.Context(), tc.job, tc.attempt); err == nil ||
				!strings.HasSuffix(err.Error(), "desc = "+tc.want) || time.Since(begun) != tc.after {
				t.Errorf("%v after %v, not %s", err, time.Since(begun), tc.want)
			}
		}
	})
}

// TestPartGoesOn checks that a part keeps running while its attempt is current or, for an unlogged
// job, while its gateway is up.
func TestPartGoesOn(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1, 2)
	ofLog, own := &part{job: 8, attempt: 9, gateway: nodeOf(2).Node}, &part{
		job: firstUnloggedID, attempt: firstUnloggedID + 1, gateway: nodeOf(2).Node,
	}
	unknown := &part{job: firstUnloggedID, attempt: firstUnloggedID + 1, gateway: nodeOf(7).Node}
	check := func(p *part, want string) {
		t.Helper()
		if err := p.checkCurrent(r.record.State()); (err == nil) != (want == "") ||
			err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%v, not %q", err, want)
		}
	}
	const gone = "the server that runs the job is gone"
	check(ofLog, "")
	check(own, "")
	check(unknown, "") // this server may not have applied the gateway's Join entry yet
	r.record.must(t, state.Entry{Kind: state.MarkDown, Node: nodeOf(2).Node, Incarnation: 1})
	check(own, gone)
	r.record.must(t, state.Entry{Kind: state.Evict, Node: nodeOf(2).Node})
	check(own, gone)
	r.record.must(t, state.Entry{Kind: state.JobFail, Job: 8, Attempt: 9})
	check(ofLog, "attempt 9 of job 8 is no longer running: the job is queued")
	if err := ofLog.endedError(); !strings.Contains(err.Error(),
		"attempt 9 of job 8 has already ended on this server") {
		t.Error(err)
	}
}

// TestCancelledPartIsRetried checks that the cancellation of a part is never classified as a query
// error.
func TestCancelledPartIsRetried(t *testing.T) {
	divisionByZero := errors.New("division by zero")
	for _, cause := range []error{errors.New(gatewayGoneReason), errCutOff, errTakenOver, io.EOF} {
		ctx, cancel := context.WithCancelCause(t.Context())
		p := &part{ctx: ctx}
		cancel(cause)
		if end := p.classifyError(fmt.Errorf("reading a.csv: %w", cause)).GetEnd(); end != api.PartEnd_SURROUNDINGS {
			t.Errorf("%v ends the part with %v", cause, end)
		}
		if end := p.classifyError(divisionByZero).GetEnd(); end != api.PartEnd_QUERY {
			t.Errorf("an error of the query, followed by %v, ends the part with %v", cause, end)
		}
	}
}

// TestAdoptNextEpoch checks that a pre-started epoch is adopted unless it has ended or been
// reassigned.
func TestAdoptNextEpoch(t *testing.T) {
	for name, tc := range map[string]struct {
		prepare func(r *recordedJob, epoch uint64)
		ready   bool
		want    string
	}{
		"begun": {nil, true, ""},
		"none":  {func(r *recordedJob, _ uint64) { r.gateway.nextEpochs.dropJob(r.continuous) }, false, ""},
		"ended": {func(r *recordedJob, epoch uint64) {
			r.record.must(t, state.Entry{Kind: state.JobEnd, Job: epoch, Outcome: state.Cancelled})
		}, false, ""},
		"of another job": {func(r *recordedJob, _ uint64) {
			r.gateway.nextEpochs.recordBegun(r.continuous, r.id)
		}, false, ""},
		"forgotten": {func(r *recordedJob, _ uint64) {
			r.gateway.nextEpochs.recordBegun(r.continuous, 99)
		}, false, ""},
		"another gateway's": {func(r *recordedJob, _ uint64) { r.gateway.cfg.Self = nodeOf(2) }, false, ""},
		"log behind": {func(r *recordedJob, _ uint64) { r.record.waitErr = errNoAnswer }, false,
			"rpc error: code = Aborted desc = no answer"},
		"client gone": {func(r *recordedJob, epoch uint64) {
			j, _ := r.record.State().Job(epoch)
			_, _ = r.gateway.registry.register(r.ctx, j.Key, &gatewayJob{cancel: func(error) {}})
			r.cancel(errors.New("gone"))
		}, false, "rpc error: code = Canceled desc = context canceled"},
	} {
		r := recordJob(t, fileGraph(), 1, 2)
		r.continuous = r.record.must(t, state.Entry{
			Kind: state.StreamCreate, Key: state.ID{3},
			Spec: state.ContinuousJobSpec{Name: "hot", User: "ann", Text: "FROM t FOLLOW"},
		})
		r.record.must(t, state.Entry{
			Kind: state.StreamDrive, Stream: r.continuous, Attempt: r.continuous, Servers: []state.Holder{nodeOf(1)},
		})
		epoch := r.record.must(t, state.Entry{
			Kind: state.JobSubmit, Key: state.ID{4}, Name: "ann", Width: 1, Servers: []state.Holder{nodeOf(1)},
			Stream: r.continuous,
		})
		r.gateway.nextEpochs.recordBegun(r.continuous, epoch)
		if tc.prepare != nil {
			tc.prepare(r, epoch)
		}
		before := r.id
		leave, ready, err := r.adoptNextEpoch(state.ID{5})
		if ready != tc.ready || (err == nil) != (tc.want == "") || err != nil && err.Error() != tc.want ||
			(r.id == epoch) != ready || !ready && r.id != before {
			t.Errorf("%s: job %d, ready %v, %v", name, r.id, ready, err)
		}
		if isKnown := r.gateway.registry.hasJob(state.ID{4}); name != "client gone" && isKnown != ready {
			t.Errorf("%s: the epoch is registered: %v", name, isKnown)
		}
		if err == nil {
			leave()
		}
	}
}
