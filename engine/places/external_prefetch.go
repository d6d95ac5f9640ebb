package places

import (
	"context"
	"sync"

	"github.com/rainsql/rainsql/connect/external"
)

// An externalPrefetcher opens the files of a glob concurrently, ahead of a query that reads them in
// order, to hide request latency. It is safe for concurrent use.
type externalPrefetcher struct {
	open func(ctx context.Context, address string) (*external.File, error)

	ctx    context.Context
	cancel context.CancelFunc
	names  []string
	at     map[string]int // maps each URL to its index in the names slice

	mu    sync.Mutex
	ahead map[string]*openingFile
	work  sync.WaitGroup
}

// An openingFile is a file that is being opened. Its file and err fields are valid once the channel
// named done is closed.
type openingFile struct {
	done chan struct{}
	file *external.File
	err  error
}

// maxOpening is the maximum number of files that are opened concurrently.
const maxOpening = 16

func newExternalPrefetcher(
	ctx context.Context, names []string, open func(ctx context.Context, address string) (*external.File, error),
) *externalPrefetcher {
	a := &externalPrefetcher{
		open: open, names: names, at: make(map[string]int, len(names)), ahead: map[string]*openingFile{},
	}
	a.ctx, a.cancel = context.WithCancel(ctx)
	for i, name := range names {
		a.at[name] = i
	}
	return a
}

// take returns a file and starts opening the files that follow it.
func (a *externalPrefetcher) take(ctx context.Context, address string) (*external.File, error) {
	i, ok := a.at[address]
	if !ok {
		return a.open(ctx, address)
	}
	a.mu.Lock()
	for _, next := range a.names[i:min(i+maxOpening, len(a.names))] {
		if a.ahead[next] == nil && a.ctx.Err() == nil {
			a.begin(next)
		}
	}
	own := a.ahead[address]
	delete(a.ahead, address)
	a.mu.Unlock()
	if own == nil {
		return a.open(ctx, address)
	}
	select {
	case <-own.done:
		return own.file, own.err
	case <-ctx.Done():
		a.work.Go(func() { own.close() })
		return nil, context.Cause(ctx)
	}
}

// begin opens a file in the background. a.mu must be held.
func (a *externalPrefetcher) begin(address string) {
	f := &openingFile{done: make(chan struct{})}
	a.ahead[address] = f
	a.work.Go(func() {
		defer close(f.done)
		f.file, f.err = a.open(a.ctx, address)
	})
}

// close discards a file that will not be read.
func (f *openingFile) close() {
	<-f.done
	if f.file != nil && f.file.Rest != nil {
		_ = f.file.Rest.Close() // the file was only read
	}
}

// close cancels the requests for files that were not taken.
func (a *externalPrefetcher) close() error {
	a.cancel()
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, f := range a.ahead {
		f.close()
	}
	clear(a.ahead)
	a.work.Wait()
	return nil
}
