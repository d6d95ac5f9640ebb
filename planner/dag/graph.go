// Package dag is the plan of a query as stages of tasks: what runs where, and
// how rows move between. It is plain data that survives a round trip through
// its wire form (Encode, Decode); executors know this package and nothing else
// of the planner.
//
// A stage is a small tree of operators that runs without moving rows between
// tasks, in as many tasks as its parallelism. Columns are positions in an
// operator's input. Stages meet at edges, each an exchange of a certain kind.
package dag

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// Graph is a query. Stages are in an order in which producers come before consumers.
type Graph struct {
	Stages []*Stage     `json:"stages"`
	Schema types.Schema `json:"schema"`           // of the rows handed to the caller; none where a sink takes them
	Inputs []Input      `json:"inputs,omitempty"` // the files behind the names of its scans; none if the process that runs it finds them itself
}

// Stage is a tree of operators, run by Tasks tasks at once.
type Stage struct {
	ID      int    `json:"id"` // its position in Graph.Stages
	Tasks   int    `json:"tasks"`
	Ops     []Op   `json:"ops"`               // inputs before what reads them; the last is the root
	Outputs []Edge `json:"outputs,omitempty"` // where the root's rows go; none for Sink and Result
}

// Op is an operator and the operators of its stage that feed it, in order.
type Op struct {
	Spec     Spec
	Inputs   []int
	Expected float64 // rows that it yields, by estimate; 0: nobody asked. It does not travel
}

// InputOrder lists the inputs of an operator that reads one after another, a build
// side before the rows that probe it; nil where it takes them as they come.
func (o Op) InputOrder() []int {
	switch s := o.Spec.(type) {
	case *Join, *SetOp:
		return []int{1, 0}
	case *Union:
		if s.InOrder {
			return firstIntegers(len(o.Inputs))
		}
	}
	return nil
}

// Kind is how an edge moves rows.
type Kind string

// The exchanges.
const (
	Forward   Kind = "forward"         // task i to task i
	Hash      Kind = "hash"            // by the hash of the key columns
	Broadcast Kind = "broadcast"       // every row to every task
	Gather    Kind = "gather"          // all to one task, in any order
	BySplit   Kind = "gather by split" // all to one task, in the order of the source's splits
	Merge     Kind = "ordered merge"   // sorted streams to one task, merged
	Rebalance Kind = "rebalance"       // batches in turn to every task
)

// Edge is an exchange between two stages.
type Edge struct {
	ID   int       `json:"id"` // unique in the graph; a Receive names it
	To   int       `json:"to"` // the consuming stage
	Kind Kind      `json:"kind"`
	Keys []int     `json:"keys,omitempty"` // Hash
	Sort []SortKey `json:"sort,omitempty"` // Merge
	// Spool, of Forward, keeps the rows that the consumer has not read yet, on disk
	// if they are many, so that the producer never waits for it.
	Spool bool `json:"spool,omitempty"`
}

// SortKey orders by a column.
type SortKey struct {
	Column     int  `json:"column"`
	Desc       bool `json:"desc,omitempty"`
	NullsFirst bool `json:"nulls_first,omitempty"`
}

// Spec is the specification of an operator. Its exported fields are its wire form. Every Spec is
// listed in operatorTypes. One that changes the columns of its input also has columnNames.
type Spec interface {
	// check validates the spec, which may come from another server, against the column types of its
	// first input. It returns the types of the output.
	check(c *graphChecker, in []types.Type) ([]types.Type, error)
	// describe returns the operator's line in EXPLAIN.
	describe(in inputNames) string
}

// Expr is an expression in its wire form's clothes; Column.ID is a position.
type Expr struct{ expr.Expr }

// Agg is an aggregate call in its wire form's clothes.
type Agg struct{ *expr.AggCall }
