package process

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rainsql/rainsql/internal/race"
	"github.com/rainsql/rainsql/internal/vfs"
)

// output collects the output of a process. It can be read while the process is writing.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// TestSample checks that the script behind `make cluster` starts three working servers and that
// Ctrl-C stops all of them.
func TestSample(t *testing.T) {
	if race.Enabled {
		t.Skip("servers are processes of their own, which the race detector does not see")
	}
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "cluster")
	cmd := exec.Command("sh", "../../../internal/tools/cluster.sh", program(t), dir)
	cmd.Env = append(os.Environ(), "HOST="+block+fmt.Sprint(made.Add(1)))
	cmd.SysProcAttr = endWithParent()
	var out output
	cmd.Stdout, cmd.Stderr = &out, &out
	signals := make(chan os.Signal, 1)
	// If the test runs as a shell's background job, SIGINT is ignored, and child processes inherit
	// that. Installing a handler restores the default behavior for them.
	signal.Notify(signals, os.Interrupt)
	err := cmd.Start()
	signal.Stop(signals)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	deadline := time.After(2 * time.Minute)
	for !strings.Contains(out.String(), "Press Ctrl-C to stop the servers") {
		select {
		case err := <-ended:
			t.Fatalf("it ended: %v\n%s", err, &out)
		case <-deadline:
			_ = cmd.Process.Signal(syscall.SIGTERM)
			t.Fatalf("it does not come so far:\n%s", &out)
		case <-time.After(50 * time.Millisecond):
		}
	}
	// The expected counts were computed with awk from the output of `rainsql gen signs --rows
	// 200000`.
	if !strings.Contains(out.String(), "│ Streetname │ 82598 │") {
		t.Errorf("it does not show the answer:\n%s", &out)
	}
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("%v\n%s", err, &out)
		}
	case <-time.After(time.Minute):
		_ = cmd.Process.Signal(syscall.SIGTERM)
		t.Fatalf("it goes on:\n%s", &out)
	}
	for n := range 3 {
		lock, err := os.OpenFile(filepath.Join(dir, fmt.Sprint("n", n+1), "LOCK"), os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		if free, err := vfs.TryLock(lock, false); !free {
			t.Errorf("server %d is still there: %v", n+1, err)
		}
		lock.Close()
	}
}
