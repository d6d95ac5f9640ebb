// Package stores provides file stores whose calls can be made to fail, as they do when a cluster is
// unreachable.
package stores

import (
	"context"
	"sync"

	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Gated is an sdfs.Backend that consults a gate function before each call.
type Gated struct {
	sdfs.Backend
	mu   sync.Mutex
	n    int
	gate func(n int, call string) error
}

// NewGated returns a store that shares the backend of another store, and the gate that can reject
// its calls. The returned store must be closed before the underlying one.
func NewGated(of *sdfs.EmbeddedStore, sizes sdfs.BlockSizes) (*sdfs.Store, *Gated) {
	gate := &Gated{Backend: of.Backend()}
	return sdfs.NewStore(gate, sizes), gate
}

// SetGate installs f to decide whether each subsequent call fails, and resets the call count. A nil
// f allows all calls. The function receives the call number, starting at 1, and the name of the
// sdfs.Backend method.
func (b *Gated) SetGate(f func(n int, call string) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.n, b.gate = 0, f
}

// Calls returns the number of calls since the last SetGate.
func (b *Gated) Calls() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.n
}

func (b *Gated) pass(call string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.n++
	if b.gate == nil {
		return nil
	}
	return b.gate(b.n, call)
}

// CheckWritable implements sdfs.Backend.
func (b *Gated) CheckWritable() error {
	if err := b.pass("CheckWritable"); err != nil {
		return err
	}
	return b.Backend.CheckWritable()
}

// Stat implements sdfs.Backend.
func (b *Gated) Stat(ctx context.Context, name string) (info sdfs.FileInfo, err error) {
	if err := b.pass("Stat"); err != nil {
		return info, err
	}
	return b.Backend.Stat(ctx, name)
}

// List implements sdfs.Backend.
func (b *Gated) List(ctx context.Context, prefix, pattern string) ([]sdfs.FileInfo, error) {
	if err := b.pass("List"); err != nil {
		return nil, err
	}
	return b.Backend.List(ctx, prefix, pattern)
}

// Open implements sdfs.Backend.
func (b *Gated) Open(ctx context.Context, name string) (c sdfs.Content, err error) {
	if err := b.pass("Open"); err != nil {
		return c, err
	}
	return b.Backend.Open(ctx, name)
}

// OpenMany implements sdfs.Backend.
func (b *Gated) OpenMany(ctx context.Context, names []string) ([]sdfs.Content, error) {
	if err := b.pass("OpenMany"); err != nil {
		return nil, err
	}
	return b.Backend.OpenMany(ctx, names)
}

// OpenLastGeneration implements sdfs.Backend.
func (b *Gated) OpenLastGeneration(ctx context.Context, l sdfs.LastGeneration) (c sdfs.Content, err error) {
	if err := b.pass("OpenLastGeneration"); err != nil {
		return c, err
	}
	return b.Backend.OpenLastGeneration(ctx, l)
}

// NewBlock implements sdfs.Backend.
func (b *Gated) NewBlock(ctx context.Context) (sdfs.BlockWriter, error) {
	if err := b.pass("NewBlock"); err != nil {
		return nil, err
	}
	return b.Backend.NewBlock(ctx)
}

// PutSmall implements sdfs.Backend.
func (b *Gated) PutSmall(ctx context.Context, data [][]byte) ([]namespace.Block, error) {
	if err := b.pass("PutSmall"); err != nil {
		return nil, err
	}
	return b.Backend.PutSmall(ctx, data)
}

// Read implements sdfs.Backend.
func (b *Gated) Read(ctx context.Context, of namespace.Block, off int64, p []byte, willReread bool) error {
	if err := b.pass("Read"); err != nil {
		return err
	}
	return b.Backend.Read(ctx, of, off, p, willReread)
}

// Propose implements sdfs.Backend.
func (b *Gated) Propose(ctx context.Context, e namespace.Entry) error {
	if err := b.pass("Propose"); err != nil {
		return err
	}
	return b.Backend.Propose(ctx, e)
}

// Append implements sdfs.Backend.
func (b *Gated) Append(ctx context.Context, name string, data []byte) error {
	if err := b.pass("Append"); err != nil {
		return err
	}
	return b.Backend.Append(ctx, name, data)
}

// Close does nothing, because the underlying store owns the backend.
func (*Gated) Close() error { return nil }
