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

// ClusterStore is a cluster's file store, accessed through any of its servers. It extends
// sdfs.Store with cluster-specific methods. It is safe for concurrent use.
type ClusterStore struct {
	*sdfs.Store
	cl      *client.Client
	blocks  *blocks.ClientStore
	backend *Backend
}

// NewClusterStore returns a store that uses the client cl. The caller retains ownership of the
// client, which must outlive the store.
func NewClusterStore(cl *client.Client) *ClusterStore {
	return NewClusterStoreWithCache(cl, blocks.DefaultCacheBytes)
}

// NewClusterStoreWithCache is like NewClusterStore, but sets the size of the cache for small reads.
func NewClusterStoreWithCache(cl *client.Client, cacheBytes int64) *ClusterStore {
	g := blocks.NewClientStore(cl.Call, ClientBlockBytes, cacheBytes)
	b := NewBackend(cl, g)
	b.cache = newManifestCache()
	return &ClusterStore{Store: sdfs.NewStore(b, ClientBlockSizes), cl: cl, blocks: g, backend: b}
}

// ReadingOnlyFrom returns a store that reads only the replicas on one server. The caller must close
// it. While there is no leader, files are looked up in the log of any responding server, and
// onStaleNames is called with the time of that log's last entry.
func (r *ClusterStore) ReadingOnlyFrom(node state.ID, onStaleNames func(at time.Time)) *sdfs.Store {
	b := NewBackend(r.cl, r.blocks.ReadingOnlyFrom(node))
	b.onStale = onStaleNames
	return sdfs.NewStore(b, ClientBlockSizes)
}

// Locate returns the servers that store each block of a file, and the servers that should store it.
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

// receiveAll calls the handle function for each message of a response stream.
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

// ServerUsage returns the total size of the files and the disk usage of each server.
func (r *ClusterStore) ServerUsage(ctx context.Context) (resp *api.FilesUsageResponse, err error) {
	err = r.cl.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewFilesClient(conn).Usage(ctx, &api.FilesUsageRequest{})
		return err
	})
	return resp, err
}

// HeldBlocks lists the blocks on a server, sorted by ID.
func (r *ClusterStore) HeldBlocks(ctx context.Context, node state.ID) (list []*api.HeldBlock, err error) {
	err = r.cl.Call(ctx, true, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		list = nil
		stream, err := api.NewFilesClient(conn).Held(ctx, &api.HeldRequest{Node: node[:]})
		return receiveAll(stream, err, func(resp *api.HeldResponse) { list = append(list, resp.GetBlocks()...) })
	})
	return list, err
}

// Merge asks a server to merge the small blocks of a file, and returns the number of blocks before
// and after the merge.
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

// Check asks all servers to verify all their replicas, and returns the problems found. If repair is
// set, missing replicas are restored. The progress function receives the number of bytes read and
// the estimated total. If the coordinating server fails, another server restarts the check.
func (r *ClusterStore) Check(
	ctx context.Context, repair bool, progress func(done, total int64),
) (faults []*api.FileFault, report *api.FilesCheckReport, err error) {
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
		err = errors.New("the server's report is incomplete")
	}
	return faults, report, err
}

// AppendLocal atomically appends the contents of a file on a server's disk to a file in the store.
// It returns the number of bytes appended.
func (r *ClusterStore) AppendLocal(ctx context.Context, node state.ID, path, name string) (int64, error) {
	if err := sdfs.CheckName(name); err != nil {
		return 0, err
	}
	size, err := r.backend.appendLocal(ctx, node, path, name)
	return size, r.backend.ExplainError(err)
}

// appendLocal asks the server to store the file under this store's lease, and then commits the
// blocks itself. The file is therefore appended exactly once, even if a step is retried.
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
	if len(parts) == 0 { // an empty source file adds no data, but still creates a missing destination file
		if _, err := b.Stat(ctx, name); !errors.Is(err, sdfs.ErrNotFound) {
			return 0, err
		}
	}
	return size, b.Propose(ctx, e)
}

// recordStaged records a block that a server stored under one of this store's leases.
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
