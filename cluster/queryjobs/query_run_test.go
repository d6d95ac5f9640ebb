package queryjobs

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// planQuery returns the encoded graph of a query.
func planQuery(t *testing.T, query string) []byte {
	t.Helper()
	var data []byte
	_, err := enginetest.Run(t, engine.Config{
		Parallelism: 2, Store: sdfs.Config{Dir: t.TempDir()},
		Run: func(_ context.Context, g *dag.Graph, _ *task.Runtime, _ *task.Stats) (_ *task.Report, err error) {
			if data, err = dag.Encode(g); err == nil {
				err = errors.New("planned")
			}
			return nil, err
		},
	}, nil, "test.rql", query)
	if data == nil {
		t.Fatal(err)
	}
	return data
}

// requestOf returns the messages that a client sends to run a graph.
func requestOf(run *api.Run, key, graph []byte) []*api.RunRequest {
	run.GraphBytes = int64(len(graph))
	return []*api.RunRequest{
		{What: &api.RunRequest_Submit{Submit: &api.Submit{Run: run, Key: key}}},
		{What: &api.RunRequest_Graph{Graph: graph}},
	}
}

// runQuery sends the client messages to the gateway, and returns a transcript of what the client
// and the logs received.
func runQuery(t *testing.T, r *recordedJob, messages ...*api.RunRequest) string {
	t.Helper()
	s := &waitingClient{recordedStream: r.client, messages: messages}
	return r.outcome(r.gateway.Run(s))
}

// waitingClient is a fake client that sends its messages and then waits for the stream to end.
type waitingClient struct {
	*recordedStream
	messages []*api.RunRequest
}

func (s *waitingClient) Recv() (*api.RunRequest, error) {
	if len(s.messages) == 0 {
		return s.recordedStream.Recv()
	}
	m := s.messages[0]
	s.messages = s.messages[1:]
	return m, nil
}

var meterCount = regexp.MustCompile(`\d+ meters`) // the number of meters depends on how far the tasks have progressed

var jobNumber = regexp.MustCompile(`\d{14}`) // matches the ID of an unlogged job or attempt

const begun = "client: attempt N in 1 slots\n"

const failure = `server: {"message":"job attempt failed","job":N,"attempt":N,"reason":"?","again":false}`

// TestRunQuery runs complete queries on a single server.
func TestRunQuery(t *testing.T) {
	key := make([]byte, 16)
	key[0] = 5
	rows, bad := planQuery(t, "FROM range(5)"), planQuery(t, "FROM range(5) TRANSFORM ('x' || value)::INT AS x")
	endless := planQuery(t, "FROM range(1000000000000)")
	ask, measure, validate := requestOf(&api.Run{}, key, rows), requestOf(&api.Run{Measure: true}, key, rows),
		requestOf(&api.Run{}, key, rows)
	validate[0].GetSubmit().Validate = []*api.File{{Name: "t.csv"}}
	cordon := func(t *testing.T, r *recordedJob) { r.record.must(t, state.NoNewWork.SettingEntry(nodeOf(1).Node)) }
	const (
		notInt  = `column "value": cannot read 'x0' as INT; use TRY_CAST to return NULL instead`
		tooMany = "the query returns more than row_limit = 3 rows; add a LIMIT, or raise the limit with SET row_limit"
	)
	for name, tc := range map[string]struct {
		prepare  func(t *testing.T, r *recordedJob)
		messages []*api.RunRequest
		want     []string
	}{
		"rows": {nil, ask, []string{"client: attempt N in 1 slots", "client: done", "client: rows"}},
		// This query is served from the result cache.
		"the same again": {func(t *testing.T, r *recordedJob) { runQuery(t, r, ask...) }, ask,
			[]string{"client: attempt 1 in 0 slots", "client: done", "client: rows"}},
		"again, measured": {func(t *testing.T, r *recordedJob) { runQuery(t, r, ask...) }, measure,
			[]string{"client: attempt N in 1 slots", "client: done; 2 meters; 1 tasks", "client: rows"}},
		"fails": {nil, requestOf(&api.Run{}, key, bad), []string{
			"client: attempt N in 1 slots", "client: failed: " + notInt,
			strings.ReplaceAll(failure, "?", strings.ReplaceAll(notInt, `"`, `\"`)),
		}},
		"row limit": {nil, requestOf(&api.Run{RowLimit: 3}, key, rows), []string{
			"client: attempt N in 1 slots", "client: failed: " + tooMany, strings.ReplaceAll(failure, "?", tooMany),
		}},
		"enough rows": {nil, append(requestOf(&api.Run{}, key, endless),
			&api.RunRequest{What: &api.RunRequest_Enough{}}), []string{"client: attempt N in 1 slots", "client: done"}},
		"cancelled": {nil, append(requestOf(&api.Run{}, key, endless),
			&api.RunRequest{What: &api.RunRequest_Cancel{Cancel: "^C"}}),
			[]string{"client: attempt N in 1 slots", "client: cancelled: ^C"}},
		"no key": {nil, requestOf(&api.Run{}, nil, rows),
			[]string{"error: rpc error: code = InvalidArgument desc = the job key must be 16 bytes long"}},
		"no graph": {nil, requestOf(&api.Run{}, key, nil), []string{
			"error: rpc error: code = InvalidArgument desc = invalid graph size 0: must be between 1 and 67108864 bytes",
		}},
		"no graph at all": {nil, requestOf(&api.Run{}, key, []byte("?")), []string{
			"error: rpc error: code = InvalidArgument desc = not a graph: not a plan: invalid character '?' looking for beginning of value",
		}},
		"gone too soon": {nil, ask[:1], []string{"error: EOF"}},
		"gone at once":  {nil, nil, []string{"error: EOF"}},
		"cordoned":      {cordon, ask, []string{"error: rpc error: code = Aborted desc = " + errCordoned.Error()}},
		"stopping": {func(_ *testing.T, r *recordedJob) { r.gateway.StopAccepting() }, ask,
			[]string{"error: rpc error: code = Aborted desc = the server is stopping"}},
		"changed file": {nil, validate, []string{"client: changed: a file has changed since the query was planned"}},
	} {
		r := recordJob(t, rowsGraph(), 2)
		r.gateway.worker.cfg.Opener = openPlaces
		if tc.prepare != nil {
			tc.prepare(t, r)
		}
		if len(tc.messages) < 2 {
			ctx, end := context.WithCancel(t.Context())
			r.client.ctx = ctx
			end()
		}
		r.gateway.gatewayCfg.ReadState = func(context.Context) (*state.State, error) { return r.record.State(), nil }
		got := jobNumber.ReplaceAllString(runQuery(t, r, tc.messages...), "N")
		want := strings.Join(tc.want, "\n")
		if len(tc.messages) > 2 { // depending on timing, rows may have been sent or the attempt may not have started
			got = strings.ReplaceAll(got, "\nclient: rows", "")
			got, want = strings.TrimPrefix(got, begun), strings.TrimPrefix(want, begun)
		}
		if got != want {
			t.Errorf("%s:\n%s\nnot\n%s", name, got, want)
		}
	}
}

// TestRunOnTwoServers runs a join that reads one input on another server. It checks that an error
// on that server is reported as a query error.
func TestRunOnTwoServers(t *testing.T) {
	key := make([]byte, 16)
	key[0] = 5
	r := recordJob(t, rowsGraph(), 3)
	connectServers(t, r)
	r.setDead(1) // put the slot on n2; n1 runs only the result task
	const notInt = `column "value": cannot read 'x0' as INT; use TRY_CAST to return NULL instead`
	for query, want := range map[string][]string{
		"FROM range(1000) JOIN range(1000) AS b ON range.value = b.value": {"client: done; meters; 2 tasks",
			"client: rows"},
		"LET b = (FROM range(9) TRANSFORM ('x' || value)::INT AS value); FROM range(1000) JOIN b ON range.value = b.value": {"client: failed: " +
			notInt + "; meters; 2 tasks", strings.ReplaceAll(failure, "?", strings.ReplaceAll(notInt, `"`, `\"`))},
	} {
		run := &api.Run{Measure: true}
		got := jobNumber.ReplaceAllString(runQuery(t, r, requestOf(run, key, planQuery(t, query))...), "N")
		if got = meterCount.ReplaceAllString(got, "meters"); got != begun+strings.Join(want, "\n") {
			t.Errorf("%s:\n%s\nnot\n%s", query, got, strings.Join(want, "\n"))
		}
	}
}

// TestClientDoesNotTakeResult checks that if a cached result cannot be sent, the stream ends
// immediately and no query duration is recorded.
func TestClientDoesNotTakeResult(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.client.err = errNoAnswer
	if err := r.sendCached(&cachedResult{end: &api.JobOver{Status: "done"}}); status.Code(err) != codes.Aborted ||
		countDurations(r.gateway) {
		t.Error(r.outcome(err))
	}
}

// TestSubmissionFails checks that a query that writes does not run if the log rejects it.
func TestSubmissionFails(t *testing.T) {
	r := recordJob(t, rowsGraph(), 2)
	r.gateway.logged.client = connectLeader(t, r.record)
	r.record.answer = func(state.Entry) (client.Outcome, error) { return client.Outcome{Err: state.ErrAttempt}, nil }
	key := make([]byte, 16)
	key[0] = 5
	got := runQuery(t, r, requestOf(&api.Run{}, key, planQuery(t, "FROM range(5) INTO 'out.csv'"))...)
	if !strings.Contains(got, "error: ") || !strings.Contains(got, state.ErrAttempt.Error()) {
		t.Error(got)
	}
}

// TestClientIsGoneBeforeAttempt checks that an attempt does not start if the client cannot be
// notified.
func TestClientIsGoneBeforeAttempt(t *testing.T) {
	r := recordJob(t, rowsGraph(), 2)
	r.client.err = errNoAnswer
	if err := r.runAttempt(r.job(t)); !errors.Is(err, errClientGone) || r.lastAttempt != r.attempt {
		t.Error(r.outcome(err))
	}
}
