package task

import (
	"context"
	"errors"
	"io"
	"sync"
	"testing"

	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
)

// wayOut is a RemoteOutput that accepts all rows but no errors.
type wayOut struct {
	mu     *sync.Mutex
	failed *error
	early  *int // outputs that ended before Failed was called
}

func (wayOut) Send(_ context.Context, m exchange.Message) (op.Flow, error) {
	m.Release()
	return op.More, m.Err
}

func (wayOut) Stopped() bool { return false }

func (w wayOut) Done() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if *w.failed == nil {
		*w.early++
	}
}

// Part.Failed is called before any remote output is closed, so that peers can distinguish a failure
// from the normal end of the rows.
func TestFailed(t *testing.T) {
	boom := errors.New("boom")
	for name, at := range map[string]func(int, func(error)) error{
		"a task fails": func(split int, _ func(error)) error {
			if split == 50 {
				return boom
			}
			return nil
		},
		"it is ended": func(split int, end func(error)) error {
			if split == 50 {
				end(boom)
			}
			return nil
		},
		"all goes well": func(int, func(error)) error { return nil },
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			var mu sync.Mutex
			var failed error
			early := 0
			known := make(chan struct{}) // closed once Failed has been called
			part := Part{
				LocalTasks:   func(stage, _ int) bool { return stage == 0 },
				RemoteOutput: func(_, _, _ int) exchange.RemoteOutput { return wayOut{&mu, &failed, &early} },
				Failed: func(err error) {
					mu.Lock()
					defer mu.Unlock()
					failed = err
					close(known)
				},
			}
			src := &numbers{splits: 500, at: func(split int) error {
				if split > 100 && name != "all goes well" { // keep the other tasks from finishing first
					<-known
				}
				return at(split, cancel)
			}}
			p, err := Start(ctx, pipeline(3, nil, toSink), part, runtimeFor(t, opener{source: src}, nil), &Stats{})
			if err != nil {
				t.Fatal(err)
			}
			err = p.Run(ctx)
			if again := p.Close(); again != nil {
				t.Error(again)
			}
			if name == "all goes well" {
				if err != nil || failed != nil || early != 3 {
					t.Errorf("err = %v, failed %v, %d ways ended", err, failed, early)
				}
				return
			}
			if !errors.Is(err, boom) || !errors.Is(failed, boom) || early != 0 {
				t.Errorf("err = %v, failed %v, %d ways ended before", err, failed, early)
			}
		})
	}
}

// closed is a fake receiver whose producers have all finished.
type closed struct{}

func (closed) Next(context.Context) (exchange.Message, error) { return exchange.Message{}, io.EOF }
func (closed) Stop()                                          {}

// Stopping a task closes its edges. This must not look like the normal end of the rows.
func TestNoEndOfRows(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	l := &receiveLeaf{closed{}}
	if _, err := l.next(ctx); !errors.Is(err, io.EOF) {
		t.Error(err)
	}
	boom := errors.New("boom")
	cancel(boom)
	if _, err := l.next(ctx); !errors.Is(err, boom) {
		t.Error(err)
	}
}
