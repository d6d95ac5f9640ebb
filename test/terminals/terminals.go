//go:build unix

// Package terminals runs a program on a pseudo-terminal and reads its screen as a user would see
// it. It is used for tests and screenshots.
package terminals

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/creack/pty"
	"github.com/hinshun/vt10x"
)

// Terminal is a program on a pseudo-terminal. Its methods may be called
// concurrently.
type Terminal struct {
	cmd *exec.Cmd
	tty *os.File
	vt  vt10x.Terminal

	mu      sync.Mutex
	changed chan struct{} // closed and replaced when the screen changes
	written int64
	ended   chan struct{}
}

// Start runs cmd on a new terminal of the given size.
func Start(cmd *exec.Cmd, columns, lines int) (*Terminal, error) {
	tty, err := pty.StartWithSize(cmd, &pty.Winsize{Rows: uint16(lines), Cols: uint16(columns)})
	if err != nil {
		return nil, err
	}
	t := &Terminal{cmd: cmd, tty: tty, changed: make(chan struct{}), ended: make(chan struct{})}
	t.vt = vt10x.New(vt10x.WithSize(columns, lines), vt10x.WithWriter(tty))
	go t.read()
	return t, nil
}

func (t *Terminal) read() {
	defer close(t.ended)
	buf := make([]byte, 1<<16)
	var f filter
	for {
		n, err := t.tty.Read(buf)
		if n > 0 {
			t.vt.Write(f.pass(buf[:n])) //nolint:errcheck // cannot fail
			t.mu.Lock()
			t.written += int64(n)
			close(t.changed)
			t.changed = make(chan struct{})
			t.mu.Unlock()
		}
		if err != nil {
			return // the program has closed the terminal
		}
	}
}

// Type sends keystrokes. For example, "\r" is Enter and "\x03" is Ctrl-C.
func (t *Terminal) Type(keys string) error {
	_, err := t.tty.WriteString(keys)
	return err
}

// Paste sends text as a bracketed paste.
func (t *Terminal) Paste(text string) error {
	return t.Type("\x1b[200~" + strings.ReplaceAll(text, "\n", "\r") + "\x1b[201~")
}

// Resize changes the size of the terminal.
func (t *Terminal) Resize(columns, lines int) error {
	t.vt.Resize(columns, lines)
	return pty.Setsize(t.tty, &pty.Winsize{Rows: uint16(lines), Cols: uint16(columns)})
}

// Screen returns the text on the screen, without trailing spaces or trailing empty lines.
func (t *Terminal) Screen() string {
	lines := strings.Split(t.vt.String(), "\n")
	for i, l := range lines {
		lines[i] = strings.TrimRight(l, " \x00")
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

// Emulator returns the terminal emulator, which provides access to colors and the cursor.
func (t *Terminal) Emulator() vt10x.Terminal { return t.vt }

// Written returns the number of bytes that the program has written to the terminal.
func (t *Terminal) Written() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.written
}

// Signal sends a signal to the program.
func (t *Terminal) Signal(sig os.Signal) error { return t.cmd.Process.Signal(sig) }

// Patience is the timeout for Wait and Close. It is much longer than they normally need.
const Patience = 30 * time.Second

// Wait waits until the given predicate returns true for the screen. On failure, the error includes
// the screen's contents.
func (t *Terminal) Wait(what string, ok func(screen string) bool) error {
	deadline := time.NewTimer(Patience)
	defer deadline.Stop()
	for {
		t.mu.Lock()
		changed := t.changed
		t.mu.Unlock()
		if ok(t.Screen()) {
			return nil
		}
		select {
		case <-changed:
		case <-t.ended:
			if ok(t.Screen()) {
				return nil
			}
			return fmt.Errorf("the program ended before %s; the screen:\n%s", what, t.Screen())
		case <-deadline.C:
			return fmt.Errorf("no %s after %s; the screen:\n%s", what, Patience, t.Screen())
		}
	}
}

// Close waits for the program to exit, kills it after Patience, and returns its exit error.
func (t *Terminal) Close() error {
	select {
	case <-t.ended:
	case <-time.After(Patience):
		t.cmd.Process.Kill() //nolint:errcheck // the process may have exited
	}
	err := t.cmd.Wait()
	t.tty.Close() //nolint:errcheck // no pending writes
	<-t.ended
	return err
}

// Kill terminates the program immediately.
func (t *Terminal) Kill() {
	t.cmd.Process.Kill() //nolint:errcheck // the process may have exited
	t.cmd.Wait()         //nolint:errcheck // an error is expected after Kill
	t.tty.Close()        //nolint:errcheck // no pending writes
	<-t.ended
}
