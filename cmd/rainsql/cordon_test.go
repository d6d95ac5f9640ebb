package main

import (
	"strings"
	"testing"
	"time"
)

// TestCordonCommands checks that at most two of three nodes can be cordoned, and that draining the
// leader completes only after its running query is canceled.
func TestCordonCommands(t *testing.T) {
	t.Parallel()
	addrs := servers(t, t.TempDir(), nil, "n1", "n2", "n3")
	on := func(args ...string) (code int, out, errs string) {
		t.Helper()
		return invoke(t, "", append(args, "--connect", strings.Join(addrs, ","))...)
	}
	step := func(args string, code int, errs string) {
		t.Helper()
		if got, _, said := on(strings.Fields(args)...); got != code || !strings.HasPrefix(said, errs) {
			t.Errorf("rainsql %s: %d, %s; want %d, %s", args, got, said, code, errs)
		}
	}
	work := func(want string) {
		t.Helper()
		if _, out, errs := on("-c", "FROM system.nodes TRANSFORM name, work SORT name"); out != "name,work\n"+want {
			t.Errorf("%s%s, want %s", out, errs, want)
		}
	}
	for began := time.Now(); ; { // wait for the last nodes to finish joining
		if code, _, _ := on("status"); code == 0 {
			break
		}
		if time.Since(began) > time.Minute {
			t.Fatal("the cluster does not get well")
		}
	}
	work("n1,yes\nn2,yes\nn3,yes\n")
	step("cordon n4", 1, `node "n4" does not exist`)
	step("cordon", 2, "rainsql: usage: rainsql cordon NODE")
	step("cordon n2", 0, "n2 is cordoned and will get no new work until you run 'rainsql uncordon n2'\n")
	step("cordon n3", 0, "n3 is cordoned and will get no new work")
	step("cordon n1", 1, "cannot cordon n1: no other node can take over its work")
	step("drain n1", 1, "cannot cordon n1")
	work("n1,yes\nn2,cordoned\nn3,cordoned\n")
	step("status", 0, "cordoned nodes (they get no new work until you run 'rainsql uncordon'): n2, n3\n")
	step("uncordon n3", 0, "n3 is accepting work\n")

	query := make(chan string, 1)
	go func() {
		_, _, errs := invoke(t, "", "-c", "FROM range(1000000000000) AGGREGATE sum(value) AS s", "--connect", addrs[0])
		query <- errs
	}()
	var id string
	for began := time.Now(); id == ""; {
		_, out, _ := on("-c", "FROM system.jobs FILTER status = 'running' AND query LIKE '%1000000000000%' AND NOT query LIKE '%system%' TRANSFORM id")
		_, id, _ = strings.Cut(strings.TrimSpace(out), "\n")
		if time.Since(began) > time.Minute {
			t.Fatal("the query does not run")
		}
	}
	code, _, errs := on("drain", "n1", "--wait", "3s")
	if code != 1 || !strings.HasPrefix(errs, "n1 is cordoned, but after 3s (--wait) it still has:\n  query "+id+
		", running for ") || strings.Contains(errs, "leadership") {
		t.Errorf("%d, %s", code, errs)
	}
	work("n1,drained\nn2,cordoned\nn3,yes\n")
	step("job cancel "+id, 0, "")
	if errs := <-query; !strings.Contains(errs, "cancelled") {
		t.Error(errs)
	}
	step("drain n1", 0, "n1 is drained and can be stopped; run 'rainsql uncordon n1' to let it accept work again\n")
	if _, out, _ := on("-c", "FROM system.nodes FILTER role = 'leader' TRANSFORM name"); strings.Contains(out, "n1") {
		t.Error("it still leads")
	}
	step("uncordon n1", 0, "n1 is accepting work\n")
	work("n1,yes\nn2,cordoned\nn3,yes\n")
}

// TestDrainOnlyVoter checks that the only voter in a two-node cluster remains the leader after it
// is drained.
func TestDrainOnlyVoter(t *testing.T) {
	t.Parallel()
	addrs := servers(t, t.TempDir(), nil, "n1", "n2")
	var code int
	var errs string
	for began := time.Now(); time.Since(began) < time.Minute; { // retry until gossip discovers the second node
		if code, _, errs = invoke(t, "", "drain", "n1", "--connect", addrs[1]); code == 0 {
			break
		}
	}
	if !strings.HasPrefix(errs, "n1 is drained, but remains the leader because it is the only voter") {
		t.Errorf("%d, %s", code, errs)
	}
}
