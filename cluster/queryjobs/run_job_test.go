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

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
)

// TestWaitForSlots checks that a job waits until it has slots, has ended, or can no longer run on
// this server.
func TestWaitForSlots(t *testing.T) {
	retry := func(t *testing.T, r *recordedJob) {
		r.record.must(t, state.Entry{Kind: state.JobFail, Job: r.id, Attempt: r.attempt.job.Attempt})
	}
	end := func(t *testing.T, r *recordedJob) {
		r.record.must(t, state.Entry{Kind: state.JobEnd, Job: r.id, Outcome: state.Done})
	}
	takeOver := func(t *testing.T, r *recordedJob) {
		r.record.must(t, state.Entry{
			Kind: state.JobSubmit, Key: state.ID{7}, Name: "ann", Width: 2, Servers: []state.Holder{nodeOf(2)},
		})
	}
	sent := func(_ *testing.T, r *recordedJob) { r.sentRows.Store(1) }
	stop := func(_ *testing.T, r *recordedJob) { r.gateway.StopAccepting() }
	type steps []func(t *testing.T, r *recordedJob)
	const waits = "client: attempt 0 in 0 slots\n"
	for name, tc := range map[string]struct {
		before, then steps // steps to run before and during the wait
		want         string
	}{
		"runs":  {nil, nil, "attempt 9 is running"},
		"ended": {steps{end}, nil, "attempt 9 is done"},
		"forgotten": {steps{func(_ *testing.T, r *recordedJob) { r.id = 99 }}, nil,
			"attempt 0 is failed: " + forgottenJob.Reason},
		"another gateway's": {steps{takeOver}, nil,
			"error: the job was taken over by another connection or server"},
		"another's, ended":        {steps{takeOver, end}, nil, "attempt 9 is done"},
		"after rows":              {steps{sent}, nil, "error: the attempt was superseded"},
		"after rows, ended":       {steps{sent, end}, nil, "attempt 9 is done"},
		"stopping":                {steps{stop}, nil, "error: the server is stopping"},
		"stopping, ended":         {steps{stop, end}, nil, "attempt 9 is done"},
		"stopping while it waits": {steps{retry}, steps{stop}, waits + "error: the server is stopping"},
		"gets slots": {steps{retry}, steps{func(t *testing.T, r *recordedJob) {
			r.record.must(t, state.Entry{Kind: state.Set, Name: "other", Value: "changes"})
			r.beginAttempt(t, 1)
		}}, waits + "attempt 12 is running"},
		"cancelled": {steps{retry}, steps{
			func(_ *testing.T, r *recordedJob) { r.cancel(&cancelError{"bob ended it"}) },
		}, waits + "error: bob ended it"},
		"client gone": {steps{retry, func(_ *testing.T, r *recordedJob) { r.client.err = io.EOF }}, nil,
			waits + "error: its client is gone"},
		"cut off": {steps{retry}, steps{func(_ *testing.T, r *recordedJob) { r.cutOff() }},
			waits + "error: the server has lost contact with the cluster"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := recordJob(t, rowsGraph(), 1, 2)
			for _, f := range tc.before {
				f(t, r)
			}
			result := make(chan string)
			go func() {
				j, err := r.waitForSlots()
				text := r.outcome(err)
				if err == nil {
					text = strings.TrimSuffix(strings.TrimSpace(fmt.Sprintf("%s\nattempt %d is %s: %s",
						text, j.Attempt, j.Status, j.Reason)), ":")
				}
				result <- text
			}()
			synctest.Wait()
			for _, f := range tc.then {
				f(t, r)
			}
			if got := <-result; got != tc.want {
				t.Errorf("%s: %q, not %q", name, got, tc.want)
			}
		})
	}
}

// TestSubmit checks that a job is recorded in the log before it starts, and that the error is
// retryable if another server could succeed.
func TestSubmit(t *testing.T) {
	const submit, aborted, exhausted = "log: submit \"FROM t\" n1\n", "error: rpc error: code = Aborted desc = ",
		"error: rpc error: code = ResourceExhausted desc = "
	for name, tc := range map[string]struct {
		answer  func(state.Entry) (client.Outcome, error)
		waitErr error
		want    string
	}{
		"done": {nil, nil, strings.TrimSpace(submit)},
		"not known": {func(state.Entry) (client.Outcome, error) { return client.Outcome{}, client.ErrUnknown }, nil,
			submit + aborted + client.ErrUnknown.Error()},
		"not taken": {func(state.Entry) (client.Outcome, error) { return client.Outcome{}, errNoAnswer }, nil,
			submit + exhausted + "no answer"},
		"refused": {func(state.Entry) (client.Outcome, error) {
			return client.Outcome{Err: state.ErrEntry}, nil
		}, nil, submit + exhausted + state.ErrEntry.Error()},
		"log behind": {nil, errNoAnswer, submit + aborted + "no answer"},
		"forgotten": {func(state.Entry) (client.Outcome, error) { return client.Outcome{Index: 9}, nil }, nil,
			submit + aborted + "the job was removed from the cluster state before it started"},
	} {
		r := recordJob(t, fileGraph(), 1, 2)
		r.record.answer, r.record.waitErr, r.id = tc.answer, tc.waitErr, 0
		if got := r.outcome(r.submit(state.ID{8}, "FROM t")); got != tc.want || (r.id == 10) != (name == "done") {
			t.Errorf("%s: job %d, %q, not %q", name, r.id, got, tc.want)
		}
	}
	r := recordJob(t, rowsGraph(), 1, 2)
	r.log = r.gateway.unlogged
	if err := r.submit(state.ID{8}, "FROM t"); err != nil || !isUnlogged(r.id) || r.outcome(nil) != "" {
		t.Errorf("a job that writes nothing: %d, %v", r.id, err)
	}
	r.continuous = 5 // a continuous job that does not exist
	if got := r.outcome(r.submit(state.ID{8}, "FROM t")); !strings.HasPrefix(got, exhausted) {
		t.Errorf("a job that is refused: %q", got)
	}
}

// scriptedClient is a fake client that sends its messages and then disconnects.
type scriptedClient struct {
	*recordedStream
	messages []*api.RunRequest
}

func (s *scriptedClient) Recv() (*api.RunRequest, error) {
	if len(s.messages) == 0 {
		return nil, io.EOF
	}
	m := s.messages[0]
	s.messages = s.messages[1:]
	return m, nil
}

// TestClientMessages checks the handling of a client's Enough and Cancel messages, and that the job
// ends if the client disconnects or loses access.
func TestClientMessages(t *testing.T) {
	enough, stop := &api.RunRequest{What: &api.RunRequest_Enough{}}, &api.RunRequest{
		What: &api.RunRequest_Cancel{Cancel: "ann pressed ^C"},
	}
	for want, messages := range map[string][]*api.RunRequest{
		"its client is gone": {enough, enough}, "ann pressed ^C": {enough, stop},
	} {
		r := recordJob(t, rowsGraph(), 1, 2)
		r.stream = &scriptedClient{r.client, messages}
		r.receiveMessages()
		<-r.enoughRows
		if got := context.Cause(r.ctx); got == nil || got.Error() != want {
			t.Errorf("%v, not %s", got, want)
		}
	}
	r := recordJob(t, rowsGraph(), 1, 2)
	asked := 0
	r.gateway.gatewayCfg.CheckAccess = func(_ context.Context, s *state.State) error {
		if asked++; asked == 2 {
			return errors.New("the token of ann was removed")
		}
		go func() { _, _ = r.record.apply(state.Entry{Kind: state.Set, Name: "x", Value: "y"}) }()
		return nil
	}
	r.watchAccess()
	if got := context.Cause(r.ctx); asked != 2 || got == nil || got.Error() != "the token of ann was removed" {
		t.Errorf("%v after %d looks", got, asked)
	}
	for _, tc := range []struct {
		local bool
		sent  int64
		want  error
	}{{false, 0, errCutOff}, {true, 0, nil}, {false, 1, nil}} {
		r := recordJob(t, rowsGraph(), 1, 2)
		r.localOnly.Store(tc.local)
		r.sentRows.Store(tc.sent)
		if r.releaseOnCutOff(); !errors.Is(context.Cause(r.ctx), tc.want) {
			t.Errorf("local %v, %d rows sent: %v", tc.local, tc.sent, context.Cause(r.ctx))
		}
	}
}

// TestRunAttempts checks that a job is retried without the server that failed, and that its outcome
// is reported only once.
func TestRunAttempts(t *testing.T) {
	const begun = "client: attempt %d in 2 slots\n"
	lostLine := func(attempt int) string {
		return fmt.Sprintf(`server: {"message":"job attempt failed","job":8,"attempt":%d,"reason":"n3: broken","again":true}`, attempt)
	}
	bad := scriptedPart{
		messages: []timedMessage{{0, &api.PartOver{End: api.PartEnd_QUERY, Reason: "division by zero"}}},
	}
	for name, tc := range map[string]struct {
		n3     []scriptedPart // behavior of n3 in each attempt
		cancel error          // if not nil, cancels the job after about a second
		want   string
		failed uint64 // expected number of failed attempts
	}{
		"the query fails": {[]scriptedPart{bad}, nil,
			fmt.Sprintf(begun, 9) + "client: failed: division by zero\nlog: end failed \"division by zero\"\n" +
				strings.ReplaceAll(strings.ReplaceAll(lostLine(9), "n3: broken", "division by zero"),
					"true", "false"), 0},
		"a server is lost": {[]scriptedPart{{err: errors.New("broken")}, bad}, nil,
			"client: attempt 0 in 0 slots\n" + fmt.Sprintf(begun+begun, 11, 9) +
				"client: failed: division by zero\nlog: end failed \"division by zero\"\nlog: retry \"n3: broken\" n3\n" +
				strings.ReplaceAll(strings.ReplaceAll(lostLine(11), "n3: broken", "division by zero"), "true",
					"false") + "\n" + lostLine(9), 1},
		"cancelled": {[]scriptedPart{{}}, &cancelError{"bob ended it"}, strings.Repeat("client: 0 rows so far\n", 3) +
			fmt.Sprintf(begun, 9) + "client: cancelled: bob ended it\nlog: end cancelled \"bob ended it\" n1", 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := recordJob(t, fileGraph(), 2, 3)
			r.lastAttempt = nil
			attempt := -1
			r.gateway.cfg.Dial = func(addr string) (grpc.ClientConnInterface, error) {
				if addr == "n2:1" {
					return &scriptedPart{}, nil
				}
				attempt++
				return &tc.n3[attempt], nil
			}
			go func() { // simulate the leader
				for r.ctx.Err() == nil {
					s, changed := r.record.Watch()
					if j, _ := s.Job(r.id); j.Status == state.Queued {
						synctest.Wait()
						_, _ = r.record.apply(state.Entry{
							Kind: state.JobAttempt, Job: r.id, Servers: []state.Holder{nodeOf(2), nodeOf(3)},
						})
						continue
					}
					select {
					case <-changed:
					case <-r.ctx.Done():
					}
				}
			}()
			if tc.cancel != nil {
				time.AfterFunc(900*time.Millisecond, func() { r.cancel(tc.cancel) })
			}
			err := r.runAttempts()
			synctest.Wait()
			if got := r.outcome(err); got != tc.want {
				t.Errorf("%s:\n%s\nnot\n%s", name, got, tc.want)
			}
			if got := r.gateway.FailedAttempts(); got != tc.failed {
				t.Errorf("%s: %d attempts have failed, not %d", name, got, tc.failed)
			}
			r.cancel(nil)
		})
	}
}
