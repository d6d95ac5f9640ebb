package operators

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/exec/internal/hashtable"
	"github.com/rainsql/rainsql/exec/internal/rowstore"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// SetOp implements INTERSECT and EXCEPT, with or without ALL. It reads its second input first, and
// then passes or drops each row of the first input. Rows are compared as in grouping, so NULL
// equals NULL. When there is no memory for more keys, the rows with new keys in either input are
// spilled to disk.
type SetOp struct {
	except, all bool
	env         *op.Env
	table       *hashtable.Table
	groups      []int32 // groups of the current batch's rows
	counts      []int64 // remaining occurrences of each key in the second input
	account     *op.Account
	spilled     *rowstore.Sides // spilled rows whose key is not in the table, or nil
	level       int             // recursion depth of spilling
	enough      bool            // the output wants no more rows
}

// NewSetOp returns an EXCEPT operator if the except flag is set, and an INTERSECT operator
// otherwise.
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
	add := s.spilled == nil && (input == 1 || s.except && !s.all) // EXCEPT must remember the rows that it has emitted
	if err := s.findGroups(keys, b.Len(), add); err != nil {
		return op.Enough, err
	}
	if s.spilled != nil {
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

// findGroups looks up the groups of n rows. If the add flag is set, it adds new keys to the table.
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

// passesRow reports whether to emit a row of the first input. A count of -1 marks a key that was
// already emitted.
func (s *SetOp) passesRow(g int32) bool {
	if g == hashtable.NotFound { // not in the second input, or spilled
		return s.except && s.spilled == nil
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
	if input == 1 || s.spilled == nil || s.enough {
		return nil
	}
	return s.finishSpilled(ctx, out)
}

// Close implements op.Operator.
func (s *SetOp) Close() error {
	s.releaseTable()
	s.account.Close()
	err := s.spilled.Close()
	s.spilled = nil
	return err
}

func (s *SetOp) releaseTable() {
	if s.table != nil {
		s.table.Release()
	}
	s.table, s.counts = nil, nil
}
