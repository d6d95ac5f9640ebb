package queryjobs

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/exposition"
	"github.com/rainsql/rainsql/cluster/schedule"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// TestUnsettled checks that clients retry only after errors for which a retry could succeed or
// reveal the outcome.
func TestUnsettled(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	because := func(kind error) error { return fmt.Errorf("%w: %w", kind, errors.New("n1 says why")) }
	for _, tc := range []struct {
		ctx  context.Context
		err  error
		want bool
	}{
		{t.Context(), because(client.ErrUnavailable), false}, // for example, a full disk
		{t.Context(), fmt.Errorf("%w; %w", because(client.ErrUnavailable), client.ErrClock), true},
		{ended, because(client.ErrUnavailable), true}, // timed out waiting for a leader
		{t.Context(), because(client.ErrUnknown), true},
		{ended, because(client.ErrUnreachable), true},
		{t.Context(), because(sdfs.ErrUnknown), true},
		{t.Context(), because(state.ErrEntry), false},
		{t.Context(), because(client.ErrDenied), false},
		{ended, context.Canceled, true},
	} {
		if got := isOutcomeUnknown(tc.ctx, tc.err); got != tc.want {
			t.Errorf("%v, ctx %v: %v", tc.err, tc.ctx.Err(), got)
		}
	}
}

// TestFinishAttempt checks the job's outcome for each combination of attempt outcome and log
// response. The job log, the client and the server log must all show the same outcome.
func TestFinishAttempt(t *testing.T) {
	const (
		again = `server: {"message":"job attempt failed","job":8,"attempt":9,"reason":"%s","again":%t}`
		spent = "n2: it is down; rows had been handed out already, so the query cannot begin anew by itself: run it again"
	)
	lost, bad := &api.PartOver{
		End: api.PartEnd_SURROUNDINGS, Reason: "n2: it is down",
	}, &api.PartOver{End: api.PartEnd_QUERY, Reason: "division by zero"}
	failed := fmt.Sprintf(again, "division by zero", false)
	allDone := func(r *recordedJob) {
		for _, p := range r.attempt.parts {
			p.end = &api.PartOver{Meters: []*api.Meter{{}}}
		}
	}
	refuse := func(err error) func(r *recordedJob) {
		return func(r *recordedJob) {
			r.record.answer = func(state.Entry) (client.Outcome, error) { return client.Outcome{Err: err}, nil }
		}
	}
	silent := func(r *recordedJob) {
		r.record.answer = func(state.Entry) (client.Outcome, error) { return client.Outcome{}, errNoAnswer }
	}
	for name, tc := range map[string]struct {
		end     *api.PartOver
		prepare func(r *recordedJob)
		want    []string
	}{
		"the query fails": {bad, nil,
			[]string{"client: failed: division by zero; 30 rows read", `log: end failed "division by zero"`, failed}},
		"a server is lost": {lost, func(r *recordedJob) {
			r.attempt.faulty = []state.Holder{nodeOf(2)}
		}, []string{
			`log: retry "n2: it is down" n2`, fmt.Sprintf(again, "n2: it is down", true),
			"error: the job must be retried",
		}},
		"after rows were sent": {lost, func(r *recordedJob) {
			r.sentRows.Store(1)
		}, []string{
			"client: spent: " + spent + "; 30 rows read", `log: end failed "` + spent + `"`,
			fmt.Sprintf(again, spent, false),
		}},
		"a file has changed": {&api.PartOver{End: api.PartEnd_CHANGED, Reason: "t.csv has changed"}, nil, []string{
			"client: changed: t.csv has changed; 30 rows read", `log: end failed "t.csv has changed"`,
			fmt.Sprintf(again, "t.csv has changed", false),
		}},
		"all is done": {&api.PartOver{}, allDone,
			[]string{"client: done; 30 rows read; 2 meters", "log: end done"}},
		"it is to be measured": {&api.PartOver{}, func(r *recordedJob) { r.spec.Measure = true },
			[]string{"client: done; 30 rows read; 3 tasks", "log: end done"}},
		"the log is silent": {&api.PartOver{}, silent, []string{
			"client: done; 30 rows read", "log: end done", `server: {"message":"cannot record a job's outcome in the Raft log","job":8,"error":"no answer"}`,
		}},
		"the client had enough": {bad, func(r *recordedJob) {
			r.attempt.parts[nodeOf(1).Node].end = &api.PartOver{}
		}, []string{"client: done; 30 rows read", "log: end done"}},
		"another part had not": {bad, func(r *recordedJob) {
			r.attempt.parts[nodeOf(2).Node].end = &api.PartOver{}
		}, []string{"client: failed: division by zero; 30 rows read", `log: end failed "division by zero"`, failed}},
		"it had failed": {bad, func(r *recordedJob) { r.attempt.parts[nodeOf(1).Node].end = bad },
			[]string{"client: failed: division by zero; 30 rows read", `log: end failed "division by zero"`, failed}},
		"the log refuses": {bad, refuse(state.ErrJobOver),
			[]string{`log: end failed "division by zero"`, failed, "error: the job must be retried"}},
		"the log is behind": {bad, func(r *recordedJob) {
			refuse(state.ErrJobOver)(r)
			r.record.waitErr = errNoAnswer
		}, []string{
			`log: end failed "division by zero"`, failed, "error: rpc error: code = Aborted desc = no answer",
		}},
		"the log is not responding": {bad, silent, []string{
			`log: end failed "division by zero"`, failed, "error: rpc error: code = Aborted desc = no answer",
		}},
		"it was overtaken": {lost, func(r *recordedJob) { r.attempt.superseded = true }, []string{
			`server: {"message":"job attempt was superseded","job":8,"attempt":9,"reason":"n2: it is down"}`, "error: the job must be retried",
		}},
		"its client is gone": {lost, func(r *recordedJob) { r.cancel(errClientGone) },
			[]string{"error: its client is gone"}},
	} {
		r := recordJob(t, rowsGraph(), 1, 2)
		if tc.prepare != nil {
			tc.prepare(r)
		}
		if got, want := r.outcome(r.finishAttempt(r.attempt, tc.end)), strings.Join(tc.want, "\n"); got != want {
			t.Errorf("%s:\n%s\nnot\n%s", name, got, want)
		}
		if done := strings.HasPrefix(tc.want[0], "client: done"); countDurations(r.gateway) != done {
			t.Errorf("%s: its time counts: %v", name, !done)
		}
	}
}

// TestStopJob checks that a job ends if its client or a user cancels it. In all other cases, the
// job must stay open so that another server can continue it.
func TestStopJob(t *testing.T) {
	refuse := func(err error) func(t *testing.T, r *recordedJob) {
		return func(_ *testing.T, r *recordedJob) {
			r.record.answer = func(state.Entry) (client.Outcome, error) { return client.Outcome{Err: err}, nil }
		}
	}
	byUser := &cancelError{"bob ended it"}
	stopped := func(_ *testing.T, r *recordedJob) { r.gateway.cancel(errStopping) }
	const aborted = "error: rpc error: code = Aborted desc = "
	for name, tc := range map[string]struct {
		cause   error
		prepare func(t *testing.T, r *recordedJob)
		want    []string
	}{
		"by a user": {byUser, nil,
			[]string{"client: cancelled: bob ended it", `log: end cancelled "bob ended it" n1`}},
		"client gone": {errClientGone, nil,
			[]string{"client: unasked: its client is gone", `log: end cancelled "its client is gone" n1`}},
		"stream ended": {fmt.Errorf("recv: %w", context.Canceled), nil,
			[]string{"client: unasked: its client is gone", `log: end cancelled "its client is gone" n1`}},
		"server stops": {errStopping, nil, []string{aborted + "the server is stopping"}},
		"taken over": {errTakenOver, nil,
			[]string{aborted + "the job was taken over by another connection or server"}},
		"cut off":          {errCutOff, nil, []string{aborted + "the server has lost contact with the cluster"}},
		"other error":      {errNoAnswer, nil, []string{"error: no answer"}},
		"server has ended": {errClientGone, stopped, []string{aborted + "the server is stopping"}},
		"silent log": {byUser, func(_ *testing.T, r *recordedJob) {
			r.record.answer = func(state.Entry) (client.Outcome, error) { return client.Outcome{}, errNoAnswer }
		}, []string{`log: end cancelled "bob ended it" n1`, aborted + "no answer"}},
		"another gateway's": {byUser, refuse(state.ErrAttempt), []string{
			`log: end cancelled "bob ended it" n1`, aborted + "the job was taken over by another connection or server",
		}},
		"ended before": {byUser, func(t *testing.T, r *recordedJob) {
			r.record.must(t, state.Entry{
				Kind: state.JobEnd, Job: r.id, Attempt: r.attempt.job.Attempt, Outcome: state.Failed,
				Value: "division by zero",
			})
		}, []string{"client: failed: division by zero", `log: end cancelled "bob ended it" n1`}},
	} {
		r := recordJob(t, rowsGraph(), 1, 2)
		if tc.prepare != nil {
			tc.prepare(t, r)
		}
		if got, want := r.outcome(r.stopJob(tc.cause)), strings.Join(tc.want, "\n"); got != want {
			t.Errorf("%s:\n%s\nnot\n%s", name, got, want)
		}
	}
}

// TestReportLoggedEnd checks that a retrying client learns how its job ended and whether it may
// resubmit the query.
func TestReportLoggedEnd(t *testing.T) {
	both := graphInto(&dag.Sink{Path: "out.csv"})
	both.Stages = append(both.Stages, &dag.Stage{ID: 2, Tasks: 1, Ops: []dag.Op{{Spec: &dag.Result{}}}})
	two := graphInto(&dag.Sink{Path: "out.csv"})
	two.Stages = append(two.Stages, &dag.Stage{ID: 2, Tasks: 1, Ops: []dag.Op{{Spec: &dag.Sink{Path: "more.csv"}}}})
	const lost = "client: lost: the query completed, but the server that held its result rows is no longer available"
	for name, tc := range map[string]struct {
		graph *dag.Graph
		job   state.Job
		want  string
	}{
		"done here":      {rowsGraph(), state.Job{Status: state.Done, Attempt: 9}, "client: done; 30 rows read"},
		"done elsewhere": {rowsGraph(), state.Job{Status: state.Done, Attempt: 10}, lost},
		"files and rows": {both, state.Job{Status: state.Done, Attempt: 10}, lost + "; the query wrote out.csv"},
		"files": {two, state.Job{Status: state.Done, Attempt: 10, Rows: 7},
			"client: done; 7 rows in out.csv, more.csv"},
		"no files": {fileGraph(), state.Job{Status: state.Failed, Attempt: 9, Reason: "the disk is full"},
			"client: failed: the disk is full"},
		"rows were sent": {rowsGraph(), state.Job{Status: state.Failed, Reason: "lost" + rowsSentNote},
			"client: spent: lost" + rowsSentNote},
		"cancelled": {rowsGraph(), state.Job{Status: state.Cancelled, Reason: "bob ended it"},
			"client: cancelled: bob ended it"},
		"client gone": {rowsGraph(), state.Job{Status: state.Cancelled, Reason: errClientGone.Error()},
			"client: unasked: its client is gone"},
		"client gone, too": {rowsGraph(), state.Job{Status: state.Cancelled, Reason: schedule.ClientGoneReason},
			"client: unasked: " + schedule.ClientGoneReason},
		"failed by the same": {rowsGraph(), state.Job{Status: state.Failed, Reason: errClientGone.Error()},
			"client: failed: its client is gone"},
	} {
		r := recordJob(t, tc.graph, 1, 2)
		if got := r.outcome(r.reportLoggedEnd(&tc.job)); got != tc.want {
			t.Errorf("%s:\n%s\nnot\n%s", name, got, tc.want)
		}
	}
}

// countDurations reports whether a query duration was recorded.
func countDurations(g *Gateway) bool {
	var p exposition.Page
	p.Histogram("seconds", "", g.QueryDurations())
	return strings.Contains(string(p.Bytes()), "seconds_count 1")
}

// TestDetachedContext checks that the context survives a client disconnect. It must be canceled if
// the server stops, or if the server is cut off before sending rows.
func TestDetachedContext(t *testing.T) {
	for name, tc := range map[string]struct {
		sent        int64
		stops, lost bool
		ends        bool
	}{
		"client gone": {0, false, false, false}, "server stops": {0, true, false, true},
		"stops, rows sent": {1, true, false, true}, "cut off": {0, false, true, true},
		"cut off, rows sent": {1, false, true, false},
	} {
		r := recordJob(t, rowsGraph(), 1, 2)
		connected, cut := context.WithCancel(t.Context())
		r.gateway.gatewayCfg.ConnectedContext = func() context.Context { return connected }
		r.sentRows.Store(tc.sent)
		r.cancel(errClientGone)
		ctx, cancel := r.detachedContext()
		if tc.stops {
			r.gateway.cancel(errStopping)
		}
		if tc.lost {
			cut()
		}
		patience := time.Second
		if !tc.ends {
			patience = time.Millisecond
		}
		select {
		case <-ctx.Done():
		case <-time.After(patience):
		}
		if (ctx.Err() != nil) != tc.ends {
			t.Errorf("%s: %v", name, ctx.Err())
		}
		cancel()
		cut()
	}
}

// TestChangedFilesOfCancelledJob checks that a client is asked to replan its query only if the job
// failed, and not if the job was canceled.
func TestChangedFilesOfCancelledJob(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.attempt.filesChanged = true
	for end, want := range map[state.JobStatus]string{state.Failed: StatusFilesChanged, state.Cancelled: "cancelled"} {
		if got := r.endMessage(&state.Job{Status: end}, r.attempt).GetStatus(); got != want {
			t.Errorf("%s: %s", end, got)
		}
	}
}

// TestCancelOnStoppingServer checks that a user's cancellation is recorded in the log even if the
// server is stopping. The client may not be notified.
func TestCancelOnStoppingServer(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1, 2)
	r.gateway.cancel(errStopping)
	if err := r.stopJob(&cancelError{"bob ended it"}); r.job(t).Status != state.Cancelled {
		t.Error(r.outcome(err))
	}
}
