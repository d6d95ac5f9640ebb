package files

import (
	"context"
	"errors"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/blocks"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/coordinator"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/sdfs/batchqueue"
	"github.com/rainsql/rainsql/sdfs/namespace"
)

// groupAppender implements group commit for appends. Appends that arrive while others are being
// written form the next group, which is stored at one ring position and committed by one log entry.
// Each append succeeds or fails independently.
//
// Raft already batches the entries that are waiting at the leader, so batching them again there is
// not worthwhile. With 256 writers, the servers are limited by fsync and use a fifth of a core.
type groupAppender struct {
	cluster Cluster
	blocks  *blocks.ReplicatedStore
	leases  *leaseManager
	queue   *batchqueue.Queue[*pendingAppend]
	ctx     context.Context // shared by all groups, because a group outlives a canceled append
	cancel  context.CancelFunc
	work    sync.WaitGroup
}

// pendingAppend is an append in progress.
type pendingAppend struct {
	ctx  context.Context // the caller's context; once it is canceled, nobody waits for the result
	req  *api.AppendRequest
	blk  namespace.Block
	done chan appendResult // buffered, so sending never blocks
}

type appendResult struct {
	resp *api.ProposeResponse
	err  error // a gRPC status
}

// parallelGroups is the number of groups that are written concurrently.
const parallelGroups = 4

// maxGroupBytes and maxNameBytes limit the size of a group's data and the size of its log entry,
// respectively.
const (
	maxGroupBytes = 4 << 20
	maxNameBytes  = 512 << 10
)

func newAppender(c Cluster, p *blocks.ReplicatedStore, l *leaseManager) *groupAppender {
	a := &groupAppender{cluster: c, blocks: p, leases: l, queue: batchqueue.NewQueue[*pendingAppend]()}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	for range parallelGroups {
		a.work.Go(a.storeGroups)
	}
	return a
}

func (a *groupAppender) close() {
	a.cancel()
	a.queue.Close()
	a.work.Wait()
}

// append queues an append for the next group and waits for its result.
func (a *groupAppender) append(ctx context.Context, req *api.AppendRequest) (*api.ProposeResponse, error) {
	// Reject a timestamp that is too far ahead here, because the leader would reject the entire
	// group.
	if now := max(a.cluster.Now().UnixMicro(),
		a.cluster.State().Time()); req.GetTimeMicros() > now+coordinator.ClockSlack {
		return nil, status.Error(codes.InvalidArgument, coordinator.ErrClock.Error())
	}
	add := &pendingAppend{ctx: ctx, req: req, done: make(chan appendResult, 1)}
	if !a.queue.Put(add) {
		return nil, status.Error(codes.Aborted, "the server is stopping")
	}
	select {
	case d := <-add.done:
		return d.resp, d.err
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
}

// sizeInGroup returns how much an append counts against maxGroupBytes.
func sizeInGroup(add *pendingAppend) int {
	return len(add.req.GetData()) + (300+len(add.req.GetName()))*(maxGroupBytes/maxNameBytes)
}

func (a *groupAppender) storeGroups() {
	for {
		batch := a.queue.Take(maxGroupBytes, sizeInGroup)
		if batch == nil {
			return
		}
		batch = slices.DeleteFunc(batch, func(add *pendingAppend) bool { return add.ctx.Err() != nil })
		if len(batch) == 0 {
			continue
		}
		rest, err := a.storeGroup(batch)
		for _, add := range rest {
			add.done <- appendResult{err: err}
		}
	}
}

// storeGroup stores and commits a group. It returns the appends that still need a response, and the
// gRPC status to send them.
func (a *groupAppender) storeGroup(batch []*pendingAppend) ([]*pendingAppend, error) {
	head, err := a.leases.acquire(a.ctx)
	if err != nil {
		return batch, status.Error(codes.Aborted, err.Error())
	}
	defer a.leases.release(head.Lease)
	data := make([][]byte, len(batch))
	for i, add := range batch {
		data[i] = add.req.GetData()
	}
	list, holders, err := a.blocks.PutSmall(a.ctx, head, data)
	if err != nil {
		if errors.Is(err, blocks.ErrFull) {
			return batch, blocks.EncodeError(err)
		}
		// nothing was committed, so it is safe to retry elsewhere
		return batch, status.Error(codes.Aborted, err.Error())
	}
	for i, add := range batch {
		add.blk = list[i]
	}
	return a.nameGroup(batch, head, holders)
}

// nameTries limits the number of attempts to commit a group of appends. Another attempt is needed
// if the membership changed after the group was stored.
const nameTries = 4

// nameGroup proposes a group's log entry and responds to its appends. It returns the appends that
// still need a response, and the gRPC status to send them.
func (a *groupAppender) nameGroup(
	batch []*pendingAppend, head blocks.WriteHeader, holders []state.Holder,
) ([]*pendingAppend, error) {
	for range nameTries {
		resp, err := a.cluster.Propose(a.ctx, a.batchEntry(batch, head.Lease, holders))
		if err != nil {
			return batch, err
		}
		if len(resp.GetBatch()) != len(batch) {
			return batch, status.Error(codes.Unavailable, "the leader's response is missing the results of some "+
				"appends")
		}
		var rest []*pendingAppend
		for i, one := range resp.GetBatch() {
			refusal := client.DecodeRefusal(one.GetRefusal())
			if errors.Is(refusal, namespace.ErrHolders) {
				rest = append(rest, batch[i])
				continue
			}
			if errors.Is(refusal, namespace.ErrLeaseEnded) {
				a.leases.removeLease(head.Lease)
				// The request is safe to retry.
				batch[i].done <- appendResult{err: status.Error(codes.Aborted, "the server's lease has ended")}
				continue
			}
			one.Index = resp.GetIndex()
			batch[i].done <- appendResult{resp: one}
		}
		if batch = rest; len(batch) == 0 {
			return nil, nil
		}
		if holders, err = a.blocks.EnsureAllCopies(a.ctx, head, blocksOfGroup(batch), holders); err != nil {
			return batch, status.Error(codes.Aborted, err.Error())
		}
	}
	return batch, status.Error(codes.Aborted, namespace.ErrHolders.Error())
}

func blocksOfGroup(batch []*pendingAppend) []namespace.Block {
	list := make([]namespace.Block, len(batch))
	for i, add := range batch {
		list[i] = add.blk
	}
	return list
}

func (a *groupAppender) batchEntry(batch []*pendingAppend, lease uint64, holders []state.Holder) state.Entry {
	all := make([]int, len(holders))
	for i := range all {
		all[i] = i
	}
	e := state.Entry{Kind: state.Batch, Held: state.BlockHolders{Nodes: holders}}
	for _, add := range batch {
		e.Batch = append(e.Batch, state.Entry{
			Kind: state.Files, Held: state.BlockHolders{Blocks: [][]int{all}},
			Files: namespace.Entry{
				Kind: namespace.Append, Name: add.req.GetName(), Client: add.req.GetClient(), Seq: add.req.GetSeq(),
				Time:  add.req.GetTimeMicros(),
				Lease: lease, Blocks: []namespace.Block{add.blk},
			},
		})
	}
	return e
}
