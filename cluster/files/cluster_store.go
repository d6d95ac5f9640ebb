package files

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// ClusterStore is the file store of a cluster by way of any of its servers, with the methods that only a store on servers has. All methods may be
// called concurrently.
type ClusterStore struct {
	*sdfs.Store
	cl      *client.Client
	blocks  *blocks.ClientStore
	backend *Backend
}

// NewClusterStore leaves the client to the caller; it must outlive the store.
func NewClusterStore(cl *client.Client) *ClusterStore {
	return NewClusterStoreWithCache(cl, blocks.DefaultCacheBytes)
}

// NewClusterStoreWithCache is NewClusterStore with a given size for the cache of small reads.
func NewClusterStoreWithCache(cl *client.Client, cacheBytes int64) *ClusterStore {
	g := blocks.NewClientStore(cl.Call, ClientBlockBytes, cacheBytes)
	b := NewBackend(cl, g)
	b.cache = newManifestCache()
	return &ClusterStore{Store: sdfs.NewStore(b, ClientBlockSizes), cl: cl, blocks: g, backend: b}
}

// ReadingOnlyFrom returns the store with the copies of one server alone. It must be closed like any store. While there is no leader, files are found by
// the log of a server that answers, and onStaleNames is called with the time of that log's end.
func (r *ClusterStore) ReadingOnlyFrom(node state.ID, onStaleNames func(at time.Time)) *sdfs.Store {
	b := NewBackend(r.cl, r.blocks.ReadingOnlyFrom(node))
	b.onStale = onStaleNames
	return sdfs.NewStore(b, ClientBlockSizes)
}

// Locate returns the servers that have the blocks of a file, and those on which they belong.
func (r *ClusterStore) Locate(ctx context.Context, name string) ([]*api.LocateResponse, error) {
	if err := sdfs.CheckName(name); err != nil {
		return nil, err
	}
	var list []*api.LocateResponse
	found := false
	err := r.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		list, found = nil, false
		stream, err := api.NewFilesClient(conn).Locate(ctx, &api.LocateRequest{Name: name})
		return receiveAll(stream, err, func(resp *api.LocateResponse) {
			if resp.GetFile() != nil {
				found = true
			} else {
				list = append(list, resp)
			}
		})
	})
	if err == nil && !found {
		err = notFound(name)
	}
	return list, err
}

// receiveAll passes each message of an answer to handle.
func receiveAll[M any](stream grpc.ServerStreamingClient[M], err error, handle func(*M)) error {
	for err == nil {
		var m *M
		if m, err = stream.Recv(); err == nil {
			handle(m)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// ServerUsage returns the sizes of the files and of each server's store.
func (r *ClusterStore) ServerUsage(ctx context.Context) (resp *api.FilesUsageResponse, err error) {
	err = r.cl.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewFilesClient(conn).Usage(ctx, &api.FilesUsageRequest{})
		return err
	})
	return resp, err
}

// HeldBlocks lists the blocks that a server holds, in the order of their ids.
func (r *ClusterStore) HeldBlocks(ctx context.Context, node state.ID) (list []*api.HeldBlock, err error) {
	err = r.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		list = nil
		stream, err := api.NewFilesClient(conn).Held(ctx, &api.HeldRequest{Node: node[:]})
		return receiveAll(stream, err, func(resp *api.HeldResponse) { list = append(list, resp.GetBlocks()...) })
	})
	return list, err
}

// Merge puts the small blocks of a file together, on a server, and returns how many blocks it had before and has now.
func (r *ClusterStore) Merge(ctx context.Context, name string) (before, after int64, err error) {
	if err := sdfs.CheckName(name); err != nil {
		return 0, 0, err
	}
	var resp *api.MergeResponse
	err = r.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewFilesClient(conn).Merge(ctx, &api.MergeRequest{Name: name})
		return err
	})
	if err == nil {
		err = client.DecodeRefusal(resp.GetRefusal())
	}
	return resp.GetBefore(), resp.GetAfter(), err
}

// Check has all servers read all their copies, and returns the faults; with repair it has them get the missing copies. progress gets
// the bytes that were read, and about how many there are. If the server that was asked fails, another begins anew.
func (r *ClusterStore) Check(ctx context.Context, repair bool, progress func(done, total int64)) (faults []*api.FileFault, report *api.FilesCheckReport, err error) {
	err = r.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		faults, report = nil, nil
		stream, err := api.NewFilesClient(conn).Check(ctx, &api.FilesCheckRequest{Repair: repair})
		return receiveAll(stream, err, func(resp *api.FilesCheckResponse) {
			faults = append(faults, resp.GetFaults()...)
			if report = resp.GetReport(); resp.GetTotal() > 0 && progress != nil {
				progress(resp.GetDone(), resp.GetTotal())
			}
		})
	})
	if err == nil && report == nil {
		err = errors.New("the server did not end its report")
	}
	return faults, report, err
}

// AppendLocal has a server append a file of its own disk to a file of the store, in one step, and returns its size.
func (r *ClusterStore) AppendLocal(ctx context.Context, node state.ID, path, name string) (int64, error) {
	if err := sdfs.CheckName(name); err != nil {
		return 0, err
	}
	size, err := r.backend.appendLocal(ctx, node, path, name)
	return size, r.backend.ExplainError(err)
}

// appendLocal has the server store the file under the lease of this store, and then names the blocks itself: so the file is appended
// once, even if a step on the way is repeated.
func (b *Backend) appendLocal(ctx context.Context, node state.ID, path, name string) (int64, error) {
	h, err := b.leases.acquire(ctx)
	if err != nil {
		return 0, err
	}
	defer b.leases.release(h.Lease)
	var parts []*api.StageResponse
	refused := ""
	err = b.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		parts, refused = nil, ""
		req := &api.StageLocalRequest{Head: &api.PutHead{Lease: h.Lease, Index: h.Index}, Node: node[:], Path: path}
		stream, err := api.NewFilesClient(conn).StageLocal(ctx, req)
		return receiveAll(stream, err, func(resp *api.StageLocalResponse) {
			if resp.GetStaged() != nil {
				parts = append(parts, resp.GetStaged())
			}
			refused += resp.GetRefused()
		})
	})
	if err == nil && refused != "" {
		err = errors.New(refused)
	}
	if err != nil {
		return 0, err
	}
	e := namespace.Entry{Kind: namespace.Append, Name: name}
	size := int64(0)
	for _, m := range parts {
		blk, err := b.recordStaged(m, h)
		if err != nil {
			b.Free(idsOf(e.Blocks))
			return 0, err
		}
		e.Blocks = append(e.Blocks, blk)
		size += int64(blk.Length)
	}
	if len(parts) == 0 { // an empty file makes one, and changes none
		if _, err := b.Stat(ctx, name); !errors.Is(err, sdfs.ErrNotFound) {
			return 0, err
		}
	}
	return size, b.Propose(ctx, e)
}

// recordStaged notes a block that a server has stored under a lease of this store.
func (b *Backend) recordStaged(m *api.StageResponse, h blocks.WriteHeader) (namespace.Block, error) {
	blk, err := blocks.DecodeBlock(m.GetBlock())
	if err != nil {
		return blk, err
	}
	holders, err := blocks.DecodeHolders(m.GetHolders())
	if err != nil {
		return blk, err
	}
	b.leases.addUse(h.Lease)
	b.recordUnnamed(blk.ID, unnamedBlock{head: h, holders: holders})
	return blk, nil
}
