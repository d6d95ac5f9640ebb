package rowstore

import (
	"context"
	"errors"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/expr/vec"
)

// Partitions stores rows on disk, partitioned by the hash of their keys so that each partition can
// be processed on its own. Rows keep their order within a partition.
type Partitions struct {
	env     *op.Env
	account *op.Account
	level   int // recursion depth of the partitioning
	file    *spill.File
	parts   [PartitionCount]spilledPartition
	hashes  []uint64
}

type spilledPartition struct {
	rows    Buffer  // rows not yet written
	offsets []int64 // file offsets of the partition's batches
}

const (
	partitionBits = 4
	// PartitionCount is the number of partitions at each level.
	PartitionCount = 1 << partitionBits
	// WriteBytes is how much a partition buffers before it writes a batch.
	WriteBytes = 128 << 10
	// MaxLevel is the deepest level of partitioning. Rows that still share a partition at this
	// level most likely have the same hash, so partitioning them again would not help.
	MaxLevel = 5
)

// NewPartitions creates partitions backed by a new temporary file. The level is the number of times
// that the rows have already been partitioned, at most MaxLevel. Each level uses different bits of
// the hash.
func NewPartitions(env *op.Env, account *op.Account, level int) (*Partitions, error) {
	f, err := spill.New()
	if err != nil {
		return nil, err
	}
	return partitionsIn(f, env, account, level), nil
}

func partitionsIn(f *spill.File, env *op.Env, account *op.Account, level int) *Partitions {
	p := &Partitions{env: env, account: account, level: level, file: f}
	for i := range p.parts {
		p.parts[i].rows.mem = env.Alloc
	}
	return p
}

// WriteSibling returns a second set of partitions, for rows of another schema. The callback named
// fill adds the rows. The new partitions share this set's file and hold no memory once the call
// returns, so they need not be closed.
func (p *Partitions) WriteSibling(fill func(*Partitions) error) (*Partitions, error) {
	s := partitionsIn(p.file, p.env, p.account, p.level)
	err := fill(s)
	for i := range s.parts {
		if err == nil {
			err = s.write(&s.parts[i])
		}
		s.parts[i].rows.Release()
	}
	s.hashes = nil
	return s, err
}

// PartitionOf returns the partition for a hash. It uses the lower half of the hash, because
// exchanges and hash tables use the upper half.
func (p *Partitions) PartitionOf(hash uint64) int {
	return int(hash>>(28-partitionBits*p.level)) & (PartitionCount - 1)
}

// Add stores those selected rows of batch b for which the callback named wanted returns true. Both
// the key columns and the callback's argument use the row's position among the selected rows as the
// index.
func (p *Partitions) Add(b *op.Batch, keys []arrow.Array, wanted func(i int) bool) error {
	p.hashes = vec.Scratch(p.hashes, b.Len())
	for i, k := range keys {
		vec.Hash(k, p.hashes, i > 0)
	}
	return p.AddHashed(b, p.hashes, wanted)
}

// Hashes returns the key hashes that the last Add computed. They are valid until the next Add.
func (p *Partitions) Hashes() []uint64 { return p.hashes }

// AddHashed is like Add, but for rows whose keys are already hashed.
func (p *Partitions) AddHashed(b *op.Batch, hashes []uint64, wanted func(i int) bool) error {
	var rows [PartitionCount][]int32
	for i, h := range hashes {
		if !wanted(i) {
			continue
		}
		row := b.Row(i)
		at := p.PartitionOf(h)
		rows[at] = append(rows[at], row)
	}
	for i, r := range rows {
		if len(r) == 0 {
			continue
		}
		part := &p.parts[i]
		if err := part.rows.AddRows(b, r); err != nil {
			return err
		}
		if part.rows.bytes >= WriteBytes {
			if err := p.write(part); err != nil {
				return err
			}
		}
	}
	return nil
}

// write flushes the buffered rows of a partition to the file.
func (p *Partitions) write(part *spilledPartition) error {
	cols, err := part.rows.Merge()
	if err != nil || cols == nil {
		return err
	}
	at := p.file.Size()
	if err := p.file.Append(p.env.Alloc, spill.BatchTag{}, &op.Batch{Cols: cols, Rows: part.rows.rows}); err != nil {
		return err
	}
	p.account.Spill(p.file.Size() - at)
	part.offsets = append(part.offsets, at)
	part.rows.Release()
	return nil
}

// IsEmpty reports whether partition i has no rows.
func (p *Partitions) IsEmpty(i int) bool {
	return len(p.parts[i].offsets) == 0 && p.parts[i].rows.rows == 0
}

// EachBatch calls f for each batch of partition i, until f returns Enough or an error. The callback
// only borrows the batch.
func (p *Partitions) EachBatch(i int, f func(*op.Batch) (op.Flow, error)) error {
	part := &p.parts[i]
	if err := p.write(part); err != nil {
		return err
	}
	for _, at := range part.offsets {
		_, b, _, err := p.file.Read(p.env.Alloc, at)
		if err != nil {
			return err
		}
		flow, err := f(b)
		b.Release()
		if err != nil || flow == op.Enough {
			return err
		}
	}
	return nil
}

// Close frees the buffers and deletes the file. The receiver may be nil.
func (p *Partitions) Close() error {
	if p == nil {
		return nil
	}
	for i := range p.parts {
		p.parts[i].rows.Release()
	}
	return p.file.Close()
}

// Sides holds the spilled rows of a two-input operator. Equal keys have the same partition number
// on both sides.
type Sides struct{ Build, Probe *Partitions }

// NewSides creates the partitions of both sides; see NewPartitions.
func NewSides(env *op.Env, account *op.Account, level int) (*Sides, error) {
	build, err := NewPartitions(env, account, level)
	if err != nil {
		return nil, err
	}
	probe, err := NewPartitions(env, account, level)
	if err != nil {
		return nil, errors.Join(err, build.Close())
	}
	return &Sides{build, probe}, nil
}

// Close closes both sides. The receiver may be nil.
func (r *Sides) Close() error {
	if r == nil {
		return nil
	}
	return errors.Join(r.Build.Close(), r.Probe.Close())
}

// Replay runs partition i through a new two-input operator and then closes the operator. The build
// side (input 1) is pushed first.
func (r *Sides) Replay(ctx context.Context, i int, o op.Operator, out *op.FlowTracker) (err error) {
	defer func() { err = errors.Join(err, o.Close()) }()
	if err := o.Open(ctx, r.Build.env); err != nil {
		return err
	}
	push := func(input int) func(b *op.Batch) (op.Flow, error) {
		return func(b *op.Batch) (op.Flow, error) { return o.Push(ctx, input, b, out) }
	}
	if err := r.Build.EachBatch(i, push(1)); err != nil {
		return err
	}
	if err := o.Finish(ctx, 1, out); err != nil {
		return err
	}
	if err := r.Probe.EachBatch(i, push(0)); err != nil || out.Enough {
		return err
	}
	return o.Finish(ctx, 0, out)
}
