package parser

import (
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// call parses the rest of a function call after its name: the arguments and any aggregate or window
// clauses.
func (c *cursor) call(name ast.Name) ast.Expr {
	f := &ast.Call{Name: name}
	open := c.peek().Pos
	c.expectOp("(", "after "+name.Text)
	switch {
	case c.isOp("*") && !c.startsUnpacking() && !strings.EqualFold(name.Text, "columns"):
		c.next()
		f.Star = true
	case c.isOp(")"):
	case c.variableStar(f), c.sqlArguments(f):
	default:
		if startsPipeline(*c.peek()) {
			c.rejectSQLClause(name.Text)
		}
		if f.Distinct = c.acceptWord("DISTINCT"); !f.Distinct && c.isWord("ALL") {
			if t := c.peek2(); isName(t) || t.Type == lex.Number || lex.WordOf(t) != "" && startsExpr(t) {
				c.next()
			}
		}
		f.Args = c.arguments(name.Text)
		if c.acceptWord("ORDER") {
			c.expectWord("BY", "after ORDER")
			f.OrderBy = c.sortKeys()
			if key, fn := f.OrderBy[0], strings.ToLower(name.Text); isQuantile(fn) &&
				!strings.HasPrefix(fn, "approx") && key.Dir == "DESC" && len(f.Args) == 2 {
				f.Args[1], f.OrderBy = descendingFraction(fn, f.Args[1], key), nil
			}
		}
	}
	c.parseNullTreatment(f)
	c.rejectSQLClause(name.Text)
	c.expectClose(")", "to end the arguments of "+name.Text, open)
	f.Brackets = c.span(open)
	// In lag(f(x) IGNORE NULLS) OVER (…), the words belong to the enclosing call.
	if c.peekAt(2).Value != ")" || lex.WordOf(c.peekAt(3)) != "OVER" || keepsNulls[strings.ToLower(name.Text)] {
		c.parseNullTreatment(f)
	}
	if c.isWord("WITHIN") && strings.EqualFold(c.peek2().Value, "GROUP") {
		c.withinGroup(f)
	}
	if c.isWord("FILTER") && c.filterFollows() {
		c.next()
		c.next()
		c.acceptWord("WHERE")
		f.Filter = c.operand(precOr, "after FILTER (WHERE")
		c.expectOp(")", "to end FILTER (WHERE …")
	}
	if c.acceptWord("OVER") {
		f.Over = c.over()
	}
	f.Span = c.span(name.Pos)
	return f
}

// sqlArguments parses the SQL forms in which keywords separate the arguments: substring(x FROM 2
// FOR 3), overlay(x PLACING y FROM 2 FOR 3), position(x IN y) and trim(BOTH 'x' FROM y). For any
// other argument list, it consumes nothing and returns false.
func (c *cursor) sqlArguments(f *ast.Call) bool {
	at, end, name := c.lex.MakeCheckpoint(), c.end, f.Name
	ok := false
	if !startsExpr(*c.peek()) {
		return false
	}
	switch strings.ToLower(name.Text) {
	case "substring", "substr":
		f.Args = []ast.Expr{c.operand(precOr, "in the arguments of substring")}
		for _, word := range []string{"FROM", "FOR"} {
			if !c.acceptWord(word) {
				continue
			}
			if ok = true; word == "FOR" && len(f.Args) == 1 {
				f.Args = append(f.Args, &ast.NumberLit{Span: c.span(name.Pos), Text: "1"})
			}
			f.Args = append(f.Args, c.operand(precOr, "after "+word))
		}
	case "overlay":
		f.Args, ok = c.overlayArguments(), true
	case "position":
		x := c.operand(precConcat, "in the arguments of position")
		if ok = c.acceptWord("IN"); ok {
			f.Args = []ast.Expr{c.operand(precOr, "after IN"), x}
		}
	case "trim":
		for word, function := range map[string]string{"BOTH": "trim", "LEADING": "ltrim", "TRAILING": "rtrim"} {
			if c.isWord(word) && c.peek2().Value != "," && c.peek2().Value != ")" {
				c.next()
				f.Name.Text, ok = function, true
				break
			}
		}
		if !c.isWord("FROM") {
			f.Args = []ast.Expr{c.operand(precOr, "in the arguments of trim")}
		}
		if c.acceptWord("FROM") {
			ok = true
			f.Args = append([]ast.Expr{c.operand(precOr, "after FROM")}, f.Args...)
		}
	}
	if !ok {
		f.Args, f.Name = nil, name
		c.lex.LoadCheckpoint(at)
		c.end = end
	}
	return ok
}

// overlayArguments parses x PLACING y FROM start [FOR length], or plain arguments.
func (c *cursor) overlayArguments() []ast.Expr {
	args := c.arguments("overlay")
	if len(args) > 1 || !c.acceptWord("PLACING") {
		return args
	}
	args = append(args, c.operand(precOr, "after PLACING"))
	c.expectWord("FROM", "in overlay")
	if args = append(args, c.operand(precOr, "after FROM")); c.acceptWord("FOR") {
		args = append(args, c.operand(precOr, "after FOR"))
	}
	return args
}

// keepsNulls lists the aggregates whose result IGNORE NULLS changes.
var keepsNulls = map[string]bool{"first": true, "last": true, "arbitrary": true, "list": true, "array_agg": true}

// parseNullTreatment parses an optional IGNORE NULLS or RESPECT NULLS, which may appear inside or
// after the argument list.
func (c *cursor) parseNullTreatment(f *ast.Call) {
	if !strings.EqualFold(c.peek2().Value, "NULLS") || !c.isWord("IGNORE") && !c.isWord("RESPECT") {
		return
	}
	f.NoNulls = strings.EqualFold(c.next().Value, "IGNORE")
	c.next()
}

// rejectSQLClause reports a syntax error if an unsupported SQL clause appears in place of the
// closing parenthesis of a call.
func (c *cursor) rejectSQLClause(function string) {
	if d := sqlArgument(*c.peek(), function); d != nil {
		panic(syntaxPanic{d})
	}
}

// filterFollows reports whether the next tokens are an aggregate's FILTER (WHERE …) clause rather
// than the verb FILTER (…). WHERE is optional in an SQL select list, where no verb can follow.
func (c *cursor) filterFollows() bool {
	at := c.lex.MakeCheckpoint()
	defer c.lex.LoadCheckpoint(at)
	c.lex.Next()
	if t := c.lex.Next(); t.Value != "(" {
		return false
	}
	return c.inItems || lex.WordOf(*c.lex.Peek()) == "WHERE"
}

func (c *cursor) sortKeys() []*ast.SortKey {
	var keys []*ast.SortKey
	for first := true; first || c.acceptOp(","); first = false {
		start := c.peek().Pos
		k := &ast.SortKey{}
		if c.startsStar() {
			k.Expr = c.star(true)
		} else {
			k.Expr = c.operand(precOr, "in ORDER BY")
		}
		for _, dir := range []string{"ASC", "DESC"} {
			if k.Dir == "" && c.acceptWord(dir) {
				k.Dir = dir
			}
		}
		if c.acceptWord("NULLS") {
			switch {
			case c.acceptWord("FIRST"):
				k.Nulls = "FIRST"
			case c.acceptWord("LAST"):
				k.Nulls = "LAST"
			default:
				c.fail("expected FIRST or LAST after NULLS, found %s", describe(*c.peek()))
			}
		}
		k.Span = c.span(start)
		keys = append(keys, k)
	}
	return keys
}

func (c *cursor) over() *ast.Over {
	o := &ast.Over{}
	start := c.peek().Pos
	if isName(*c.peek()) {
		base := c.name(false, "a window")
		o.Base, o.Span = &base, c.span(start)
		return o
	}
	c.expectOp("(", "after OVER")
	if t := c.peek(); isName(*t) && !c.isWord("PARTITION") && !c.isWord("ROWS") && !c.isWord("RANGE") &&
		!c.isWord("GROUPS") {
		base := c.name(false, "a window")
		o.Base = &base
	}
	if c.acceptWord("PARTITION") {
		c.expectWord("BY", "after PARTITION")
		o.Partition = c.list("in PARTITION BY")
	}
	if c.acceptWord("ORDER") {
		c.expectWord("BY", "after ORDER")
		o.OrderBy = c.sortKeys()
	}
	if c.isWord("ROWS") || c.isWord("RANGE") || c.isWord("GROUPS") {
		o.Frame = c.frame()
	}
	c.expectClose(")", "to end OVER", start)
	o.Span = c.span(start)
	return o
}

func (c *cursor) frame() *ast.Frame {
	t := c.next()
	f := &ast.Frame{Unit: strings.ToUpper(t.Value)}
	start := t.Pos
	if c.acceptWord("BETWEEN") {
		f.Start = c.bound()
		c.expectWord("AND", "between the frame bounds")
		f.End = c.bound()
	} else {
		f.Start = c.bound()
	}
	if c.acceptWord("EXCLUDE") {
		f.Exclude = c.exclusion()
	}
	f.Span = c.span(start)
	return f
}

// exclusion parses the words after EXCLUDE in a frame. It returns "" for NO OTHERS.
func (c *cursor) exclusion() string {
	switch {
	case c.acceptWord("CURRENT"):
		c.expectWord("ROW", "after EXCLUDE CURRENT")
		return "CURRENT ROW"
	case c.isWord("GROUP"), c.isWord("TIES"):
		return strings.ToUpper(c.next().Value)
	case c.acceptWord("NO"):
		c.expectWord("OTHERS", "after EXCLUDE NO")
	default:
		c.fail("expected CURRENT ROW, GROUP, TIES or NO OTHERS after EXCLUDE, found %s", describe(*c.peek()))
	}
	return ""
}

func (c *cursor) bound() *ast.Bound {
	start := c.peek().Pos
	b := &ast.Bound{}
	switch {
	case c.acceptWord("UNBOUNDED"):
		b.Kind = "UNBOUNDED " + c.direction()
	case c.isWord("CURRENT") && strings.EqualFold(c.peek2().Value, "ROW"):
		c.next()
		c.next()
		b.Kind = "CURRENT ROW"
	default:
		b.Offset = c.operand(precConcat, "as the frame bound")
		b.Kind = c.direction()
	}
	b.Span = c.span(start)
	return b
}

func (c *cursor) direction() string {
	for _, d := range []string{"PRECEDING", "FOLLOWING"} {
		if c.acceptWord(d) {
			return d
		}
	}
	c.fail("expected PRECEDING or FOLLOWING, found %s", describe(*c.peek()))
	return ""
}
