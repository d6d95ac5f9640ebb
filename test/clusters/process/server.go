package process

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/test/clusters/hungfs"
	"github.com/rainsql/rainsql/test/clusters/proxy"
)

// A Server is a server process and its data directory, which persists across restarts.
type Server struct {
	Name    string
	Dir     string         // value of --data
	Disk    *hungfs.FS     // mounted at Dir if Options.Disks is set
	Proxies []*proxy.Proxy // RPC and gossip proxies if Options.Proxies is set

	c            *Cluster
	place        int
	addr, gossip string // addresses that other servers connect to
	args         []string
	bin          string // overrides the cluster's binary if set
	left         bool   // has left the cluster permanently
	shouldRun    bool   // started, and not yet killed or waited for

	mu     sync.Mutex
	cmd    *exec.Cmd     // nil if never started
	over   chan struct{} // closed when cmd exits
	end    error         // exit error of cmd
	ask    *client.Client
	output outputBuffer
}

// An outputBuffer collects the standard error of a process. It can be read while the process is
// writing.
type outputBuffer struct {
	mu   sync.Mutex
	text []byte
}

func (w *outputBuffer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text = append(w.text, p...)
	return len(p), nil
}

// Stderr returns everything that the server has written to standard error, across restarts.
func (s *Server) Stderr() string {
	s.output.mu.Lock()
	defer s.output.mu.Unlock()
	return string(s.output.text)
}

// Addr returns the address that clients connect to.
func (s *Server) Addr() string { return s.addr }

// Place returns the server's index in Cluster.Servers.
func (s *Server) Place() int { return s.place }

// Start starts the server process. The server is killed when the test process exits.
func (s *Server) Start() {
	s.c.t.Helper()
	if s.Running() {
		s.c.t.Fatal(s.Name, "runs already")
	}
	cmd := exec.Command(cmp.Or(s.bin, s.c.bin), s.args...)
	cmd.Stderr = &s.output // receives only panics and fatal errors, because of --quiet
	cmd.SysProcAttr = endWithParent()
	over, started := make(chan struct{}), make(chan error, 1)
	run := func() error {
		err := cmd.Start()
		started <- err
		if err == nil {
			err = cmd.Wait()
		}
		return err
	}
	// The kernel sends Pdeathsig when the thread that started the process exits, so keep that
	// thread alive.
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		var err error
		if s.c.Net != nil {
			err = s.c.Net.Do(s.place, run)
		} else {
			err = run()
		}
		select {
		case started <- err: // entering the namespace failed, so the callback was never called
		default:
		}
		s.mu.Lock()
		s.end = err
		s.mu.Unlock()
		close(over)
	}()
	err := <-started
	s.mu.Lock()
	s.cmd, s.over = cmd, over
	s.mu.Unlock()
	s.shouldRun = true
	if err != nil {
		s.c.t.Fatal(s.Name, err)
	}
}

// Running reports whether the server process is running.
func (s *Server) Running() bool {
	s.mu.Lock()
	over := s.over
	s.mu.Unlock()
	if over == nil {
		return false
	}
	select {
	case <-over:
		return false
	default:
		return true
	}
}

// signal sends sig to the process if it is running.
func (s *Server) signal(sig os.Signal) {
	s.c.t.Helper()
	if !s.Running() {
		return
	}
	if err := s.cmd.Process.Signal(sig); err != nil && !errors.Is(err, os.ErrProcessDone) {
		s.c.t.Error(s.Name, sig, err)
	}
}

// Kill sends SIGKILL and waits for the process to exit.
func (s *Server) Kill() {
	s.shouldRun = false
	s.signal(syscall.SIGKILL)
	_ = s.Wait(time.Minute) // an error is expected after SIGKILL
}

// Terminate sends SIGTERM.
func (s *Server) Terminate() { s.signal(syscall.SIGTERM) }

// Wait waits for the process to exit and returns its exit error.
func (s *Server) Wait(timeout time.Duration) error {
	s.c.t.Helper()
	s.mu.Lock()
	over := s.over
	s.mu.Unlock()
	if over == nil {
		return nil
	}
	select {
	case <-over:
		s.shouldRun = false
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.end
	case <-time.After(timeout):
		s.c.t.Errorf("%s does not end within %v", s.Name, timeout)
		return nil
	}
}

// Leave permanently removes the server from the cluster and waits for its process to exit.
func (s *Server) Leave() {
	s.c.t.Helper()
	st, err := s.Status()
	if err != nil {
		s.c.t.Fatal(s.Name, err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	o, err := s.c.Servers[0].client().Propose(ctx, state.Entry{Kind: state.Leave, Node: state.ID(st.GetId())})
	if err = errors.Join(err, o.Err); err != nil {
		s.c.t.Fatal(s.Name, err)
	}
	if err := s.Wait(time.Minute); err != nil {
		s.c.t.Error(s.Name, err)
	}
}

// client returns a client that connects only to this server.
func (s *Server) client() *client.Client {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ask == nil {
		s.ask = s.c.Client(s.place)
	}
	return s.ask
}

// Status requests the server's status.
func (s *Server) Status() (*api.StatusResponse, error) {
	if !s.Running() {
		return nil, errors.New("it does not run")
	}
	ctx, cancel := shortTimeout()
	defer cancel()
	return s.client().Status(ctx)
}

// Nodes returns the server's view of the cluster's nodes, or nil if the server does not respond.
func (s *Server) Nodes() []*api.NodeInfo { return nodes(s.client()) }

func nodes(cl *client.Client) []*api.NodeInfo {
	ctx, cancel := shortTimeout()
	defer cancel()
	resp, err := cl.Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
	if err != nil {
		return nil
	}
	return resp.GetNodes()
}

// Generation returns the generation of a file, or 0 if the file does not exist. If local is true,
// it reads the server's local state instead of the cluster's. It retries for up to a minute.
func (s *Server) Generation(name string, local bool) (uint64, error) {
	return generation(s.client(), name, local)
}

func generation(cl *client.Client, name string, local bool) (uint64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	resp, err := cl.Read(ctx, &api.ReadRequest{Local: local, What: &api.ReadRequest_File{File: name}})
	for _, f := range resp.GetFiles() {
		return f.GetGeneration(), nil
	}
	return 0, err
}

// HTTPAddr returns the address of the server's HTTP endpoint.
func (s *Server) HTTPAddr() string {
	host, _, _ := net.SplitHostPort(s.addr)
	return net.JoinHostPort(host, "7402")
}

// Metric returns the current value of the named metric.
func (s *Server) Metric(name string) (float64, error) {
	resp, err := http.Get("http://" + s.HTTPAddr() + "/metrics")
	if err != nil {
		return 0, err
	}
	defer func() { _ = resp.Body.Close() }()
	for in := bufio.NewScanner(resp.Body); in.Scan(); {
		if text, ok := strings.CutPrefix(in.Text(), name+" "); ok {
			return strconv.ParseFloat(text, 64)
		}
	}
	return 0, fmt.Errorf("there is no metric %s", name)
}

func (s *Server) metric(t testing.TB, name string) float64 {
	t.Helper()
	v, err := s.Metric(name)
	if err != nil {
		t.Fatal(s.Name, err)
	}
	return v
}
