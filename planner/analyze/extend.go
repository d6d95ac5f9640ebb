package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/prefix"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// separateExtends is the number of consecutive EXTENDs that each get their own projection, which
// lets the optimizer place filters between them. Further EXTENDs share a projection where possible,
// because every projection repeats all earlier columns.
const separateExtends = 32

// extendChain is the state of a run of consecutive EXTENDs.
type extendChain struct {
	length   int
	last     *logical.Project
	computed map[int]bool // IDs of the columns that the last projection computes
	items    prefix.Buffer[logical.Item]
}

func (a *Analyzer) bindExtend(t *boundTable, v *ast.Extend) {
	for _, it := range v.Items {
		if it.Star != nil {
			a.errorf(it, "", "* is not allowed in EXTEND, which already keeps all columns")
			return
		}
	}
	entries, items := a.bindItems(t, v.Items, "EXTEND")
	t.scope.entries = append(t.scope.entries, entries...)
	if t.extends == nil {
		t.extends = &extendChain{}
	}
	if items = slices.DeleteFunc(items, logical.Item.IsPassThrough); len(items) == 0 {
		return
	}
	chain := t.extends
	if chain.length++; chain.length > separateExtends && t.node == chain.last && !chain.readsComputed(items) {
		wider := &logical.Project{Input: chain.last.Input, Items: chain.items.Extend(chain.last.Items, items...)}
		a.reserveInsteadOf(chain.last, wider)
		t.node = wider
	} else {
		t.node, chain.computed = extendNode(t.node, items), map[int]bool{}
	}
	chain.last = t.node.(*logical.Project)
	for _, it := range items {
		chain.computed[it.ID] = true
	}
}

func (c *extendChain) readsComputed(items []logical.Item) bool {
	return slices.ContainsFunc(items, func(it logical.Item) bool {
		return slices.ContainsFunc(expr.Columns(it.Expr), func(id int) bool { return c.computed[id] })
	})
}
