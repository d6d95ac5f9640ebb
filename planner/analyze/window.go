package analyze

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/suggest"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// A window function is computed by a plan node below the expression that contains it. The
// expression then reads a column of that node.

// A windowShape is the signature of a window function.
type windowShape struct {
	usage       string
	least, most int
	framed      bool // the result depends on the frame
}

// windowFunctions lists the functions that require OVER.
var windowFunctions = map[string]windowShape{
	"row_number":   {usage: "row_number()"},
	"rank":         {usage: "rank()"},
	"dense_rank":   {usage: "dense_rank()"},
	"percent_rank": {usage: "percent_rank()"},
	"cume_dist":    {usage: "cume_dist()"},
	"ntile":        {usage: "ntile(n)", least: 1, most: 1},
	"lag":          {usage: "lag(x [, rows [, default]])", least: 1, most: 3},
	"lead":         {usage: "lead(x [, rows [, default]])", least: 1, most: 3},
	"first_value":  {usage: "first_value(x)", least: 1, most: 1, framed: true},
	"last_value":   {usage: "last_value(x)", least: 1, most: 1, framed: true},
	"nth_value":    {usage: "nth_value(x, n)", least: 2, most: 2, framed: true},
}

// A boundWindow is a bound OVER clause whose partition and order keys have not yet been turned into
// columns.
type boundWindow struct {
	partition []expr.Expr
	order     []expr.SortKey
	frame     logical.Frame
	limits    [2]expr.Expr // start and end values of a RANGE frame; nil without an offset
}

// bindOver binds f(…) OVER (…).
func (b *exprBinder) bindOver(c *ast.Call) expr.Expr {
	name := strings.ToLower(c.Name.Text)
	switch {
	case eventWindows[name] != "":
		b.a.errorf(c, "", "%s() is only allowed in BY", name)
		return nil
	case b.scope.names != nil && (b.where == "WHERE" || b.where == "GROUP BY" || b.where == "HAVING"):
		b.a.errorf(c, "use QUALIFY, after HAVING, to filter on a window function",
			"window functions are not allowed in %s, because they are computed after %[1]s", b.where)
		return nil
	case b.inOver:
		b.a.errorf(c, "compute the inner function in an earlier EXTEND", "window function calls cannot be nested")
		return nil
	case b.group != nil:
		b.a.errorf(c, "compute it in an EXTEND after the AGGREGATE", "window functions are not allowed in AGGREGATE")
		return nil
	case b.table == nil:
		b.a.errorf(c, "compute it in an earlier EXTEND", "window functions are not allowed in %s", b.where)
		return nil
	}
	inner := &exprBinder{a: b.a, table: b.table, scope: b.scope, where: "OVER", inOver: true}
	shape, special := windowFunctions[name]
	item := logical.WindowItem{}
	var ok bool
	switch {
	case special:
		item.Fn = name
		item.Args, item.Type, ok = inner.bindWindowArgs(c, name, shape)
	case expr.IsAggregate(name):
		if item.Agg = inner.bindWindowAggregate(c); item.Agg != nil {
			item.Type, ok = item.Agg.T, true
		}
	case expr.IsFunction(name):
		b.a.errorf(c.Name.Span, "remove OVER", "%s is not a window function or an aggregate function", name)
	default:
		b.reportUnknownWindowFunction(c)
	}
	w, good := inner.bindWindow(c.Over)
	if !ok || !good {
		return nil
	}
	if item.Agg == nil && !shape.framed {
		w.frame, w.limits = logical.Frame{}, [2]expr.Expr{}
	}
	return b.addWindow(w, item)
}

func (b *exprBinder) reportUnknownWindowFunction(c *ast.Call) {
	var names []string
	for n := range windowFunctions {
		names = append(names, n)
	}
	if near := suggest.Nearest(strings.ToLower(c.Name.Text), names); near != "" {
		b.a.report(errkind.UndefinedFunction, c.Name.Span, "did you mean "+near+"?",
			"function %q does not exist", c.Name.Text)
		return
	}
	_, err := expr.NewAgg(c.Name.Text, nil, false, nil, nil)
	b.reportCallError(c, nil, err)
}

// reportMissingOver reports an error for a window function called without OVER.
func (b *exprBinder) reportMissingOver(c *ast.Call, name string) {
	b.a.errorf(c, "write "+b.a.nodeText(c)+" OVER (ORDER BY …)", "window function %s requires an OVER clause", name)
}

// bindWindowArgs binds the arguments of a window function that is not an aggregate.
func (b *exprBinder) bindWindowArgs(
	c *ast.Call, name string, shape windowShape,
) (args []expr.Expr, t types.Type, ok bool) {
	switch {
	case c.Star || c.Distinct || len(c.OrderBy) > 0 || c.Filter != nil:
		b.a.errorf(c, "", "%s is not an aggregate function, so it does not accept *, DISTINCT, ORDER BY or FILTER",
			name)
		return nil, t, false
	case len(c.Args) < shape.least || len(c.Args) > shape.most:
		b.a.errorf(c, "write "+shape.usage, "wrong number of arguments for %s: got %d", name, len(c.Args))
		return nil, t, false
	}
	if args, ok = b.bindAll(c.Args); !ok {
		return nil, t, false
	}
	switch name {
	case "percent_rank", "cume_dist":
		t = types.FLOAT
	case "ntile":
		t = types.INT
		args[0], ok = b.castToRowCount(c.Args[0], args[0], name)
	default:
		if t = types.INT; len(args) > 0 {
			t = args[0].Type()
		}
	}
	if len(args) > 1 && ok {
		args[1], ok = b.castToRowCount(c.Args[1], args[1], name)
	}
	if len(args) > 2 && ok {
		both := b.newCall(c, []ast.Expr{c.Args[0], c.Args[2]}, "coalesce", args[0], args[2])
		if both == nil {
			return nil, t, false
		}
		t = both.Type()
		for _, i := range []int{0, 2} {
			if args[i] = b.castTo(c.Args[i], args[i], t); args[i] == nil {
				return nil, t, false
			}
		}
	}
	return args, t, ok
}

// castToRowCount casts an argument that is a row count to INT.
func (b *exprBinder) castToRowCount(at ast.Expr, x expr.Expr, name string) (expr.Expr, bool) {
	if k := x.Type().Kind; !x.Type().IsInt() && k != types.Null && !(k == types.String && expr.IsConstant(x)) {
		b.a.errorf(at, "", "%s requires an INT here, not %s", name, x.Type())
		return nil, false
	}
	out := b.castTo(at, x, types.INT)
	return out, out != nil
}

// castTo casts x to t. Constants are converted immediately.
func (b *exprBinder) castTo(at ast.Expr, x expr.Expr, t types.Type) expr.Expr {
	if x.Type().Equal(t) {
		return x
	}
	convert := func(x expr.Expr, t types.Type) (expr.Expr, error) { return expr.NewCast(x, t, false) }
	if lit, ok := x.(*expr.Literal); ok && lit.T.Kind == types.String {
		convert = expr.ConvertArgument // parses a string constant immediately
	}
	cast, err := convert(x, t)
	if err == nil && expr.IsConstant(cast) {
		cast, err = expr.Fold(b.a.ctx, cast)
	}
	if err != nil {
		b.reportCallError(at, []ast.Expr{at}, &expr.FuncError{Err: err})
		return nil
	}
	return cast
}

// bindWindowAggregate binds an aggregate that is computed over a window.
func (b *exprBinder) bindWindowAggregate(c *ast.Call) *expr.AggCall {
	call := b.newAggCall(c, b)
	if call == nil || call.Filter == nil {
		return call
	}
	// The arguments are computed before the window node. Guard those that can fail, so that they
	// are not evaluated for rows that FILTER excludes.
	kept := 0
	return call.Rewrite(func(e expr.Expr) expr.Expr {
		kept++
		if kept == len(call.Exprs()) || !expr.CanFail(e) {
			return e
		}
		guarded, err := expr.NewCase([]expr.When{{If: call.Filter, Then: e}}, nil)
		if err != nil {
			return e
		}
		return guarded
	})
}

// addWindow adds a window function to the plan and returns its column. It reuses the topmost window
// node if that has the same partitioning and order.
func (b *exprBinder) addWindow(w *boundWindow, item logical.WindowItem) expr.Expr {
	a, t := b.a, b.table
	if top, ok := t.node.(*logical.Window); ok {
		if a.window == nil || a.window.node != top {
			a.window = newWindowBuilder(top)
		}
		if !a.window.makesInputOf(w, item) {
			maker := &columnMaker{a: a, known: &a.window.computed}
			if next := maker.window(w, item); equalWindows(top, next) {
				col := a.window.add(a, next.Items[0], maker.added.items)
				t.node = a.window.node
				return col.Ref()
			}
		}
	}
	maker := &columnMaker{a: a, known: computedBy(t.node)}
	next := maker.window(w, item)
	first := &next.Items[0]
	first.Column = a.newColumn(first.Text(), item.Type)
	next.Input = extendNode(t.node, maker.added.items)
	t.node = next
	return first.Ref()
}

// A windowBuilder appends functions to a private copy of a window node, so that adding many
// functions over the same window takes linear time.
type windowBuilder struct {
	node     *logical.Window
	input    *logical.Project // the node's input, once the builder has added columns to it
	computed computedColumns  // computed columns of node.Input
	index    expr.Index       // index of node.Items
	made     map[int]bool     // IDs of node.Items
}

func newWindowBuilder(top *logical.Window) *windowBuilder {
	node := *top
	node.Items = slices.Clone(top.Items)
	b := &windowBuilder{node: &node, computed: *computedBy(top.Input), made: map[int]bool{}}
	for i, it := range node.Items {
		b.index.Add(i, windowItemKey(it)...)
		b.made[it.ID] = true
	}
	return b
}

// windowItemKey returns a list of expressions to use as an index key. Equal window functions have
// equal keys.
func windowItemKey(it logical.WindowItem) []expr.Expr {
	return append(slices.Clip(it.Exprs()), expr.Constant(it.Frame.String()))
}

// makesInputOf reports whether the item or its window reads the result of a function in the
// builder's node.
func (b *windowBuilder) makesInputOf(w *boundWindow, item logical.WindowItem) bool {
	return slices.ContainsFunc(append(w.exprs(), item.Exprs()...), func(e expr.Expr) bool {
		return slices.ContainsFunc(expr.Columns(e), func(id int) bool { return b.made[id] })
	})
}

// add returns the column for the item, adding the item unless the node already has an equal
// function. The args slice holds the new columns that the item reads.
func (b *windowBuilder) add(a *Analyzer, item logical.WindowItem, args []logical.Item) logical.Column {
	for _, i := range b.index.Candidates(windowItemKey(item)...) {
		if equalWindowItems(b.node.Items[i], item) {
			return b.node.Items[i].Column
		}
	}
	a.reserve(int64(1+len(args)) * logical.ColumnBytes)
	if b.input != nil {
		b.input.Items = append(b.input.Items, args...)
	} else if len(args) > 0 {
		b.input = extendNode(b.node.Input, args).(*logical.Project)
		b.node.Input = b.input
	}
	for _, arg := range args {
		b.computed.add(arg)
	}
	item.Column = a.newColumn(item.Text(), item.Type)
	b.index.Add(len(b.node.Items), windowItemKey(item)...)
	b.node.Items, b.made[item.ID] = append(b.node.Items, item), true
	return item.Column
}

func (w *boundWindow) exprs() []expr.Expr {
	out := append([]expr.Expr(nil), w.partition...)
	for _, k := range w.order {
		out = append(out, k.Expr)
	}
	for _, l := range w.limits {
		if l != nil {
			out = append(out, l)
		}
	}
	return out
}

// window returns a window node that has no input yet and whose only function is the given item. It
// adds the columns that the node needs to p.added.
func (p *columnMaker) window(w *boundWindow, item logical.WindowItem) *logical.Window {
	out := &logical.Window{}
	for _, e := range w.partition {
		out.Partition = append(out.Partition, p.columnFor(e))
	}
	for _, k := range w.order {
		out.Order = append(out.Order, logical.SortKey{
			Column: p.columnFor(k.Expr), Desc: k.Desc, NullsFirst: k.NullsFirst,
		})
	}
	it := logical.WindowItem{Fn: item.Fn, Frame: w.frame}
	for i, bound := range []*logical.Bound{&it.Frame.Start, &it.Frame.End} {
		if w.limits[i] != nil {
			c := p.columnFor(w.limits[i])
			bound.Limit = &c
		}
	}
	it.Type = item.Type
	if item.Agg != nil {
		it.Agg = item.Agg.Rewrite(p.constantOrColumn)
	}
	for _, e := range item.Args {
		it.Args = append(it.Args, p.constantOrColumn(e))
	}
	out.Items = []logical.WindowItem{it}
	return out
}

// A columnMaker turns expressions over a node into columns.
type columnMaker struct {
	a     *Analyzer
	known *computedColumns // columns that the node already computes
	added computedColumns
}

// constantOrColumn returns e if it is a constant, and otherwise a reference to a column that holds
// e.
func (p *columnMaker) constantOrColumn(e expr.Expr) expr.Expr {
	if expr.IsConstant(e) {
		return e
	}
	return p.columnFor(e).Ref()
}

// columnFor returns a column that holds e, reusing an existing one if possible.
func (p *columnMaker) columnFor(e expr.Expr) logical.Column {
	if c, ok := e.(*expr.Column); ok && !p.a.isOuterColumn(c.ID) {
		return logical.Column{ID: c.ID, Name: c.Name, Type: c.T}
	}
	for _, have := range []*computedColumns{&p.added, p.known} {
		if c, ok := have.find(e); ok {
			return c
		}
	}
	col := p.a.newColumn(expr.String(e), e.Type())
	p.added.add(logical.Item{Column: col, Expr: e})
	return col
}

// computedColumns indexes columns by their defining expressions.
type computedColumns struct {
	items []logical.Item
	index expr.Index
}

func (c *computedColumns) add(it logical.Item) {
	c.index.Add(len(c.items), it.Expr)
	c.items = append(c.items, it)
}

func (c *computedColumns) find(e expr.Expr) (logical.Column, bool) {
	for _, i := range c.index.Candidates(e) {
		if expr.Equal(c.items[i].Expr, e) && !expr.Volatile(e) {
			return c.items[i].Column, true
		}
	}
	return logical.Column{}, false
}

// computedBy returns the output columns of node that are computed by its topmost chain of
// projections.
func computedBy(node logical.Node) *computedColumns {
	found := &computedColumns{}
	p, ok := node.(*logical.Project)
	if !ok {
		return found
	}
	there := make(map[int]bool, len(p.Items))
	for _, it := range p.Items {
		there[it.ID] = true
	}
	for ; ok; p, ok = p.Input.(*logical.Project) {
		for _, it := range p.Items {
			if !it.IsPassThrough() && there[it.ID] {
				found.add(it)
			}
		}
	}
	return found
}

func equalWindows(a, b *logical.Window) bool {
	if len(a.Partition) != len(b.Partition) || len(a.Order) != len(b.Order) {
		return false
	}
	for i, c := range a.Partition {
		if c.ID != b.Partition[i].ID {
			return false
		}
	}
	for i, k := range a.Order {
		if l := b.Order[i]; k.Column.ID != l.Column.ID || k.Desc != l.Desc || k.NullsFirst != l.NullsFirst {
			return false
		}
	}
	return true
}

func equalWindowItems(a, b logical.WindowItem) bool {
	if a.Fn != b.Fn || a.Frame.String() != b.Frame.String() || (a.Agg == nil) != (b.Agg == nil) ||
		len(a.Args) != len(b.Args) {
		return false
	}
	for i, l := range a.Limits() {
		if l.ID != b.Limits()[i].ID {
			return false
		}
	}
	for i, e := range a.Args {
		if !expr.Equal(e, b.Args[i]) {
			return false
		}
	}
	return a.Agg == nil || expr.AggEqual(a.Agg, b.Agg)
}
