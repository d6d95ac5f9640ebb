package files

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/sdfs/placement"
)

// blocksPerRange is the approximate number of blocks that are checked at a time. Each uses about 50
// bytes of memory.
const blocksPerRange = 1 << 20

// checkSilenceLimit is how long a server may be silent during a check. It is long because reading
// one block from a slow disk can take a while.
const checkSilenceLimit = time.Minute

// Check implements api.FilesServer.
//
// The check processes the ring in one or more ranges. For each range, it collects the blocks that
// files reference, asks all servers to read their replicas, and compares the results. A block that
// appears under-replicated may have been deleted or moved in the meantime, so it is rechecked
// against the latest state before it is reported.
func (s *Service) Check(req *api.FilesCheckRequest, stream grpc.ServerStreamingServer[api.FilesCheckResponse]) error {
	ctx := stream.Context()
	// A check is privileged because it reads every disk and quarantines replicas.
	if err := s.cluster.RequireRole(ctx, identity.Write); err != nil {
		return err
	}
	st, err := s.latestState(ctx)
	if err != nil {
		return err
	}
	c := &filesCheck{
		s: s, repair: req.GetRepair(), stream: stream, report: &api.FilesCheckReport{}, silent: map[state.ID]string{},
	}
	count, _ := st.Files().Size()
	parts := uint64(1 + count/blocksPerRange)
	step := math.MaxUint64/parts + 1 // if parts is 1, this overflows to 0, which denotes the whole ring
	for i := range parts {
		from, to := i*step, (i+1)*step
		if i == parts-1 {
			to = 0
		}
		if err := c.checkRange(ctx, from-1, to-1); err != nil {
			return err
		}
	}
	return stream.Send(c.finalMessage())
}

// filesCheck holds the state of one Check call.
type filesCheck struct {
	s      *Service
	repair bool
	stream grpc.ServerStreamingServer[api.FilesCheckResponse]
	report *api.FilesCheckReport
	silent map[state.ID]string // names of the servers that stopped responding

	mu         sync.Mutex // guards the following fields while the servers' reports arrive
	done       map[state.ID]int64
	total      map[state.ID]int64
	reportedAt time.Time
}

// checkRange checks the blocks in the ring range (from, to].
func (c *filesCheck) checkRange(ctx context.Context, from, to uint64) error {
	st, err := c.s.latestState(ctx)
	if err != nil {
		return err
	}
	p := &ringRangeCheck{
		filesCheck: c, state: st, view: c.s.blocks.PlacementOf(st), nodes: reachableServers(st), from: from, to: to,
	}
	p.nodes = slices.DeleteFunc(p.nodes, func(n *state.Node) bool { return c.silent[n.ID] != "" })
	p.gatherBlocks()
	// Fetch the damage counts first. A server that finds a damaged replica fetches the block from
	// other servers. Those servers may then detect damage in their own replicas before their checks
	// start.
	known := make([]*int64, len(p.nodes))
	forEachServer(p.nodes, func(i int, n *state.Node) { known[i] = p.fetchKnownDamages(ctx, n) })
	errs := make([]error, len(p.nodes))
	forEachServer(p.nodes, func(i int, n *state.Node) { errs[i] = p.checkServer(ctx, i, n, known[i]) })
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i, n := range p.nodes {
		if errs[i] != nil {
			c.silent[n.ID] = n.Name
			faults := []*api.FileFault{
				{Node: n.Name, Reason: "the server is not responding, so its replicas are not counted: " +
					status.Convert(errs[i]).Message()},
			}
			if err := c.stream.Send(&api.FilesCheckResponse{Faults: faults}); err != nil {
				return err
			}
		}
	}
	c.report.Servers = max(c.report.GetServers(), int64(len(p.nodes)))
	faults, err := p.reportAndRepair(ctx)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(faults, 1000) {
		if err := c.stream.Send(&api.FilesCheckResponse{Faults: some}); err != nil {
			return err
		}
	}
	return nil
}

// finalMessage returns the last response, which contains the report.
func (c *filesCheck) finalMessage() *api.FilesCheckResponse {
	st := c.s.cluster.State()
	c.report.Files = int64(st.Files().Len())
	for n := range st.Nodes() {
		if n.Status == state.Down {
			c.report.Down = append(c.report.Down, n.Name)
		} else if n.DiskFull && n.Status != state.Evicted {
			c.report.Full = append(c.report.Full, n.Name)
		}
	}
	for _, n := range c.done {
		c.report.Bytes += n
	}
	return &api.FilesCheckResponse{Done: c.report.GetBytes(), Total: c.report.GetBytes(), Report: c.report}
}

// reportProgress reports the progress of all servers to the client.
func (c *filesCheck) reportProgress(id state.ID, base int64, resp *api.CheckResponse) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.done == nil {
		c.done, c.total = map[state.ID]int64{}, map[state.ID]int64{}
	}
	c.done[id], c.total[id] = base+resp.GetDone(), max(resp.GetTotal(), base+resp.GetDone())
	if time.Since(c.reportedAt) < 200*time.Millisecond {
		return
	}
	c.reportedAt = time.Now()
	msg := &api.FilesCheckResponse{}
	for id := range c.done {
		msg.Done += c.done[id]
		msg.Total += c.total[id]
	}
	_ = c.stream.Send(msg) // a later send reports the same error
}

// ringRangeCheck holds the state of the check of one ring range.
type ringRangeCheck struct {
	*filesCheck
	state    *state.State
	view     *blocks.Placement
	nodes    []*state.Node
	from, to uint64

	names  []string
	blocks []namedBlock
	words  int      // number of bitmap words per block
	whole  []uint64 // per block, a bitmap of the servers with an intact replica
	bad    []damagedCopy
}

// namedBlock is a block and the file that references it.
type namedBlock struct {
	namespace.Block
	file int // index into the names slice
}

// damagedCopy is a damaged replica on one server.
type damagedCopy struct {
	block int // index into the blocks slice
	node  *state.Node
	fault *api.Fault
}

// gatherBlocks collects the referenced blocks in the ring range, sorted by ID.
func (p *ringRangeCheck) gatherBlocks() {
	for name, f := range p.state.Files().Files("") {
		file := len(p.names)
		for _, b := range f.Blocks.All() {
			if at := placement.Position(b.ID); at-p.from-1 > p.to-p.from-1 { // the ring wraps modulo 2^64
				continue
			}
			p.blocks = append(p.blocks, namedBlock{b, file})
		}
		p.names = append(p.names, name)
	}
	slices.SortFunc(p.blocks, func(a, b namedBlock) int { return compareBlock(a.Block, b.ID) })
	p.words = (len(p.nodes) + 63) / 64
	p.whole = make([]uint64, p.words*len(p.blocks))
	p.report.Blocks += int64(len(p.blocks))
}

func (p *ringRangeCheck) find(id namespace.BlockID) (int, bool) {
	return slices.BinarySearchFunc(p.blocks, id, func(e namedBlock, id namespace.BlockID) int {
		return compareBlock(e.Block, id)
	})
}

func (p *ringRangeCheck) markWhole(block, node int) {
	p.whole[block*p.words+node/64] |= 1 << (node % 64)
}
func (p *ringRangeCheck) isWhole(block, node int) bool {
	return p.whole[block*p.words+node/64]&(1<<(node%64)) != 0
}

// fetchKnownDamages returns the number of damaged replicas that a server has found so far, or nil
// if it does not respond.
func (p *ringRangeCheck) fetchKnownDamages(ctx context.Context, n *state.Node) *int64 {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	store, err := p.s.blocksClient(p.view, n.ID)
	if err != nil {
		return nil
	}
	u, err := store.Usage(ctx, &api.UsageRequest{})
	if err != nil {
		return nil
	}
	bad := u.GetBad()
	return &bad
}

// checkServer asks a server to read its replicas and report any that are damaged. The knownDamage
// argument is the number of damaged replicas that the server found earlier. Those replicas are not
// reported.
func (p *ringRangeCheck) checkServer(ctx context.Context, i int, n *state.Node, knownDamage *int64) error {
	store, err := p.s.blocksClient(p.view, n.ID)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	alarm := time.AfterFunc(checkSilenceLimit, cancel)
	defer alarm.Stop()
	stream, err := store.Check(ctx, &api.CheckRequest{From: p.from, To: p.to, Bad: knownDamage})
	if err != nil {
		return err
	}
	p.mu.Lock()
	base := p.done[n.ID]
	p.mu.Unlock()
	for {
		resp, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		alarm.Reset(checkSilenceLimit)
		whole, err := namespace.UnpackBlocks(resp.GetWhole())
		if err != nil {
			return err
		}
		p.recordReport(i, n, whole, resp.GetFaults())
		p.reportProgress(n.ID, base, resp)
	}
}

// recordReport records the intact and damaged replicas that a server reported.
func (p *ringRangeCheck) recordReport(i int, n *state.Node, intact []namespace.Block, faults []*api.Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, b := range intact {
		k, named := p.find(b.ID)
		switch {
		case !named:
			p.report.Orphans++
			continue
		case p.blocks[k].Block != b: // the replica is not corrupt; it is a different block with the same ID
			p.bad = append(p.bad, damagedCopy{
				k, n, &api.Fault{Reason: "the block does not match the file's metadata"},
			})
			continue
		}
		p.markWhole(k, i)
		p.report.Copies++
		if !slices.Contains(p.view.Owners(placement.Position(b.ID)), [16]byte(n.ID)) {
			p.report.Surplus++
		}
	}
	for _, f := range faults {
		if k, named := p.find(namespace.BlockID(f.GetBlock())); named && len(f.GetBlock()) == len(namespace.BlockID{}) {
			p.bad = append(p.bad, damagedCopy{k, n, f})
		}
	}
}
