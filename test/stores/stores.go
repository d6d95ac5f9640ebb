// Package stores has file stores whose calls fail, as those of a cluster do that cannot be reached.
package stores

import (
	"context"
	"sync"

	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Gated is the base of a store that asks before each call.
type Gated struct {
	sdfs.Backend
	mu   sync.Mutex
	n    int
	gate func(n int, call string) error
}

// NewGated returns a store over the disk of another, whose calls a gate may refuse. It is closed before the other.
func NewGated(of *sdfs.EmbeddedStore, sizes sdfs.BlockSizes) (*sdfs.Store, *Gated) {
	gate := &Gated{Backend: of.Backend()}
	return sdfs.NewStore(gate, sizes), gate
}

// SetGate has f decide about each call from now on, and counts them anew; nil lets all pass. n begins with 1, and call is the name of a method of sdfs.Backend.
func (b *Gated) SetGate(f func(n int, call string) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.n, b.gate = 0, f
}

// Calls is how many there were since SetGate.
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

// CheckWritable implements sdfs.Backend, as do the others.
func (b *Gated) CheckWritable() error {
	if err := b.pass("CheckWritable"); err != nil {
		return err
	}
	return b.Backend.CheckWritable()
}

// Stat asks first.
func (b *Gated) Stat(ctx context.Context, name string) (info sdfs.FileInfo, err error) {
	if err := b.pass("Stat"); err != nil {
		return info, err
	}
	return b.Backend.Stat(ctx, name)
}

// List asks first.
func (b *Gated) List(ctx context.Context, prefix, pattern string) ([]sdfs.FileInfo, error) {
	if err := b.pass("List"); err != nil {
		return nil, err
	}
	return b.Backend.List(ctx, prefix, pattern)
}

// Open asks first.
func (b *Gated) Open(ctx context.Context, name string) (c sdfs.Content, err error) {
	if err := b.pass("Open"); err != nil {
		return c, err
	}
	return b.Backend.Open(ctx, name)
}

// OpenMany asks first.
func (b *Gated) OpenMany(ctx context.Context, names []string) ([]sdfs.Content, error) {
	if err := b.pass("OpenMany"); err != nil {
		return nil, err
	}
	return b.Backend.OpenMany(ctx, names)
}

// OpenLastGeneration asks first.
func (b *Gated) OpenLastGeneration(ctx context.Context, l sdfs.LastGeneration) (c sdfs.Content, err error) {
	if err := b.pass("OpenLastGeneration"); err != nil {
		return c, err
	}
	return b.Backend.OpenLastGeneration(ctx, l)
}

// NewBlock asks first.
func (b *Gated) NewBlock(ctx context.Context) (sdfs.BlockWriter, error) {
	if err := b.pass("NewBlock"); err != nil {
		return nil, err
	}
	return b.Backend.NewBlock(ctx)
}

// PutSmall asks first.
func (b *Gated) PutSmall(ctx context.Context, data [][]byte) ([]namespace.Block, error) {
	if err := b.pass("PutSmall"); err != nil {
		return nil, err
	}
	return b.Backend.PutSmall(ctx, data)
}

// Read asks first.
func (b *Gated) Read(ctx context.Context, of namespace.Block, off int64, p []byte, willReread bool) error {
	if err := b.pass("Read"); err != nil {
		return err
	}
	return b.Backend.Read(ctx, of, off, p, willReread)
}

// Propose asks first.
func (b *Gated) Propose(ctx context.Context, e namespace.Entry) error {
	if err := b.pass("Propose"); err != nil {
		return err
	}
	return b.Backend.Propose(ctx, e)
}

// Append asks first.
func (b *Gated) Append(ctx context.Context, name string, data []byte) error {
	if err := b.pass("Append"); err != nil {
		return err
	}
	return b.Backend.Append(ctx, name, data)
}

// Close leaves the base to the store that opened it.
func (*Gated) Close() error { return nil }
