package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// Cluster is the interface that the file store needs from its server.
type Cluster interface {
	blocks.Log
	// Propose sends an entry to the leader and returns the result. An error is a gRPC status that
	// indicates whether the entry may have been applied.
	Propose(ctx context.Context, e state.Entry) (*api.ProposeResponse, error)
	// Pin records a pin on the leader, and returns a log index that covers all previously
	// acknowledged changes.
	Pin(ctx context.Context, req *api.PinRequest) (*api.PinResponse, error)
	// StateWithoutLeader returns the state according to this server's own log if the server cannot
	// reach a leader. It returns nil as long as a leader may exist.
	StateWithoutLeader() (*state.State, error)
	// Now returns this server's local time.
	Now() time.Time
	// RequireRole returns an error if the caller does not have the required role.
	RequireRole(ctx context.Context, need identity.Role) error
	// RequireAccessTo returns an error if the caller may not modify the named file. Some files are
	// off limits even to the write role.
	RequireAccessTo(ctx context.Context, name string) error
	// AuditAppend records the caller's append to a file, if that file is audited.
	AuditAppend(ctx context.Context, name string)
	// MayReadPrivate reports whether an admin may ask the server to read local files that are not
	// world-readable.
	MayReadPrivate() bool
}

// Service serves the file store to clients. The methods are documented in the .proto file.
type Service struct {
	api.UnimplementedFilesServer
	cluster  Cluster
	blocks   *blocks.ReplicatedStore
	ownStore *sdfs.Store
	appender *groupAppender
}

// NewService returns a server's file service. The service uses the given store to merge files for
// clients. The backend argument must be that store's backend. It provides the leases for appends.
// The caller must call Close.
func NewService(c Cluster, blockStore *blocks.ReplicatedStore, backend *Backend, store *sdfs.Store) *Service {
	return &Service{
		cluster: c, blocks: blockStore, ownStore: store, appender: newAppender(c, blockStore, backend.leases),
	}
}

// Close cancels the appends that are in progress.
func (s *Service) Close() { s.appender.close() }

// Stage implements api.FilesServer.
func (s *Service) Stage(stream grpc.ClientStreamingServer[api.PutRequest, api.StageResponse]) error {
	if err := s.cluster.RequireRole(stream.Context(), identity.Write); err != nil {
		return err
	}
	b, holders, err := s.stage(stream)
	if err != nil {
		return blocks.EncodeError(err)
	}
	return stream.SendAndClose(EncodeStaged(b, holders))
}

// EncodeStaged converts a block and its holders to their wire format.
func EncodeStaged(b namespace.Block, holders []state.Holder) *api.StageResponse {
	resp := &api.StageResponse{Block: blocks.EncodeBlock(b)}
	for _, n := range holders {
		resp.Holders = append(resp.Holders, &api.PutResponse{Node: n.Node[:], Incarnation: n.Incarnation})
	}
	return resp
}

// stage stores a block that a client sends. A small block is stored only after all its data has
// arrived.
func (s *Service) stage(
	stream grpc.ClientStreamingServer[api.PutRequest, api.StageResponse],
) (namespace.Block, []state.Holder, error) {
	first, err := stream.Recv()
	if err != nil {
		return namespace.Block{}, nil, err
	}
	st := &blockReceiver{s: s, ctx: stream.Context(), head: blocks.DecodeHeader(first.GetHead())}
	want, err := blocks.ReceiveBlock(stream, st)
	if err != nil {
		st.abort()
		return want, nil, err
	}
	b, holders, err := st.finish()
	if err == nil && (b.Length != want.Length || b.CRC != want.CRC) {
		err = status.Errorf(codes.InvalidArgument,
			"the block was received with %d bytes and checksum %08x, expected %d bytes and checksum %08x",
			b.Length, b.CRC, want.Length, want.CRC)
	}
	return b, holders, err
}

// blockReceiver writes a block of unknown size. It buffers the data until the block is too large to
// be a small block.
type blockReceiver struct {
	s     *Service
	ctx   context.Context // the RPC's context
	head  blocks.WriteHeader
	small []byte
	w     *blocks.ReplicatedWriter
}

func (t *blockReceiver) Write(p []byte) (int, error) {
	if t.w == nil && len(t.small)+len(p) <= ClientBlockSizes.Small {
		t.small = append(t.small, p...)
		return len(p), nil
	}
	if t.w == nil {
		var err error
		if t.w, err = t.s.blocks.NewBlock(t.ctx, t.head); err != nil {
			return 0, err
		}
		if _, err := t.w.Write(t.small); err != nil {
			return 0, err
		}
	}
	return t.w.Write(p)
}

func (t *blockReceiver) abort() {
	if t.w != nil {
		t.w.Abort()
	}
}

func (t *blockReceiver) finish() (namespace.Block, []state.Holder, error) {
	if t.w != nil {
		return t.w.Finish()
	}
	if len(t.small) == 0 {
		return namespace.Block{}, nil, status.Error(codes.InvalidArgument, "the block is empty")
	}
	list, holders, err := t.s.blocks.PutSmall(t.ctx, t.head, [][]byte{t.small})
	if err != nil {
		return namespace.Block{}, nil, err
	}
	return list[0], holders, nil
}

// Ensure implements api.FilesServer.
func (s *Service) Ensure(ctx context.Context, req *api.EnsureRequest) (*api.StageResponse, error) {
	if err := s.cluster.RequireRole(ctx, identity.Write); err != nil {
		return nil, err
	}
	b, err := blocks.DecodeBlock(req.GetBlock())
	if err != nil {
		return nil, err
	}
	holders, err := blocks.DecodeHolders(req.GetHolders())
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if holders, err = s.blocks.EnsureCopies(ctx, blocks.DecodeHeader(req.GetHead()), b, holders); err != nil {
		return nil, blocks.EncodeError(err)
	}
	return EncodeStaged(b, holders), nil
}

// Append implements api.FilesServer.
func (s *Service) Append(ctx context.Context, req *api.AppendRequest) (*api.ProposeResponse, error) {
	if err := s.cluster.RequireRole(ctx, identity.Write); err != nil {
		return nil, err
	}
	if n := len(req.GetData()); n == 0 || n > ClientBlockSizes.Small {
		return nil, status.Errorf(codes.InvalidArgument, "invalid append size %d: must be between 1 and %d bytes",
			n, ClientBlockSizes.Small)
	}
	if err := s.cluster.RequireAccessTo(ctx, req.GetName()); err != nil {
		return nil, err
	}
	resp, err := s.appender.append(ctx, req)
	if err == nil && resp.GetRefusal() == nil && !resp.GetRepeated() {
		s.cluster.AuditAppend(ctx, req.GetName())
	}
	return resp, err
}

// Open implements api.FilesServer.
func (s *Service) Open(req *api.OpenRequest, stream grpc.ServerStreamingServer[api.OpenResponse]) error {
	ctx := stream.Context()
	if err := s.cluster.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	pin, err := s.cluster.Pin(ctx, req.GetPin())
	if err != nil {
		return s.openCopy(req, stream, err)
	}
	st, err := s.waitApplied(ctx, pin.GetIndex())
	if err != nil {
		return err
	}
	f, ok := st.Files().Get(req.GetName())
	if req.GetId() != 0 && (!ok || f.ID != req.GetId() || f.Generation != req.GetGeneration()) {
		f, ok = st.Files().LastGeneration(req.GetId(), req.GetGeneration())
	}
	if !ok {
		return nil
	}
	return sendManifest(stream, &api.OpenResponse{Index: pin.GetIndex()}, req.GetName(), f)
}

// stateWithoutLeader returns the state according to this server's own log if there is no leader.
// Otherwise, it returns the noLeader error that the caller passed in.
func (s *Service) stateWithoutLeader(noLeader error) (*state.State, error) {
	st, err := s.cluster.StateWithoutLeader()
	if st == nil && err == nil {
		err = noLeader
	}
	return st, err
}

// copyTimestamp returns the time of a local copy of the state in microseconds. It never returns 0.
func copyTimestamp(st *state.State) int64 { return max(1, st.Time()) }

// openCopy opens a file using this server's own log, if there is no leader and the client accepts
// stale reads. Otherwise, it returns the error passed as the unpinned argument. No pin is needed,
// because only a leader can allow blocks to be deleted.
func (s *Service) openCopy(
	req *api.OpenRequest, stream grpc.ServerStreamingServer[api.OpenResponse], unpinned error,
) error {
	if !req.GetCopy() {
		return unpinned
	}
	st, err := s.stateWithoutLeader(unpinned)
	if err != nil {
		return err
	}
	f, ok := st.Files().Get(req.GetName())
	if !ok {
		return nil
	}
	return sendManifest(stream, &api.OpenResponse{Index: st.Index(), CopyMicros: copyTimestamp(st)}, req.GetName(), f)
}

// namesPerMessage is the maximum number of files in one message.
const namesPerMessage = 4096

// Names implements api.FilesServer.
func (s *Service) Names(req *api.NamesRequest, stream grpc.ServerStreamingServer[api.NamesResponse]) error {
	ctx := stream.Context()
	if err := s.cluster.RequireRole(ctx, identity.Read); err != nil {
		return err
	}
	fits, err := sdfs.NewMatcher(cmp.Or(req.GetPattern(), "**"))
	if err != nil {
		return status.Error(codes.InvalidArgument, err.Error())
	}
	resp := &api.NamesResponse{}
	st, err := s.latestState(ctx)
	if err != nil && req.GetCopy() {
		if st, err = s.stateWithoutLeader(err); err == nil {
			resp.CopyMicros = copyTimestamp(st)
		}
	}
	if err != nil {
		return err
	}
	for name, f := range st.Files().Files(req.GetPrefix()) {
		if !fits.Match(name) {
			continue
		}
		if resp.Files = append(resp.Files, EncodeFile(name, f)); len(resp.Files) == namesPerMessage {
			if err := stream.Send(resp); err != nil {
				return err
			}
			resp = &api.NamesResponse{}
		}
	}
	return stream.Send(resp)
}

// logWait is how long a reader waits for a server to catch up with the log.
const logWait = 2 * time.Second

// Pin implements api.FilesServer.
func (s *Service) Pin(ctx context.Context, req *api.PinRequest) (*api.PinResponse, error) {
	if err := s.cluster.RequireRole(ctx, identity.Read); err != nil {
		return nil, err
	}
	return s.cluster.Pin(ctx, req)
}

// Read implements api.FilesServer.
func (s *Service) Read(req *api.GetRequest, stream grpc.ServerStreamingServer[api.BlockData]) error {
	if err := s.cluster.RequireRole(stream.Context(), identity.Read); err != nil {
		return err
	}
	err := s.blocks.ServeBlock(req, stream)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return err
}

// serverBlocks adapts a server's ReplicatedStore to the BlockStore interface.
type serverBlocks struct{ *blocks.ReplicatedStore }

func (o serverBlocks) NewBlock(ctx context.Context, h blocks.WriteHeader) (blocks.BlockWriter, error) {
	w, err := o.ReplicatedStore.NewBlock(ctx, h)
	if err != nil {
		return nil, err
	}
	return w, nil
}

func (o serverBlocks) PutSmall(ctx context.Context, h blocks.WriteHeader, data [][]byte) ([]blocks.StoredBlock, error) {
	list, holders, err := o.ReplicatedStore.PutSmall(ctx, h, data)
	if err != nil {
		size := 0
		for _, d := range data {
			size += len(d)
		}
		return nil, fmt.Errorf("storing %d bytes: %w", size, err)
	}
	stored := make([]blocks.StoredBlock, len(list))
	for i, b := range list {
		stored[i] = blocks.StoredBlock{Block: b, Holders: holders}
	}
	return stored, nil
}
