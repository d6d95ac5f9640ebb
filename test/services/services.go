// Package services starts Kafka brokers and PostgreSQL servers for tests. Each server listens on a
// free loopback port, and is killed when its test ends.
package services

import (
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// freePort returns an unused port below the range that the kernel assigns to outgoing connections,
// so that the port stays free while a killed server restarts.
func freePort(t testing.TB) int {
	t.Helper()
	const first, count = 20000, 12000
	for range count {
		port := first + int(nextPort.Add(1))%count
		if l, err := net.Listen("tcp", address(port)); err == nil {
			check(t, l.Close())
			return port
		}
	}
	t.Fatal("there is no free port")
	return 0
}

var nextPort atomic.Int32

func init() { nextPort.Store(rand.Int32N(1 << 20)) } // test processes must not compete for the same ports

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// A process is a server process that can be killed and started again.
type process struct {
	t   testing.TB
	dir string

	cmd    *exec.Cmd // nil while the server is down
	exited chan struct{}
}

// start runs a command and waits until the isReady callback succeeds. It reruns the command if it
// exits, because a server refuses to start while processes from before a crash remain.
func (p *process) start(command func() *exec.Cmd, isReady func() error) {
	p.t.Helper()
	path := filepath.Join(p.dir, "output.log")
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	check(p.t, err)
	defer func() { check(p.t, log.Close()) }()
	for began := time.Now(); time.Since(began) < 2*time.Minute; time.Sleep(50 * time.Millisecond) {
		if p.cmd == nil {
			cmd, exited := command(), make(chan struct{})
			cmd.Dir, cmd.Stdout, cmd.Stderr = p.dir, log, log
			check(p.t, cmd.Start())
			go func() {
				_ = cmd.Wait() // the server is expected to be killed
				close(exited)
			}()
			p.cmd, p.exited = cmd, exited
		}
		select {
		case <-p.exited:
			p.cmd = nil
		default:
			if err = isReady(); err == nil {
				return
			}
		}
	}
	output, _ := os.ReadFile(path)
	p.t.Fatalf("the server did not start: %v\n%s", err, output[max(0, len(output)-4000):])
}

// kill sends SIGKILL to the server and its child processes.
func (p *process) kill() {
	if p.cmd != nil {
		killTree(p.cmd.Process)
		<-p.exited
		p.cmd = nil
	}
}
