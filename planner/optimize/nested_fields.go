package optimize

import (
	"context"
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/logical"
)

// nestedFields makes JSON scans decode only the fields that the query reads, at any depth, in
// STRUCTs and in lists of STRUCTs. The affected columns get a narrower type up to the node that
// extracts their fields. Values that are only written back as JSON are kept as raw text.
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
	for i := len(plan.Shared) - 1; i >= 0; i-- { // visit the readers of a shared table before the table itself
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

// hasNestedScan reports whether n contains a scan that has nested columns and can read individual
// fields.
func hasNestedScan(n logical.Node) (found bool) {
	logical.Walk(n, func(n logical.Node) {
		if s, ok := n.(*logical.Scan); ok && canReadFields(s) {
			found = found || slices.ContainsFunc(s.Out, func(c logical.ScanColumn) bool { return c.Type.IsNested() })
		}
	})
	return found
}

func canReadFields(s *logical.Scan) bool { return strings.HasPrefix(s.Options.Format, "json") }

// A columnUse describes how much of a column or field is read: the whole value, or only some fields
// of the value or of its list elements.
type columnUse struct {
	whole  bool
	text   bool // the value's JSON text is sufficient
	sink   bool // the value is copied to a JSON sink, where null differs from a missing key
	fields map[string]*columnUse
}

// field returns the use of the field at path, creating it if necessary.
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

// usedType returns t narrowed to the parts that are used.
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

// columnUses maps column IDs to their uses. Nodes are visited before their inputs, so all uses of a
// column are known by the time its producer is visited.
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

// addExpr records the columns and fields that e reads.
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

// addPassedOn records that the value of e is passed on as another column, and that the other column
// has the given use.
func (u columnUses) addPassedOn(e expr.Expr, to *columnUse) {
	if id, path, ok := fieldOf(e); ok {
		u.of(id).field(path).merge(to)
		return
	}
	u.addExpr(e)
}

// fieldOf decomposes a column reference or a chain of field accesses into the column ID and the
// field path.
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

// fieldName returns the name of the field that a struct_extract call reads, as spelled in the
// struct's type.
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

// addNode records how n uses its input columns. Passing a column through does not count as a use.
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

// A typeNarrower narrows column types to the parts that are read. It visits each node after its
// inputs.
type typeNarrower struct {
	uses   columnUses
	types  map[int]types.Type // new types of the columns that changed, by ID
	copied map[int]bool       // columns in which NULL means a missing key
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

// narrowColumn records the new type of c at the node that produces it.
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
		for i, it := range n.Items { // safe to modify: MapExprs copied the slice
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
