package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/backoff"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// BlockStore is the storage in which a Backend reads and writes blocks: a blocks.ReplicatedStore on
// a server, or a blocks.ClientStore on a client.
type BlockStore interface {
	NewBlock(ctx context.Context, h blocks.WriteHeader) (blocks.BlockWriter, error)
	PutSmall(ctx context.Context, h blocks.WriteHeader, data [][]byte) ([]blocks.StoredBlock, error)
	Read(ctx context.Context, b namespace.Block, off int64, p []byte, willReread bool) error
	EnsureCopies(ctx context.Context, h blocks.WriteHeader, b namespace.Block,
		holders []state.Holder) ([]state.Holder, error)
}

// Backend gives one client access to a cluster's file store. It implements sdfs.Backend.
type Backend struct {
	cl      *client.Client
	blocks  BlockStore
	leases  *leaseManager
	pins    *pinManager
	cache   *manifestCache     // if nil, every open queries the cluster
	onStale func(at time.Time) // if nil, stale reads are not allowed

	mu      sync.Mutex
	unnamed map[namespace.BlockID]unnamedBlock
}

// unnamedBlock is a block that no log entry references yet.
type unnamedBlock struct {
	head    blocks.WriteHeader
	holders []state.Holder
	adopted bool // set if another store wrote the block and owns its lease
}

// ClientBlockBytes is the size of the blocks that a client writes. A client buffers two blocks in
// memory.
const ClientBlockBytes = 16 << 20

// ClientBlockSizes are the block sizes that a client uses.
var ClientBlockSizes = sdfs.BlockSizes{Block: ClientBlockBytes, Small: 256 << 10, MergeRun: 256}

// OpenStore returns a cluster's file store, accessed through any of its servers. The caller retains
// ownership of the client, which must outlive the store.
func OpenStore(cl *client.Client) *sdfs.Store { return NewClusterStore(cl).Store }

// NewBackend returns a Backend that modifies the namespace through the client cl. The caller
// retains ownership of the client.
func NewBackend(cl *client.Client, b BlockStore) *Backend {
	return &Backend{
		cl: cl, blocks: b, leases: newLeases(cl), pins: newPins(cl), unnamed: map[namespace.BlockID]unnamedBlock{},
	}
}

// NewServerBackend returns a Backend for a server's own use. Its leases end when the server is
// marked down. The caller retains ownership of the client.
func NewServerBackend(cl *client.Client, p *blocks.ReplicatedStore) *Backend {
	b := NewBackend(cl, serverBlocks{p})
	b.leases.owner, b.leases.state = p.Self(), p.State
	return b
}

// CheckWritable implements sdfs.Backend. It always succeeds, and the write itself reports any
// problem.
func (b *Backend) CheckWritable() error { return nil }

// ExplainError implements sdfs.Backend.
func (b *Backend) ExplainError(err error) error {
	switch {
	case errors.Is(err, client.ErrUnknown) && !errors.Is(err, sdfs.ErrUnknown):
		return fmt.Errorf("%w (%w)", err, sdfs.ErrUnknown)
	}
	return err
}

// Stat implements sdfs.Backend.
func (b *Backend) Stat(ctx context.Context, name string) (sdfs.FileInfo, error) {
	resp, err := b.cl.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_File{File: name}})
	if err != nil {
		return sdfs.FileInfo{}, err
	}
	if len(resp.GetFiles()) == 0 {
		return sdfs.FileInfo{}, notFound(name)
	}
	return decodeInfo(resp.GetFiles()[0]), nil
}

func notFound(name string) error {
	return &namespace.Refusal{Reason: sdfs.ErrNotFound, Name: name}
}

// List implements sdfs.Backend.
func (b *Backend) List(ctx context.Context, prefix, pattern string) (list []sdfs.FileInfo, err error) {
	old, copied := false, int64(0)
	err = b.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		if list, copied, err = receiveNames(ctx, conn, &api.NamesRequest{
			Prefix: prefix, Pattern: pattern, Copy: b.onStale != nil,
		}); status.Code(err) == codes.Unimplemented {
			old, err = true, nil
		}
		return err
	})
	if !old {
		b.reportCopyTime(copied)
		return list, err
	}
	// Fall back for older servers.
	resp, err := b.cl.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Files{Files: prefix}})
	if err != nil {
		return nil, err
	}
	return appendInfos(nil, resp.GetFiles()), nil
}

func receiveNames(
	ctx context.Context, conn grpc.ClientConnInterface, req *api.NamesRequest,
) (list []sdfs.FileInfo, copied int64, err error) {
	stream, err := api.NewFilesClient(conn).Names(ctx, req)
	if err != nil {
		return nil, 0, err
	}
	for {
		resp, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return list, copied, nil
		}
		if err != nil {
			return nil, 0, err
		}
		list, copied = appendInfos(list, resp.GetFiles()), max(copied, resp.GetCopyMicros())
	}
}

func appendInfos(list []sdfs.FileInfo, files []*api.File) []sdfs.FileInfo {
	list = slices.Grow(list, len(files))
	for _, f := range files {
		list = append(list, decodeInfo(f))
	}
	return list
}

func decodeInfo(f *api.File) sdfs.FileInfo {
	return sdfs.FileInfo{
		Name: f.GetName(), ID: f.GetId(), Generation: f.GetGeneration(), Version: f.GetVersion(), Size: f.GetBytes(),
		Blocks:  int(f.GetBlocks()),
		Created: time.UnixMicro(f.GetCreatedMicros()).UTC(), Modified: time.UnixMicro(f.GetModifiedMicros()).UTC(),
	}
}

// Open implements sdfs.Backend.
func (b *Backend) Open(ctx context.Context, name string) (sdfs.Content, error) {
	pin, request := b.pins.addPin(0)
	m, err := b.open(ctx, pin, &api.OpenRequest{Name: name, Pin: request, Copy: b.onStale != nil})
	if err != nil {
		return sdfs.Content{}, err
	}
	b.reportCopyTime(m.copyTime)
	b.pins.setIndex(pin, m.index)
	b.cache.add(name, m.file)
	return sdfs.Content{File: m.file, Release: func() { b.pins.removePin(pin) }}, nil
}

// reportCopyTime calls onStale if a response was served from a server's local copy of the log. The
// argument named at is the time of that copy in microseconds, or 0 for an up-to-date response.
func (b *Backend) reportCopyTime(at int64) {
	if at != 0 && b.onStale != nil {
		b.onStale(time.UnixMicro(at).UTC())
	}
}

// OpenLastGeneration implements sdfs.Backend. The caller already knows a version of the file. The
// method pins the log index of that version, so that blocks released since then are not deleted.
func (b *Backend) OpenLastGeneration(ctx context.Context, l sdfs.LastGeneration) (sdfs.Content, error) {
	pin, request := b.pins.addPin(l.Version)
	m, err := b.open(ctx, pin, &api.OpenRequest{Name: l.Name, Pin: request, Id: l.ID, Generation: l.Generation})
	if err != nil {
		return sdfs.Content{}, err
	}
	if m.file.ID != l.ID || m.file.Generation != l.Generation { // an older server returns the current version instead
		b.pins.removePin(pin)
		return sdfs.Content{}, notFound(l.Name)
	}
	if l.Version == 0 {
		b.pins.setIndex(pin, m.index)
	}
	return sdfs.Content{File: m.file, Release: func() { b.pins.removePin(pin) }}, nil
}

// open opens a file. If that fails, it removes the file's pin.
func (b *Backend) open(ctx context.Context, pinID uint64, req *api.OpenRequest) (*manifest, error) {
	var m *manifest
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	err := b.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		m, err = receiveManifest(ctx, conn, req)
		return err
	})
	if err == nil && m.file == nil {
		err = notFound(req.GetName())
	}
	if err != nil {
		b.pins.removePin(pinID)
	}
	return m, err
}

// openTimeout is the timeout for opening a file. A new leader may not have seen all pins yet, so it
// retains all blocks for an initial period. This timeout is half of that period.
const openTimeout = PinDuration / 2

// NewBlock implements sdfs.Backend.
func (b *Backend) NewBlock(ctx context.Context) (sdfs.BlockWriter, error) {
	h, err := b.leases.acquire(ctx)
	if err != nil {
		return nil, err
	}
	w, err := b.blocks.NewBlock(ctx, h)
	if err != nil {
		b.leases.release(h.Lease)
		return nil, err
	}
	return &blockWriter{BlockWriter: w, b: b, head: h}, nil
}

type blockWriter struct {
	blocks.BlockWriter
	b    *Backend
	head blocks.WriteHeader
}

// Finish implements sdfs.BlockWriter.
func (w *blockWriter) Finish() (namespace.Block, error) {
	blk, holders, err := w.BlockWriter.Finish()
	w.b.recordWritten(blk, w.head, holders, err)
	return blk, err
}

// Abort implements sdfs.BlockWriter.
func (w *blockWriter) Abort() error {
	w.BlockWriter.Abort()
	w.b.leases.releaseUnnamed(w.head.Lease)
	return nil
}

// Release implements sdfs.BlockWriter.
func (w *blockWriter) Release() error { return w.Abort() }

// recordWritten records a block that was written under a lease. If err is not nil, it releases the
// lease instead.
func (b *Backend) recordWritten(blk namespace.Block, h blocks.WriteHeader, holders []state.Holder, err error) {
	if err != nil {
		b.leases.releaseUnnamed(h.Lease)
		return
	}
	b.recordUnnamed(blk.ID, unnamedBlock{head: h, holders: holders})
}

func (b *Backend) recordUnnamed(id namespace.BlockID, s unnamedBlock) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.unnamed[id] = s
}

// PutSmall implements sdfs.Backend.
func (b *Backend) PutSmall(ctx context.Context, data [][]byte) ([]namespace.Block, error) {
	h, err := b.leases.acquire(ctx)
	if err != nil {
		return nil, err
	}
	stored, err := b.blocks.PutSmall(ctx, h, data)
	if err != nil {
		b.leases.releaseUnnamed(h.Lease)
		return nil, err
	}
	list := make([]namespace.Block, len(stored))
	for i, s := range stored {
		if i > 0 {
			b.leases.addUse(h.Lease)
		}
		b.recordUnnamed(s.Block.ID, unnamedBlock{head: h, holders: s.Holders})
		list[i] = s.Block
	}
	return list, nil
}

// SyncBlocks implements sdfs.Backend. It does nothing, because finished blocks are already durable.
func (b *Backend) SyncBlocks(context.Context) error { return nil }

// Read implements sdfs.Backend.
func (b *Backend) Read(ctx context.Context, blk namespace.Block, off int64, p []byte, willReread bool) error {
	return b.blocks.Read(ctx, blk, off, p, willReread)
}

// Prefetch implements sdfs.Prefetcher.
func (b *Backend) Prefetch(ctx context.Context, list []namespace.Block, now int) {
	if p, ok := b.blocks.(sdfs.Prefetcher); ok {
		p.Prefetch(ctx, list, now)
	}
}

// Free implements sdfs.Backend. The lease is closed as soon as it has no users, and the servers
// then delete the blocks.
func (b *Backend) Free(ids []namespace.BlockID) { b.endLeaseUses(ids, b.leases.releaseUnnamed) }

// ReleaseNamed is like Free, but for blocks that have been committed.
func (b *Backend) ReleaseNamed(ids []namespace.BlockID) { b.endLeaseUses(ids, b.leases.release) }

func (b *Backend) endLeaseUses(ids []namespace.BlockID, use func(lease uint64)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, id := range ids {
		if s, ok := b.unnamed[id]; ok {
			delete(b.unnamed, id)
			use(s.head.Lease)
		}
	}
}

// Propose implements sdfs.Backend. If too few of a block's holders are still active, it replicates
// the block to other servers and proposes the entry again.
func (b *Backend) Propose(ctx context.Context, e namespace.Entry) error {
	_, err := b.ProposeWithin(ctx, state.Entry{Kind: state.Files}, e)
	if ids := idsOf(blocksOf(e)); err == nil {
		b.ReleaseNamed(ids)
	} else {
		// safe even if the entry is in flight, because it is rejected unless it is applied before
		// the lease ends
		b.Free(ids)
	}
	return err
}

// ProposeWithin is like Propose, but embeds the namespace change in an enclosing entry. It returns
// the entry's index even if the entry is rejected. The caller still owns the blocks, and must call
// ReleaseNamed, Free or ForgetAdopted.
func (b *Backend) ProposeWithin(
	ctx context.Context, enclosing state.Entry, e namespace.Entry,
) (index uint64, err error) {
	list := blocksOf(e)
	change, err := b.cl.Begin(ctx)
	if err != nil {
		return 0, err
	}
	defer change.End()
	for try := 0; ; try++ {
		var held state.BlockHolders
		if len(list) > 0 {
			var under []uint64
			if under, held, err = b.holdersOf(list); err != nil {
				return 0, err
			}
			e.Lease, e.Leases = under[0], under[1:]
		}
		enclosing.Files, enclosing.Held = e, held
		o, err := change.Propose(ctx, enclosing)
		switch {
		case errors.Is(err, client.ErrTooLarge):
			return 0, fmt.Errorf("changing %d files with %d new blocks in one commit: %w",
				max(1, len(e.List)), len(list), err)
		case err != nil:
			return 0, err
		case errors.Is(o.Err, namespace.ErrHolders):
			// an earlier unacknowledged attempt may still be in flight
			if err := b.ensureCopies(ctx, list, try); err != nil {
				return 0, fmt.Errorf("%w: %w: %w", sdfs.ErrUnknown, o.Err, err)
			}
			continue
		}
		return o.Index, o.Err
	}
}

// WrittenBlock is a block that has been written but not yet committed.
type WrittenBlock struct {
	Block   namespace.Block
	Head    blocks.WriteHeader // header under which the block was written
	Holders []state.Holder
}

// WrittenBlocks returns the headers and holders of blocks that this store has written.
func (b *Backend) WrittenBlocks(list []namespace.Block) ([]WrittenBlock, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make([]WrittenBlock, len(list))
	for i, blk := range list {
		s, ok := b.unnamed[blk.ID]
		if !ok {
			return nil, fmt.Errorf("block %s was not written by this store", blk.ID)
		}
		all[i] = WrittenBlock{Block: blk, Head: s.head, Holders: s.holders}
	}
	return all, nil
}

// AdoptBlock allows this store to use ProposeWithin to commit a block that another store wrote. The
// other store keeps the lease. The caller must call ForgetAdopted.
func (b *Backend) AdoptBlock(s WrittenBlock) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, own := b.unnamed[s.Block.ID]; !own {
		b.unnamed[s.Block.ID] = unnamedBlock{head: s.Head, holders: s.Holders, adopted: true}
	}
}

// ForgetAdopted discards the records of adopted blocks.
func (b *Backend) ForgetAdopted(ids []namespace.BlockID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, id := range ids {
		if b.unnamed[id].adopted {
			delete(b.unnamed, id)
		}
	}
}

func blocksOf(e namespace.Entry) []namespace.Block {
	var list []namespace.Block
	for _, part := range append([]namespace.Entry{e}, e.List...) {
		list = append(list, part.Blocks...)
	}
	return list
}

func idsOf(list []namespace.Block) []namespace.BlockID {
	ids := make([]namespace.BlockID, len(list))
	for i, blk := range list {
		ids[i] = blk.ID
	}
	return ids
}

// holdersOf returns the leases under which the blocks were written, and the servers that hold the
// blocks.
func (b *Backend) holdersOf(list []namespace.Block) (leases []uint64, holders state.BlockHolders, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	at := map[state.Holder]int{}
	for _, blk := range list {
		s, ok := b.unnamed[blk.ID]
		if !ok {
			return nil, holders, fmt.Errorf("block %s was not written by this store", blk.ID)
		}
		if !slices.Contains(leases, s.head.Lease) {
			leases = append(leases, s.head.Lease)
		}
		var places []int
		for _, n := range s.holders {
			i, known := at[n]
			if !known {
				i = len(holders.Nodes)
				at[n] = i
				holders.Nodes = append(holders.Nodes, n)
			}
			places = append(places, i)
		}
		holders.Blocks = append(holders.Blocks, places)
	}
	return leases, holders, nil
}

// maxProposals limits the number of attempts to commit blocks. Another attempt is needed if the
// membership changed after the blocks were stored.
const maxProposals = 8

// ensureCopies replicates each block to enough servers, after a backoff that grows with the attempt
// number.
func (b *Backend) ensureCopies(ctx context.Context, list []namespace.Block, try int) error {
	if try == maxProposals {
		return errors.New("the cluster membership is changing too quickly to complete the operation")
	}
	if backoff.Sleep(ctx, backoff.Exponential(try, 10*time.Millisecond, 2*time.Second)) != nil {
		return ctx.Err()
	}
	for _, blk := range list {
		b.mu.Lock()
		s := b.unnamed[blk.ID]
		b.mu.Unlock()
		holders, err := b.blocks.EnsureCopies(ctx, s.head, blk, s.holders)
		if err != nil {
			return err
		}
		s.holders = holders
		b.recordUnnamed(blk.ID, s)
	}
	return nil
}

// Append implements sdfs.Backend.
func (b *Backend) Append(ctx context.Context, name string, data []byte) error {
	change, err := b.cl.Begin(ctx)
	if err != nil {
		return err
	}
	defer change.End()
	o, err := change.Send(ctx,
		func(ctx context.Context, conn grpc.ClientConnInterface, s client.Stamp) (*api.ProposeResponse, error) {
			return api.NewFilesClient(conn).Append(ctx, &api.AppendRequest{
				Name: name, Data: data, Client: s.Client, Seq: s.Seq, TimeMicros: s.Time,
			})
		})
	if err != nil {
		return err
	}
	return o.Err
}

// Close implements sdfs.Backend. It releases all leases and pins.
func (b *Backend) Close() error {
	b.pins.close()
	b.leases.closeAll()
	return nil
}
