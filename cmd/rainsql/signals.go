package main

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
)

// errInterrupted is the cancellation cause of a context canceled by Ctrl-C.
var errInterrupted = errors.New("interrupted")

// interrupts turns Ctrl-C into context cancellation. At the prompt, Ctrl-C cancels the running
// statement. Otherwise, it cancels the whole process. A second Ctrl-C exits immediately.
type interrupts struct {
	ch     chan os.Signal
	cancel context.CancelCauseFunc // cancels the root context

	mu        sync.Mutex
	statement context.CancelCauseFunc // cancels the statement running at the prompt
	prompt    bool                    // the prompt handles Ctrl-C between statements
	pressed   int                     // number of signals since the statement or the process started
	last      time.Time               // time of the last counted signal
	// set while a child process controls the terminal; Ctrl-C then never exits rainsql
	childActive bool
	idle        chan struct{} // signaled on Ctrl-C between statements
}

// signalDebounce is the interval within which repeated signals count as one. This is needed because
// timeout(1) signals the process and then its process group.
const signalDebounce = 50 * time.Millisecond

// catchSignals returns a context that is canceled by the first SIGINT, SIGTERM or SIGHUP.
func catchSignals() (context.Context, *interrupts) {
	ctx, cancel := context.WithCancelCause(context.Background())
	s := &interrupts{ch: make(chan os.Signal, 2), cancel: cancel, idle: make(chan struct{}, 1)}
	signal.Notify(s.ch, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	// Catch SIGPIPE so that writing to a closed pipe returns an error and cleanup still runs.
	// Ignoring the signal would also work, but child processes would then ignore it too.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go s.run()
	return ctx, s
}

func (s *interrupts) run() {
	for sig := range s.ch {
		if s.handleSignal(sig) {
			os.Exit(exitInterrupted)
		}
	}
}

// handleSignal handles sig and reports whether the process should exit immediately.
func (s *interrupts) handleSignal(sig os.Signal) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.prompt && sig == os.Interrupt {
		if s.statement == nil {
			select {
			case s.idle <- struct{}{}:
			default:
			}
			return false
		}
		s.statement(errInterrupted)
	} else {
		s.cancel(errInterrupted)
	}
	if s.childActive && sig == os.Interrupt {
		return false
	}
	now := time.Now()
	if s.pressed > 0 && now.Sub(s.last) < signalDebounce {
		return false
	}
	s.pressed++
	s.last = now
	return s.pressed > 1
}

// giveTerminal records that a child process controls the terminal. The caller must call the
// returned function when the child no longer controls it.
func (s *interrupts) giveTerminal() (done func()) {
	set := func(on bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.childActive = on
	}
	set(true)
	return func() { set(false) }
}

// atPrompt makes Ctrl-C cancel only the running statement. The returned channel is signaled when
// Ctrl-C is pressed between statements.
func (s *interrupts) atPrompt() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prompt = true
	return s.idle
}

// withInterrupt returns a context that Ctrl-C cancels. Ctrl-C has this effect until the returned
// function is called.
func (s *interrupts) withInterrupt(ctx context.Context) (_ context.Context, done func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	s.mu.Lock()
	before := s.statement
	if s.statement == nil {
		s.pressed = 0
	}
	s.statement = cancel
	s.mu.Unlock()
	return ctx, func() {
		s.mu.Lock()
		s.statement = before
		s.mu.Unlock()
		cancel(nil)
	}
}

// stop stops catching signals.
func (s *interrupts) stop() {
	signal.Stop(s.ch)
	close(s.ch)
	s.cancel(nil)
}
