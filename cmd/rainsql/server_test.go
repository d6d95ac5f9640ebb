package main

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/server"
)

// A testServer is an in-process server, configured the same way as `rainsql server`.
type testServer struct {
	*server.Server
	t     *testing.T
	flags *serverFlags
}

func startServer(t *testing.T, args ...string) *testServer {
	t.Helper()
	dir := t.TempDir()
	s := &testServer{t: t, flags: &serverFlags{std: streams{err: os.Stderr}, data: &dir}}
	started, ended := make(chan struct{}), make(chan error, 1)
	s.flags.onStarted = func(running *server.Server) {
		s.Server = running
		close(started)
	}
	cmd := s.flags.command()
	s.flags.cfg.ReserveBytes = 1 << 12
	cmd.SetArgs(append([]string{
		"--listen=127.0.0.1:0", "--profile=local", "--quiet", "--drain=1s", "--min-free-mb=0",
	}, args...))
	ctx, stop := context.WithCancel(context.Background())
	go func() { ended <- cmd.ExecuteContext(ctx) }()
	select {
	case <-started:
	case err := <-ended:
		t.Fatal(err)
	}
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	ready, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := s.WaitReady(ready); err != nil {
		t.Fatal(err)
	}
	return s
}

// admin runs a command with the admin certificate created by makeCerts.
func (s *testServer) admin(args ...string) string {
	s.t.Helper()
	code, out, errs := invoke(s.t, "", append(args, "--connect", s.Addr(), "--certs", "certs/boss")...)
	if code != 0 {
		s.t.Fatal(args, errs)
	}
	return strings.TrimSpace(out)
}

// request sends an HTTP request. If the token is not empty, the request is authenticated with it.
func (s *testServer) request(ctx context.Context, token, method, path, body string) (status int, text string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(ctx, method, "http://"+s.HTTP()+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return response.StatusCode, string(content)
}

func (s *testServer) query(token, text string) (status int, response string) {
	s.t.Helper()
	return s.request(s.t.Context(), token, http.MethodPost, "/query", text)
}

// waitForLog waits until the server's log has a line that contains all of the given strings.
func (s *testServer) waitForLog(parts ...string) {
	s.t.Helper()
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		log, err := os.ReadFile(filepath.Join(*s.flags.data, "logs", "rainsql.log"))
		for line := range strings.Lines(string(log)) {
			found := true
			for _, part := range parts {
				found = found && strings.Contains(line, part)
			}
			if found {
				return
			}
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("no line of the log has %q (%v):\n%s", parts, err, log)
		}
	}
}
