package queryjobs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// TestJobsElsewhere submits a query to server n1 and runs it on two servers. It checks that the
// query can also be inspected and canceled through n2. The third server, n3, does not respond.
func TestJobsElsewhere(t *testing.T) {
	r := recordJob(t, rowsGraph(), 3)
	other := connectServers(t, r)
	r.gateway.gatewayCfg.Client = connectLeader(t, r.record)
	other.gatewayCfg.Client = r.gateway.gatewayCfg.Client
	r.setDead(1) // put the slot on n2; n1 runs only the result task
	key := make([]byte, 16)
	key[0] = 5
	asked := requestOf(&api.Run{}, key, planQuery(t, "FROM range(1000000000000) JOIN range(1000000000000) AS b ON range.value = b.value"))
	asked[0].GetSubmit().Text = "FROM range"
	ended := make(chan string)
	go func() { ended <- runQuery(t, r, asked...) }()

	running := func(g *Gateway, job uint64) (text string, first *api.TaskInfo) {
		resp, err := g.Tasks(t.Context(), &api.TasksRequest{Job: job})
		if err != nil {
			t.Fatal(err)
		}
		for _, one := range resp.GetTasks() {
			text += fmt.Sprintf("%d.%d on %s: %s\n",
				one.GetDone().GetStage(), one.GetDone().GetTask(), one.GetNodeName(), one.GetOperators())
			first = resp.GetTasks()[0]
		}
		return text + "silent: " + strings.Join(resp.GetSilent(), ", "), first
	}
	const tasks = `0.0 on n2: range 0 to 1000000000000 step 1
1.0 on n2: range 0 to 1000000000000 step 1
2.0 on n2: receive from stage 0 · receive from stage 1 · inner join on probe value = build value
2.1 on n2: receive from stage 0 · receive from stage 1 · inner join on probe value = build value
3.0 on n1: receive from stage 2 · result value, value
silent: n3`
	untilRunning := func(attempt uint64) *api.TaskInfo {
		text := ""
		for range 5000 {
			var first *api.TaskInfo
			if text, first = running(other, 0); text == tasks && first.GetAttempt() != attempt {
				return first
			}
			time.Sleep(time.Millisecond)
		}
		t.Fatalf("the tasks are\n%s\nnot\n%s", text, tasks)
		return nil
	}
	first := untilRunning(0)
	job := first.GetJob()
	show := func(g *Gateway, job uint64) string {
		resp, err := g.Show(t.Context(), &api.ShowRequest{Job: job})
		if err != nil {
			return err.Error()
		}
		text := fmt.Sprintf("%s by %s, note %q, old %t",
			resp.GetJob().GetStatus(), resp.GetJob().GetGatewayName(), resp.GetNote(), resp.GetOld())
		for _, st := range resp.GetStages() {
			text += fmt.Sprintf("\n%d: %s", st.GetStage(), st.GetOperators())
			for _, one := range st.GetTasks() {
				text += " " + one.GetNodeName()
			}
		}
		return text
	}
	// Add two jobs: one on n3, which does not respond, and one on n2, which has no record of the
	// job's tasks.
	var logged []uint64
	for n := byte(2); n <= 3; n++ {
		logged = append(logged, r.record.must(t, state.Entry{
			Kind: state.JobSubmit, Key: state.ID{20 + n}, Name: "ann", Width: 1, Servers: []state.Holder{nodeOf(n)},
		}))
		r.record.must(t, state.Entry{Kind: state.JobAttempt, Job: logged[n-2], Servers: []state.Holder{nodeOf(n)}})
	}
	waiting := r.record.must(t, state.Entry{
		Kind: state.JobSubmit, Key: state.ID{30}, Name: "ann", Width: 1, Servers: []state.Holder{nodeOf(3)},
	})
	for _, g := range []*Gateway{r.gateway, other} {
		if got, _ := running(g, job+1); got != "silent: n3" {
			t.Errorf("tasks of another job: %s", got)
		}
		for of, want := range map[uint64]string{
			job: `running by n1, note "", old false
0: range 0 to 1000000000000 step 1 n2
1: range 0 to 1000000000000 step 1 n2
2: receive from stage 0 · receive from stage 1 · inner join on probe value = build value n2 n2
3: receive from stage 2 · result value, value n1`,
			job + 1:   ` by , note "read-only queries are recorded only on the server that ran them, and only until that server stops", old false`,
			99:        ` by , note "", old false`,
			logged[0]: `running by n2, note "task details are no longer available: node n2 keeps them only for its last 100 jobs and loses them on restart", old false`,
			logged[1]: `running by n3, note "task details are unavailable: they are kept only on node n3, which is not responding: no answer", old false`,
			waiting:   `queued by n3, note "", old false`,
		} {
			if got := show(g, of); got != want {
				t.Errorf("job %d:\n%s\nnot\n%s", of, got, want)
			}
		}
	}
	if resp, err := other.Kill(t.Context(), &api.KillRequest{Job: job, Stage: 2, Task: 1}); err != nil ||
		resp.GetNode() != "n2" || resp.GetRefusal() != "" {
		t.Errorf("killed: %v, %v", resp, err)
	}
	untilRunning(first.GetAttempt())
	for _, first := range []bool{true, false} {
		if resp, err := other.Cancel(t.Context(), &api.CancelRequest{Job: job}); err != nil ||
			resp.GetEnded() != first || resp.GetJob().GetStatus() != "cancelled" {
			t.Errorf("cancelled: %v, %v", resp, err)
		}
	}
	const want = `client: attempt N in 2 slots
client: attempt N in 1 slots
client: cancelled: ann ran 'rainsql job cancel'
`
	if got := jobNumber.ReplaceAllString(<-ended, "N"); !strings.Contains(got, want) {
		t.Errorf("the client is told\n%s\nnot\n%s", got, want)
	}
}

// TestShowContinuousJob checks that the tasks of a continuous job are requested from its driver, if
// it has one.
func TestShowContinuousJob(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.gateway.gatewayCfg.Client = connectLeader(t, r.record)
	job := r.record.must(t, state.Entry{
		Kind: state.StreamCreate, Key: state.ID{3},
		Spec: state.ContinuousJobSpec{Name: "hot", User: "ann", Text: "FROM t FOLLOW"},
	})
	if resp, err := r.gateway.Show(t.Context(), &api.ShowRequest{Job: job}); err != nil || resp.GetNote() != "" {
		t.Errorf("without a driver: %v, %v", resp, err)
	}
	r.record.must(t, state.Entry{
		Kind: state.StreamDrive, Stream: job, Attempt: job, Servers: []state.Holder{nodeOf(2)},
	})
	if resp, err := r.gateway.Show(t.Context(), &api.ShowRequest{Job: job}); err != nil ||
		!strings.Contains(resp.GetNote(), "only on node n2, which is not responding") {
		t.Errorf("with one: %v, %v", resp, err)
	}
}

// TestCancelIsNotSeen checks that Cancel returns a retryable error if the server cannot apply the
// cancellation locally.
func TestCancelIsNotSeen(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	r.gateway.logged.client = connectLeader(t, r.record)
	r.record.waitErr = errNoAnswer
	if resp, err := r.gateway.Cancel(t.Context(), &api.CancelRequest{Job: r.id}); status.Code(err) != codes.Aborted {
		t.Errorf("%v, %v", resp, err)
	}
}
