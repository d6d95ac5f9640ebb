package complete

import (
	"slices"

	"github.com/rainsql/rainsql/parser/lex"
)

// datePartFuncs lists the functions whose first argument names a date part.
var datePartFuncs = []string{
	"DATE_TRUNC", "DATETRUNC", "DATE_PART", "DATEPART", "DATE_DIFF", "DATEDIFF", "DATE_SUB", "DATESUB",
}

// extract reads extract(part FROM x), or an ordinary call.
func (w *walker) extract() {
	if lex.WordOf(w.peek(2)) == "FROM" {
		w.at += 3
		w.expr()
		w.needOp(")")
		return
	}
	if w.at+1 == len(w.toks) {
		w.at++
		w.offerKinds(DateParts)
		w.fail()
	}
	if t := w.peek(1); w.at+2 == len(w.toks) && (t.Type == lex.Ident || t.Type == lex.String) {
		w.at += 2
		w.offer("FROM")
		w.fail()
	}
	w.call("EXTRACT")
}

// nulls reads IGNORE NULLS or RESPECT NULLS, inside or after the argument list.
func (w *walker) nulls() {
	w.offerRarely("IGNORE NULLS")
	if w.acceptWord("IGNORE", "RESPECT") != "" {
		w.rest("NULLS")
	}
}

// call reads the arguments and clauses of a function call.
func (w *walker) call(function string) {
	w.needOp("(")
	if w.end() && slices.Contains(datePartFuncs, function) {
		w.offerKinds(Values)
		w.want.Option = DatePart
	}
	grouping := w.exprs&(Aggregates|Windows) != 0
	switch {
	case w.op("*"), isOp(w.peek(0), ")"):
	case isOp(w.peek(1), ".") && isOp(w.peek(2), "*"): // count(v.*) in MATCH_RECOGNIZE
		w.at += 3
	default:
		if grouping {
			w.offer("DISTINCT")
		}
		w.acceptWord("DISTINCT")
		w.arguments()
		if grouping {
			w.offer("ORDER BY")
		}
		if w.acceptWord("ORDER") != "" {
			w.rest("BY")
			w.sortKeys()
		}
	}
	w.nulls()
	w.needOp(")")
	w.nulls()
	if lex.WordOf(w.peek(0)) == "FILTER" && isOp(w.peek(1), "(") &&
		(w.at+2 == len(w.toks) || lex.WordOf(w.peek(2)) == "WHERE") {
		w.filterClause(grouping)
	}
	if w.exprs&Windows != 0 {
		w.offer("OVER")
	} else {
		w.offerRarely("OVER")
	}
	if w.acceptWord("OVER") != "" {
		w.over()
	}
}

// filterClause reads an aggregate's FILTER (WHERE …) clause. Until WHERE has been typed, the text
// could also be the FILTER verb.
func (w *walker) filterClause(grouping bool) {
	w.at += 2
	if w.end() && !grouping {
		w.at -= 2
		return
	}
	w.offer("WHERE")
	if w.end() {
		w.within(ofRows, func() { w.fitsExpr(true) })
		w.fail()
	}
	w.at++
	w.within(ofRows, w.expr)
	w.needOp(")")
}

func (w *walker) over() {
	w.needOp("(")
	if w.phrase("PARTITION", "BY") {
		w.list(w.expr)
	}
	if w.phrase("ORDER", "BY") {
		w.sortKeys()
	}
	w.offer("ROWS", "RANGE")
	w.offerRarely("GROUPS")
	if w.acceptWord("ROWS", "RANGE", "GROUPS") != "" {
		if w.offerAndAccept("BETWEEN") != "" {
			w.bound()
			w.expectWord("AND")
		}
		w.bound()
	}
	w.needOp(")")
}

// bound reads one bound of a window frame.
func (w *walker) bound() {
	w.offer("UNBOUNDED PRECEDING", "CURRENT ROW", "UNBOUNDED FOLLOWING")
	switch w.acceptWord("UNBOUNDED", "CURRENT") {
	case "CURRENT":
		w.rest("ROW")
	case "UNBOUNDED":
		w.expectWord("PRECEDING", "FOLLOWING")
	default:
		w.literal()
		w.expectWord("PRECEDING", "FOLLOWING")
	}
}
