package report

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/state"
)

// TestInfosFit checks that the longest possible job list uses at most a tenth of the message size
// limit, even with long queries. It also checks that a request for a single job returns the job in
// full.
func TestInfosFit(t *testing.T) {
	s := state.New()
	index := uint64(0)
	do := func(e state.Entry) {
		t.Helper()
		index++
		e.Time = int64(index)
		next, res := state.Apply(s, index, e)
		if res.Err != nil {
			t.Fatal(res.Err)
		}
		s = next
	}
	text := "FROM\n\t" + strings.Repeat("é", state.MaxText)
	gateway := state.Holder{Node: state.ID{1}, Incarnation: 1}
	for i := range 2000 {
		do(state.Entry{
			Kind: state.JobSubmit, Key: state.ID{byte(i), byte(i >> 8), 1}, Width: 64, Servers: []state.Holder{gateway},
			Name: "ann", Value: text,
		})
		if id := index; i < 1000 {
			do(state.Entry{Kind: state.JobEnd, Job: id, Outcome: state.Failed, Value: text})
		}
	}
	list := JobInfos(s, &api.JobQuery{})
	size := proto.Size(&api.ReadResponse{Jobs: list})
	if len(list) != 2000 || size > 1600<<10 {
		t.Errorf("%d jobs in %d bytes", len(list), size)
	}
	for _, got := range []string{list[0].GetText(), list[0].GetReason(), list[1999].GetText()} {
		if !strings.HasPrefix(got, "FROM éé") || !strings.HasSuffix(got, "é…") || !utf8.ValidString(got) ||
			len(got) > shortBytes+len("…") {
			t.Errorf("a text on a line: %q", got)
		}
	}
	one := JobInfos(s, &api.JobQuery{Id: list[0].GetId()})
	if len(one) != 1 || one[0].GetText() != text[:len(one[0].GetText())] || len(one[0].GetText()) < state.MaxText-1 ||
		one[0].GetStatus() != "failed" || one[0].GetGatewayName() != gateway.Node.Short() {
		t.Errorf("one: %v", one)
	}
	if none := JobInfos(s, &api.JobQuery{Id: index + 1}); len(none) != 0 {
		t.Errorf("none: %v", none)
	}
}

func TestBrief(t *testing.T) {
	for text, want := range map[string]string{
		"":                              "",
		"FROM 'a'":                      "FROM 'a'",
		"FROM\n\t'a'\r\n  LIMIT 5\n":    "FROM 'a' LIMIT 5",
		"a\xffb":                        "ab",
		strings.Repeat("a", 200):        strings.Repeat("a", 200),
		strings.Repeat("a ", 150):       strings.TrimSpace(strings.Repeat("a ", 100)) + "…",
		"a" + strings.Repeat(" ", 1000): "a…",
	} {
		if got := Shorten(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// TestInfoOfSlots checks that a running job reports its servers and that a queued job reports what
// it is waiting for.
func TestInfoOfSlots(t *testing.T) {
	s := state.New()
	do := func(e state.Entry) uint64 {
		t.Helper()
		next, res := state.Apply(s, s.Index()+1, e)
		if res.Err != nil {
			t.Fatal(res.Err)
		}
		s = next
		return s.Index()
	}
	one, two := state.Holder{Node: state.ID{1}, Incarnation: 1}, state.Holder{Node: state.ID{2}, Incarnation: 1}
	do(state.Entry{Kind: state.Found, Cluster: state.ID{9}})
	do(state.Entry{
		Kind: state.Join, Node: one.Node, Incarnation: 1, Name: "n1", Addr: "a:1", Gossip: "a:2", HTTP: "a:3", Slots: 9,
	})
	submit := func(key byte) uint64 {
		return do(state.Entry{
			Kind: state.JobSubmit, Key: state.ID{key}, Width: 3, Servers: []state.Holder{one}, Name: "ann",
			Value: "FROM 'a'",
		})
	}
	if got := JobInfo(s, &state.Job{Status: state.Queued, Reason: "its server was lost"}).
		GetReason(); got != "its server was lost" {
		t.Errorf("a job that waits for another reason than slots: %q", got)
	}
	first, second := submit(1), submit(2)
	do(state.Entry{Kind: state.JobAttempt, Job: first, Servers: []state.Holder{one, two, one}})
	do(state.Entry{Kind: state.JobAttempt, Job: second, Servers: []state.Holder{two, two}})
	third, fourth := submit(3), submit(4)
	for id, want := range map[uint64]string{
		first:  "running, 3 slots: n1 2, " + two.Node.Short() + " 1",
		second: "running, 2 slots: " + two.Node.Short() + " 2",
		third:  "queued, 0 slots: waiting for slots: 5 in use by other queries, 0 queued ahead",
		fourth: "queued, 0 slots: waiting for slots: 5 in use by other queries, 1 queued ahead",
	} {
		j := JobInfos(s, &api.JobQuery{Id: id})[0]
		var places []string
		for _, p := range j.GetPlaces() {
			places = append(places, fmt.Sprintf("%s %d", p.GetNode(), p.GetSlots()))
		}
		if got := fmt.Sprintf("%s, %d slots: %s",
			j.GetStatus(), j.GetSlots(), strings.Join(places, ", ")+j.GetReason()); got != want {
			t.Errorf("job %d: %s; want %s", id, got, want)
		}
		if j.GetWidth() != 3 || j.GetUser() != "ann" || j.GetText() != "FROM 'a'" || j.GetGatewayName() != "n1" ||
			id == first && (j.GetAttempts() != 1 || j.GetAttempt() == 0) {
			t.Errorf("job %d: %v", id, j)
		}
	}
}
