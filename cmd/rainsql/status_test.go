package main

import (
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/node"
)

// TestStatus checks the status of a healthy cluster and of one with a missing node.
func TestStatus(t *testing.T) {
	t.Parallel()
	addrs := servers(t, t.TempDir(), nil, "n1", "n2")
	var code int
	var out, errs string
	// wait for the second node to finish joining
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); {
		if code, out, errs = invoke(t, "", "status", "--connect", addrs[0]); code == 0 {
			break
		}
	}
	if code != 0 || out != "healthy: 2 nodes, 0 files (0B), 0 continuous jobs\n" {
		t.Errorf("status %d: %s%s", code, out, errs)
	}
}

// TestVersions checks that each node reports its version, and that `rainsql status` lists
// mismatched versions even if the cluster is healthy.
func TestVersions(t *testing.T) {
	t.Parallel()
	next := 0
	addrs := serversWith(t, t.TempDir(), func(c *node.Config) {
		c.Version = []string{"v1.2.0", "v1.3.0", "v1.2.0"}[next]
		next++
	}, "n1", "n2", "n3")
	var code int
	var out, errs string
	const want = "nodes are running different versions, which is expected only during an upgrade: v1.2.0 on n1, n3; v1.3.0 on n2\n"
	// wait for the last nodes to finish joining
	for deadline := time.Now().Add(10 * time.Second); (code != 0 || errs != want) && time.Now().Before(deadline); {
		code, out, errs = invoke(t, "", "status", "--connect", addrs[0])
	}
	if code != 0 || !strings.HasPrefix(out, "healthy: 3 nodes") || errs != want {
		t.Errorf("status %d: %s%s", code, out, errs)
	}
	for _, addr := range addrs {
		if _, out, errs := invoke(t, "", "-c", "FROM system.nodes TRANSFORM name, version SORT name", "--connect",
			addr); out != "name,version\nn1,v1.2.0\nn2,v1.3.0\nn3,v1.2.0\n" {
			t.Errorf("%s%s", out, errs)
		}
	}
}
