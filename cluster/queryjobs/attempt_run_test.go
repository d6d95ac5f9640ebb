package queryjobs

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/cluster/wire"
)

// scriptedPart is a fake worker that sends a list of messages, each after its own delay, and then
// returns the error in its err field. If that field is nil, the part keeps running.
type scriptedPart struct {
	grpc.ClientConnInterface
	grpc.ClientStream
	messages []timedMessage
	err      error
	dialErr  error
	refusal  error           // error returned by NewStream
	ctx      context.Context // stream context
	sent     []*api.PartRequest
	method   string
}

type timedMessage struct {
	after time.Duration
	what  proto.Message
}

func (s *scriptedPart) NewStream(
	ctx context.Context, _ *grpc.StreamDesc, method string, _ ...grpc.CallOption,
) (grpc.ClientStream, error) {
	s.ctx, s.method = ctx, method
	return s, s.refusal
}

func (s *scriptedPart) SendMsg(m any) error {
	s.sent = append(s.sent, m.(*api.PartRequest))
	return nil
}

func (s *scriptedPart) RecvMsg(m any) error {
	if len(s.messages) == 0 {
		if s.err == nil {
			<-s.ctx.Done()
			return s.ctx.Err()
		}
		return s.err
	}
	next := s.messages[0]
	s.messages = s.messages[1:]
	time.Sleep(next.after)
	switch what := next.what.(type) {
	case *api.PartOver:
		m.(*api.PartResponse).What = &api.PartResponse_Over{Over: what}
	case *api.Progress:
		m.(*api.PartResponse).What = &api.PartResponse_Progress{Progress: what}
	}
	return nil
}

// TestAttemptRuns checks that an attempt on two remote servers ends when both parts finish or one
// fails. The outcome must name the faulty server, even if another server noticed the failure first.
func TestAttemptRuns(t *testing.T) {
	second := nodeOf(2).Node
	done := func(after time.Duration) timedMessage { return timedMessage{after, &api.PartOver{}} }
	ends := func(after time.Duration, end api.PartEnd, why string, peer []byte) timedMessage {
		return timedMessage{after, &api.PartOver{End: end, Reason: why, Peer: peer}}
	}
	const ms = time.Millisecond
	const lost = api.PartEnd_SURROUNDINGS
	for name, tc := range map[string]struct {
		n2, n3  scriptedPart
		act     func(t *testing.T, r *recordedJob) // called after 50 ms
		want    string                             // expected outcome
		takes   time.Duration
		faulty  []state.Holder
		between string // the messages that the client is expected to receive
	}{
		"both done": {n2: scriptedPart{messages: []timedMessage{done(10 * ms)}},
			n3: scriptedPart{messages: []timedMessage{done(20 * ms)}}, want: "DONE", takes: 20 * ms},
		"the query fails": {n2: scriptedPart{
			messages: []timedMessage{ends(10*ms, api.PartEnd_QUERY, "division by zero", nil)},
		}, want: "QUERY division by zero", takes: 10 * ms},
		"a file changed": {n3: scriptedPart{messages: []timedMessage{ends(10*ms, api.PartEnd_CHANGED, "t.csv", nil)}},
			want: "CHANGED t.csv", takes: 10 * ms},
		"a server fails": {n3: scriptedPart{messages: []timedMessage{ends(10*ms, lost, "its disk is full", nil)}},
			want: "SURROUNDINGS n3: its disk is full", takes: 10 * ms, faulty: []state.Holder{nodeOf(3)}},
		"the link breaks": {n3: scriptedPart{messages: []timedMessage{done(10 * ms)}, err: errors.New("broken")},
			want: "SURROUNDINGS n3: broken", takes: 10 * ms, faulty: []state.Holder{nodeOf(3)}},
		"it ends too soon": {n2: scriptedPart{err: io.EOF},
			want: "SURROUNDINGS n2: the server unexpectedly stopped running its part of the query", faulty: []state.Holder{nodeOf(2)}},
		"one notices another": {
			n3:   scriptedPart{messages: []timedMessage{ends(10*ms, lost, "it is not responding", second[:])}},
			want: "SURROUNDINGS n2: it is not responding", takes: 310 * ms, faulty: []state.Holder{nodeOf(2)},
			between: "client: 0 rows so far",
		},
		"the other tells why": {
			n2:   scriptedPart{messages: []timedMessage{ends(30*ms, lost, "the node is stopping", nil)}},
			n3:   scriptedPart{messages: []timedMessage{ends(10*ms, lost, "it is not responding", second[:])}},
			want: "SURROUNDINGS n2: the node is stopping", takes: 30 * ms, faulty: []state.Holder{nodeOf(2)},
		},
		"the other was done": {
			n2:   scriptedPart{messages: []timedMessage{{0, &api.Progress{}}, ends(5*ms, api.PartEnd_DONE, "", nil)}},
			n3:   scriptedPart{messages: []timedMessage{ends(10*ms, lost, "it is not responding", second[:])}},
			want: "SURROUNDINGS n2: it is not responding (reported by n3)", takes: 10 * ms,
			faulty: []state.Holder{nodeOf(2)},
		},
		"the query's fault after all": {
			n2:   scriptedPart{messages: []timedMessage{ends(30*ms, api.PartEnd_QUERY, "division by zero", nil)}},
			n3:   scriptedPart{messages: []timedMessage{ends(10*ms, lost, "it is not responding", second[:])}},
			want: "QUERY division by zero", takes: 30 * ms,
		},
		"all is written": { // n2 has written the output, so n3's rows are not needed
			n2: scriptedPart{messages: []timedMessage{done(10 * ms)}},
			n3: scriptedPart{messages: []timedMessage{{20 * ms, &api.Progress{Rows: 7}}}}, want: "DONE",
			takes: 310 * ms, between: "client: 7 rows so far",
		},
		"still written": {
			n2: scriptedPart{messages: []timedMessage{done(900 * ms)}},
			n3: scriptedPart{messages: []timedMessage{done(10 * ms)}}, want: "DONE", takes: 900 * ms,
			between: strings.Repeat("client: 0 rows so far\n", 2) + "client: 0 rows so far",
		},
		"no address": {n2: scriptedPart{dialErr: errors.New("no route")}, want: "SURROUNDINGS n2: no route",
			faulty: []state.Holder{nodeOf(2)}},
		"a server was evicted": {act: func(t *testing.T, r *recordedJob) {
			r.record.must(t, state.Entry{Kind: state.Leave, Node: second})
			time.Sleep(ms)
			r.record.must(t, state.Entry{Kind: state.Evict, Node: second})
		}, want: "SURROUNDINGS n2: the server is down", takes: 51 * ms, faulty: []state.Holder{nodeOf(2)}},
		// The attempt must continue, because files must be written in full.
		"enough rows": {act: func(_ *testing.T, r *recordedJob) {
			close(r.enoughRows)
		}, n2: scriptedPart{messages: []timedMessage{ends(90*ms, api.PartEnd_QUERY, "no", nil)}}, want: "QUERY no",
			takes: 90 * ms},
		"overtaken": {act: func(t *testing.T, r *recordedJob) {
			r.record.must(t, state.Entry{Kind: state.JobFail, Job: r.id, Attempt: r.attempt.job.Attempt, Value: "lost"})
		}, want: "SURROUNDINGS attempt 9 of job 8 is no longer running: the job is queued", takes: 50 * ms},
		"a server is down": {act: func(t *testing.T, r *recordedJob) {
			r.record.must(t, state.Entry{Kind: state.MarkDown, Node: second, Incarnation: 1})
		}, want: "SURROUNDINGS n2: the server is down", takes: 50 * ms, faulty: []state.Holder{nodeOf(2)}},
		"the client is gone": {act: func(_ *testing.T, r *recordedJob) { r.cancel(errClientGone) },
			want: "SURROUNDINGS its client is gone", takes: 50 * ms},
		"an earlier version": {n2: scriptedPart{refusal: status.Error(codes.Unimplemented, "unknown method")},
			want: "SURROUNDINGS n2: unknown method", faulty: []state.Holder{nodeOf(2)}},
		"no connection": {n3: scriptedPart{refusal: status.Error(codes.Unavailable, "refused")},
			want: "SURROUNDINGS n3: refused", faulty: []state.Holder{nodeOf(3)}},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := recordJob(t, fileGraph(), 2, 3)
			r.gateway.cfg.Dial = func(addr string) (grpc.ClientConnInterface, error) {
				to := map[string]*scriptedPart{"n2:1": &tc.n2, "n3:1": &tc.n3}[addr]
				return to, to.dialErr
			}
			r.encodedGraph = []byte("graph")
			var beside sync.WaitGroup
			if tc.act != nil {
				beside.Go(func() {
					time.Sleep(50 * ms)
					tc.act(t, r)
				})
			}
			begun := time.Now()
			end := r.attempt.run()
			if got := strings.TrimSpace(end.GetEnd().String() + " " + end.GetReason()); got != tc.want ||
				time.Since(begun) != tc.takes || !slices.Equal(r.attempt.faulty, tc.faulty) {
				t.Errorf("%s: %s after %v, by %v; want %s after %v",
					name, got, time.Since(begun), r.attempt.faulty, tc.want, tc.takes)
			}
			synctest.Wait()
			if got := r.outcome(nil); got != tc.between {
				t.Errorf("%s: %q, not %q", name, got, tc.between)
			}
			if earlier := r.gateway.unlogged.earlier; earlier[nodeOf(2)] != (name == "an earlier version") ||
				earlier[nodeOf(3)] {
				t.Errorf("%s: of an earlier version are %v", name, earlier)
			}
			if name == "both done" {
				if p := tc.n2.sent; len(p) != 2 || p[0].GetPart().GetAttempt() != 9 ||
					len(p[0].GetPart().GetSlots()) > 0 || string(p[1].GetGraph()) != "graph" ||
					tc.n2.method != api.Workers_Run_FullMethodName {
					t.Errorf("%s gets %v", tc.n2.method, p)
				}
			}
			beside.Wait()
			r.attempt.close()
		})
	}
}

// TestServersToAvoid checks that the next attempt avoids faulty and unresponsive servers, and lists
// each only once.
func TestServersToAvoid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := recordJob(t, fileGraph(), 2, 3, 2, 1)
		r.gateway.cfg.Pinger = wire.NewPinger(func(string) (grpc.ClientConnInterface, error) {
			return nil, errors.New("no route")
		})
		for range 2 {
			r.attempt.recordFault(nodeOf(2).Node, errNoAnswer)
		}
		if got := r.attempt.serversToAvoid(); !slices.Equal(got, []state.Holder{nodeOf(2)}) {
			t.Errorf("%v", got)
		}
		r.gateway.cfg.Pinger = wire.NewPinger(func(string) (grpc.ClientConnInterface, error) {
			return silentConn{}, nil
		})
		for _, addr := range []string{"n2:1", "n3:1"} {
			r.gateway.cfg.Pinger.Ping(addr)
		}
		time.Sleep(silenceTimeout + time.Second)
		if got := r.attempt.serversToAvoid(); !slices.Equal(got, []state.Holder{nodeOf(2), nodeOf(3)}) {
			t.Errorf("after their silence: %v", got)
		}
		time.Sleep(5 * time.Second) // let the pending pings time out
	})
}

// silentConn is a connection to a server that never responds.
type silentConn struct{ grpc.ClientConnInterface }

func (silentConn) Invoke(ctx context.Context, _ string, _, _ any, _ ...grpc.CallOption) error {
	<-ctx.Done()
	return status.FromContextError(ctx.Err()).Err()
}

// TestAttemptOnOtherServersIsReleased checks that when a gateway is cut off from the cluster, it
// gives up an attempt whose tasks all run on other servers.
func TestAttemptOnOtherServersIsReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := recordJob(t, fileGraph(), 2, 3)
		r.gateway.cfg.Dial = func(string) (grpc.ClientConnInterface, error) { return &scriptedPart{}, nil }
		j, ended := r.job(t), make(chan error)
		go func() { ended <- r.runAttempt(j) }()
		synctest.Wait()
		r.releaseOnCutOff()
		if cause := context.Cause(r.ctx); !errors.Is(cause, errCutOff) {
			t.Errorf("the job ends with %v", cause)
		}
		r.cancel(nil)
		<-ended
	})
}
