package complete

import (
	"slices"

	"github.com/rainsql/rainsql/parser/lex"
)

// clauses lists the clauses that follow FROM in a SELECT, in order.
var clauses = []struct {
	word, next string
	exprs      Kind
}{
	{"WHERE", "", ofRows}, {"GROUP", "BY", ofRows}, {"HAVING", "", ofGroups}, {"QUALIFY", "", ofWindows},
	{"ORDER", "BY", ofWindows},
}

// selectQuery reads an SQL query through ORDER BY. The columns of its FROM clause are in scope in
// every clause.
func (w *walker) selectQuery(p *Pipeline) {
	before := w.sql
	w.sql = true
	defer func() { w.sql = before }()
	begin := w.peek(0).Pos.Offset
	p.From, p.To, p.Starts, p.Select = begin, begin, nil, true
	w.at++
	w.offerAndAccept("DISTINCT")
	w.within(ofWindows, w.items)
	w.offer("FROM")
	if lex.WordOf(w.peek(0)) != "FROM" {
		p.Select = false
		return
	}
	p.From = w.peek(0).Pos.Offset
	p.To, p.Starts = p.From, []int{p.From}
	w.at++
	w.list(func() {
		w.source(p)
		w.matchOfSource(p)
	})
	for w.joinOfQuery(p) || w.op(",") {
		if isOp(w.peek(-1), ",") {
			w.source(nil)
		}
	}
	p.To, p.Join = w.peek(0).Pos.Offset, false
	for i, c := range clauses {
		for _, left := range clauses[i:] {
			text := left.word
			if left.next != "" {
				text += " " + left.next
			}
			w.offer(text)
		}
		if w.acceptWord(c.word) == "" {
			continue
		}
		if c.next != "" {
			w.rest(c.next)
		}
		w.within(c.exprs, func() {
			switch c.word {
			case "ORDER":
				w.sortKeys()
			case "GROUP":
				w.list(w.expr)
			default:
				w.expr()
			}
		})
	}
}

// joinOfQuery reads a join in a FROM clause and reports whether there was one.
func (w *walker) joinOfQuery(p *Pipeline) bool {
	kinds := []string{"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN"}
	w.offer(kinds...)
	kind := w.acceptWord("INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI", "CROSS")
	if kind != "" {
		w.acceptWord("OUTER")
		w.expectWord("JOIN")
	} else if w.acceptWord("JOIN") == "" {
		return false
	}
	w.join(p, kind == "CROSS")
	return true
}

// bareAlias reads an alias without AS, which SQL allows.
func (w *walker) bareAlias() {
	if t := w.peek(0); w.sql && !w.end() && !w.atMatch() &&
		(t.Type == lex.Quoted ||
			t.Type == lex.Ident && !slices.Contains([]string{"HAVING", "QUALIFY", "WINDOW", "NATURAL"}, wordOf(t))) {
		w.at++
	}
}

// findFrom locates the FROM clause after the cursor while the select list is being typed.
func (p *Pipeline) findFrom(text string, at int) {
	toks, _ := lex.Tokens("", text[at:])
	depth := 0
	for _, t := range toks {
		word := lex.WordOf(t)
		offset := at + t.Pos.Offset
		switch {
		case t.Type == lex.Op && (t.Value == "(" || t.Value == "["):
			depth++
		case t.Type == lex.Op && (t.Value == ")" || t.Value == "]") && depth > 0:
			depth--
		case depth > 0:
		case word == "FROM" && p.From == p.To:
			p.From, p.Starts = offset, []int{offset}
			p.To = len(text)
		case t.EOF(), t.Value == ";", t.Value == ")", word == "WHERE", word == "GROUP", word == "ORDER",
			word == "LIMIT", word == "UNION", word == "EXCEPT", word == "INTERSECT", word == "INTO",
			wordOf(t) == "HAVING":
			if p.To > p.From {
				p.To = offset
			}
			return
		}
	}
}
