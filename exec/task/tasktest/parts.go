// Package tasktest runs graphs in tests the way a cluster would, split into parts that communicate
// only through links.
package tasktest

import (
	"context"
	"errors"
	"sync"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/exec/exchange"
	"github.com/rainsql/rainsql/exec/exchange/frame"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// InParts returns a function that runs a graph like task.RunGraph, but in n parts within this
// process. It cannot combine operator measurements, so a measured graph runs as a single part.
func InParts(n int) func(context.Context, *dag.Graph, *task.Runtime, *task.Stats) (*task.Report, error) {
	return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		if rt.Measure {
			return task.RunGraph(ctx, g, rt, stats)
		}
		return nil, run(ctx, g, rt, stats, n)
	}
}

// A partitionedRun is a graph that runs in several parts.
type partitionedRun struct {
	ctx    context.Context // the query's context
	fail   context.CancelCauseFunc
	base   []int // the part that runs each stage's first task; later tasks are assigned round-robin
	n      int
	parts  []*task.Running
	ready  chan struct{} // closed once all parts have started
	splits map[[2]int]*task.SplitCoordinator
	types  map[int][]types.Type // column types, by edge
	mem    memory.Allocator
	wires  sync.WaitGroup
}

func run(outer context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats, n int) (err error) {
	c := &partitionedRun{
		base: assignStages(g), n: n, ready: make(chan struct{}), splits: map[[2]int]*task.SplitCoordinator{},
		types: map[int][]types.Type{}, mem: rt.Env.Alloc,
	}
	for _, st := range g.Stages {
		for _, o := range st.Ops {
			if r, ok := o.Spec.(*dag.Receive); ok {
				c.types[r.Edge] = r.Types
			}
		}
	}
	c.ctx, c.fail = context.WithCancelCause(outer)
	defer c.fail(nil)
	defer func() {
		for _, p := range c.parts {
			err = errors.Join(err, p.Close())
		}
	}()
	own := *rt
	own.Opener = openerWithoutCommit{rt.Opener}
	for k := range n {
		p, err := task.Start(c.ctx, g, c.part(k), &own, stats)
		if p != nil {
			c.parts = append(c.parts, p)
		}
		if err != nil {
			return err
		}
	}
	close(c.ready)
	if err := c.runParts(); err != nil {
		return err
	}
	for _, p := range c.parts {
		if err := p.Commit(outer); err != nil {
			return err
		}
	}
	return rt.Opener.Commit(outer)
}

// runParts runs all parts to completion. The first error stops the others.
func (c *partitionedRun) runParts() error {
	var work sync.WaitGroup
	for _, p := range c.parts {
		work.Go(func() {
			if err := p.Run(c.ctx); err != nil {
				c.fail(err)
			}
		})
	}
	work.Wait()
	err := context.Cause(c.ctx)
	c.fail(errors.New("the query has ended"))
	c.wires.Wait()
	return err
}

// assignStages chooses the part for each stage's first task. Stages connected by a forward edge get
// the same part.
func assignStages(g *dag.Graph) []int {
	base := make([]int, len(g.Stages))
	for i := range base {
		base[i] = i
	}
	for again := true; again; {
		again = false
		for _, st := range g.Stages {
			for _, e := range st.Outputs {
				if least := min(base[st.ID], base[e.To]); e.Kind == dag.Forward && base[st.ID] != base[e.To] {
					base[st.ID], base[e.To], again = least, least, true
				}
			}
		}
	}
	return base
}

func (c *partitionedRun) partOf(stage, index int) int { return (c.base[stage] + index) % c.n }

func (c *partitionedRun) part(k int) task.Part {
	return task.Part{
		LocalTasks:   func(stage, index int) bool { return c.partOf(stage, index) == k },
		RemoteOutput: c.newLink,
		Splits: func(stage, op int, splits []connect.Split, _ bool) task.Splits {
			key := [2]int{stage, op}
			if c.splits[key] == nil {
				c.splits[key] = task.NewSplitCoordinator(splits)
			}
			if c.partOf(stage, 0) != k {
				return splitsInRuns{c.splits[key]}
			}
			return c.splits[key]
		},
	}
}

// splitsInRuns claims several splits at a time, like a process with a remote coordinator.
type splitsInRuns struct{ *task.SplitCoordinator }

// Take implements task.Splits.
func (r splitsInRuns) Take(ctx context.Context, maxSplits int) (all task.TakenSplits, err error) {
	for range maxSplits {
		got, err := r.SplitCoordinator.Take(ctx, 1)
		if err != nil || len(got.Splits) == 0 {
			return all, err
		}
		all.Splits = append(all.Splits, got.Splits...)
	}
	return all, nil
}

// A partLink connects a producer in one part to a consumer in another.
type partLink struct {
	c      *partitionedRun
	types  []types.Type
	way    chan exchange.Message // closed when the producer is done
	credit chan struct{}
	inlet  *exchange.Inlet // valid once the "there" channel is closed
	there  chan struct{}
}

// maxCredit is larger than the flow control credit of any edge.
const maxCredit = 100

func (c *partitionedRun) newLink(edge, producer, consumer int) exchange.RemoteOutput {
	w := &partLink{
		c: c, types: c.types[edge], way: make(chan exchange.Message, maxCredit), credit: make(chan struct{}, maxCredit),
		there: make(chan struct{}),
	}
	c.wires.Go(func() {
		select {
		case <-c.ready:
		case <-c.ctx.Done():
			w.releaseMessages()
			return
		}
		for _, p := range c.parts {
			if in := p.Inlet(edge, producer, consumer, func() { w.credit <- struct{}{} }); in != nil {
				w.inlet = in
				for range p.Credit(edge) {
					w.credit <- struct{}{}
				}
			}
		}
		if w.inlet == nil {
			c.fail(errors.New("no part has the consumer"))
			return
		}
		close(w.there)
		w.forwardMessages()
	})
	return w
}

// forwardMessages forwards a producer's messages until the producer is done.
func (w *partLink) forwardMessages() {
	enc, err := frame.NewEncoder(w.c.mem, w.types)
	dec, err2 := frame.NewDecoder(w.c.mem, w.types)
	if err = errors.Join(err, err2); err != nil {
		w.c.fail(err)
		w.releaseMessages()
		return
	}
	defer enc.Release()
	defer dec.Release()
	for {
		select {
		case m, ok := <-w.way:
			if !ok {
				w.inlet.End()
				return
			}
			m, err := w.encodeAndDecode(m, enc, dec)
			if err == nil {
				err = w.inlet.Put(m)
			}
			if err != nil {
				w.c.fail(err)
				w.releaseMessages()
				return
			}
		case <-w.c.ctx.Done():
			w.releaseMessages()
			return
		}
	}
}

// encodeAndDecode round-trips a message through a frame. Frames do not carry the origin of the
// rows, so it is preserved separately.
func (w *partLink) encodeAndDecode(
	m exchange.Message, enc *frame.Encoder, dec *frame.Decoder,
) (exchange.Message, error) {
	if m.Batch == nil {
		return m, nil
	}
	defer m.Batch.Release()
	sent, err := enc.Encode(frame.Message{Kind: frame.Batch, Split: m.Split, Batch: m.Batch})
	if err != nil {
		return m, err
	}
	defer sent.Release()
	received := sent.Copy(w.c.mem)
	defer received.Release()
	back, err := dec.Decode(received)
	if err != nil {
		return m, err
	}
	b := back.Batch
	b.Split, b.Origin, b.OriginRows = m.Batch.Split, m.Batch.Origin, m.Batch.OriginRows
	return exchange.Message{Batch: b, Split: m.Split}, nil
}

// releaseMessages discards messages until the producer is done. Closing the producer's part
// guarantees that it finishes.
func (w *partLink) releaseMessages() {
	for m := range w.way {
		m.Release()
	}
}

// Send implements exchange.RemoteOutput.
func (w *partLink) Send(ctx context.Context, m exchange.Message) (op.Flow, error) {
	select {
	case <-w.there:
	case <-ctx.Done():
		m.Release()
		return op.Enough, context.Cause(ctx)
	}
	select {
	case <-w.credit:
		w.way <- m // never blocks, because the channel's capacity is at least the credit
		return op.More, nil
	case <-w.inlet.Stopped():
		m.Release()
		return op.Enough, nil
	case <-ctx.Done():
		m.Release()
		return op.Enough, context.Cause(ctx)
	}
}

// Stopped implements exchange.RemoteOutput.
func (w *partLink) Stopped() bool {
	select {
	case <-w.there:
	default:
		return false
	}
	select {
	case <-w.inlet.Stopped():
		return true
	default:
		return false
	}
}

// Done implements exchange.RemoteOutput.
func (w *partLink) Done() { close(w.way) }

// openerWithoutCommit defers the final commit to the code that runs the parts.
type openerWithoutCommit struct{ task.Opener }

func (openerWithoutCommit) Commit(context.Context) error { return nil }
