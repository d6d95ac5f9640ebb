package queryjobs

import (
	"errors"
	"testing"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// TestAttemptTakes checks that an attempt succeeds only if all of its parts have succeeded. It is
// not enough that they have all ended.
func TestAttemptTakes(t *testing.T) {
	a, b, c := state.ID{1}, state.ID{2}, state.ID{3}
	over := func(server state.ID, end api.PartEnd) partEvent {
		return partEvent{
			server: server, message: &api.PartResponse{What: &api.PartResponse_Over{Over: &api.PartOver{End: end}}},
		}
	}
	const (
		runs = -1
		done = api.PartEnd_DONE
		lost = api.PartEnd_SURROUNDINGS
		bad  = api.PartEnd_QUERY
	)
	for name, tc := range map[string]struct {
		events []partEvent
		want   api.PartEnd // outcome after the last event
	}{
		"two of three": {[]partEvent{over(a, done), over(b, done)}, runs},
		"all":          {[]partEvent{over(a, done), over(b, done), over(c, done)}, done},
		"one fails":    {[]partEvent{over(a, done), over(b, bad)}, bad},
		// The attempt is still waiting to learn which server caused the failure.
		"one fails, and the others end": {[]partEvent{over(b, lost), over(a, done), over(c, done)}, runs},
		"one is lost that had done its": {[]partEvent{over(a, done), {server: a, err: errors.New("broken")}}, lost},
		"one tells twice":               {[]partEvent{over(a, done), over(a, done), over(b, done)}, runs},
		"one fails twice":               {[]partEvent{over(a, bad), over(a, bad)}, runs},
		"one that failed takes it back": {[]partEvent{over(a, lost), over(a, done), over(b, done),
			over(c, done)}, runs},
		"a part reports its progress": {[]partEvent{
			{server: a, message: &api.PartResponse{What: &api.PartResponse_Progress{Progress: &api.Progress{Rows: 1}}}},
		}, runs},
	} {
		at := &attempt{parts: map[state.ID]*partProgress{a: {}, b: {}, c: {}}}
		var end *api.PartOver
		for _, e := range tc.events {
			end = at.recordEvent(e)
		}
		got := api.PartEnd(runs)
		if end != nil {
			got = end.GetEnd()
		}
		if got != tc.want {
			t.Errorf("%s: %v, not %v", name, got, tc.want)
		}
	}
}
