package optimize

import (
	"context"

	"github.com/rainsql/rainsql/planner/logical"
)

// maxTopK is the largest count or offset for which TopK is used. Beyond that, a full sort is just
// as fast.
const maxTopK = 100_000

// topK turns a LIMIT over a SORT into a TopK node, which keeps only the rows that it needs. It
// looks through a projection, which does not change the number of rows.
func topK(ctx context.Context, plan *logical.Sink) *logical.Sink {
	return transformPlan(ctx, plan, func(n logical.Node) logical.Node {
		l, ok := n.(*logical.Limit)
		if !ok || l.Count < 0 || l.Count > maxTopK || l.Offset > maxTopK {
			return n
		}
		switch in := l.Input.(type) {
		case *logical.Sort:
			return &logical.TopK{Input: in.Input, Keys: in.Keys, Count: l.Count, Offset: l.Offset}
		case *logical.Project:
			if s, ok := in.Input.(*logical.Sort); ok {
				top := &logical.TopK{Input: s.Input, Keys: s.Keys, Count: l.Count, Offset: l.Offset}
				return in.With([]logical.Node{top})
			}
		}
		return n
	})
}
