package analyze

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/internal/prefix"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// separateExtends is how many consecutive EXTENDs get a projection each, which lets the optimizer put a
// filter between them. Later ones share a projection where they can, because each projection lists all
// columns before it.
const separateExtends = 32

// extendChain is the state of a run of consecutive EXTENDs.
type extendChain struct {
	length   int
	last     *logical.Project
	computed map[int]bool // by last
	items    prefix.Buffer[logical.Item]
}

func (a *Analyzer) bindExtend(t *boundTable, v *ast.Extend) {
	for _, it := range v.Items {
		if it.Star != nil {
			a.errorf(it, "", "EXTEND keeps every column as it is")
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
