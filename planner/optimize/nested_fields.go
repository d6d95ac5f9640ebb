package optimize

import (
	"context"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// nestedFields has scans of JSON make only those fields that the query reads, at any depth: of a STRUCT, and of the STRUCTs in a
// LIST. The columns have a type with fewer fields then, up to where their fields are taken out. What is only written as JSON again stays the
// text that it is.
func nestedFields(ctx context.Context, plan *logical.Sink) *logical.Sink {
	copies := copiesJSONRows(plan)
	if !copies && !slices.ContainsFunc(planRoots(plan), hasNestedScan) {
		return plan
	}
	u := columnUses{}
	if copies {
		u.addWritten(plan.Cols)
	} else {
		u.addWhole(plan.Cols)
	}
	logical.Walk(plan.Input, u.addNode)
	for i := len(plan.Shared) - 1; i >= 0; i-- { // those that read it come after it
		logical.Walk(plan.Shared[i].Input, u.addNode)
	}
	r := &typeNarrower{uses: u, types: map[int]types.Type{}, copied: map[int]bool{}}
	out := *plan
	out.Shared = make([]*logical.Shared, len(plan.Shared))
	for i, sh := range plan.Shared {
		out.Shared[i] = &logical.Shared{ID: sh.ID, Name: sh.Name, Input: logical.Transform(sh.Input, r.node)}
	}
	out.Input = logical.Transform(plan.Input, r.node)
	if len(r.types)+len(r.copied) == 0 {
		return plan
	}
	if copies {
		r.retypeSink(&out)
	}
	return &out
}

// hasNestedScan reports a scan that can make parts of its columns, and has such columns.
func hasNestedScan(n logical.Node) (found bool) {
	logical.Walk(n, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && canReadFields(s) {
			found = found || slices.ContainsFunc(s.Out, func(c logical.ScanColumn) bool { return c.Type.IsNested() })
		}
	})
	return found
}

func canReadFields(s *logical.Scan) bool { return strings.HasPrefix(s.Options.Format, "json") }

// columnUse is how much is read of the values of a column, or of a field: all, or some fields of it, or of the elements of the lists that it has.
type columnUse struct {
	whole  bool
	text   bool // its text as JSON is enough
	sink   bool // likewise, to write it again: null and a missing key are not the same
	fields map[string]*columnUse
}

// field returns the use of a field.
func (u *columnUse) field(path []string) *columnUse {
	for _, name := range path {
		if u.fields == nil {
			u.fields = map[string]*columnUse{}
		}
		if u.fields[name] == nil {
			u.fields[name] = &columnUse{}
		}
		u = u.fields[name]
	}
	return u
}

func (u *columnUse) merge(other *columnUse) {
	u.whole, u.text, u.sink = u.whole || other.whole, u.text || other.text, u.sink || other.sink
	for name, field := range other.fields {
		u.field([]string{name}).merge(field)
	}
}

// usedType returns the type that has what is used of t, and nothing else.
func (u *columnUse) usedType(t types.Type) types.Type {
	switch {
	case u.whole, (u.text || u.sink) && len(u.fields) > 0:
	case u.text, u.sink:
		return types.JSON
	case t.Kind == types.List:
		return types.ListOf(u.usedType(*t.Elem))
	case t.Kind == types.Struct:
		var fields []types.Field
		for _, f := range t.Fields {
			if of := u.fields[f.Name]; of != nil {
				fields = append(fields, types.Field{Name: f.Name, Type: of.usedType(f.Type)})
			}
		}
		if len(fields) > 0 {
			return types.StructOf(fields...)
		}
	}
	return t
}

// columnUses has the use of each column, by its ID. A node is visited before its inputs, so that all uses of a column are known where it is made.
type columnUses map[int]*columnUse

func (u columnUses) of(id int) *columnUse {
	if u[id] == nil {
		u[id] = &columnUse{}
	}
	return u[id]
}

func (u columnUses) addWhole(cols []logical.Column) {
	for _, c := range cols {
		u.of(c.ID).whole = true
	}
}

func (u columnUses) addKeys(keys []logical.SortKey) {
	for _, k := range keys {
		u.of(k.Column.ID).whole = true
	}
}

// addExpr notes what an expression reads.
func (u columnUses) addExpr(e expr.Expr) {
	if e == nil {
		return
	}
	expr.Walk(e, func(e expr.Expr) bool {
		if c, ok := e.(*expr.Call); ok && c.Fn == "to_json" && c.Args[0].Type().IsNested() {
			if id, path, ok := fieldOf(c.Args[0]); ok {
				u.of(id).field(path).text = true
				return false
			}
		}
		id, path, ok := fieldOf(e)
		if ok {
			u.of(id).field(path).whole = true
		}
		return !ok
	})
}

// addPassedOn notes an expression whose values become those of another column.
func (u columnUses) addPassedOn(e expr.Expr, to *columnUse) {
	if id, path, ok := fieldOf(e); ok {
		u.of(id).field(path).merge(to)
		return
	}
	u.addExpr(e)
}

// fieldOf takes a column, or a field of one, apart.
func fieldOf(e expr.Expr) (column int, path []string, ok bool) {
	if c, ok := e.(*expr.Column); ok {
		return c.ID, nil, true
	}
	c, ok := e.(*expr.Call)
	if !ok || c.Fn != "struct_extract" {
		return 0, nil, false
	}
	if column, path, ok = fieldOf(c.Args[0]); !ok {
		return 0, nil, false
	}
	name, ok := fieldName(c)
	return column, append(path, name), ok
}

// fieldName is the name of the field that a call of struct_extract takes out, as its type has it.
func fieldName(c *expr.Call) (string, bool) {
	lit, ok := c.Args[1].(*expr.Literal)
	if !ok {
		return "", false
	}
	name, ok := lit.Value.(string)
	fields := c.Args[0].Type().Fields
	for _, same := range []func(a, b string) bool{func(a, b string) bool { return a == b }, strings.EqualFold} {
		for _, f := range fields {
			if ok && same(f.Name, name) {
				return f.Name, true
			}
		}
	}
	return "", false
}

// addNode notes what a node reads of its inputs' columns. What it only passes on is not among that.
func (u columnUses) addNode(n logical.Node) {
	switch n := n.(type) {
	case *logical.Project:
		for _, it := range n.Items {
			if !it.IsPassThrough() {
				u.addPassedOn(it.Expr, u.of(it.ID))
			}
		}
		return
	case *logical.Extend:
		for _, it := range n.Items {
			u.addPassedOn(it.Expr, u.of(it.ID))
		}
		return
	case *logical.Unnest:
		u.addPassedOn(n.List, u.of(n.Element.ID))
		return
	case *logical.SharedScan:
		for _, c := range n.Out {
			u.of(c.From).merge(u.of(c.ID))
		}
	case *logical.Scan, *logical.Aggregate, *logical.Join:
	case logical.PassThrough:
		u.addWhole(n.Reads())
	case *logical.Distinct:
		u.addWhole(n.On)
	case *logical.Window:
		u.addWhole(n.Partition)
		u.addKeys(n.Order)
		for _, it := range n.Items {
			u.addWhole(it.Limits())
		}
	default:
		for _, in := range n.Inputs() {
			u.addWhole(in.Columns())
		}
	}
	for _, e := range logical.Exprs(n) {
		u.addExpr(e)
	}
}

// typeNarrower gives columns the types that have just what is read of them. A node comes after its inputs.
type typeNarrower struct {
	uses   columnUses
	types  map[int]types.Type // of the columns that have others than before
	copied map[int]bool       // the columns whose NULL means that a row lacks the key
}

func (r *typeNarrower) column(c logical.Column) logical.Column {
	if t, ok := r.types[c.ID]; ok {
		c.Type = t
	}
	return c
}

func (r *typeNarrower) columns(cols []logical.Column) []logical.Column {
	if cols == nil {
		return nil
	}
	out := make([]logical.Column, len(cols))
	for i, c := range cols {
		out[i] = r.column(c)
	}
	return out
}

// narrowColumn notes the type of a column where it is made.
func (r *typeNarrower) narrowColumn(c logical.Column, t types.Type) logical.Column {
	if !t.Equal(c.Type) {
		r.types[c.ID] = t
	}
	return r.column(c)
}

func (r *typeNarrower) expr(e expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		switch e := e.(type) {
		case *expr.Column:
			if t, ok := r.types[e.ID]; ok {
				return &expr.Column{ID: e.ID, Name: e.Name, T: t}
			}
		case *expr.Call:
			if e.Fn != "struct_extract" {
				return e
			}
			name, _ := fieldName(e)
			for _, f := range e.Args[0].Type().Fields {
				if f.Name == name && !f.Type.Equal(e.T) {
					return &expr.Call{Fn: e.Fn, Args: e.Args, T: f.Type, Zone: e.Zone}
				}
			}
		}
		return e
	})
}

func (r *typeNarrower) node(n logical.Node) logical.Node {
	if s, ok := n.(*logical.Scan); ok && canReadFields(s) {
		n = r.scan(s)
	}
	if len(r.types) == 0 {
		return n
	}
	n = logical.MapExprs(n, r.expr)
	switch n := n.(type) {
	case *logical.Project:
		for i, it := range n.Items { // MapExprs has copied the list
			n.Items[i].Column = r.narrowColumn(it.Column, it.Expr.Type())
		}
	case *logical.Extend:
		for i, it := range n.Items {
			n.Items[i].Column = r.narrowColumn(it.Column, it.Expr.Type())
		}
	case *logical.Unnest:
		n.Out = r.columns(n.Out)
		n.Element = r.narrowColumn(n.Element, *n.List.Type().Elem)
	case *logical.Join:
		n.Out = r.columns(n.Out)
	case *logical.SharedScan:
		out := *n
		out.Out = slices.Clone(n.Out)
		for i, c := range n.Out {
			if t, ok := r.types[c.From]; ok {
				out.Out[i].Column = r.narrowColumn(c.Column, t)
			}
		}
		return &out
	}
	return n
}

func (r *typeNarrower) scan(s *logical.Scan) logical.Node {
	out := *s
	out.Out = slices.Clone(s.Out)
	for i, c := range s.Out {
		u := r.uses.of(c.ID)
		if c.From.Pseudo != "" || c.From.Type != nil || !c.Type.IsNested() && !u.sink || hasGivenType(s, c) {
			continue
		}
		if t := u.usedType(c.Type); !t.Equal(c.Type) || u.isCopy() {
			out.Out[i].Column = r.narrowColumn(c.Column, t)
			out.Out[i].From.Type, out.Out[i].From.AsWritten = &t, u.isCopy()
			r.copied[c.ID] = r.copied[c.ID] || u.isCopy()
		}
	}
	return &out
}
