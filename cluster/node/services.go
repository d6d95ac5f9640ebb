package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/files"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/queryjobs/report"
	"github.com/rainsql/rainsql/cluster/state"
)

// coordinatorService serves RPCs about the whole cluster.
type coordinatorService struct {
	api.UnimplementedCoordinatorServer
	n *Node
}

// nodeService serves RPCs about this node.
type nodeService struct {
	api.UnimplementedNodeServer
	n *Node
}

// forwardTime limits how long a node waits for the leader on behalf of a client. It can be short
// because a failed leader is replaced quickly and the client retries.
const forwardTime = 2 * time.Second

// encodeError converts an error to a gRPC status whose code indicates whether the request may have
// been applied.
func encodeError(err error) error {
	if err == nil {
		return nil
	}
	if _, ok := status.FromError(err); ok {
		return err // err is already a gRPC status from the leader
	}
	code := codes.Internal
	switch {
	case errors.Is(err, coordinator.ErrUnavailable):
		code = codes.Aborted
	case errors.Is(err, coordinator.ErrUnknown):
		code = codes.Unavailable
	case errors.Is(err, coordinator.ErrNoSpace):
		code = codes.ResourceExhausted
	case errors.Is(err, coordinator.ErrClock), errors.Is(err, state.ErrEntry):
		code = codes.InvalidArgument
	case errors.Is(err, context.DeadlineExceeded):
		code = codes.DeadlineExceeded
	case errors.Is(err, context.Canceled):
		code = codes.Canceled
	}
	return status.Error(code, err.Error())
}

// entryOutcome is the result of applying an entry, in the form used in RPC responses.
type entryOutcome struct {
	index    uint64
	repeated bool
	refusal  error // a *state.Refusal
	file     *api.File
	batch    []entryOutcome
}

func newOutcome(res state.Result, index uint64) entryOutcome {
	o := entryOutcome{index: index, repeated: res.Repeated, refusal: res.Err}
	if f := res.Files.File; f != nil {
		o.file = files.EncodeFile("", f)
	}
	for _, r := range res.Batch {
		o.batch = append(o.batch, newOutcome(r, index))
	}
	return o
}

func decodeOutcome(r *api.ProposeResponse) entryOutcome {
	o := entryOutcome{
		index: r.GetIndex(), repeated: r.GetRepeated(), refusal: client.DecodeRefusal(r.GetRefusal()),
		file: r.GetFile(),
	}
	for _, part := range r.GetBatch() {
		o.batch = append(o.batch, decodeOutcome(part))
	}
	return o
}

func (o entryOutcome) response() *api.ProposeResponse {
	resp := &api.ProposeResponse{
		Index: o.index, Repeated: o.repeated, Refusal: client.EncodeRefusal(o.refusal), File: o.file,
	}
	for _, part := range o.batch {
		resp.Batch = append(resp.Batch, part.response())
	}
	return resp
}

// decodeRefusal returns the rejection carried in the status of a failed Join call, or nil.
func decodeRefusal(err error) error {
	for _, d := range status.Convert(err).Details() {
		if r, ok := d.(*api.Refusal); ok {
			return client.DecodeRefusal(r)
		}
	}
	return nil
}

// Propose implements api.CoordinatorServer.
func (s *coordinatorService) Propose(ctx context.Context, req *api.ProposeRequest) (*api.ProposeResponse, error) {
	e, err := state.Decode(req.GetEntry())
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if err := requireRole(ctx, requiredRole(e)); err != nil {
		return nil, err
	}
	if err := requireAccessTo(ctx, state.ChangedFiles(e.Files)...); err != nil {
		return nil, err
	}
	if e.Kind == state.TokenAdd && s.n.cfg.Certs == nil {
		return nil, status.Error(codes.FailedPrecondition,
			"tokens require certificates, because a cluster without them has no access control; see 'rainsql cert'")
	}
	before := s.n.coord.State()
	o, err := s.n.propose(ctx, e, req.GetForwarded())
	if err != nil {
		return nil, encodeError(err)
	}
	if o.refusal == nil && !o.repeated && !req.GetForwarded() {
		s.n.auditEntry(ctx, before, e)
	}
	if o.refusal == nil && !req.GetForwarded() && (e.Kind == state.TokenAdd || e.Kind == state.TokenRemove) {
		s.n.waitUntilAllApplied(ctx, o.index)
	}
	return o.response(), nil
}

// requiredRole returns the minimum role required to propose an entry.
func requiredRole(e state.Entry) identity.Role {
	if e.RecordsBackup() {
		return identity.Read
	}
	switch e.Kind {
	case state.Files:
		return identity.Write
	case state.Leave, state.Set, state.TokenAdd, state.TokenRemove:
		return identity.Admin
	}
	return identity.Node
}

func (s *coordinatorService) Read(ctx context.Context, req *api.ReadRequest) (*api.ReadResponse, error) {
	need := identity.Read
	if req.GetTokens() != nil {
		need = identity.Admin
	}
	if err := requireRole(ctx, need); err != nil {
		return nil, err
	}
	n := s.n
	copied := n.coord.State()
	if leader, _ := n.coord.Leader(); req.GetLocal() && req.GetWhat() != nil && leader.IsZero() &&
		!n.coord.IsCaughtUp() {
		var err error
		// Without a leader, the applied state includes only the last snapshot, so use the whole
		// log.
		if copied, err = n.coord.Unconfirmed(); err != nil {
			return nil, encodeError(err)
		}
	}
	if !req.GetLocal() {
		var err error
		copied, err = n.coord.Read(ctx)
		var elsewhere *coordinator.NotLeaderError
		if errors.As(err, &elsewhere) && elsewhere.Addr != "" && !req.GetForwarded() {
			conn, err := n.pool.Get(elsewhere.Addr)
			if err != nil {
				return nil, encodeError(fmt.Errorf("%w: %w", coordinator.ErrUnavailable, err))
			}
			req.Forwarded = true
			ctx, cancel := n.forwardContext(ctx, elsewhere.Leader, elsewhere.Addr)
			defer cancel()
			resp, err := api.NewCoordinatorClient(conn).Read(ctx, req)
			if err != nil && status.Code(err) != codes.Aborted { // a failed read is always safe to retry
				err = status.Errorf(codes.Aborted, "the last known leader, node %s, is not responding: %s",
					elsewhere.Leader.Short(), status.Convert(err).Message())
			}
			return resp, err
		}
		if err != nil {
			return nil, encodeError(err)
		}
	}
	return n.readResponse(ctx, copied, req), nil
}

// readResponse returns the part of state s that the request asks for.
func (n *Node) readResponse(ctx context.Context, s *state.State, req *api.ReadRequest) *api.ReadResponse {
	leader, _ := n.coord.Leader()
	cluster := s.Cluster()
	resp := &api.ReadResponse{
		Index: s.Index(), Cluster: cluster[:], Epoch: s.Epoch(), Leader: leader.String(),
		NowMicros: max(n.cfg.Now().UnixMicro(), s.Time()),
	}
	switch what := req.GetWhat().(type) {
	case *api.ReadRequest_Nodes:
		resp.Nodes = n.nodeInfos(s)
		versions := n.nodeVersions(ctx, s, !req.GetLocal())
		for _, m := range resp.GetNodes() {
			m.Version = versions[state.Holder{Node: parseID(m.GetId()), Incarnation: m.GetIncarnation()}]
		}
	case *api.ReadRequest_Tokens:
		for t := range s.Tokens() {
			resp.Tokens = append(resp.Tokens, &api.TokenInfo{
				Name: t.Name, Role: t.Role, MadeMicros: t.Made, Hash: t.Hash[:],
			})
		}
	case *api.ReadRequest_File:
		if f, ok := s.Files().Get(what.File); ok {
			resp.Files = append(resp.Files, files.EncodeFile(what.File, f))
		}
	case *api.ReadRequest_Files:
		for name, f := range s.Files().Files(what.Files) {
			resp.Files = append(resp.Files, files.EncodeFile(name, f))
		}
	case *api.ReadRequest_Jobs:
		resp.Jobs = report.JobInfos(s, what.Jobs)
		if what.Jobs.GetStream() == 0 {
			resp.Jobs = append(resp.Jobs, n.queries.gateway.UnloggedJobs(ctx, what.Jobs.GetId())...)
			slices.SortStableFunc(resp.GetJobs(), func(a, b *api.JobInfo) int {
				return cmp.Compare(a.GetSubmittedMicros(), b.GetSubmittedMicros())
			})
		}
	case *api.ReadRequest_Settings:
		for _, one := range state.SettingInfos() {
			value, set := s.Setting(one.Name)
			if !set {
				value = one.Default
			}
			resp.Settings = append(resp.Settings, &api.Setting{Name: one.Name, Value: value})
		}
	}
	return resp
}

func (n *Node) nodeInfos(s *state.State) []*api.NodeInfo {
	voters := n.coord.Info().Voters
	var list []*api.NodeInfo
	for m := range s.Nodes() {
		list = append(list, &api.NodeInfo{
			Id: m.ID[:], Name: m.Name, Status: m.Status.String(), Ring: m.OnRing, Incarnation: m.Incarnation,
			Addr: m.Addr, Gossip: m.Gossip, Http: m.HTTP, Joined: m.Joined, SinceMicros: m.Since,
			Alive: n.isAlive(m.ID, m.Incarnation), Voter: voters[m.ID], Slots: int64(m.Slots),
			Cordon: string(s.Cordon(m.ID)), Cordons: true, Zone: m.Zone,
			RemovalMicros: n.removalMicros(m),
		})
	}
	return list
}

// removalMicros estimates when a down node will be removed, assuming that the leader has the same
// EvictAfter as this node. It returns 0 if the node is not down, and -1 if it will never be removed
// automatically.
func (n *Node) removalMicros(m *state.Node) int64 {
	switch {
	case m.Status != state.Down:
		return 0
	case n.cfg.EvictAfter == 0:
		return -1
	}
	return m.Since + n.cfg.EvictAfter.Microseconds()
}

func (s *coordinatorService) Join(ctx context.Context, req *api.JoinRequest) (*api.JoinResponse, error) {
	if err := requireRole(ctx, identity.Node); err != nil {
		return nil, err
	}
	resp, err := s.n.admitNode(ctx, req)
	var refusal *state.Refusal
	if errors.As(err, &refusal) {
		st, detailErr := status.New(codes.FailedPrecondition, err.Error()).WithDetails(client.EncodeRefusal(err))
		if detailErr != nil {
			return nil, status.Error(codes.Internal, detailErr.Error())
		}
		return nil, st.Err()
	}
	return resp, encodeError(err)
}

// admitNode adds a node to the cluster, forwarding the request to the leader if necessary.
func (n *Node) admitNode(ctx context.Context, req *api.JoinRequest) (*api.JoinResponse, error) {
	if n.coord.IsLeader() && n.coord.State().Cluster().IsZero() {
		return nil, fmt.Errorf("%w: the cluster is still bootstrapping", coordinator.ErrUnavailable)
	}
	id := parseID(req.GetId())
	e := state.Entry{
		Kind: state.Join, Cluster: parseID(req.GetCluster()), Node: id, Incarnation: req.GetIncarnation(),
		Name: req.GetName(),
		Addr: req.GetAddr(), Gossip: req.GetGossip(), HTTP: req.GetHttp(), Slots: int(req.GetSlots()),
	}
	res, index, err := n.coord.Propose(ctx, e)
	var elsewhere *coordinator.NotLeaderError
	if errors.As(err, &elsewhere) && elsewhere.Addr != "" && !req.GetForwarded() {
		conn, err := n.pool.Get(elsewhere.Addr)
		if err != nil {
			return nil, err
		}
		req.Forwarded = true
		resp, err := api.NewCoordinatorClient(conn).Join(ctx, req)
		if refusal := decodeRefusal(err); refusal != nil {
			return nil, refusal
		}
		return resp, err
	}
	if err != nil {
		return nil, err
	}
	if res.Err != nil {
		return nil, res.Err
	}
	n.coord.WakeLeader() // start replicating the log to the new node
	s := n.coord.State()
	cluster := s.Cluster()
	return &api.JoinResponse{Cluster: cluster[:], Index: index, Nodes: n.nodeInfos(s)}, nil
}

func (s *nodeService) Status(ctx context.Context, _ *api.StatusRequest) (*api.StatusResponse, error) {
	if err := requireRole(ctx, identity.Read); err != nil {
		return nil, err
	}
	n := s.n
	copied, info := n.coord.State(), n.coord.Info()
	cluster := copied.Cluster()
	resp := &api.StatusResponse{
		Id: n.self.id[:], Name: n.cfg.Name, Incarnation: n.self.incarnation, Cluster: cluster[:], RaftState: info.State,
		Leader: info.Leader.String(), Term: info.Term, LastIndex: info.LastIndex, CommitIndex: info.Commit,
		AppliedIndex: info.Applied,
		NowMicros:    max(n.cfg.Now().UnixMicro(), copied.Time()), ClockMicros: n.cfg.Now().UnixMicro(),
		Version: n.cfg.Version, Streams: true, Entries: uint32(state.Latest),
		LedMicros: n.contact.hadLeaderFor().Microseconds(),
	}
	for _, sum := range n.coord.StateChecksums() {
		resp.Checksums = append(resp.Checksums, &api.StateChecksum{Index: sum.Index, Sum: sum.Sum})
	}
	resp.Ready, resp.WhyNotReady = n.Ready()
	if m := n.gossipMembers(); m != nil {
		for other := range copied.Nodes() {
			dead := !n.isAlive(other.ID, other.Incarnation)
			if dead && other.Status != state.Down && other.Status != state.Evicted {
				resp.Suspects = append(resp.Suspects, &api.Suspect{
					Id: other.ID[:], Name: other.Name, SinceMicros: toMicros(m.ChangedAt(other.ID, other.Incarnation)),
				})
			}
		}
	}
	return resp, nil
}

func toMicros(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMicro()
}

func parseID(b []byte) state.ID {
	var id state.ID
	if len(b) == len(id) {
		copy(id[:], b)
	}
	return id
}

func randomID() (id [16]byte) {
	_, _ = rand.Read(id[:]) // cannot fail
	return id
}
