package format

import (
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// A builder converts the syntax tree to docs. If toks is nil, as in Expr, comments are ignored.
type builder struct {
	toks     *tokens
	comments []ast.Comment
}

// commented reports whether a comment starts in [from, to). If onlyLine is set, only -- comments
// count.
//
// A group that contains a comment is broken across lines, so that the comment stays next to its
// item. The range must end at the offset of one of the group's line breaks. This ensures that a
// comment stays within the range even if the formatter moves it, which keeps formatting idempotent.
func (b *builder) commented(from, to int, onlyLine bool) bool {
	i := sort.Search(len(b.comments), func(i int) bool { return b.comments[i].Start >= from })
	for ; i < len(b.comments) && b.comments[i].Start < to; i++ {
		if !onlyLine || strings.HasPrefix(b.comments[i].Text, "--") {
			return true
		}
	}
	return false
}

// statement formats a statement and its semicolon. The semicolon goes on its own line only if that
// is needed to keep comments before it.
func (b *builder) statement(st *ast.Statement) *doc {
	end := text(";")
	semicolon := b.toks.at(st.EndPos.Offset)
	last := b.toks.lastEnd(semicolon)
	for _, c := range b.comments[sort.Search(len(b.comments), func(i int) bool {
		return b.comments[i].Start >= last
	}):] {
		if c.Start >= semicolon || semicolon == b.toks.start[len(b.toks.start)-1] {
			break
		}
		if c.Own {
			end = cat(hardBreak(semicolon), end)
			break
		}
	}
	return cat(b.body(st.Body), end)
}

func (b *builder) body(body ast.Body) *doc {
	switch s := body.(type) {
	case *ast.Pipeline:
		last := len(s.Verbs) - 1
		if last < 0 {
			return b.pipeline(s)
		}
		query := *s
		query.Verbs = s.Verbs[:last]
		if insert, ok := s.Verbs[last].(*ast.Insert); ok {
			return b.insert(insert, &query)
		}
		if into, ok := s.Verbs[last].(*ast.Into); ok && into.Table != nil {
			return b.createTable(into, &query)
		}
		return b.pipeline(s)
	case *ast.Let:
		return cat(text("LET "+name(s.Name)+" = "), b.nested(s.Value))
	case *ast.CreateView:
		return cat(text(createHead(optional(s.Materialized, "MATERIALIZED ")+"VIEW", s.Replace, s.IfNotExists,
			s.Name)+" AS"),
			hardBreak(s.Value.Pos.Offset),
			b.pipeline(s.Value))
	case *ast.CreateFunction:
		params := make([]*doc, len(s.Params))
		for i, c := range s.Params {
			params[i] = text(columnDef(c))
		}
		return cat(text("CREATE FUNCTION "+name(s.Name)),
			b.bracketed("(", params, starts(s.Params), closeOf(b.toks, s.Params), ")"), text(" = "), b.expr(s.Body))
	case *ast.CreateSource:
		return cat(text("CREATE SOURCE "+name(s.Name)+" FROM "), b.source(s.Source))
	case *ast.CreateJob:
		create := "CREATE JOB "
		if s.Replace {
			create = "CREATE OR REPLACE JOB "
		}
		head := text(create + name(s.Name))
		if s.Savepoint != nil {
			head = cat(head, text(" FROM SAVEPOINT "), b.expr(s.Savepoint.Value))
		}
		return cat(head, text(optional(s.AllowStateLoss, " ALLOW STATE LOSS")+" AS"), hardBreak(s.Value.Pos.Offset),
			b.pipeline(s.Value))
	case *ast.CreateIndex:
		head := "CREATE " + optional(s.Unique, "UNIQUE ") + "INDEX " + optional(s.IfNotExists, "IF NOT EXISTS ")
		if s.Name != nil {
			head += name(s.Name) + " "
		}
		return cat(text(head+"ON "+tableName(s.Table)+" ("), joined(b.sortKeys(s.Keys)), text(")"))
	case *ast.CreateSchema:
		return text("CREATE SCHEMA " + optional(s.IfNotExists, "IF NOT EXISTS ") + tableName(s.Name))
	case *ast.Modify:
		return b.modify(s)
	case *ast.Alter:
		return b.alter(s)
	case *ast.Refresh:
		return text("REFRESH MATERIALIZED VIEW " + tableName(s.Name))
	case *ast.CreateSavepoint:
		return cat(text("CREATE SAVEPOINT "), b.expr(s.Dir.Value), text(" FOR JOB "+name(s.Job)))
	case *ast.Control:
		head := strings.ToUpper(s.Action+" "+optional(s.Materialized, "MATERIALIZED ")+s.Object) +
			optional(s.IfExists, " IF EXISTS")
		head += " "
		for _, q := range s.Qualifiers {
			head += tableName(q) + "."
		}
		return text(head + tableName(s.Name) + optional(s.Drain, " DRAIN") + optional(s.Cascade, " CASCADE"))
	case *ast.Explain:
		head := text("EXPLAIN")
		if s.Analyze {
			head = text("EXPLAIN ANALYZE")
		}
		return cat(head, b.options(s.Options), hardBreak(s.Value.Pos.Offset), b.pipeline(s.Value))
	case *ast.Describe:
		return cat(text("DESCRIBE "), b.source(s.Source))
	case *ast.Summarize:
		return cat(text("SUMMARIZE "), b.source(s.Source))
	case *ast.Show:
		what := *s.What
		if !what.Quoted {
			what.Text = strings.ToUpper(what.Text)
		}
		return text("SHOW " + name(&what))
	case *ast.Setting:
		return cat(text("SET "+name(s.Name)+" = "), b.expr(s.Value))
	}
	return text("")
}

func optional(isPresent bool, words string) string {
	if isPresent {
		return words
	}
	return ""
}

// pipeline formats the source and verbs of p, one per line.
func (b *builder) pipeline(p *ast.Pipeline) *doc {
	kids := b.with(p.With)
	if len(kids) > 0 {
		kids = append(kids, hardBreak(b.toks.at(p.With[len(p.With)-1].EndPos.Offset)))
	}
	if startsWithReshape(p) {
		return cat(append(kids, b.reshapeStatement(p)...)...)
	}
	block := selectPosition(p)
	switch {
	case block >= 0:
		kids = append(kids, b.query(p, block)...)
	case p.From != nil:
		kids = append(kids, text("FROM "), b.source(p.From))
	}
	combined := false // set after an SQL set operation, which may be followed by ORDER BY
	for i, v := range p.Verbs {
		if i <= block {
			continue
		}
		pos, _ := v.Extent()
		start, d := pos.Offset, b.verb(v)
		if block >= 0 && i > 0 && bindsTighter(v, p.Verbs[i-1]) {
			combined, start, d = false, b.toks.before(start), cat(text("|> "), d)
		} else if set, ok := v.(*ast.SetOp); ok && block >= 0 && (i == block+1 || combined) && len(set.Inputs) == 1 {
			combined, d = true, b.setOperation(set)
		} else if sort, ok := v.(*ast.Sort); ok && combined {
			combined, d = false, b.clause("ORDER BY", start, b.sortKeys(sort.Keys), starts(sort.Keys))
		} else if _, ok := v.(*ast.As); ok && takesAlias(p, i) ||
			block >= 0 && !followsQuery(v, len(p.Verbs[block].(*ast.Select).OrderBy) > 0) {
			start, d = b.toks.before(start), cat(text("|> "), d)
		}
		if len(kids) > 0 {
			kids = append(kids, hardBreak(start))
		}
		kids = append(kids, d)
	}
	return cat(kids...)
}

// nested formats a parenthesized pipeline. It may stay on one line if it consists of only a FROM or
// a single verb.
func (b *builder) nested(p *ast.Pipeline) *doc {
	start, end := p.Pos.Offset, b.toks.at(p.EndPos.Offset)
	if p.From != nil && len(p.Verbs) == 0 {
		return group(text("("), nest(softBreak(start), b.pipeline(p)), softBreak(end), text(")"))
	}
	if p.From == nil && len(p.Verbs) == 1 {
		return group(text("("), nest(softBreak(start), b.pipeline(p)), softBreak(end), text(")"))
	}
	return cat(text("("), nest(edgeBreak(start, false), b.pipeline(p)), edgeBreak(end, true), text(")"))
}

// takesAlias reports whether an AS verb at index i would be parsed as an alias of the preceding
// item or source. If so, the verb must keep its pipe.
func takesAlias(p *ast.Pipeline, i int) bool {
	if i == 0 {
		return p.From != nil && p.From.Alias == nil
	}
	open := func(items []*ast.Item) bool {
		last := items[len(items)-1]
		return last.Star == nil && last.Alias == nil
	}
	switch v := p.Verbs[i-1].(type) {
	case *ast.Transform:
		return open(v.Items)
	case *ast.Extend:
		return open(v.Items)
	case *ast.Aggregate:
		switch keys := append(v.Keys, v.Alone...); {
		case v.Emit != nil:
			return false
		case len(keys) > 0:
			return open(keys)
		case len(v.Items) > 0:
			return open(v.Items)
		}
	case *ast.Join:
		return v.On == nil && v.Using == nil && v.Within == nil && v.Source.Alias == nil
	case *ast.Unnest:
		return v.Alias == nil
	}
	return false
}

// source formats the source of FROM, JOIN and similar clauses.
func (b *builder) source(s *ast.Source) *doc {
	var kids []*doc
	if s.Only != nil {
		kids = append(kids, text(s.Only.Text+" "))
	}
	switch {
	case s.Path != nil:
		kids = append(kids, b.expr(s.Path.Value), b.options(s.Options))
	case s.Stdin != nil:
		kids = append(kids, text(name(s.Stdin)), b.options(s.Options))
	case s.Sub != nil:
		kids = append(kids, b.nested(s.Sub))
	case s.Call != nil:
		args := make([]*doc, len(s.Call.List))
		for i, a := range s.Call.List {
			args[i] = b.expr(a.Value)
			if a.Name != nil {
				args[i] = cat(text(name(a.Name)+" = "), args[i])
			}
		}
		kids = append(kids, text(sourceName(s)),
			b.bracketed("(", args, starts(s.Call.List), closeOf(b.toks, s.Call.List), ")"))
	default:
		kids = append(kids, text(sourceName(s)))
	}
	kids = append(kids, text(optional(s.Ordinality, " WITH ORDINALITY")))
	if s.Follow {
		kids = append(kids, text(" FOLLOW"))
	}
	if s.FromEnd {
		kids = append(kids, text(" FROM END"))
	}
	clauses := map[int]*doc{} // keyed by offset, because the clauses can be written in either order
	for _, r := range []*ast.Rejects{s.Rejects, s.Trailing} {
		if r != nil {
			clauses[r.Pos.Offset] = cat(text("REJECTS INTO "), b.sink(r.Sink))
		}
	}
	if e := s.Event; e != nil {
		clauses[e.Pos.Offset] = b.eventTime(e)
	}
	for _, offset := range slices.Sorted(maps.Keys(clauses)) {
		kids = append(kids, nest(lineBreak(offset), clauses[offset]))
	}
	if s.Alias != nil {
		kids = append(kids, text(" AS "+name(s.Alias)+columnNames(s.Columns)))
	}
	return group(kids...)
}

func (b *builder) eventTime(e *ast.EventTime) *doc {
	kids := []*doc{text("EVENT TIME " + name(e.Column))}
	for _, d := range []struct {
		word string
		of   ast.Expr
	}{{" WATERMARK ", e.Watermark}, {" IDLE ", e.Idle}, {" AHEAD ", e.Ahead}} {
		if d.of != nil {
			kids = append(kids, text(d.word), b.expr(d.of), text(optional(e.Advance && d.word == " IDLE ", " ADVANCE")))
		}
	}
	if e.Late != nil {
		kids = append(kids, text(" LATE INTO "), b.sink(e.Late))
	}
	return cat(kids...)
}

// sourceName formats the name of a table or table function, including any schema.
func sourceName(s *ast.Source) string {
	n, prefix := *s.Name, ""
	if s.Schema != nil {
		n.Text, prefix = n.Text[len(s.Schema.Text)+1:], tableName(s.Schema)+"."
	}
	if s.Call != nil {
		return prefix + callName(n)
	}
	return prefix + tableName(&n)
}

func (b *builder) sink(s *ast.Sink) *doc {
	return cat(b.expr(s.Path.Value), b.options(s.Options))
}

// options formats (name = value, …) with a leading space. The result is empty if o is nil.
func (b *builder) options(o *ast.Options) *doc {
	if o == nil {
		return text("")
	}
	list := make([]*doc, len(o.List))
	for i, opt := range o.List {
		head := text(optionName(opt.Name) + " = ")
		if len(opt.Names) > 0 {
			list[i] = cat(head, b.bracketed("(", names(opt.Names), starts(opt.Names), closeOf(b.toks, opt.Names), ")"))
			continue
		}
		if len(opt.Columns) == 0 {
			list[i] = cat(head, b.expr(opt.Value))
			continue
		}
		cols := make([]*doc, len(opt.Columns))
		for j, c := range opt.Columns {
			cols[j] = text(columnDef(c))
		}
		list[i] = cat(head, b.bracketed("(", cols, starts(opt.Columns), closeOf(b.toks, opt.Columns), ")"))
	}
	return cat(text(" "), b.bracketed("(", list, starts(o.List), closeOf(b.toks, o.List), ")"))
}

func columnDef(c *ast.ColumnDef) string { return name(c.Name) + " " + c.Type.Text }
