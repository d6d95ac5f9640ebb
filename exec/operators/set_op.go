package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// SetOp is INTERSECT or EXCEPT, with ALL or without: it reads its second input
// first, then passes or drops the rows of the first. Rows are equal as they
// group: NULL with NULL. Where there is no memory for more keys, the rows of
// others wait on disk, those of both inputs.
type SetOp struct {
	except, all bool
	env         *op.Env
	table       *hashtable.Table
	groups      []int32 // of the rows at hand
	counts      []int64 // of each key of the second input; after use, what is left of them
	account     *op.Account
	aside       *rowstore.Sides // rows whose key is not in the table; nil: there are none
	level       int             // how often the rows were divided before they came here
	enough      bool            // no more rows are wanted
}

// NewSetOp returns the operator.
func NewSetOp(except, all bool) *SetOp { return &SetOp{except: except, all: all} }

// Open implements op.Operator.
func (s *SetOp) Open(_ context.Context, env *op.Env) error {
	s.env, s.account = env, env.Memory.Account("set operation")
	s.table = hashtable.New(env.Alloc, nil)
	return nil
}

// Push implements op.Operator.
func (s *SetOp) Push(ctx context.Context, input int, b *op.Batch, out op.Output) (op.Flow, error) {
	columns := make([]int, len(b.Cols))
	for i := range columns {
		columns[i] = i
	}
	keys, err := b.DenseColumns(s.env.Alloc, columns)
	if err != nil {
		return op.Enough, err
	}
	defer func() { vec.ReleaseAll(keys) }()
	add := s.aside == nil && (input == 1 || s.except && !s.all) // EXCEPT must know what it has given out
	if err := s.findGroups(keys, b.Len(), add); err != nil {
		return op.Enough, err
	}
	if s.aside != nil {
		if err := s.spillUnknownKeys(input, b, keys); err != nil {
			return op.Enough, err
		}
	}
	if input == 1 {
		for _, g := range s.groups {
			if g != hashtable.NotFound {
				s.counts[g]++
			}
		}
		return op.More, s.spillIfShort(add, len(keys))
	}
	var sel []int32
	for i, g := range s.groups {
		if s.passesRow(g) {
			sel = append(sel, b.Row(i))
		}
	}
	if err := s.spillIfShort(add, len(keys)); err != nil || len(sel) == 0 {
		return op.More, err
	}
	next := *b
	next.Sel = sel
	next.Origin, next.OriginRows = nil, nil
	flow, err := out.Push(ctx, &next)
	s.enough = flow == op.Enough
	return flow, err
}

// Find finds the groups of n rows. With add the table takes keys that it has not met.
func (s *SetOp) findGroups(keys []arrow.Array, n int, add bool) error {
	s.groups = vec.Scratch(s.groups, n)
	if !add {
		s.table.Find(keys, n, s.groups)
		return nil
	}
	if err := s.table.FindOrInsert(keys, n, s.groups); err != nil {
		return err
	}
	s.counts = append(s.counts, make([]int64, s.table.Len()-len(s.counts))...)
	return nil
}

// passesRow decides one row of the first input. A count of -1 marks a key given out.
func (s *SetOp) passesRow(g int32) bool {
	if g == hashtable.NotFound { // the second input does not have it, or the row is on disk
		return s.except && s.aside == nil
	}
	n := s.counts[g]
	switch {
	case s.all && n > 0:
		s.counts[g]--
		return !s.except
	case s.all:
		return s.except
	case n < 0, s.except == (n > 0):
		return false
	}
	s.counts[g] = -1
	return true
}

// Finish implements op.Operator.
func (s *SetOp) Finish(ctx context.Context, input int, out op.Output) error {
	if input == 1 || s.aside == nil || s.enough {
		return nil
	}
	return s.finishSpilled(ctx, out)
}

// Close implements op.Operator.
func (s *SetOp) Close() error {
	s.releaseTable()
	s.account.Close()
	err := s.aside.Close()
	s.aside = nil
	return err
}

// releaseTable frees the table.
func (s *SetOp) releaseTable() {
	if s.table != nil {
		s.table.Release()
	}
	s.table, s.counts = nil, nil
}
