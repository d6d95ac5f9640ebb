package stateful

import (
	"bytes"
	"context"
	"slices"

	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

// A layout specifies how the rows of a batch become entries.
type layout struct {
	columns  int // number of leading columns that form the row
	weighted bool
	keys     []int
	order    []dag.SortKey

	inArrivalOrder bool // the rows of a key keep their order, and equal rows stay separate
	ungrouped      bool // all keys are in key group 0, so that they are totally ordered

	// joinSide is 1 or 2 for the inputs of a join, and 0 otherwise. Each join key ends with an
	// extra byte, which equals joinSide if a NULL prevents the key from matching, and is 0
	// otherwise.
	joinSide byte
	nullSafe []bool
}

func layoutOf(in *dag.StateInput) layout {
	return layout{columns: len(in.Types), weighted: in.Weighted, keys: in.Keys, order: in.Order, nullSafe: in.NullSafe}
}

// A sorter converts rows to entries and sorts them. Rows that cancel out disappear.
type sorter struct {
	layout
	env     *op.Env
	account *op.Account
	buffer  state.Buffer
	rows    int64
	data    []byte
	hashes  []uint64

	// best caches, for some recent keys, the key and sort keys of the lowest-sorting row seen so
	// far. It is nil unless only the first row of each key is needed.
	best *[bestRowSlots][]byte
	// leaders filters out the rows of a batch that cannot be among the first rows of their key. It
	// may be nil.
	leaders *leaderFilter
}

const bestRowSlots = 1024

// keepFirst allows the sorter to drop rows that are beyond the Limit of a dag.StateInput.
func (s *sorter) keepFirst(in *dag.StateInput) {
	if s.buffer.Limit, s.buffer.Ties = in.Limit, in.Ties; in.Limit == 1 && len(in.Keys) > 0 {
		s.best = new([bestRowSlots][]byte)
	}
	if in.Limit <= maxLeaders && len(in.Keys) > 0 && len(in.Order) > 0 {
		s.leaders = &leaderFilter{limit: int(in.Limit), keys: in.Keys, order: in.Order}
	}
}

// isOutranked reports whether a previously added row with the same key sorts before the given row.
// The prefix argument holds the given row's key and sort keys.
func (s *sorter) isOutranked(prefix []byte, keyEnd int, hash uint64) bool {
	best := &s.best[hash%bestRowSlots]
	if bytes.HasPrefix(*best, prefix[:keyEnd]) && bytes.Compare(*best, prefix) < 0 {
		return true
	}
	if len(prefix) <= maxBestRowBytes {
		*best = append((*best)[:0], prefix...)
	}
	return false
}

// maxBestRowBytes bounds the memory of sorter.best, which is not accounted for.
const maxBestRowBytes = 512

// maxSorterBytes limits the size of a sorter even if memory is plentiful, because one larger sort
// is no faster than merging several smaller ones.
const maxSorterBytes = 48 << 20

func (o *Operator) newSorter(l layout) *sorter {
	s := &sorter{layout: l, env: o.env, account: o.env.Memory.Account("stream state")}
	o.closers = append(o.closers, func() error {
		s.account.Close()
		return s.buffer.Reset()
	})
	return s
}

// addBatch adds the rows of a batch with their weights multiplied by sign.
func (s *sorter) addBatch(ctx context.Context, b *op.Batch, sign int64) (err error) {
	if s.leaders != nil {
		if b, err = s.leaders.apply(s.env.Alloc, b); err != nil {
			return err
		}
	}
	var keys, order, columns []state.Encoder
	var mustBeValid []vec.Validity
	s.hashes = vec.Scratch(s.hashes, b.Rows)[:b.Rows]
	for i, k := range s.keys {
		vec.Hash(b.Cols[k], s.hashes, i > 0)
		keys = append(keys, state.NewKeyEncoder(b.Cols[k], vec.SortOrder{}))
		if s.joinSide != 0 && (i >= len(s.nullSafe) || !s.nullSafe[i]) {
			mustBeValid = append(mustBeValid, vec.ValidityOf(b.Cols[k]))
		}
	}
	for _, k := range s.order {
		order = append(order,
			state.NewKeyEncoder(b.Cols[k.Column], vec.SortOrder{Desc: k.Desc, NullsFirst: k.NullsFirst}))
	}
	for _, c := range b.Cols[:s.columns] {
		columns = append(columns, state.NewRowEncoder(c))
	}
	var weights []int64
	if s.weighted {
		weights = vec.Values[int64](b.Cols[s.columns])
	}
	for i := range b.Len() {
		row, e := int(b.Row(i)), state.Entry{Weight: sign}
		data := append(s.data[:0], 0)
		if len(keys) > 0 && !s.ungrouped {
			data[0] = state.KeyGroup(s.hashes[row])
		}
		data = appendValues(data, keys, row)
		if s.joinSide != 0 {
			data = append(data, 0)
			if slices.ContainsFunc(mustBeValid, func(v vec.Validity) bool { return v.Null(row) }) {
				data[len(data)-1] = s.joinSide
			}
		}
		e.KeyEnd = len(data)
		if data = appendValues(data, order, row); s.inArrivalOrder {
			data = state.AppendInt(data, s.rows)
		}
		if e.RowAt, s.data = len(data), data; s.best != nil && s.isOutranked(data, e.KeyEnd, s.hashes[row]) {
			continue
		}
		s.data = appendValues(data, columns, row)
		if e.Data = s.data; weights != nil {
			e.Weight *= weights[row]
		}
		if err := s.add(ctx, e); err != nil {
			return err
		}
	}
	return s.checkMemory(ctx)
}

func appendValues(dst []byte, columns []state.Encoder, row int) []byte {
	for _, encode := range columns {
		dst = encode(dst, row)
	}
	return dst
}

func (s *sorter) add(ctx context.Context, e state.Entry) error {
	if err := s.buffer.Add(e); err != nil {
		return err
	}
	if s.rows++; s.rows%vec.MaxBatchRows == 0 || len(e.Data) > largeRowBytes {
		return s.checkMemory(ctx)
	}
	return nil
}

const largeRowBytes = 16 << 10

func (s *sorter) checkMemory(ctx context.Context) error {
	bytes := s.buffer.Bytes()
	// The buffer is on the Go heap, where reallocation and garbage collection overhead can double
	// its memory usage.
	if !rowstore.AccountAndCheckSpill(s.env, s.account, 2*bytes) && bytes < maxSorterBytes || bytes == 0 {
		return nil
	}
	written, err := s.buffer.Spill(ctx)
	if s.account.Spill(written); err != nil {
		return err
	}
	return s.account.Set(0)
}

// signed returns an Output that adds batches with their weights multiplied by sign.
func (s *sorter) signed(ctx context.Context, sign int64) op.Output {
	return op.OutputFunc(func(b *op.Batch) error { return s.addBatch(ctx, b, sign) })
}

// drain calls f for each entry in order, and empties the sorter.
func (s *sorter) drain(ctx context.Context, f func(state.Entry) error) error {
	if s.buffer.IsEmpty() {
		return nil
	}
	c, err := s.buffer.Sort(ctx)
	if err != nil {
		return err
	}
	for c.Seek(nil); c.Next(); {
		if err := f(c.Entry); err != nil {
			return err
		}
	}
	if err := c.Err(); err != nil {
		return err
	}
	if err := s.buffer.Reset(); err != nil {
		return err
	}
	return s.account.Set(0)
}
