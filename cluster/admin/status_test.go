package admin

import (
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
)

func TestStatusProblems(t *testing.T) {
	nodes := []*api.NodeInfo{
		{Name: "n1", Status: "active", Alive: true}, {Name: "n2", Status: "down", SinceMicros: 1, RemovalMicros: 600e6},
		{Name: "n3", Status: "active"}, {Name: "n4", Status: "evicted"},
	}
	usage := []*api.ServerUsage{
		{Name: "n1", Usage: &api.UsageResponse{FreeBytes: 5 << 20, Missing: 3, Lost: 2, Bad: 2}}, {Name: "n2"},
		{Name: "n5", Usage: &api.UsageResponse{FreeBytes: -1}},
	}
	alone := nodeProblems([]*api.NodeInfo{
		{Name: "n1", Status: "active", Alive: true, Cordon: "drained"}, {Name: "n2", Status: "down", SinceMicros: 1},
	})
	if len(alone) != 2 || !strings.HasPrefix(alone[0].what, "cannot run queries") {
		t.Error(alone)
	}
	jobs := []*api.StreamInfo{
		{Name: "b", Status: "failing", Reason: "no file\nmore"},
		{Name: "a", Status: "running", Progress: &api.StreamProgress{RecentRead: 8, RecentLate: 4}},
		{Name: "c", Status: "running", Clashes: []string{
			"conflicts with job a: both jobs write to 'x'; choose another file",
		}},
		{Name: "d", Status: "running", Progress: &api.StreamProgress{RecentRead: 8, RecentLate: 5}},
	}
	found := append(append(nodeProblems(nodes), storeProblems(usage)...), jobProblems(jobs)...)
	want := []string{
		"n2 down since 1970-01-01 00:00:00; its blocks are under-replicated until the node returns or is removed at 00:10:00",
		"n3 not responding", "n1 5.2MB of disk space left", "n1 2 blocks lost, with no replica on any node",
		"n1 1 block not yet replicated to this node",
		"b failing and being retried: no file", "c conflicts with job a",
		"d most of the recent rows (5 of 8) arrived late",
	}
	if len(found) != len(want) {
		t.Fatalf("%d problems: %v", len(found), found)
	}
	for i, p := range found {
		if got := p.about + " " + p.what; !strings.HasPrefix(got, want[i]) || p.help == "" {
			t.Errorf("%q, not %q", got, want[i])
		}
	}
}

func TestZonesText(t *testing.T) {
	n1, n2 := &api.NodeInfo{
		Name: "n1", Status: "active", Zone: "a",
	}, &api.NodeInfo{Name: "n2", Status: "active", Zone: "b"}
	n3, gone := &api.NodeInfo{Name: "n3", Status: "active"}, &api.NodeInfo{Name: "n4", Status: "evicted"}
	for _, c := range []struct {
		nodes []*api.NodeInfo
		names string // empty if no notice is expected
	}{{[]*api.NodeInfo{n3, gone}, ""}, {[]*api.NodeInfo{n1, n2, gone}, ""}, {[]*api.NodeInfo{n3, n1, n2}, "n3"}} {
		if got := zonesText(c.nodes); (got != "") != (c.names != "") ||
			!strings.Contains(got, ": "+c.names) && c.names != "" {
			t.Errorf("%q, which should name %q", got, c.names)
		}
	}
}

func TestVotersText(t *testing.T) {
	node := func(name, status string, voter bool) *api.NodeInfo {
		return &api.NodeInfo{Name: name, Status: status, Voter: voter, Alive: status == "active"}
	}
	for _, c := range []struct {
		nodes []*api.NodeInfo
		want  string
	}{
		{[]*api.NodeInfo{node("a", "active", true)}, ""},
		{[]*api.NodeInfo{node("a", "active", true), node("b", "active", true), node("c", "active", true)}, ""},
		{[]*api.NodeInfo{node("a", "active", true), node("b", "active", true), node("c", "down", true)},
			"if one more voter fails; voters: a, b, c"},
		{[]*api.NodeInfo{node("a", "active", true), node("b", "active", false), node("c", "evicted", false)},
			"if its only voter, a, fails; add a third node"},
	} {
		if got := votersText(c.nodes); !strings.HasSuffix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q, not %q", got, c.want)
		}
	}
}

// TestNodesOfOneName simulates a node that loses its disk and rejoins under the same name. It
// checks that the suggested command identifies the old, lost node.
func TestNodesOfOneName(t *testing.T) {
	lost := &api.NodeInfo{Id: make([]byte, 16), Name: "n2", Status: "down", SinceMicros: 1}
	lost.Id[0] = 7
	back := &api.NodeInfo{Id: make([]byte, 16), Name: "n2", Status: "active", Alive: true}
	found := nodeProblems([]*api.NodeInfo{lost, back})
	if len(found) != 1 || !strings.HasSuffix(found[0].help, "rainsql leave "+idText(lost.Id)) {
		t.Fatal(found)
	}
	if id, err := FindNode([]*api.NodeInfo{lost, back}, idText(lost.Id), false); err != nil ||
		idText(id[:]) != idText(lost.Id) {
		t.Error(id, err)
	}
}

func TestCertificateProblems(t *testing.T) {
	now := time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)
	nodes := []*api.ServerUsage{
		{Name: "soon", Usage: &api.UsageResponse{CertificateEndsMicros: now.Add(24 * time.Hour).UnixMicro()}},
		{Name: "later", Usage: &api.UsageResponse{CertificateEndsMicros: now.Add(90 * 24 * time.Hour).UnixMicro()}},
		{Name: "none", Usage: &api.UsageResponse{}}, {Name: "down"},
	}
	found := certificateProblems(nodes, now)
	if len(found) != 1 || found[0] != (problem{
		"soon", "certificate expires on 2026-05-02 00:00:00", "issue a new certificate: rainsql cert node soon",
	}) {
		t.Error(found)
	}
}

func TestToleranceText(t *testing.T) {
	voters := func(n, others int) (list []*api.NodeInfo) {
		for i := range n + others {
			list = append(list, &api.NodeInfo{Status: "active", Voter: i < n})
		}
		return list
	}
	for _, c := range []struct {
		voters, others, replicas int
		want                     string
	}{
		{1, 0, 3, ""}, {1, 1, 3, ""}, {3, 0, 3, "; can tolerate 1 node failure"},
		{5, 4, 3, "; can tolerate 2 node failures"}, {5, 0, 2, "; can tolerate 1 node failure"}, {5, 0, 1, ""},
	} {
		if got := toleranceText(voters(c.voters, c.others), c.replicas); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// TestWaitingText checks the notices for queued queries, waiting jobs and replaced replicas.
func TestWaitingText(t *testing.T) {
	now := int64(100e6)
	jobs := []*api.JobInfo{
		{Status: "queued", SubmittedMicros: now - 5e6}, {Status: "queued", SubmittedMicros: now - 65e6},
		{Status: "queued", SubmittedMicros: now - 20e6}, {Status: "running"},
	}
	if got := queuedText(jobs, now); got != "2 queries waiting for slots (longest wait 1m5s); run 'rainsql jobs' to see which jobs hold the slots" {
		t.Error(got)
	}
	streams := []*api.StreamInfo{
		{Name: "b", Status: "waiting", Wait: "no file matches\nmore"}, {Name: "a", Status: "running"},
	}
	if got := waitingJobsText(streams); got != "waiting continuous jobs: b (no file matches)" {
		t.Error(got)
	}
	usage := []*api.ServerUsage{{Name: "n1", Usage: &api.UsageResponse{Bad: 2}}, {Name: "n2"}}
	if got := replacedReplicasText(usage); !strings.HasSuffix(got, ": n1 2") {
		t.Error(got)
	}
	if queuedText(nil, now)+waitingJobsText(nil)+replacedReplicasText(nil) != "" {
		t.Error("something is said of nothing")
	}
}

// TestContinuousStatus checks that the status of a failing job shows the time until its next retry.
func TestContinuousStatus(t *testing.T) {
	for want, j := range map[string]*api.StreamInfo{
		"running":                 {Status: "running"},
		"failing: next try in 4s": {Status: "failing", RetryMicros: 1e6 + 4.2e6},
	} {
		if got := continuousStatus(j, 1e6); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}
