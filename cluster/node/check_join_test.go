package node

import (
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"github.com/rainsql/rainsql/cluster/identity"
)

// bootObserved starts a node and captures its log messages.
func bootObserved(
	t *testing.T, dir, listen string, certs *identity.Bundle, join ...string,
) (*Node, *observer.ObservedLogs) {
	t.Helper()
	core, logs := observer.New(zap.WarnLevel)
	n, err := Start(Config{
		Dir: dir, Name: filepath.Base(dir), Listen: listen, GossipListen: "127.0.0.1:0", HTTPListen: "127.0.0.1:0",
		Join: join, Certs: certs, Profile: "local",
		ReserveBytes: 1 << 16, Drain: time.Second, Logger: zap.New(core), OnFatal: func(err error) {
			t.Error("fatal:", err)
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return n, logs
}

// waitForLog waits for a log message that contains the given string, and returns the number of such
// messages.
func waitForLog(t *testing.T, logs *observer.ObservedLogs, words string) int {
	t.Helper()
	count := func() (n int) {
		for _, line := range logs.All() {
			text := line.Message
			for _, f := range line.Context {
				if err, ok := f.Interface.(error); ok && f.Type == zapcore.ErrorType {
					text += " " + err.Error()
				}
			}
			if strings.Contains(text, words) {
				n++
			}
		}
		return n
	}
	until(t, words, func() bool { return count() > 0 })
	return count()
}

// TestJoinLater checks that a node that already has its own cluster ignores a --join address that
// belongs to another cluster, and logs instructions for joining that cluster.
func TestJoinLater(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	n1 := boot(t, filepath.Join(root, "n1"), nil)
	defer stop(t, n1)
	n2 := boot(t, filepath.Join(root, "n2"), nil)
	until(t, "two clusters", func() bool {
		one, _ := n1.Ready()
		two, _ := n2.Ready()
		return one && two
	})
	stop(t, n2)
	n2, logs := bootObserved(t, filepath.Join(root, "n2"), "127.0.0.1:0", nil, n1.Addr())
	defer stop(t, n2)
	if n := waitForLog(t, logs, "set --data to an empty directory"); n != 1 {
		t.Errorf("it says so %d times", n)
	}
}

// TestAllJoin checks that when every node is started with --join, the nodes log that there is no
// cluster to join.
func TestAllJoin(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	n1 := boot(t, filepath.Join(root, "n1"), nil, silent.Addr().String())
	defer stop(t, n1)
	n2, logs := bootObserved(t, filepath.Join(root, "n2"), "127.0.0.1:0", nil, n1.Addr())
	defer stop(t, n2)
	if n := waitForLog(t, logs, "start one of them without --join"); n != 1 {
		t.Errorf("it says so %d times", n)
	}
}

// TestJoinCertificates checks the advice that is logged when a joining node's certificates do not
// match the cluster's.
func TestJoinCertificates(t *testing.T) {
	t.Parallel()
	root, ca := t.TempDir(), t.TempDir()
	load := func(ca, name string) *identity.Bundle {
		t.Helper()
		if err := identity.IssueNode(ca, filepath.Join(ca, name), name, nil); err != nil {
			t.Fatal(err)
		}
		b, err := identity.Load(filepath.Join(ca, name), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	other := t.TempDir()
	for _, dir := range []string{ca, other} {
		if err := identity.CreateCA(dir); err != nil {
			t.Fatal(err)
		}
	}
	secure, plain := boot(t, filepath.Join(root, "n1"), load(ca, "n1")), boot(t, filepath.Join(root, "n2"), nil)
	defer stop(t, secure)
	defer stop(t, plain)
	for _, tc := range []struct {
		name  string
		certs *identity.Bundle
		join  *Node
		words string
	}{
		{"n3", nil, secure, "pass the resulting directory with --certs"},
		{"n4", load(ca, "n4"), plain, "must use certificates, or none"},
		{"n5", load(other, "n5"), secure, "signed by a different authority"},
	} {
		n, logs := bootObserved(t, filepath.Join(root, tc.name), "127.0.0.1:0", tc.certs, tc.join.Addr())
		waitForLog(t, logs, tc.words)
		stop(t, n)
	}
}
