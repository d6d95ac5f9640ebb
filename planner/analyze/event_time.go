package analyze

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/expr/text"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
)

// Defaults for the EVENT TIME clause.
const (
	DefaultIdle  = time.Minute // how long an idle file holds back the watermark
	DefaultAhead = time.Hour   // event times more than this far ahead of the system clock do not advance the watermark
)

// bindEventTime binds an EVENT TIME clause at the current point in the pipeline. Bounded input has
// no late rows, so there the clause only converts the column to TIMESTAMP.
func (a *Analyzer) bindEventTime(ev *ast.EventTime, t *boundTable) {
	if ev == nil {
		return
	}
	if t.flow.kind == derivedRows {
		a.errorf(ev, "move EVENT TIME before the AGGREGATE, or before the JOIN of two streams",
			"EVENT TIME applies to source rows, not to aggregated results")
		return
	}
	e, hint, err := t.scope.find("", ev.Column.Text)
	if err != nil {
		a.errorf(ev.Column, hint, "%s", err)
	}
	read, ok := e.col, err == nil && !e.poison
	if ok {
		if e, ok = a.convertToTimestamp(t, ev, e); !ok { // avoid follow-up errors for windows on this column
			t.scope = t.scope.clone()
			for i := range t.scope.entries {
				t.scope.entries[i].poison = t.scope.entries[i].poison || t.scope.entries[i].col.ID == e.col.ID
			}
		}
	}
	if ok && t.flow.kind == sourceRows {
		a.addClock(t, ev, e, read)
		return
	}
	for _, d := range []ast.Expr{ev.Watermark, ev.Idle, ev.Ahead} {
		if d != nil {
			a.bindDuration(d)
		}
	}
}

// A deferredEventTime is an EVENT TIME clause that is bound after the verb that creates its column.
type deferredEventTime struct {
	event   *ast.EventTime
	maker   ast.Verb // verb that creates the column; nil if the column comes from the source
	implied bool     // inferred from a window, not written in the query
}

// bindDeferredEventTime binds a deferred EVENT TIME clause. An implied clause is ignored if its
// column is not a date or timestamp. The window then handles that column itself.
func (a *Analyzer) bindDeferredEventTime(l deferredEventTime, t *boundTable) {
	if !l.implied {
		a.bindEventTime(l.event, t)
		return
	}
	if l.event == nil {
		return
	}
	name := l.event.Column.Text
	if e, err := t.scope.lookup("", name); err == nil && !e.poison && e.col.Type.IsTemporal() &&
		t.flow.kind == sourceRows && t.flow.event == 0 {
		a.bindEventTime(l.event, t)
		noteImpliedTime(t, name, "EVENT TIME "+name+" WATERMARK 5s")
	}
}

// impliedEventTime returns an EVENT TIME clause for the column that the first AGGREGATE uses in its
// window. It returns nil if there is no such column or an explicit EVENT TIME comes first.
func impliedEventTime(verbs []ast.Verb) *ast.EventTime {
	for _, v := range verbs {
		switch v := v.(type) {
		case *ast.EventTime:
			return nil
		case *ast.Aggregate:
			for _, k := range slices.Concat(v.Keys, v.Alone) {
				c, ok := k.Expr.(*ast.Call)
				// A session window would drop every out-of-order row, so it needs an explicit EVENT
				// TIME clause.
				if !ok || eventWindows[strings.ToLower(c.Name.Text)] == "" || len(c.Args) == 0 ||
					strings.EqualFold(c.Name.Text, "session") {
					continue
				}
				if ref, ok := c.Args[0].(*ast.Ref); ok {
					return &ast.EventTime{Span: ref.Span, Column: &ast.Name{Span: ref.Span, Text: ref.Name.Text}}
				}
			}
			return nil
		}
	}
	return nil
}

// verbMakingTime searches the row-by-row verbs at the start of a pipeline and returns the last one
// that creates the EVENT TIME column, or nil. If the source already has a timestamp column of that
// name, an explicit clause refers to that column.
func (a *Analyzer) verbMakingTime(l deferredEventTime, t *boundTable, verbs []ast.Verb) (maker ast.Verb) {
	name := l.event.Column.Text
	if e, err := t.scope.lookup("", name); !l.implied && err == nil && (e.poison || e.col.Type.HasClock()) {
		return nil
	}
	for _, v := range verbs {
		if !worksRowByRow(v) {
			break
		}
		if a.makesColumn(v, name) {
			maker = v
		}
	}
	return maker
}

// worksRowByRow reports whether v processes each row independently.
func worksRowByRow(v ast.Verb) bool {
	switch v := v.(type) {
	case *ast.Transform:
		return !v.Distinct
	case *ast.Filter, *ast.Extend, *ast.Set, *ast.Drop, *ast.Rename, *ast.As, *ast.Parse, *ast.Unnest,
		*ast.Tee, *ast.Assert:
		return true
	}
	return false
}

// makesColumn reports whether the row-by-row verb v creates a column with the given name.
func (a *Analyzer) makesColumn(v ast.Verb, name string) bool {
	is := func(n *ast.Name) bool { return n != nil && strings.EqualFold(n.Text, name) }
	items := func(list []*ast.Item) bool {
		return slices.ContainsFunc(list, func(it *ast.Item) bool {
			return it.Star == nil && it.Alias != nil && is(it.Alias) ||
				it.Star != nil && slices.ContainsFunc(it.Star.Replace, func(r *ast.Replace) bool { return is(r.Name) })
		})
	}
	switch v := v.(type) {
	case *ast.Transform:
		return items(v.Items)
	case *ast.Extend:
		return items(v.Items)
	case *ast.Set:
		return slices.ContainsFunc(v.List, func(s *ast.Assign) bool { return is(s.Name) })
	case *ast.Rename:
		return slices.ContainsFunc(v.List, func(r *ast.Renaming) bool { return is(r.To) })
	case *ast.Unnest:
		return is(v.Alias) || is(v.OrdinalityAlias)
	case *ast.Parse:
		pattern, _ := a.constantText(v.Pattern.Value)
		return slices.ContainsFunc(namedGroup.FindAllStringSubmatch(pattern, -1),
			func(g []string) bool { return strings.EqualFold(g[1], name) })
	}
	return false
}

// checkCanBeTime samples the first values of a source column and reports an error if none of them
// can be read as a timestamp.
func (a *Analyzer) checkCanBeTime(t *boundTable, ev *ast.EventTime, e scopeEntry) bool {
	scan, ok := t.node.(*logical.Scan)
	isText := e.col.Type.Kind == types.String
	if !ok || a.Running || !isText && !e.col.Type.IsNumeric() || scan.Path == "/dev/stdin" || a.inLet > 0 {
		return true
	}
	const sample = 100
	known := &logical.Filter{Input: scan, Cond: not(expr.MustCall("is_null", e.col.Ref()))}
	found, err := a.catalog.QueryValues(a.ctx, &logical.Sink{
		Input: &logical.Limit{Input: known, Count: sample}, Cols: []logical.Column{e.col}, Names: []string{e.name},
	})
	if err != nil || len(found) == 0 || slices.ContainsFunc(found, canBeTime) {
		return true
	}
	name := a.nodeText(&ast.Ref{Span: ev.Column.Span, Name: *ev.Column})
	when, made := "if this is a date, ", "strptime("+name+", '%d/%m/%Y')"
	if form := dateFormatOfDigits(found[0]); form != "" {
		when, made = "", "strptime("+name+"::STRING, '"+form+"')"
	} else if !isText {
		when, made = "if this is in seconds, ", "make_timestamp("+name+" * 1000000)"
	}
	hint := when + "convert it to TIMESTAMP: SET " + name + " = " + made + " EVENT TIME " + name
	a.errorf(ev.Column, hint, "EVENT TIME requires a timestamp, but column %q contains %.40q", e.name, found[0])
	return false
}

// dateFormatOfDigits returns the strptime format for a date written only with digits, or "" if s is
// not such a date.
func dateFormatOfDigits(s string) string {
	for _, f := range []struct{ layout, form string }{
		{"20060102150405", "%Y%m%d%H%M%S"}, {"200601021504", "%Y%m%d%H%M"}, {"20060102", "%Y%m%d"},
	} {
		if _, err := time.Parse(f.layout, s); err == nil && len(s) == len(f.layout) {
			return f.form
		}
	}
	return ""
}

// epochUnits lists the units of Unix time. Each entry holds the range of values that are
// interpreted in that unit, and the factor or divisor that converts them to microseconds. The
// ranges cover the years 1973 to 2100. The millisecond range starts in December 1976 to exclude
// dates written as digits, such as 202601311000.
var epochUnits = []struct{ least, below, up, down int64 }{
	{1e8, 4_102_444_800, 1e6, 1},
	{220e9, 4_102_444_800e3, 1e3, 1},
	{1e14, 4_102_444_800e6, 1, 1},
	{1e17, 4_102_444_800e9, 1, 1e3},
}

// canBeTime reports whether s is a timestamp, a date, or a number within one of the epochUnits
// ranges.
func canBeTime(s string) bool {
	if _, ok := text.ParseTimestampOrDate([]byte(s)); ok {
		return true
	}
	n, err := strconv.ParseFloat(s, 64)
	for _, unit := range epochUnits {
		if err == nil && n >= float64(unit.least) && n < float64(unit.below) {
			return true
		}
	}
	return false
}

// convertToTimestamp converts the EVENT TIME column to TIMESTAMP. A number is interpreted as Unix
// time, with the unit inferred from its magnitude.
func (a *Analyzer) convertToTimestamp(t *boundTable, ev *ast.EventTime, e scopeEntry) (_ scopeEntry, ok bool) {
	if !e.col.Type.HasClock() && !a.checkCanBeTime(t, ev, e) {
		return e, false
	}
	var x expr.Expr
	switch from, is := e.col.Ref(), e.col.Type; {
	case is.Kind == types.Timestamp:
		return e, true
	case is.IsTemporal():
		x = mustCast(from, types.TIMESTAMP)
	case is.IsInt():
		x = timestampFromEpoch(mustCast(from, types.INT))
	case is.IsNumeric():
		x = timestampFromEpoch(mustCast(from, types.FLOAT))
	case is.Kind == types.String:
		x = expr.MustCall("coalesce", tryCast(from, types.TIMESTAMP), timestampFromEpoch(tryCast(from, types.FLOAT)))
	default:
		a.errorf(ev.Column, "use a TIMESTAMP, string or numeric column",
			"EVENT TIME requires a timestamp, but column %q has type %s", e.name, e.col.Type)
		return e, false
	}
	made := e
	made.col = a.newColumn(e.name, types.TIMESTAMP)
	t.node = extendNode(t.node, []logical.Item{{Column: made.col, Expr: x}})
	t.scope = t.scope.clone()
	for i := range t.scope.entries {
		if t.scope.entries[i].col.ID == e.col.ID {
			t.scope.entries[i].col = made.col
		}
	}
	return made, true
}

// addClock adds a Clock node that tracks the event time of a stream. The query accepts an
// out-of-order row until it has seen a row that is newer by more than the WATERMARK duration. The
// "read" argument is the time column before conversion. LATE INTO receives that column, so that the
// user can see a string that failed to parse.
func (a *Analyzer) addClock(t *boundTable, ev *ast.EventTime, e scopeEntry, read logical.Column) {
	c := &logical.EventTime{Path: t.flow.path, Idle: DefaultIdle, Ahead: DefaultAhead, Advance: ev.Advance}
	n := &logical.Clock{Input: t.node, Time: &e.col, Settings: c}
	if file := t.flow.file; t.hasColumn(file) {
		n.File = &file
	} else {
		c.Path = "" // _file is no longer available, so all files share a clock
	}
	for _, d := range []struct {
		of ast.Expr
		to *time.Duration
	}{{ev.Watermark, &c.Delay}, {ev.Idle, &c.Idle}, {ev.Ahead, &c.Ahead}} {
		if d.of != nil {
			*d.to = a.bindDuration(d.of)
		}
	}
	if ev.Late != nil {
		if target, ok := a.bindSink(t, ev.Late, "LATE INTO"); ok {
			n.Into = &target
			n.Cols, n.Names = t.scope.columns()
			for i := range n.Cols {
				if n.Cols[i].ID == e.col.ID {
					n.Cols[i] = read
				}
			}
		}
	}
	t.node, t.flow.event, t.flow.time = n, e.col.ID, e.name
}

// hasColumn reports whether the plan still outputs col, even if it is no longer in scope by name.
func (t *boundTable) hasColumn(col logical.Column) bool {
	return col.ID != 0 && slices.ContainsFunc(t.node.Columns(), func(c logical.Column) bool { return c.ID == col.ID })
}

// useWindowTime makes a window's time argument the stream's event time, if the stream does not have
// one yet.
func (a *Analyzer) useWindowTime(t *boundTable, at ast.Expr, x expr.Expr) expr.Expr {
	text := a.nodeText(at)
	e := scopeEntry{name: text}
	if c, ok := x.(*expr.Column); ok {
		e.col = logical.Column{ID: c.ID, Name: c.Name, Type: c.T}
	} else {
		e.col = a.newColumn(text, x.Type())
		t.node = extendNode(t.node, []logical.Item{{Column: e.col, Expr: x}})
	}
	start, end := at.Extent()
	ev := &ast.EventTime{Span: ast.Span{Pos: start, EndPos: end}, Column: &ast.Name{Text: text}}
	e, ok := a.convertToTimestamp(t, ev, e)
	if !ok {
		return nil
	}
	a.addClock(t, ev, e, e.col)
	clause := "EVENT TIME " + text + " WATERMARK 5s"
	if _, ok := at.(*ast.Ref); !ok {
		clause = "EXTEND " + text + " AS at EVENT TIME at WATERMARK 5s"
	}
	noteImpliedTime(t, text, clause)
	return e.col.Ref()
}

// noteImpliedTime attaches a notice to the clock that was just added to t for a window's time.
func noteImpliedTime(t *boundTable, time, clause string) {
	if clock, ok := t.node.(*logical.Clock); ok {
		clock.Settings.Notice = "windows close based on the latest value of " + time +
			"; to wait for out-of-order rows, write " + clause + " before AGGREGATE"
	}
}

// tryCast returns a cast that yields NULL if the value cannot be converted.
func tryCast(x expr.Expr, to types.Type) expr.Expr { return expr.MustBuild(expr.NewCast(x, to, true)) }

// timestampFromEpoch converts a Unix time to TIMESTAMP, inferring the unit from its magnitude.
// Values outside the epochUnits ranges become NULL.
func timestampFromEpoch(x expr.Expr) expr.Expr {
	whole := x.Type().IsInt()
	number := func(n int64) expr.Expr {
		if whole {
			return expr.Constant(n)
		}
		return expr.Constant(float64(n))
	}
	var whens []expr.When
	for _, unit := range epochUnits {
		us := x
		switch {
		case !whole:
			us = tryCast(expr.MustCall("round",
				expr.MustCall("*", x, expr.Constant(float64(unit.up)/float64(unit.down)))), types.INT)
		case unit.up > 1:
			us = expr.MustCall("*", x, expr.Constant(unit.up))
		case unit.down > 1:
			us = expr.MustCall("//", x, expr.Constant(unit.down))
		}
		is := &expr.Logic{
			Args: []expr.Expr{expr.MustCall(">=", x, number(unit.least)), expr.MustCall("<", x, number(unit.below))},
		}
		whens = append(whens, expr.When{If: is, Then: us})
	}
	return expr.MustCall("make_timestamp", expr.MustBuild(expr.NewCase(whens, expr.Null(types.INT))))
}
