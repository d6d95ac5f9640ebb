package exchange

import (
	"context"
	"math/bits"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/vec"
)

// singleSender sends everything to one receiver.
type singleSender struct {
	to     outlet
	mem    memory.Allocator
	splits bool // whether the receiver needs split markers
	closed bool
}

func (s *singleSender) Send(ctx context.Context, b *op.Batch) (op.Flow, error) {
	if s.to.isStopped() {
		return op.Enough, nil
	}
	c, err := b.Compact(s.mem)
	if err != nil {
		return op.Enough, err
	}
	return s.to.send(ctx, Message{Batch: c, Split: b.Split})
}

func (s *singleSender) BeginSplit(ctx context.Context, split int) error {
	return s.sendSplitMark(ctx, Message{Split: split, Begins: true})
}

func (s *singleSender) EndSplit(ctx context.Context, split int) error {
	return s.sendSplitMark(ctx, Message{Split: split})
}

func (s *singleSender) Fail(ctx context.Context, split int, cause error) bool {
	if _, spools := s.to.(*spool); spools || !s.splits {
		return false
	}
	_, err := s.to.send(ctx, Message{Split: split, Err: cause})
	return err == nil
}

func (s *singleSender) sendSplitMark(ctx context.Context, m Message) error {
	if !s.splits {
		return nil
	}
	_, err := s.to.send(ctx, m)
	return err
}

func (s *singleSender) Close() {
	if !s.closed {
		s.closed = true
		s.to.done()
	}
}

// multiSender is the shared base of the senders with several receivers.
type multiSender struct {
	to     []outlet
	closed bool
}

// BeginSplit implements Sender. It does nothing, because these exchanges do not preserve order.
func (*multiSender) BeginSplit(context.Context, int) error { return nil }

// EndSplit implements Sender.
func (*multiSender) EndSplit(context.Context, int) error { return nil }

// Fail implements Sender.
func (*multiSender) Fail(context.Context, int, error) bool { return false }

// Close implements Sender.
func (m *multiSender) Close() {
	if !m.closed {
		m.closed = true
		for _, p := range m.to {
			p.done()
		}
	}
}

// flow returns Enough once no receiver wants more rows.
func (m *multiSender) flow() op.Flow {
	for _, p := range m.to {
		if !p.isStopped() {
			return op.More
		}
	}
	return op.Enough
}

// A hashSender routes each row to a receiver by the stable hash of its key. It uses the highest
// bits of the hash, because the downstream hash tables use lower ones.
type hashSender struct {
	multiSender
	mem     memory.Allocator
	keys    []int
	hashes  []uint64
	parts   [][]int32
	allRows []int32

	byKeyGroup bool // if set, each receiver owns a set of key groups of a continuous query's state
}

func (h *hashSender) Send(ctx context.Context, b *op.Batch) (op.Flow, error) {
	if h.flow() == op.Enough {
		return op.Enough, nil
	}
	if cap(h.hashes) < b.Rows {
		h.hashes = make([]uint64, b.Rows)
	}
	hashes := h.hashes[:b.Rows]
	for i, k := range h.keys {
		vec.Hash(b.Cols[k], hashes, i > 0)
	}
	h.partition(hashes, b.Sel)
	for i, rows := range h.parts {
		if len(rows) == 0 || h.to[i].isStopped() {
			continue
		}
		part, err := b.Take(h.mem, rows)
		if err != nil {
			return op.Enough, err
		}
		// Clear the origin, because OriginRows would alias the slices in the field named parts.
		part.Split, part.Origin, part.OriginRows = -1, nil, nil
		if _, err := h.to[i].send(ctx, Message{Batch: part, Split: -1}); err != nil {
			return op.Enough, err
		}
	}
	return h.flow(), nil
}

// partition sets h.parts to the rows for each receiver. A nil selection means all rows.
func (h *hashSender) partition(hashes []uint64, sel []int32) {
	if h.parts == nil {
		h.parts = make([][]int32, len(h.to))
	}
	if sel == nil {
		h.allRows = vec.Scratch(h.allRows, len(hashes))
		vec.SetRowIndexes(h.allRows)
		sel = h.allRows
	}
	parts := h.parts
	for i := range parts {
		parts[i] = parts[i][:0]
	}
	if h.byKeyGroup {
		for _, row := range sel {
			p := state.Owner(state.KeyGroup(hashes[row]), len(parts))
			parts[p] = append(parts[p], row)
		}
		return
	}
	for _, row := range sel {
		p, _ := bits.Mul64(hashes[row], uint64(len(parts)))
		parts[p] = append(parts[p], row)
	}
}

// A broadcastSender sends every batch to all receivers.
type broadcastSender struct {
	multiSender
	mem memory.Allocator
}

func (s *broadcastSender) Send(ctx context.Context, b *op.Batch) (op.Flow, error) {
	c, err := b.Compact(s.mem)
	if err != nil {
		return op.Enough, err
	}
	defer c.Release()
	for _, p := range s.to {
		if _, err := p.send(ctx, Message{Batch: c.Retain(), Split: -1}); err != nil {
			return op.Enough, err
		}
	}
	return s.flow(), nil
}

// A rebalanceSender distributes batches round-robin.
type rebalanceSender struct {
	multiSender
	mem  memory.Allocator
	next int
}

func (s *rebalanceSender) Send(ctx context.Context, b *op.Batch) (op.Flow, error) {
	c, err := b.Compact(s.mem)
	if err != nil {
		return op.Enough, err
	}
	c.Split = -1
	for range s.to {
		s.next = (s.next + 1) % len(s.to)
		if !s.to[s.next].isStopped() {
			if _, err := s.to[s.next].send(ctx, Message{Batch: c, Split: -1}); err != nil {
				return op.Enough, err
			}
			return op.More, nil
		}
	}
	c.Release()
	return op.Enough, nil
}
