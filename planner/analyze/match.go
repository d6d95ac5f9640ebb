package analyze

import (
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/format"
	"github.com/rainsql/rainsql/planner/dag/rowpattern"
	"github.com/rainsql/rainsql/planner/logical"
)

// A matchBinder holds the state for binding one MATCH_RECOGNIZE.
type matchBinder struct {
	a     *Analyzer
	node  *logical.Match
	sets  map[string]int // index in Search.Sets, by label
	input map[int]bool   // IDs of the input columns

	terms   map[termKey]logical.Column
	termsAt map[int]int // index in node.Terms, by column ID

	defining int    // variable whose condition is being bound, or -1 in MEASURES
	inside   string // name of the enclosing navigation or aggregate function, or ""
}

var (
	matchOutputs = map[string]rowpattern.Output{
		ast.OneRow: rowpattern.OneRow, ast.AllRows: rowpattern.AllRows, ast.AllRowsShowEmpty: rowpattern.AllRows,
		ast.AllRowsOmitEmpty: rowpattern.OmitEmpty, ast.AllRowsUnmatched: rowpattern.WithUnmatched,
	}
	matchSkips = map[string]rowpattern.Skip{
		ast.SkipPastLastRow: rowpattern.PastLastRow, ast.SkipToNextRow: rowpattern.ToNextRow,
		ast.SkipToFirst: rowpattern.ToFirst, ast.SkipToLast: rowpattern.ToLast, ast.SkipTo: rowpattern.ToLast,
	}
)

// patternLabel returns the value of CLASSIFIER() for a variable. As in the SQL standard, it is
// uppercase unless the name is quoted.
func patternLabel(n *ast.Name) string {
	if n.Quoted {
		return n.Text
	}
	return strings.ToUpper(n.Text)
}

func (a *Analyzer) bindMatch(t *boundTable, v *ast.Match) {
	before := len(a.diags.List)
	m := &matchBinder{
		a: a, node: &logical.Match{Classifier: a.newColumn("classifier()", types.STRING)},
		sets: map[string]int{}, input: map[int]bool{}, terms: map[termKey]logical.Column{}, termsAt: map[int]int{},
	}
	n := m.node
	keys := m.bindKeys(t, v)
	for _, c := range t.node.Columns() {
		m.input[c.ID] = true
	}
	m.bindSearch(v)
	m.bindDefinitions(t, v)
	out := &scope{entries: keys}
	m.defining = -1
	for _, it := range v.Measures {
		e := scopeEntry{name: a.itemName(it), poison: true}
		if x := m.bindExpr(t, it.Expr, "MEASURES"); x != nil {
			e.col, e.poison = a.newColumn(e.name, x.Type()), false
			n.Measures = append(n.Measures, logical.Item{Column: e.col, Expr: x})
		}
		out.entries = append(out.entries, e)
	}
	passed := keys
	if n.Search.Output != rowpattern.OneRow {
		rest := slices.DeleteFunc(t.scope.visible(), func(e scopeEntry) bool { return hasEntry(keys, e) })
		for i := range rest {
			rest[i].table = ""
		}
		passed, out.entries, out.all = slices.Concat(keys, rest), append(out.entries, rest...), t.scope.all
	}
	for _, e := range passed {
		n.Passed = append(n.Passed, e.col)
	}
	if len(out.entries) == 0 && !t.scope.poison && len(a.diags.List) == before {
		a.errorf(v, "", "MATCH_RECOGNIZE has no output columns; add MEASURES, PARTITION BY or ALL ROWS PER MATCH")
	}
	n.Input, n.Passed = t.node, distinctColumns(n.Passed)
	if out.poison = t.scope.poison || len(a.diags.List) > before; !out.poison {
		t.node = n.WithoutUnusedTerms()
	}
	t.scope, t.flow, t.sorted = out, t.flow.grouped(), false
}

func hasEntry(list []scopeEntry, e scopeEntry) bool {
	return slices.ContainsFunc(list, func(have scopeEntry) bool {
		return have.col.ID == e.col.ID && strings.EqualFold(have.name, e.name)
	})
}

// bindKeys binds PARTITION BY, ORDER BY and WITHIN. It returns the columns that precede the
// measures in the output.
func (m *matchBinder) bindKeys(t *boundTable, v *ast.Match) (keys []scopeEntry) {
	a, n := m.a, m.node
	var items []logical.Item
	bind := func(e ast.Expr, where string) expr.Expr {
		if _, ok := ast.Unparen(e).(*ast.NumberLit); ok {
			a.errorf(e, "", "%s in MATCH_RECOGNIZE requires a column name, not a position", where)
			return nil
		}
		return a.bind(t, e, where)
	}
	column := func(e ast.Expr, x expr.Expr, output bool) logical.Column {
		entry, item, _ := a.columnFor(a.itemName(&ast.Item{Expr: e}), x)
		if items = append(items, item); output && !hasEntry(keys, entry) {
			keys = append(keys, entry)
		}
		return item.Column
	}
	for _, e := range v.Partition {
		if x := bind(e, "PARTITION BY"); x != nil {
			n.Partition = append(n.Partition, column(e, x, true))
		}
	}
	n.Partition = distinctColumns(n.Partition)
	for _, k := range v.OrderBy {
		if x := bind(k.Expr, "ORDER BY"); x != nil {
			x = expr.SortedBy(x)
			_, isColumn := x.(*expr.Column)
			n.Order = append(n.Order, logical.SortKey{
				Column: column(k.Expr, x, isColumn && v.Rows != nil && v.Rows.Words != ast.OneRow),
				Desc:   k.Dir == "DESC", NullsFirst: a.sortsNullsFirst(k),
			})
		}
	}
	if v.Within != nil && len(n.Order) == len(v.OrderBy) {
		if x := m.bindWithin(v.Within); x != nil {
			col := column(v.OrderBy[0].Expr, x, false)
			n.Time = &col
		}
	}
	t.node = extendNode(t.node, items)
	return keys
}

// bindWithin returns the timestamp expression that the WITHIN limit applies to, or nil after an
// error.
func (m *matchBinder) bindWithin(within ast.Expr) expr.Expr {
	n, before := m.node, len(m.a.diags.List)
	n.Search.Within = m.bindMicroseconds(within)
	switch {
	case len(m.a.diags.List) > before:
	case n.Search.Within <= 0:
		m.a.errorf(within, "", "WITHIN requires a positive duration of fixed length, without months or years")
	case len(n.Order) == 0 || n.Order[0].Desc || !n.Order[0].Column.Type.HasClock() &&
		n.Order[0].Column.Type.Kind != types.DATE.Kind:
		m.a.errorf(within, "", "WITHIN requires the first ORDER BY key to be an ascending timestamp or date")
	case n.Order[0].Column.Type.HasClock():
		return n.Order[0].Column.Ref()
	default:
		return expr.MustBuild(expr.NewCast(n.Order[0].Column.Ref(), types.DATETIME, false))
	}
	return nil
}

// bindMicroseconds returns the length of a duration or an interval, or 0 if it has no fixed length.
func (m *matchBinder) bindMicroseconds(e ast.Expr) int64 {
	if _, ok := ast.Unparen(e).(*ast.IntervalLit); !ok {
		return m.a.bindDuration(e).Microseconds()
	}
	const microsPerDay = int64(24 * time.Hour / time.Microsecond)
	if l, ok := m.a.bind(unknownTable(), e, "WITHIN").(*expr.Literal); ok {
		if v, ok := l.Value.(arrow.MonthDayNanoInterval); ok && v.Months == 0 {
			return max(-1e7, min(int64(v.Days), 1e7))*microsPerDay + v.Nanoseconds/1000 // clamp to avoid overflow
		}
	}
	return 0
}

// bindSearch binds the pattern, its variables and subsets, and the options.
func (m *matchBinder) bindSearch(v *ast.Match) {
	s := &m.node.Search
	s.Text, s.Output, s.Skip = format.Pattern(v.Pattern), rowpattern.OneRow, rowpattern.PastLastRow
	s.Sets = []rowpattern.Set{{}}
	c := &patternCompiler{variables: map[string]int{}}
	m.declareVariables(v.Pattern, c.variables)
	if c.compile(v.Pattern, rowpattern.Row); c.isTooLarge() || len(s.Variables) > rowpattern.MaxInstructions {
		m.a.report(errkind.Unsupported, v.Pattern, "",
			"PATTERN expands to more than %d elements; use smaller bounds in {n,m} or fewer arguments in PERMUTE",
			rowpattern.MaxInstructions)
	}
	s.Program = c.program
	for _, subset := range v.Subsets {
		set := rowpattern.Set{Name: patternLabel(subset.Name)}
		for _, member := range subset.Members {
			if variable, ok := m.findVariable(member); ok {
				set.Variables = append(set.Variables, variable)
			}
		}
		if _, exists := m.sets[set.Name]; exists {
			m.a.errorf(subset.Name, "", "%s is already the name of a pattern variable or subset", subset.Name.Text)
			continue
		}
		slices.Sort(set.Variables)
		set.Variables = slices.Compact(set.Variables)
		m.sets[set.Name], s.Sets = len(s.Sets), append(s.Sets, set)
	}
	if v.Rows != nil {
		s.Output = matchOutputs[v.Rows.Words]
	}
	if s.Output == rowpattern.WithUnmatched && s.Program.Has(rowpattern.Excluded) {
		m.a.errorf(v.Rows, "", "WITH UNMATCHED ROWS cannot be combined with an exclusion {- … -} in PATTERN")
	}
	if v.Skip != nil {
		if s.Skip = matchSkips[v.Skip.Words]; v.Skip.Variable != nil {
			s.SkipSet, _ = m.findSet(v.Skip.Variable)
		}
	}
}

func (m *matchBinder) declareVariables(p *ast.Pattern, variables map[string]int) {
	for _, part := range p.Parts {
		m.declareVariables(part, variables)
	}
	if p.Variable == nil {
		return
	}
	s, label := &m.node.Search, patternLabel(p.Variable)
	if _, known := variables[label]; !known {
		v := len(s.Variables)
		variables[label], m.sets[label] = v, len(s.Sets)
		s.Variables = append(s.Variables, label)
		s.Sets = append(s.Sets, rowpattern.Set{Name: label, Variables: []int{v}})
		s.Sets[rowpattern.Universal].Variables = append(s.Sets[rowpattern.Universal].Variables, v)
	}
}

// lookupSet resolves a variable or subset. As with columns, an exact match is preferred to a
// case-insensitive one.
func (m *matchBinder) lookupSet(n *ast.Name) (int, bool) {
	if set, ok := m.sets[patternLabel(n)]; ok {
		return set, true
	}
	sets := m.node.Search.Sets
	set := slices.IndexFunc(sets, func(s rowpattern.Set) bool { return strings.EqualFold(s.Name, n.Text) })
	return max(set, 0), set > 0
}

// findSet is like lookupSet, but reports an error if the name is unknown.
func (m *matchBinder) findSet(n *ast.Name) (int, bool) {
	set, ok := m.lookupSet(n)
	if !ok {
		m.a.report(errkind.UndefinedColumn, n, "", "pattern variable %q does not appear in PATTERN", n.Text)
	}
	return set, ok
}

// findVariable is like findSet, but does not accept a subset.
func (m *matchBinder) findVariable(n *ast.Name) (int, bool) {
	set, ok := m.findSet(n)
	if ok && set > len(m.node.Search.Variables) {
		m.a.errorf(n, "", "%s is a subset, but a variable from PATTERN is required here", n.Text)
		return 0, false
	}
	return set - 1, ok
}

// bindDefinitions binds DEFINE. A variable without a definition matches every row.
func (m *matchBinder) bindDefinitions(t *boundTable, v *ast.Match) {
	n := m.node
	n.Conditions = slices.Repeat([]expr.Expr{expr.Constant(true)}, len(n.Search.Variables))
	defined := map[int]bool{}
	for _, d := range v.Defines {
		variable, ok := m.findVariable(d.Name)
		if !ok {
			continue
		}
		if defined[variable] {
			m.a.errorf(d.Name, "", "pattern variable %s is defined more than once", d.Name.Text)
		}
		defined[variable], m.defining = true, variable
		switch cond := m.bindExpr(t, d.Cond, "DEFINE"); {
		case cond == nil:
		case expr.Volatile(cond):
			// The search may test a row many times, so a condition must return the same result each
			// time.
			m.a.errorf(d.Cond, "", "DEFINE cannot call a volatile function such as random(); compute it beforehand")
		case cond.Type().Kind == types.Null:
			n.Conditions[variable] = expr.Null(types.BOOL)
		default:
			n.Conditions[variable] = cond
		}
	}
}
