package analyze

import (
	"math"
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// TypedParameters holds the $name parameters that have an explicit type. In contrast, the
// parameters passed to New are strings that are converted to the type their context requires. A nil
// *TypedParameters is valid and empty.
type TypedParameters struct {
	Values  map[string]*expr.Literal
	Unknown []string // parameters that have no value; binding infers their types

	asked    map[string]types.Type // types inferred so far for the Unknown parameters
	inserted [][]ast.Expr          // the values of an INSERT that are written in the statement, by column
}

// firstUnknownID is the first ID of the placeholder columns for unknown parameters. These IDs do
// not collide with those of real columns.
const firstUnknownID = math.MinInt32

// bind returns the expression for $name, or nil if the parameter has no explicit type and is not
// unknown.
func (p *TypedParameters) bind(name string) expr.Expr {
	if p == nil {
		return nil
	}
	if v := p.Values[name]; v != nil {
		return v
	}
	if i := slices.Index(p.Unknown, name); i >= 0 {
		return &expr.Column{ID: firstUnknownID + i, Name: "$" + name, T: p.asked[name]}
	}
	return nil
}

func (p *TypedParameters) isNull(name string) bool {
	return p != nil && p.Values[name] != nil && p.Values[name].Value == nil
}

// ask records t as the expected type of e if e is a parameter. It affects only unknown parameters
// and must be called before e is bound.
func (p *TypedParameters) ask(e ast.Expr, t types.Type) {
	if param, ok := e.(*ast.Param); ok && p != nil {
		if p.asked == nil {
			p.asked = map[string]types.Type{}
		}
		p.asked[param.Name] = t
	}
}

// findInserted collects the parameters that an INSERT stores directly, from VALUES or a select
// list.
func (p *TypedParameters) findInserted(query *ast.Pipeline) {
	if !p.areUnknown() {
		return
	}
	p.inserted = nil
	add := func(column int, e ast.Expr) {
		if param, ok := ast.Unparen(e).(*ast.Param); ok {
			p.inserted = append(p.inserted, make([][]ast.Expr, max(0, column+1-len(p.inserted)))...)
			p.inserted[column] = append(p.inserted[column], param)
		}
	}
	var items []*ast.Item
	switch v := query.Verbs[max(0, len(query.Verbs)-2)].(type) {
	case *ast.Values:
		for row := range parser.ValueRows(v) {
			for i, e := range row {
				add(i, e)
			}
		}
	case *ast.Select:
		items = v.Items
	case *ast.Transform:
		items = v.Items
	}
	for i := 0; i < len(items) && items[i].Star == nil; i++ {
		add(i, items[i].Expr)
	}
}

// askInserted gives the parameters in one column of an INSERT the type of their target column.
func (p *TypedParameters) askInserted(column int, t types.Type) {
	if p.areUnknown() && column < len(p.inserted) {
		for _, e := range p.inserted[column] {
			p.ask(e, t)
		}
	}
}

// constant returns a placeholder integer if $name is an unknown parameter.
func (p *TypedParameters) constant(name string) (string, bool) {
	if p == nil || !slices.Contains(p.Unknown, name) {
		return "", false
	}
	p.ask(&ast.Param{Name: name}, types.INT)
	return "1", true
}

// areUnknown reports whether any parameter has no value yet.
func (p *TypedParameters) areUnknown() bool { return p != nil && len(p.Unknown) > 0 }

// noteTypes infers the types of unknown parameters from the casts in plan. For example, in x = $a,
// the parameter gets the type of x.
func (p *TypedParameters) noteTypes(plan *logical.Sink) {
	if !p.areUnknown() {
		return
	}
	note := func(e expr.Expr) bool {
		c, ok := e.(*expr.Cast)
		if !ok {
			return true
		}
		if col, ok := c.Arg.(*expr.Column); ok {
			i := col.ID - firstUnknownID
			if i >= 0 && i < len(p.Unknown) && p.asked[p.Unknown[i]].Kind == types.Null {
				p.ask(&ast.Param{Name: p.Unknown[i]}, c.T)
			}
		}
		return true
	}
	visit := func(n logical.Node) {
		for _, e := range logical.Exprs(n) {
			expr.Walk(e, note)
		}
	}
	logical.Walk(plan.Input, visit)
	for _, sh := range plan.Shared {
		logical.Walk(sh.Input, visit)
	}
}

// Types returns the inferred types of the unknown parameters, in order. An unconstrained parameter
// has type STRING.
func (p *TypedParameters) Types() []types.Type {
	list := make([]types.Type, len(p.Unknown))
	for i, name := range p.Unknown {
		if list[i] = p.asked[name]; list[i].Kind == types.Null {
			list[i] = types.STRING
		}
	}
	return list
}
