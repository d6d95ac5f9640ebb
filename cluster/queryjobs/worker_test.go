package queryjobs

import (
	"context"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// staticLog is a Log that never advances.
type staticLog struct{ s *state.State }

func (l staticLog) State() *state.State                                       { return l.s }
func (l staticLog) Watch() (*state.State, <-chan struct{})                    { return l.s, nil }
func (l staticLog) WaitApplied(context.Context, uint64) (*state.State, error) { return l.s, nil }

// TestPartRefused checks that a worker accepts a part only if its attempt and gateway match the
// worker's log.
func TestPartRefused(t *testing.T) {
	gateway, other := state.ID{1}, state.ID{2}
	slots := []state.Holder{{Node: gateway, Incarnation: 1}, {Node: other, Incarnation: 1}}
	s := state.New()
	do := func(e state.Entry) uint64 {
		var res state.Result
		if s, res = state.Apply(s, s.Index()+1, e); res.Err != nil {
			t.Fatal(res.Err)
		}
		return s.Index()
	}
	job := do(state.Entry{Kind: state.JobSubmit, Key: state.ID{9}, Width: 2, Servers: slots[:1]})
	old := do(state.Entry{Kind: state.JobAttempt, Job: job, Servers: slots})
	do(state.Entry{Kind: state.JobFail, Job: job, Attempt: old})
	now := do(state.Entry{Kind: state.JobAttempt, Job: job, Servers: slots})
	w := NewWorker(Config{Log: staticLog{s}, Alloc: memory.DefaultAllocator})
	g := graphOf(t, "AGGREGATE count(*) AS c")
	for name, tc := range map[string]struct {
		attempt uint64
		gateway state.ID
		want    string
	}{
		"as the log has it": {now, gateway, ""},
		"an attempt before": {old, gateway, "is no longer running"},
		"another's job":     {now, other, "belongs to another gateway"},
	} {
		p, err := w.newPart(t.Context(), &api.Part{
			Job: job, Attempt: tc.attempt, Gateway: tc.gateway[:], Run: &api.Run{},
		}, g)
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v", name, err)
		}
		if p != nil {
			if _, err := w.newPart(t.Context(), &api.Part{
				Job: job, Attempt: tc.attempt, Gateway: tc.gateway[:], Run: &api.Run{},
			}, g); err == nil {
				t.Errorf("%s: twice", name)
			}
			w.removePart(p)
			p.cancel(nil)
		}
	}
	const most, asked = 1000, 1 << 50
	w.cfg.QueryMemory = most
	for asks, want := range map[int64]int64{0: most, most / 2: most / 2, asked: most} {
		p, err := w.newPart(t.Context(), &api.Part{
			Job: job, Attempt: now, Gateway: gateway[:], Run: &api.Run{MemoryLimit: asks},
		}, g)
		if err != nil || p.memory.Limit() != want {
			t.Fatalf("who asks for %d bytes: %v; want %d", asks, err, want)
		}
		w.removePart(p)
		p.cancel(nil)
	}
	w.Close()
	if w.RunningParts() != 0 {
		t.Errorf("%d parts are left", w.RunningParts())
	}
}
