package queryjobs

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/link"
	"github.com/rainsql/rainsql/cluster/queryjobs/splits"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// linkKey identifies a link by its edge and its receiving server.
type linkKey struct {
	edge int
	to   state.ID
}

// remoteConsumer returns the output from a local producer to a remote consumer. All task pairs on
// the same edge between the same two servers share one link.
func (p *part) remoteConsumer(edge, producer, consumer int) exchange.RemoteOutput {
	_, e, _ := p.placement.findEdge(edge)
	key := linkKey{edge, p.placement.serverOf(e.To, consumer)}
	p.mu.Lock()
	defer p.mu.Unlock()
	o := p.links[key]
	if o == nil {
		var err error
		if o, err = p.openLink(key, e); err != nil {
			return failedConsumer{&peerError{key.to, err}}
		}
		p.links[key] = o
	}
	return o.PairSender(producer, consumer)
}

func (p *part) openLink(key linkKey, e dag.Edge) (*link.Sender, error) {
	conn, err := p.worker.connectTo(key.to, p.worker.cfg.DialLinks)
	if err != nil {
		return nil, err
	}
	h := link.Header{Job: p.job, Attempt: p.attempt, Edge: key.edge, From: p.worker.cfg.Self.Node}
	from, _, _ := p.placement.findEdge(key.edge)
	le := p.linkConfig(e)
	le.Pairs = p.placement.taskPairs(from, e, p.worker.cfg.Self.Node, key.to)
	return link.OpenSender(p.ctx, conn, key.to, h, le, p.failTasks)
}

// abortLinks suppresses the end-of-stream marker on all links after a task has failed, so that
// other servers do not mistake truncated output for complete output.
func (p *part) abortLinks(error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, o := range p.links {
		o.MuteDone()
	}
}

func (p *part) linkConfig(e dag.Edge) link.Edge {
	return link.Edge{
		Types: edgeTypes(p.graph.Stages[e.To], e.ID), Credit: exchange.Credit(e.Kind), Allocator: p.worker.framePool,
		// Forward only query errors, because a retry may fix other errors.
		SendsError: func(err error) bool { return p.classifyError(err).GetEnd() == api.PartEnd_QUERY },
	}
}

// edgeTypes returns the types of the columns that a stage receives over an edge.
func edgeTypes(st *dag.Stage, edge int) []types.Type {
	for _, o := range st.Ops {
		if r, ok := o.Spec.(*dag.Receive); ok && r.Edge == edge {
			return r.Types
		}
	}
	return nil
}

func (w *Worker) connectTo(
	id state.ID, dial func(string) (grpc.ClientConnInterface, error),
) (grpc.ClientConnInterface, error) {
	n, ok := w.cfg.Log.State().Node(id)
	if !ok {
		return nil, status.Errorf(codes.Unavailable, "node %s is no longer in the cluster", id.Short())
	}
	return dial(n.Addr)
}

// ReceiveBatches receives batches from another server's producers for local consumers. See
// link.Register.
func (w *Worker) ReceiveBatches(h link.Header, stream grpc.ServerStream) error {
	p, err := w.waitForPart(stream.Context(), h.Job, h.Attempt)
	if err != nil {
		return err
	}
	defer p.endRemoteCall()
	from, e, ok := p.placement.findEdge(h.Edge)
	var pairs []link.Pair
	if ok {
		pairs = p.placement.taskPairs(from, e, h.From, w.cfg.Self.Node)
	}
	if len(pairs) == 0 {
		return status.Errorf(codes.InvalidArgument, "edge %d has no connections from node %s to this node",
			h.Edge, h.From.Short())
	}
	err = link.Serve(p.ctx, stream, h, p.linkConfig(e), p.running, pairs)
	if err != nil {
		p.failTasks(err)
	}
	return err
}

// remoteSplits returns the splits of a scan whose splits are assigned by another server.
func (p *part) remoteSplits(host state.ID, stage, at int, list []connect.Split) task.Splits {
	wrong := func(err error) error { return &peerError{host, err} }
	conn, err := p.worker.connectTo(host, p.worker.cfg.Dial)
	if err != nil {
		return failedSplits{wrong(err)}
	}
	name := &api.ScanName{Job: p.job, Attempt: p.attempt, Stage: int64(stage), Op: int64(at), Count: int64(len(list))}
	return splits.NewRemoteSplits(p.splitHost(), conn, name, list, wrong)
}

// failedConsumer is a placeholder for a consumer on an unreachable server.
type failedConsumer struct{ err error }

func (w failedConsumer) Send(_ context.Context, m exchange.Message) (op.Flow, error) {
	m.Release()
	return op.Enough, w.err
}
func (failedConsumer) Stopped() bool { return false }
func (failedConsumer) Done()         {}

// failedSplits is a placeholder for the splits that an unreachable server should have assigned.
type failedSplits struct{ err error }

func (s failedSplits) Take(context.Context, int) (task.TakenSplits, error) {
	return task.TakenSplits{}, s.err
}
func (failedSplits) End(int)                                               {}
func (s failedSplits) UnclaimedBefore(context.Context, int) ([]int, error) { return nil, s.err }
