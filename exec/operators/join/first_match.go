package join

import (
	"context"
	"slices"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec"
)

// findFirstMatches sets j.matched for a join that needs only one match for each probe row. It tests
// the candidates in rounds of growing size, and a row takes part only until it has a match.
func (j *Join) findFirstMatches(ctx context.Context, b *op.Batch, cond *pairCondition) error {
	j.matched = vec.Scratch(j.matched, b.Len())
	clear(j.matched)
	j.pairs.reset()
	testPairs := func() error {
		_, err := j.emitMatchingPairs(ctx, b, 0, cond, nil) // such a join emits no pairs
		return err
	}
	pending, batchRows := vec.RowIndexes(b.Len()), j.env.BatchRows()
	for tested := 0; len(pending) > 0; {
		end := 2*tested + 1
		for _, i := range pending {
			candidates := j.build.groupRows(j.groups[i])
			for _, r := range candidates[tested:min(end, len(candidates))] {
				if j.pairs.add(i, r); j.pairs.len() < batchRows {
					continue
				}
				if err := testPairs(); err != nil {
					return err
				}
			}
		}
		if err := testPairs(); err != nil {
			return err
		}
		tested = end
		pending = slices.DeleteFunc(pending, func(i int32) bool {
			return j.matched[i] || len(j.build.groupRows(j.groups[i])) <= tested
		})
	}
	return nil
}
