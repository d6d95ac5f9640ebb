package exchange

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// These constants are channel capacities, measured in batches. If a consumer reads from its
// producers in a specific order, each producer can get ahead by producerQueueBatches batches.
const (
	sharedQueueBatches   = 4
	producerQueueBatches = 8
)

// An Edge is the part of an exchange between two stages whose tasks run in this process.
type Edge struct {
	spec      dag.Edge
	mem       memory.Allocator
	producers int
	consumers int
	remote    RemoteEdges
	common    []*pipe  // one per local consumer, shared by all producers
	spools    []*spool // one per consumer; used instead of the queues in the field named common
	inlets    returnedInlets
	separate  [][]*pipe // indexed by consumer, then producer, if producers must be kept separate
}

// New creates the queues of an edge with the given numbers of producer and consumer tasks. All
// tasks are local unless the RemoteEdges argument specifies otherwise. Batches buffered in spools
// count against the budget.
func New(spec dag.Edge, producers, consumers int, remote RemoteEdges, mem memory.Allocator, budget *op.Memory) *Edge {
	e := &Edge{spec: spec, mem: mem, producers: producers, consumers: consumers, remote: remote}
	if spec.Spool {
		for range consumers {
			e.spools = append(e.spools, newSpool(mem, budget))
		}
		return e
	}
	for c := range consumers {
		switch {
		case !remote.isLocalConsumer(c) && e.separatesProducers():
			e.separate = append(e.separate, make([]*pipe, producers))
		case !remote.isLocalConsumer(c):
			e.common = append(e.common, nil)
		case e.separatesProducers():
			var from []*pipe
			for p := range producers {
				q := newPipe(1, producerQueueBatches)
				if !remote.isLocalProducer(p) {
					q.remote = make(chan Message, producerQueueBatches)
				}
				from = append(from, q)
			}
			e.separate = append(e.separate, from)
		default:
			e.common = append(e.common, e.newSharedQueue())
		}
	}
	return e
}

// separatesProducers reports whether a consumer needs a separate queue for each producer.
func (e *Edge) separatesProducers() bool { return separatesProducers(e.spec.Kind) }

func separatesProducers(kind dag.Kind) bool { return kind == dag.BySplit || kind == dag.Merge }

// newSharedQueue creates a consumer's queue that is shared by all of its producers.
func (e *Edge) newSharedQueue() *pipe {
	if e.spec.Kind == dag.Forward {
		return newPipe(1, sharedQueueBatches)
	}
	elsewhere := 0
	for p := range e.producers {
		if !e.remote.isLocalProducer(p) {
			elsewhere++
		}
	}
	q := newPipe(e.producers, sharedQueueBatches+e.producers)
	if elsewhere > 0 {
		q.remote = make(chan Message, sharedCredit*elsewhere)
	}
	return q
}

// Kind returns the kind of the exchange.
func (e *Edge) Kind() dag.Kind { return e.spec.Kind }

// Sender returns the sending end for a producer task.
func (e *Edge) Sender(task int) Sender {
	switch e.spec.Kind {
	case dag.Forward:
		return &singleSender{to: e.outlet(task, task), mem: e.mem, splits: true}
	case dag.Gather:
		return &singleSender{to: e.outlet(task, 0), mem: e.mem}
	case dag.BySplit:
		return &singleSender{to: e.outlet(task, 0), mem: e.mem, splits: true}
	case dag.Merge:
		return &singleSender{to: e.outlet(task, 0), mem: e.mem}
	case dag.Hash, dag.KeyGroup:
		if e.consumers == 1 {
			return &singleSender{to: e.outlet(task, 0), mem: e.mem}
		}
		return &hashSender{
			multiSender: e.outletsToAll(task), mem: e.mem, keys: e.spec.Keys, byKeyGroup: e.spec.Kind == dag.KeyGroup,
		}
	case dag.Broadcast:
		return &broadcastSender{multiSender: e.outletsToAll(task), mem: e.mem}
	case dag.Rebalance:
		return &rebalanceSender{multiSender: e.outletsToAll(task), mem: e.mem, next: task}
	}
	panic(fmt.Sprintf("unknown exchange kind %q in a checked graph", e.spec.Kind))
}

// outlet returns the connection from a producer to a consumer.
func (e *Edge) outlet(producer, consumer int) outlet {
	switch {
	case e.spools != nil:
		return e.spools[consumer]
	case !e.remote.isLocalConsumer(consumer):
		return remoteOutlet{e.remote.Output(producer, consumer)}
	case e.separate != nil:
		return e.separate[consumer][producer]
	}
	return e.common[consumer]
}

// outletsToAll returns the connections from a producer to all consumers.
func (e *Edge) outletsToAll(producer int) multiSender {
	var to []outlet
	for c := range e.consumers {
		to = append(to, e.outlet(producer, c))
	}
	return multiSender{to: to}
}

// Receiver returns the receiving end for a consumer task.
func (e *Edge) Receiver(task int) Receiver {
	switch e.spec.Kind {
	case dag.BySplit:
		return newSplitOrderReceiver(e.separate[task])
	case dag.Merge:
		return newSortedMerge(e.separate[task], e.spec.Sort, e.mem)
	}
	if e.spec.Spool {
		return &arrivalReceiver{from: e.spools[task]}
	}
	return &arrivalReceiver{from: e.common[task]}
}

// ReleaseUntaken releases the batches that were never received. It must be called after all tasks
// have ended.
func (e *Edge) ReleaseUntaken() {
	for _, s := range e.spools {
		s.stop()
		s.drain()
	}
	for _, p := range e.pipes() {
		p.stop()
		p.drain()
	}
}

// pipes returns the queues of the local consumers.
func (e *Edge) pipes() []*pipe {
	var list []*pipe
	for _, from := range append([][]*pipe{e.common}, e.separate...) {
		for _, p := range from {
			if p != nil {
				list = append(list, p)
			}
		}
	}
	return list
}
