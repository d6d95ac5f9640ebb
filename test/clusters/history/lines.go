package history

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/rainsql/rainsql/sdfs"
)

// Lines records the outcomes of single-line appends to a file. It is safe for concurrent use.
type Lines struct {
	mu      sync.Mutex
	done    map[string]bool // acknowledged lines
	unknown map[string]bool
}

// NewLines returns an empty Lines.
func NewLines() *Lines { return &Lines{done: map[string]bool{}, unknown: map[string]bool{}} }

// Write appends count lines sequentially on behalf of one writer, calling the pause callback before
// each append. It stops at the first append that definitely fails.
func (l *Lines) Write(ctx context.Context, s *sdfs.Store, name string, writer, count int, pause func()) error {
	for i := range count {
		pause()
		line := fmt.Sprintf("%d %d", writer, i)
		err := s.Append(ctx, name, []byte(line+"\n"))
		l.mu.Lock()
		switch {
		case err == nil:
			l.done[line] = true
		case errors.Is(err, sdfs.ErrUnknown):
			l.unknown[line] = true
		}
		l.mu.Unlock()
		if err != nil && !errors.Is(err, sdfs.ErrUnknown) {
			return fmt.Errorf("%q: %w", line, err)
		}
	}
	return nil
}

// Count returns the number of acknowledged lines and the number of lines whose outcome is unknown.
func (l *Lines) Count() (done, unknown int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.done), len(l.unknown)
}

// Check verifies the contents of the file. Every acknowledged line must appear exactly once, any
// other line must be from an append with an unknown outcome, and each writer's lines must be in
// order.
func (l *Lines) Check(content string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := map[int]int{}
	seen := map[string]bool{}
	for line := range strings.Lines(content) {
		line = strings.TrimSuffix(line, "\n")
		var writer, i int
		if _, err := fmt.Sscanf(line, "%d %d", &writer, &i); err != nil {
			return fmt.Errorf("a line %q that nobody wrote", line)
		}
		switch {
		case seen[line]:
			return fmt.Errorf("%q is there twice", line)
		case !l.done[line] && !l.unknown[line]:
			return fmt.Errorf("%q is there, though its append failed", line)
		case i < next[writer]:
			return fmt.Errorf("%q comes after a later one of its writer", line)
		}
		seen[line], next[writer] = true, i
	}
	for line := range l.done {
		if !seen[line] {
			return fmt.Errorf("%q was acknowledged, and is not there", line)
		}
	}
	return nil
}
