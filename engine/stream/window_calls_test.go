package stream

import (
	"testing"
	"time"

	"github.com/rainsql/rainsql/planner/incremental"
)

// Some earlier releases did not record the window size in the checkpoint. It can be recovered from
// the saved query text.
func TestSameWindows(t *testing.T) {
	const before = "FROM 'a' FOLLOW EVENT TIME at AGGREGATE count(*) BY tumble(at, 1m) INTO 'b'"
	for text, want := range map[string]bool{
		before: true,
		"FROM 'a' (on_error = 'skip') FOLLOW event time At WATERMARK 5s FILTER n > 1 AGGREGATE count(*) BY Tumble(at, /* short */ 1m) INTO 'b'": true,
		"FROM 'a' FOLLOW EVENT TIME at AGGREGATE count(*) BY tumble(at, 10m) INTO 'b'":                                                          false,
		"FROM 'a' FOLLOW EVENT TIME at AGGREGATE count(*) BY hop(at, 1m, 30s) INTO 'b'":                                                         false,
		"FROM 'a' FOLLOW EVENT TIME b AGGREGATE count(*) BY tumble(b, 1m) INTO 'b'":                                                             false,
		"FROM 'a' FOLLOW AGGREGATE count(*) BY k INTO 'b'":                                                                                      false,
		"FROM 'a' FOLLOW EVENT TIME at AGGREGATE count(*) BY tumble(at":                                                                         false,
		"FROM 'a' FOLLOW EVENT": false, "FROM tumble": false, "FROM 'a' FOLLOW EVENT TIME": false, "": false,
	} {
		if got := sameWindows(before, text); got != want {
			t.Errorf("%s: %v", text, got)
		}
	}
	if sameWindows("FROM a AGGREGATE count(*) BY cumulate(at, 1h, 1m)",
		"FROM a AGGREGATE count(*) BY cumulate(at, 2h, 1m)") {
		t.Error("windows that grow to another size are the same")
	}
	if sameWindows("FROM a AGGREGATE count(*) BY hop(at, 1h, 1m)", "FROM a AGGREGATE count(*) BY hop(at, 1h, 2m)") {
		t.Error("windows with another step are the same")
	}
	const sized = "FROM 'a' FOLLOW EVENT TIME at AGGREGATE count(*) BY tumble(at, $size) INTO 'b'"
	if sameWindows(sized, sized) {
		t.Error("the value of a parameter may be another")
	}
}

// An edited query can resume only if its aggregates are unchanged. For checkpoints from earlier
// releases, missing details are taken from the old query text.
func TestKeptGroups(t *testing.T) {
	const text, wider = "FROM 'a' FOLLOW EVENT TIME at AGGREGATE count(*) BY tumble(at, 1m) INTO 'b'",
		"FROM 'a' FOLLOW EVENT TIME at AGGREGATE count(*) BY tumble(at, 10m) INTO 'b'"
	count := format1Group{Name: "g", What: "count(*) BY k", Types: "INT"}
	sum, other, minutes, hours := count, count, count, count
	sum.What, other.Types, minutes.Window, hours.Window = "sum(n) BY k", "FLOAT", "tumble(at, 1m)", "tumble(at, 1h)"
	unnamed := []clockState{{}}
	for name, tc := range map[string]struct {
		from *frontier
		now  []format1Group
		text string
		want string
	}{
		"it begins": {nil, []format1Group{count}, text, ""},
		"the same": {&frontier{Query: text, Groups: []format1Group{count, minutes}},
			[]format1Group{count, minutes}, text, ""},
		"no groups": {&frontier{Query: text, Clocks: unnamed}, nil, text, ""},
		"one more": {&frontier{Query: text, Groups: []format1Group{count}},
			[]format1Group{count, sum}, text, "sum(n) BY k is new, so it would not include the rows that were already read"},
		"one less": {&frontier{Query: text, Groups: []format1Group{count, sum}},
			[]format1Group{count}, text, "the checkpoint has sum(n) BY k, but the query does not"},
		"another function": {&frontier{Query: text, Groups: []format1Group{count}}, []format1Group{sum}, text,
			"the checkpoint has count(*) BY k, but the query has sum(n) BY k"},
		"another type": {&frontier{Query: text, Groups: []format1Group{count}}, []format1Group{other},
			text, "the checkpoint has count(*) BY k with types INT, but the query has FLOAT"},
		"another window": {&frontier{Query: text, Groups: []format1Group{minutes}}, []format1Group{hours},
			text, "the checkpoint has count(*) BY k with windows of tumble(at, 1m), but the query has tumble(at, 1h)"},
		"no window any more": {&frontier{Query: text, Groups: []format1Group{minutes}}, []format1Group{count},
			text, "the checkpoint has count(*) BY k with windows of tumble(at, 1m), but the query has none"},
		"no note of a window": {&frontier{Query: text, Groups: []format1Group{count}},
			[]format1Group{minutes}, text, ""},
		"groups without windows": {&frontier{Query: text, Groups: []format1Group{count}},
			[]format1Group{count}, wider, ""},
		"and the text has wider": {&frontier{Query: text, Groups: []format1Group{count}}, []format1Group{minutes},
			wider, "the checkpoint is from an earlier version of rainsql and does not record its window size, and the query's windows have changed; run the unedited query once to upgrade it"},
		"no note of groups": {&frontier{Query: text, Clocks: unnamed}, []format1Group{count}, text,
			"the checkpoint is from an earlier version of rainsql and does not describe its aggregates; run the unedited query once to upgrade it"},
		"no clocks": {&frontier{Query: text}, []format1Group{count}, text,
			"count(*) BY k is new, so it would not include the rows that were already read"},
		"no groups before": {&frontier{Query: text, Clocks: []clockState{{Name: "c"}}}, []format1Group{count},
			text, "count(*) BY k is new, so it would not include the rows that were already read"},
	} {
		got := ""
		var info incremental.Description
		for _, g := range tc.now {
			info.States = append(info.States,
				incremental.State{What: g.What, Types: g.Types, Window: g.Window, Importable: true})
		}
		var files []string
		if tc.from != nil && tc.from.Clocks != nil && tc.from.Clocks[0].Name == "" && tc.now != nil {
			files = []string{"state1"}
		}
		if _, err := tc.from.resumeStates(&info, Env{Text: tc.text + " -- edited"}, files); err != nil {
			got = err.Error()
		}
		if got != tc.want {
			t.Errorf("%s: %q, not %q", name, got, tc.want)
		}
	}
}

// Clocks are restored with their saved names, times and files. Unnamed clocks are matched to the
// query's clocks by position.
func TestRestoredClocks(t *testing.T) {
	at, none := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC), 0
	now := []*eventClock{newClock(incremental.Clock{Notes: "own", Event: true, Read: -1})}
	f := &frontier{Clocks: []clockState{
		{Latest: 5, Files: map[string]fileState{"a": {Latest: 4, Ended: true}}},
		{Name: "used", Used: true, Read: &none, Latest: 6}, {Name: "old", Latest: 7}, {Latest: 8},
	}}
	got := f.restoreClocks(now, []string{"clock3", "count4"}, at)
	if len(got) != 3 {
		t.Fatalf("there are %d clocks", len(got))
	}
	for i, want := range []incremental.Clock{
		{Notes: "clock3", Event: true, Read: -1}, {Notes: "used", Used: true}, {Notes: "old", Read: 1},
	} {
		if got[i].Clock != want || got[i].latest != int64(5+i) {
			t.Errorf("clock %d is %+v, at %d", i, got[i].Clock, got[i].latest)
		}
	}
	if short := (&frontier{Clocks: make([]clockState, 2)}).restoreClocks(now, []string{"clock3", "count4"},
		at); len(short) != 1 {
		t.Errorf("a text with one clock has %d", len(short))
	}
	if a := got[0].files["a"]; a == nil || *a != (fileEventClock{latest: 4, ended: true, active: at}) {
		t.Errorf("a file is at %+v", a)
	}
}
