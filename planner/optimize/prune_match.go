package optimize

import (
	"slices"

	"github.com/rainsql/rainsql/planner/logical"
)

// pruneMatch removes the unused measures and passed columns of a MATCH_RECOGNIZE. The partition
// keys stay, because a continuous query uses them to key the node's stored output.
func (p *columnPruner) pruneMatch(n *logical.Match, needed columnSet) logical.Node {
	out := *n
	out.Passed = needed.with(func(s columnSet) { s.addColumns(n.Partition) }).filter(n.Passed)
	out.Measures = slices.DeleteFunc(slices.Clone(n.Measures), func(it logical.Item) bool { return !needed[it.ID] })
	pruned := out.WithoutUnusedTerms()
	below := columnSet{}
	for _, id := range pruned.InputIDs() {
		below[id] = true
	}
	return withInput(pruned, p.prune(n.Input, below))
}
