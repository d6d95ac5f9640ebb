package operators

import (
	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/expr/vec"
)

// spilledPartitions keep rows on disk, divided by the hash of their keys, so that each part can be worked on alone. Rows of one part keep their order.
type spilledPartitions struct {
	env     *op.Env
	account *op.Account
	level   int // of how many partitions these are a part
	file    *spill.File
	parts   [partitionCount]spilledPartition
	hashes  []uint64
}

type spilledPartition struct {
	rows   rowBuffer // those that wait for more
	places []int64   // of batches in the file
}

const (
	partitionBits      = 4
	partitionCount     = 1 << partitionBits
	partitionBatchRows = 128 << 10 // bytes that are written at once
	maxPartitionLevel  = 5         // then rows that are still together have one hash
)

func newPartitions(env *op.Env, account *op.Account, level int) (*spilledPartitions, error) {
	f, err := spill.New()
	if err != nil {
		return nil, err
	}
	return partitionsIn(f, env, account, level), nil
}

func partitionsIn(f *spill.File, env *op.Env, account *op.Account, level int) *spilledPartitions {
	p := &spilledPartitions{env: env, account: account, level: level, file: f}
	for i := range p.parts {
		p.parts[i].rows.mem = env.Alloc
	}
	return p
}

// writeSibling returns partitions for rows of another schema, which fill adds. They share the file
// of p and hold no memory afterwards, so they need not be closed.
func (p *spilledPartitions) writeSibling(fill func(*spilledPartitions) error) (*spilledPartitions, error) {
	s := partitionsIn(p.file, p.env, p.account, p.level)
	err := fill(s)
	for i := range s.parts {
		if err == nil {
			err = s.write(&s.parts[i])
		}
		s.parts[i].rows.release()
	}
	s.hashes = nil
	return s, err
}

// partitionOf is the partition of a hash, by its lower half: exchanges and tables use the upper one.
func (p *spilledPartitions) partitionOf(hash uint64) int {
	return int(hash>>(28-partitionBits*p.level)) & (partitionCount - 1)
}

// add puts those rows of b that are wanted into their partitions. keys are of all rows that count.
func (p *spilledPartitions) add(b *op.Batch, keys []arrow.Array, wanted func(i int) bool) error {
	p.hashes = resizeSlice(p.hashes, b.Len())
	for i, k := range keys {
		vec.Hash(k, p.hashes, i > 0)
	}
	return p.addHashed(b, p.hashes, wanted)
}

// addHashed is add for rows whose keys are hashed already.
func (p *spilledPartitions) addHashed(b *op.Batch, hashes []uint64, wanted func(i int) bool) error {
	var rows [partitionCount][]int32
	for i, h := range hashes {
		if !wanted(i) {
			continue
		}
		row := int32(i)
		if b.Sel != nil {
			row = b.Sel[i]
		}
		at := p.partitionOf(h)
		rows[at] = append(rows[at], row)
	}
	for i, r := range rows {
		if len(r) == 0 {
			continue
		}
		part := &p.parts[i]
		if err := part.rows.addRows(b, r); err != nil {
			return err
		}
		if part.rows.bytes >= partitionBatchRows {
			if err := p.write(part); err != nil {
				return err
			}
		}
	}
	return nil
}

// write moves the waiting rows of a partition to the file.
func (p *spilledPartitions) write(part *spilledPartition) error {
	cols, err := part.rows.merge()
	if err != nil || cols == nil {
		return err
	}
	at := p.file.Size()
	if err := p.file.Append(p.env.Alloc, spill.BatchTag{}, &op.Batch{Cols: cols, Rows: part.rows.rows}); err != nil {
		return err
	}
	p.account.Spill(p.file.Size() - at)
	part.places = append(part.places, at)
	part.rows.release()
	return nil
}

// isEmpty tells whether a partition has no rows.
func (p *spilledPartitions) isEmpty(i int) bool {
	return len(p.parts[i].places) == 0 && p.parts[i].rows.rows == 0
}

// eachBatch calls f with the batches of a partition, until it has enough.
func (p *spilledPartitions) eachBatch(i int, f func(*op.Batch) (op.Flow, error)) error {
	part := &p.parts[i]
	if err := p.write(part); err != nil {
		return err
	}
	for _, at := range part.places {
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

func (p *spilledPartitions) close() error {
	if p == nil {
		return nil
	}
	for i := range p.parts {
		p.parts[i].rows.release()
	}
	return p.file.Close()
}
