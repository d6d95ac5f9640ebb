package queryjobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// changingLog is an in-memory log that tests can configure to reject proposals or fail.
type changingLog struct {
	mu      sync.Mutex
	s       *state.State
	changed chan struct{}

	onEvent func(what string)                           // called for each proposal
	answer  func(e state.Entry) (client.Outcome, error) // if not nil, called instead of applying an entry
	waitErr error                                       // error returned by WaitApplied
}

func (l *changingLog) State() *state.State { s, _ := l.Watch(); return s }

func (l *changingLog) Watch() (*state.State, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.s, l.changed
}

func (l *changingLog) watchJob(uint64) (*state.State, <-chan struct{}) { return l.Watch() }

func (l *changingLog) WaitApplied(context.Context, uint64) (*state.State, error) {
	return l.State(), l.waitErr
}

func (l *changingLog) apply(e state.Entry) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	next, res := state.Apply(l.s, l.s.Index()+1, e)
	l.s = next
	close(l.changed)
	l.changed = make(chan struct{})
	return next.Index(), res.Err
}

func (l *changingLog) must(t *testing.T, e state.Entry) uint64 {
	t.Helper()
	index, err := l.apply(e)
	if err != nil {
		t.Fatal(err)
	}
	return index
}

var entryNames = map[state.Kind]string{
	state.JobEnd: "end", state.JobFail: "retry", state.JobSubmit: "submit", state.JobCommit: "commit",
}

func (l *changingLog) propose(_ context.Context, e state.Entry) (client.Outcome, error) {
	text := "log: " + entryNames[e.Kind]
	if e.Outcome != 0 {
		text += " " + e.Outcome.String()
	}
	for _, f := range append(e.Files.List, e.Files) {
		if f.Name != "" {
			text += " " + f.Name
		}
	}
	if e.Kind == state.JobCommit && e.Key != (state.ID{}) {
		text += " and the next epoch"
	}
	if e.Value != "" {
		text += fmt.Sprintf(" %q", e.Value)
	}
	if e.Rows != 0 {
		text += fmt.Sprintf(" with %d rows", e.Rows)
	}
	for _, h := range e.Servers {
		text += " n" + fmt.Sprint(h.Node[0])
	}
	l.onEvent(text)
	if l.answer != nil {
		return l.answer(e)
	}
	index, err := l.apply(e)
	return client.Outcome{Index: index, Err: err}, nil
}

// recordedStream is a fake client that records every message it receives and sends nothing.
type recordedStream struct {
	grpc.BidiStreamingServer[api.RunRequest, api.RunResponse]
	ctx     context.Context // stream context
	onEvent func(what string)
	err     error // error returned by Send
}

func (s *recordedStream) Context() context.Context { return s.ctx }

func (s *recordedStream) Recv() (*api.RunRequest, error) {
	<-s.ctx.Done()
	return nil, io.EOF
}

func (s *recordedStream) Send(m *api.RunResponse) error {
	switch what := m.GetWhat().(type) {
	case *api.RunResponse_Begun:
		s.onEvent(fmt.Sprintf("client: attempt %d in %d slots", what.Begun.GetAttempt(), len(what.Begun.GetSlots())))
	case *api.RunResponse_Progress:
		s.onEvent(fmt.Sprintf("client: %d rows so far", what.Progress.GetRows()))
	case *api.RunResponse_Rows:
		s.onEvent("client: rows")
	case *api.RunResponse_Over:
		text := "client: " + what.Over.GetStatus()
		if why := what.Over.GetReason(); why != "" {
			text += ": " + why
		}
		for _, w := range slices.SortedFunc(slices.Values(what.Over.GetProgress().GetWritten()),
			func(a, b *api.Written) int { return strings.Compare(a.GetPath(), b.GetPath()) }) {
			text += fmt.Sprintf("; %d rows in %s", w.GetRows(), w.GetPath())
		}
		if n := what.Over.GetProgress().GetRows(); n > 0 {
			text += fmt.Sprintf("; %d rows read", n)
		}
		if n := len(what.Over.GetMeters()); n > 0 {
			text += fmt.Sprintf("; %d meters", n)
		}
		if n := len(what.Over.GetTasks()); n > 0 {
			text += fmt.Sprintf("; %d tasks", n)
		}
		s.onEvent(text)
	}
	return s.err
}

// recordedJob is a test job whose gateway is n1 and whose attempt runs on two of three servers. It
// records everything that the job sends to its job log, its client and the server log.
type recordedJob struct {
	*gatewayJob
	record  *changingLog
	client  *recordedStream
	attempt *attempt
	cutOff  func()        // disconnects n1 from the other servers
	alive   map[byte]bool // keyed by the first byte of the server ID

	mu     sync.Mutex
	events []string
}

func (r *recordedJob) addEvent(what string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, what)
}

// outcome returns the recorded events, followed by the given error. The events are sorted because
// the log and the client are notified concurrently.
func (r *recordedJob) outcome(err error) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := slices.Sorted(slices.Values(r.events))
	if err != nil {
		list = append(list, "error: "+err.Error())
	}
	r.events = nil
	return strings.Join(list, "\n")
}

func nodeOf(n byte) state.Holder { return state.Holder{Node: state.ID{n}, Incarnation: 1} }

// rowsGraph returns a graph that reads with two tasks and returns the rows to the client. fileGraph
// writes the rows to a file instead.
func rowsGraph() *dag.Graph { return graphInto(&dag.Result{}) }
func fileGraph() *dag.Graph { return graphInto(&dag.Sink{Path: "out.csv"}) }

func graphInto(last dag.Spec) *dag.Graph {
	return &dag.Graph{Schema: types.Schema{{Name: "n", Type: types.INT}}, Stages: []*dag.Stage{
		{ID: 0, Tasks: 2, Ops: []dag.Op{{Spec: &dag.Distinct{}}},
			Outputs: []dag.Edge{{ID: 0, To: 1, Kind: dag.Gather}}},
		{ID: 1, Tasks: 1, Ops: []dag.Op{{Spec: last}}},
	}}
}

// recordJob submits a job and starts an attempt on the given servers, without running any tasks.
func recordJob(t *testing.T, g *dag.Graph, on ...byte) *recordedJob {
	t.Helper()
	r := &recordedJob{alive: map[byte]bool{1: true, 2: true, 3: true}}
	log := &changingLog{s: state.New(), changed: make(chan struct{}), onEvent: r.addEvent}
	log.must(t, state.Entry{Kind: state.Found, Cluster: state.ID{9}})
	for n := byte(1); n <= 3; n++ {
		name := fmt.Sprint("n", n)
		log.must(t, state.Entry{
			Kind: state.Join, Node: nodeOf(n).Node, Incarnation: 1, Name: name, Addr: name + ":1", Gossip: name + ":2",
			HTTP: name + ":3", Slots: 2,
		})
		log.must(t, state.Entry{Kind: state.Ready, Node: nodeOf(n).Node, Incarnation: 1})
	}
	logger := zap.New(zapcore.NewCore(zapcore.NewJSONEncoder(zapcore.EncoderConfig{
		MessageKey: "message", LineEnding: " ",
	}), lineWriter(r.addEvent), zap.InfoLevel))
	isAlive := func(id state.ID, _ uint64) bool { r.mu.Lock(); defer r.mu.Unlock(); return r.alive[id[0]] }
	w := NewWorker(Config{
		Self: nodeOf(1), Log: log, IsAlive: isAlive, IsStopping: func(state.ID, uint64) bool {
			return false
		}, Alloc: memory.DefaultAllocator, Logger: logger, Dial: func(string) (grpc.ClientConnInterface, error) {
			return nil, errNoAnswer
		},
	})
	connected, cutOff := context.WithCancel(t.Context())
	r.cutOff = cutOff
	gateway := NewGateway(w, GatewayConfig{
		ConnectedContext: func() context.Context {
			return connected
		}, UserName: func(context.Context) string {
			return "ann"
		}, RequireRole: func(context.Context, identity.Role) error { return nil },
	})
	t.Cleanup(func() {
		cutOff()
		gateway.Close()
		w.Close()
	})
	r.record, r.client = log, &recordedStream{ctx: t.Context(), onEvent: r.addEvent}
	r.gatewayJob = &gatewayJob{
		gateway: gateway, log: log, stream: r.client, spec: &api.Run{}, graph: g, sendLock: make(chan struct{}, 1),
		enoughRows: make(chan struct{}),
	}
	r.ctx, r.cancel = context.WithCancelCause(t.Context())
	r.id = log.must(t, state.Entry{
		Kind: state.JobSubmit, Key: state.ID{7}, Name: "ann", Width: 2, Servers: []state.Holder{nodeOf(1)},
	})
	r.beginAttempt(t, on...)
	return r
}

func (r *recordedJob) beginAttempt(t *testing.T, on ...byte) {
	t.Helper()
	var slots []state.Holder
	for _, n := range on {
		slots = append(slots, nodeOf(n))
	}
	r.record.must(t, state.Entry{Kind: state.JobAttempt, Job: r.id, Servers: slots})
	r.attempt = newAttempt(r.gatewayJob, r.job(t))
	r.lastAttempt = r.attempt
	for i, h := range slots {
		r.attempt.parts[h.Node] = &partProgress{progress: &api.Progress{Rows: int64(10 * (i + 1))}}
	}
}

// setDead makes gossip report a server as dead.
func (r *recordedJob) setDead(n byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.alive[n] = false
}

func (r *recordedJob) job(t *testing.T) *state.Job {
	t.Helper()
	j, ok := r.record.State().Job(r.id)
	if !ok {
		t.Fatal("there is no job")
	}
	return j
}

// lineWriter adapts a function to receive the lines of a server log.
type lineWriter func(line string)

func (f lineWriter) Write(line []byte) (int, error) {
	f("server: " + strings.TrimSpace(string(line)))
	return len(line), nil
}
func (lineWriter) Sync() error { return nil }

var errNoAnswer = errors.New("no answer")
