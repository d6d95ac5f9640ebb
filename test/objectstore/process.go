package objectstore

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Programs returns the paths of the S3 server binaries listed in RAINSQL_TEST_S3, which has the
// same format as PATH.
func Programs() []string { return filepath.SplitList(os.Getenv("RAINSQL_TEST_S3")) }

// Process is a real S3 server on a loopback port, with one bucket called "bucket".
type Process struct {
	URL string
	Dir string // directory that holds the bucket; unused by moto

	t             testing.TB
	program, port string
	attr          *syscall.SysProcAttr
	cmd           *exec.Cmd
}

// StartProcess runs versitygw, rclone or moto_server until the test ends. The attr argument may be
// nil.
func StartProcess(t testing.TB, program string, attr *syscall.SysProcAttr) *Process {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Process{URL: "http://" + l.Addr().String(), Dir: t.TempDir(), t: t, program: program, attr: attr}
	_, p.port, _ = net.SplitHostPort(l.Addr().String())
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(p.Dir, "bucket"), 0o700); err != nil {
		t.Fatal(err)
	}
	p.Start()
	t.Cleanup(p.Kill)
	if filepath.Base(program) == "moto_server" {
		p.createBucket()
		p.serializeConditionalWrites()
	}
	return p
}

// Start starts the server, or restarts it after Kill.
func (p *Process) Start() {
	address := "127.0.0.1:" + p.port
	args, ok := map[string][]string{
		"versitygw":   {"--port", address, "posix", p.Dir},
		"rclone":      {"serve", "s3", "--config", "", "--addr", address, "--auth-key", "test,testtest", p.Dir},
		"moto_server": {"--host", "127.0.0.1", "--port", p.port},
	}[filepath.Base(p.program)]
	if !ok {
		p.t.Fatalf("%s is not versitygw, rclone or moto_server", p.program)
	}
	p.cmd = exec.Command(p.program, args...)
	p.cmd.Env = append(os.Environ(), "ROOT_ACCESS_KEY=test", "ROOT_SECRET_KEY=testtest")
	p.cmd.SysProcAttr = p.attr
	if err := p.cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	for range 1200 {
		if c, err := net.Dial("tcp", address); err == nil {
			_ = c.Close()
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	p.Kill()
	p.t.Fatalf("%s does not listen", p.program)
}

func (p *Process) createBucket() {
	r, err := http.NewRequestWithContext(p.t.Context(), http.MethodPut, p.URL+"/bucket", nil)
	if err != nil {
		p.t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	if err := response.Body.Close(); err != nil || response.StatusCode != http.StatusOK {
		p.t.Fatalf("creating the bucket: %s, %v", response.Status, err)
	}
}

// serializeConditionalWrites puts a proxy in front of the server. moto checks If-Match and stores
// the object in two steps without a lock, so two writers can both succeed, which S3 does not allow.
func (p *Process) serializeConditionalWrites() {
	server := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:" + p.port})
	var writing sync.Mutex
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Header.Get("If-Match")+r.Header.Get("If-None-Match") != "" {
			writing.Lock()
			defer writing.Unlock()
		}
		server.ServeHTTP(w, r)
	}))
	p.t.Cleanup(proxy.Close)
	p.URL = proxy.URL
}

// Kill terminates the server abruptly.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

// Getenv returns the value of an environment variable that configures clients for this server.
func (p *Process) Getenv(name string) string {
	return map[string]string{
		"AWS_ENDPOINT_URL": p.URL, "AWS_REGION": "us-east-1",
		"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "testtest",
	}[name]
}
