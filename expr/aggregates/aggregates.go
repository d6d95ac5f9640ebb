// Package aggregates implements the aggregate functions. Each family of aggregates has its own
// file, and functions.go lists them all. The package depends only on the types of arguments, not on
// the expressions that produce them.
package aggregates

import (
	"fmt"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
)

// A Call describes a call to an aggregate function.
type Call struct {
	Fn       string
	T        types.Type   // result type
	Args     []types.Type // argument types; empty for count(*)
	Second   *any         // value of the second argument, if it is a constant
	Distinct bool         // aggregate only the distinct values of each group
	OrderBy  []vec.SortOrder
	Inputs   []types.Type // types of the columns passed to Update: arguments, then sort keys
}

// rowType returns the STRUCT type in which states store whole input rows.
func (c *Call) rowType() types.Type {
	fields := make([]types.Field, len(c.Inputs))
	for i, t := range c.Inputs {
		fields[i] = types.Field{Name: fmt.Sprintf("c%d", i), Type: t}
	}
	return types.StructOf(fields...)
}

// An Accumulator computes one aggregate for many groups. It is not safe for concurrent use. Its
// results do not depend on how the rows are divided into batches, except for rounding in FLOAT
// sums.
type Accumulator interface {
	// Resize grows the accumulator to the given number of groups. Existing groups are kept and new
	// groups are empty. It never shrinks the accumulator.
	Resize(groups int)
	// Update adds row i of args to group groups[i]. The columns in args have equal lengths and
	// match Call.Inputs. The caller has already applied any FILTER clause. Update does not take
	// ownership of args.
	Update(groups []uint32, args []arrow.Array) error
	// Merge merges row i of state into group groups[i]. The states must have been produced by the
	// State method for the same call, possibly on another server. Merge does not take ownership of
	// state.
	Merge(groups []uint32, state []arrow.Array) error
	// State returns one row per group, in columns that match StateTypes. The caller owns the
	// columns. The accumulator is not modified.
	State() ([]arrow.Array, error)
	// Result returns the value of each group. The caller owns the column. The accumulator is not
	// modified.
	Result() (arrow.Array, error)
	// Bytes estimates the memory that the accumulator uses.
	Bytes() int64
	// Release frees the accumulator's memory. It is idempotent. No other method may be called
	// afterward.
	Release()
}

// StateTypes returns the types of the columns that Accumulator.State returns.
func (f *Function) StateTypes(c *Call) []types.Type {
	if c.Distinct || len(c.OrderBy) > 0 || f.states == nil {
		return []types.Type{types.ListOf(c.rowType())}
	}
	return f.states(c)
}

// New returns an empty accumulator for c. Results, and any state that grows with the number of
// rows, are allocated from mem.
func (f *Function) New(c *Call, mem memory.Allocator) (Accumulator, error) {
	mem = vec.WithFunction(mem, c.Fn)
	if c.Distinct {
		plain := *c
		plain.Distinct = false
		inner, err := f.New(&plain, mem)
		if err != nil {
			return nil, err
		}
		return newDistinct(c, inner, mem), nil
	}
	if len(c.OrderBy) > 0 || f.make == nil {
		if f.collect == nil {
			return nil, fmt.Errorf("%s does not support ORDER BY", c.Fn)
		}
		finish, err := f.collect(c)
		if err != nil {
			return nil, err
		}
		return newCollector(c, finish, mem), nil
	}
	return f.make(c, mem)
}
