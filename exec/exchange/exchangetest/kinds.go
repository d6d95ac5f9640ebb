// Package exchangetest sends rows over every kind of edge, for testing transports between
// processes.
package exchangetest

import (
	"slices"
	"testing"

	"github.com/rainsql/rainsql/planner/dag"
)

// A Kind describes a test edge with [Producers] producer tasks.
type Kind struct {
	Name      string
	Edge      dag.Edge
	Consumers int
	ordered   bool // each consumer's rows are ordered
	any       bool // rows go to arbitrary consumers
}

// Producers is the number of tasks that send to each edge.
const Producers = 6

var kinds = []Kind{
	{Name: "gather", Edge: dag.Edge{Kind: dag.Gather}, Consumers: 1},
	{Name: "by split", Edge: dag.Edge{Kind: dag.BySplit}, Consumers: 1, ordered: true},
	{Name: "merge", Edge: dag.Edge{Kind: dag.Merge, Sort: []dag.SortKey{{Column: 0}}}, Consumers: 1, ordered: true},
	{Name: "hash", Edge: dag.Edge{Kind: dag.Hash, Keys: []int{0}}, Consumers: 5},
	{Name: "hash one", Edge: dag.Edge{Kind: dag.Hash, Keys: []int{0}}, Consumers: 1},
	{Name: "broadcast", Edge: dag.Edge{Kind: dag.Broadcast}, Consumers: 4},
	{Name: "rebalance", Edge: dag.Edge{Kind: dag.Rebalance}, Consumers: 4, any: true},
	{Name: "forward", Edge: dag.Edge{Kind: dag.Forward}, Consumers: Producers, ordered: true},
}

// CheckSameAcrossProcesses checks that every kind of edge delivers the same rows across several
// processes as it does within one process, and in the same order if the edge is ordered. The
// callback named move sends the rows over one edge (see [SendAndReceive]) and returns the rows of
// each consumer. The callback's last argument is the number of rows after which each consumer
// stops.
func CheckSameAcrossProcesses(
	t *testing.T, processes []int, move func(t *testing.T, k Kind, processes, wants int) [][]string,
) {
	t.Helper()
	const all = 1 << 30
	for _, k := range kinds {
		t.Run(k.Name, func(t *testing.T) {
			want := k.comparableRows(move(t, k, 1, all))
			for _, n := range processes {
				got := k.comparableRows(move(t, k, n, all))
				for c := range want {
					if len(want[c]) == 0 || !slices.Equal(got[c], want[c]) {
						t.Errorf("%d processes: consumer %d received different rows: got %d, want %d",
							n, c, len(got[c]), len(want[c]))
					}
				}
				move(t, k, n, 70) // stopping early must not hang or leak
			}
		})
	}
}

func (k Kind) comparableRows(rows [][]string) [][]string {
	if k.any {
		rows = [][]string{slices.Concat(rows...)}
	}
	if !k.ordered {
		for _, list := range rows {
			slices.Sort(list)
		}
	}
	return rows
}
