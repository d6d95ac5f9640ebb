package queryjobs

import (
	"testing"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// TestStoppedReleased checks that shutdown errors, which older releases report as query errors, are
// reclassified as server failures.
func TestStoppedReleased(t *testing.T) {
	for reason, want := range map[string]api.PartEnd{
		"base.csv: read failed: the file store is closed": api.PartEnd_SURROUNDINGS,
		"base.csv:7: division by zero":                    api.PartEnd_QUERY,
	} {
		if got := correctShutdownFailure(&api.PartOver{End: api.PartEnd_QUERY, Reason: reason}).GetEnd(); got != want {
			t.Errorf("a part: %s: %v", reason, got)
		}
		if IsShutdownFailure("failed", reason) != (want == api.PartEnd_SURROUNDINGS) ||
			IsShutdownFailure("done", reason) {
			t.Errorf("a job: %s", reason)
		}
	}
	if correctShutdownFailure(nil) != nil {
		t.Error("a part that runs has an end")
	}
}

// TestLostServer checks that an attempt fails as soon as one of its servers is lost, and that the
// error distinguishes a shutdown from a crash.
func TestLostServer(t *testing.T) {
	h := state.Holder{Node: state.ID{1}, Incarnation: 1}
	s, res := state.Apply(state.New(), 1, state.Entry{Kind: state.Found, Cluster: state.ID{9}})
	if res.Err == nil {
		s, res = state.Apply(s, 2, state.Entry{
			Kind: state.Join, Cluster: state.ID{9}, Node: h.Node, Incarnation: 1, Name: "n1", Addr: "a:1",
			Gossip: "a:2", HTTP: "a:3", Slots: 1,
		})
	}
	if res.Err != nil {
		t.Fatal(res.Err)
	}
	for _, tc := range []struct {
		alive, stops bool
		want         string
	}{
		{true, false, ""},
		{true, true, ""}, // a stopping server still finishes its work
		{false, true, "the server was stopped"},
		{false, false, "the server is presumed dead"},
	} {
		always := func(yes bool) func(state.ID, uint64) bool { return func(state.ID, uint64) bool { return yes } }
		g := &Gateway{cfg: Config{IsAlive: always(tc.alive), IsStopping: always(tc.stops)}}
		a := &attempt{
			gatewayJob: &gatewayJob{gateway: g}, job: &state.Job{Slots: []state.Holder{h}},
			seenAlive: map[state.Holder]bool{h: true},
		}
		got := ""
		if _, err := a.detectLostServer(s); err != nil {
			got = err.Error()
		}
		if got != tc.want {
			t.Errorf("alive %v, stops %v: %q", tc.alive, tc.stops, got)
		}
	}
}
