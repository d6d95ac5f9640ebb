package format

import (
	"fmt"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// match formats MATCH_RECOGNIZE with one clause per line.
func (b *builder) match(v *ast.Match) *doc {
	kids := []*doc{text("MATCH_RECOGNIZE (")}
	add := func(at int, d *doc) {
		gap := hardBreak(at)
		if len(kids) == 1 {
			gap = edgeBreak(at, false)
		}
		kids = append(kids, nest(gap, d))
	}
	list := func(words string, docs []*doc, at []int) {
		if len(docs) == 0 {
			return
		}
		from := at[0]
		for range strings.Fields(words) {
			from = b.toks.before(from)
		}
		add(from, b.clause(words, from, docs, at))
	}
	list("PARTITION BY", b.exprs(v.Partition), exprStarts(v.Partition))
	list("ORDER BY", b.sortKeys(v.OrderBy), starts(v.OrderBy))
	list("MEASURES", b.items(v.Measures), starts(v.Measures))
	for _, o := range []*ast.MatchOption{v.Rows, v.Skip} {
		if o != nil && o.Variable != nil {
			add(o.Pos.Offset, text(o.Words+" "+name(o.Variable)))
		} else if o != nil {
			add(o.Pos.Offset, text(o.Words))
		}
	}
	pattern := text("PATTERN " + Pattern(v.Pattern))
	if v.Within != nil {
		pattern = cat(pattern, text(" WITHIN "), b.expr(v.Within))
	}
	add(b.toks.before(v.Pattern.Pos.Offset), pattern)
	var subsets, defines []*doc
	for _, s := range v.Subsets {
		subsets = append(subsets, text(name(s.Name)+" = "+columnNames(s.Members)))
	}
	for _, d := range v.Defines {
		defines = append(defines, cat(text(name(d.Name)+" AS "), b.chain(d.Cond)))
	}
	list("SUBSET", subsets, starts(v.Subsets))
	list("DEFINE", defines, starts(v.Defines))
	return cat(append(kids, edgeBreak(v.EndPos.Offset-1, true), text(")"))...)
}

// Pattern formats the row pattern of a MATCH_RECOGNIZE on one line.
func Pattern(p *ast.Pattern) string {
	parts := make([]string, len(p.Parts))
	for i, part := range p.Parts {
		parts[i] = Pattern(part)
	}
	switch p.Kind {
	case ast.PatternVariable:
		return name(p.Variable)
	case ast.PatternAlternation:
		return strings.Join(parts, " | ")
	case ast.PatternGroup:
		return "(" + strings.Join(parts, "") + ")"
	case ast.PatternExclusion:
		return "{- " + parts[0] + " -}"
	case ast.PatternPermute:
		return "PERMUTE(" + strings.Join(parts, ", ") + ")"
	case ast.PatternRepeat:
		return parts[0] + quantifier(p.Min, p.Max) + optional(p.Reluctant, "?")
	case ast.PatternStart:
		return "^"
	case ast.PatternEnd:
		return "$"
	}
	return strings.Join(parts, " ")
}

func quantifier(least, most int) string {
	switch {
	case least == 0 && most < 0:
		return "*"
	case least == 1 && most < 0:
		return "+"
	case least == 0 && most == 1:
		return "?"
	case most < 0:
		return fmt.Sprintf("{%d,}", least)
	case least == most:
		return fmt.Sprintf("{%d}", least)
	}
	return fmt.Sprintf("{%d,%d}", least, most)
}
