// Package dag defines the physical plan of a query: a graph of stages that specifies what runs
// where and how rows move between tasks. A graph is plain data and can be serialized with Encode
// and Decode. This is the only planner package that the executor depends on.
//
// A stage is a small tree of operators that does not move rows between tasks. It runs as one or
// more parallel tasks. Columns are identified by their position in an operator's input. Stages are
// connected by edges, each of which is an exchange of a particular Kind.
package dag

import (
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
)

// A Graph is the physical plan of a query. Its stages are ordered so that producers come before
// consumers.
type Graph struct {
	Stages []*Stage     `json:"stages"`
	Schema types.Schema `json:"schema"`           // result schema; nil if all rows go to sinks
	Inputs []Input      `json:"inputs,omitempty"` // files to scan; empty if the executor resolves paths itself
	State  *StateFiles  `json:"state,omitempty"`  // nil unless the graph has Stateful operators
}

// A Stage is a tree of operators that runs as Tasks parallel tasks.
type Stage struct {
	ID      int    `json:"id"` // position of this stage in Graph.Stages
	Tasks   int    `json:"tasks"`
	Ops     []Op   `json:"ops"`               // inputs precede their consumers; the last is the root
	Outputs []Edge `json:"outputs,omitempty"` // edges from the root; empty for Sink and Result
}

// An Op is an operator and the indexes of its input operators within the stage.
type Op struct {
	Spec     Spec
	Inputs   []int
	Expected float64 // estimated output rows, or 0 if not requested; not encoded
}

// InputOrder returns the order in which an operator reads its inputs, such as the build side before
// the probe side. It returns nil if the operator reads them concurrently.
func (o Op) InputOrder() []int {
	switch s := o.Spec.(type) {
	case *Join, *SetOp:
		return []int{1, 0}
	case *Stateful:
		if s.Direct != nil && s.Direct.Build == 1 {
			return []int{1, 0}
		} else if s.Direct != nil {
			return []int{0, 1}
		}
	case *Union:
		if s.InOrder {
			return firstIntegers(len(o.Inputs))
		}
	}
	return nil
}

// Kind specifies how an edge distributes rows.
type Kind string

// Exchange kinds.
const (
	Forward   Kind = "forward"         // from task i to task i
	Hash      Kind = "hash"            // partitioned by the hash of the key columns
	KeyGroup  Kind = "key group"       // like Hash, but each task gets whole key groups of a state
	Broadcast Kind = "broadcast"       // every row to every task
	Gather    Kind = "gather"          // all rows to one task, in any order
	BySplit   Kind = "gather by split" // all rows to one task, in split order
	Merge     Kind = "ordered merge"   // sorted streams merged into one task
	Rebalance Kind = "rebalance"       // batches distributed round-robin
)

// Edge is an exchange between two stages.
type Edge struct {
	ID   int       `json:"id"` // unique within the graph; referenced by a Receive
	To   int       `json:"to"` // ID of the consuming stage
	Kind Kind      `json:"kind"`
	Keys []int     `json:"keys,omitempty"` // key columns of a Hash or KeyGroup exchange
	Sort []SortKey `json:"sort,omitempty"` // sort keys of a Merge exchange
	// Spool makes a Forward exchange buffer the rows that the consumer has not read yet, spilling
	// to disk if necessary, so that the producer never blocks.
	Spool bool `json:"spool,omitempty"`
}

// A SortKey specifies the sort order for one column.
type SortKey struct {
	Column     int  `json:"column"`
	Desc       bool `json:"desc,omitempty"`
	NullsFirst bool `json:"nulls_first,omitempty"`
}

// Spec is the specification of an operator. Its exported fields make up its wire format. Every Spec
// is listed in operatorTypes. A Spec whose output columns differ from its input also implements
// columnNames.
type Spec interface {
	// check validates the spec, which may come from another server, against the column types of its
	// first input. It returns the types of the output.
	check(c *graphChecker, in []types.Type) ([]types.Type, error)
	// describe returns the operator's line in EXPLAIN.
	describe(in inputNames) string
}

// Expr wraps an expression so that it can be encoded as JSON. Its column IDs are positions in the
// operator's input.
type Expr struct{ expr.Expr }

// Agg wraps an aggregate call so that it can be encoded as JSON.
type Agg struct{ *expr.AggCall }
