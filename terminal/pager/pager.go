// Package pager shows output that is longer than the screen in a pager, such as
// less.
package pager

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/rainsql/rainsql/connect"
)

// ErrClosed is returned when the user quits the pager before the end of the output. It stops the
// query but is not a failure.
var ErrClosed = fmt.Errorf("the pager was closed: %w", connect.ErrEnough)

// command returns the pager command: $RAINSQL_PAGER, $PAGER or less. An empty string disables
// paging.
func command() string {
	for _, name := range []string{"RAINSQL_PAGER", "PAGER"} {
		if v, ok := os.LookupEnv(name); ok {
			return v
		}
	}
	return "less"
}

// A Pager is a running pager process. It is not safe for concurrent use.
type Pager struct {
	cmd    *exec.Cmd
	in     io.WriteCloser
	done   func()
	failed bool
}

// Start starts a pager on the given screen. It returns nil if no pager is available. The pager is
// sent SIGTERM when ctx is done. If the suspend callback is not nil, it is called when the pager
// takes over the terminal, and the function that it returns is called when the pager exits. The
// given number of header lines stay visible while scrolling, if the pager supports that.
func Start(ctx context.Context, screen *os.File, suspend func() (done func()), headerLines int) *Pager {
	line := command()
	words := strings.Fields(line)
	if len(words) == 0 {
		return nil
	}
	if _, err := exec.LookPath(words[0]); err != nil {
		return nil
	}
	cmd := exec.CommandContext(ctx, "sh", "-c", line) // the pager command may be a pipeline
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.Env = os.Environ()
	options := "-SR"
	if headerLines > 0 && keepsHeader(ctx, words[0]) {
		options += fmt.Sprintf(" --header=%d", headerLines)
	}
	for _, v := range []struct{ name, value string }{{"LESS", options}, {"LESSCHARSET", "utf-8"}} {
		if os.Getenv(v.name) == "" {
			cmd.Env = append(cmd.Env, v.name+"="+v.value)
		}
	}
	cmd.Stdout, cmd.Stderr = screen, screen
	in, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return nil
	}
	p := &Pager{cmd: cmd, in: in, done: func() {}}
	if suspend != nil {
		p.done = suspend()
	}
	return p
}

// keepsHeader reports whether the pager is a version of less that supports --header. Older versions
// fail on that option.
func keepsHeader(ctx context.Context, name string) bool {
	if filepath.Base(name) != "less" {
		return false
	}
	help, _ := exec.CommandContext(ctx, name, "--help").Output() // treat an error as lack of support
	return strings.Contains(string(help), "--header")
}

// Write implements io.Writer. It returns ErrClosed after the pager exits.
func (p *Pager) Write(b []byte) (int, error) {
	n, err := p.in.Write(b)
	if err != nil {
		return n, ErrClosed
	}
	return n, nil
}

// Close closes the pager's input and waits for it to exit.
func (p *Pager) Close() error {
	defer p.done()
	p.in.Close() //nolint:errcheck // the pager may have exited
	p.failed = p.cmd.Wait() != nil
	return nil
}

// Show displays text in a pager and reports whether it succeeded.
func Show(ctx context.Context, screen *os.File, suspend func() (done func()), text string) bool {
	p := Start(ctx, screen, suspend, 0)
	if p == nil {
		return false
	}
	_, err := io.WriteString(p, text)
	p.Close() //nolint:errcheck // Close always returns nil
	return err != nil || !p.failed
}
