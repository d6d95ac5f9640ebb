package complete

import (
	"slices"

	"github.com/rainsql/rainsql/parser/lex"
)

// fitsExpr offers everything that can start an expression. It includes the keyword NOT only if the
// caller requests it.
func (w *walker) fitsExpr(not bool) {
	w.offerKinds(w.exprs)
	if w.exprs&Scalars == 0 {
		return
	}
	w.offer("CASE")
	if not {
		w.offer("NOT")
	}
	w.offer("NULL", "TRUE", "FALSE", "CAST(", "TRY_CAST(", "EXISTS (", "DATE", "TIMESTAMP", "DATETIME", "INTERVAL")
}

// expr reads an expression, which is a sequence of conditions joined by AND and OR.
func (w *walker) expr() {
	w.enter()
	defer w.leave()
	for joined := true; joined; joined = w.acceptWord("AND", "OR") != "" {
		for w.acceptWord("NOT") != "" {
			continue
		}
		w.sum(true)
		w.comparison()
	}
}

// sum reads a sequence of operands joined by operators that bind more tightly than comparisons.
func (w *walker) sum(not bool) {
	w.operand(not)
	for w.op("||", "&", "->>", "->", "+", "-", "*", "/", "//", "%") {
		w.operand(false)
	}
}

// comparison reads an optional comparison whose left operand has already been read by sum(). It
// also offers the operators that may follow.
func (w *walker) comparison() {
	if w.exprs&Scalars != 0 {
		w.offer("AND", "OR", "IN", "IS", "LIKE", "BETWEEN", "NOT IN", "NOT LIKE", "NOT BETWEEN")
		w.offerRarely("ILIKE", "NOT ILIKE")
	}
	if w.op("=", "==", "<>", "!=", "<", "<=", ">", ">=", "~", "!~") || w.acceptWord("NEAREST") != "" {
		w.sum(false)
		w.offerAfterComparison()
		return
	}
	word := w.acceptWord("LIKE", "ILIKE", "BETWEEN", "IN", "IS", "NOT")
	if word == "NOT" {
		word = w.expectWord("IN", "LIKE", "ILIKE", "BETWEEN")
	}
	switch word {
	case "":
		return
	case "LIKE", "ILIKE":
		w.sum(false)
	case "BETWEEN":
		w.sum(false)
		w.expectWord("AND")
		w.sum(false)
	case "IN":
		w.in()
	case "IS":
		w.offerAndAccept("NOT")
		if w.phrase("DISTINCT", "FROM") {
			w.sum(false)
		} else {
			w.expectWord("NULL", "TRUE", "FALSE")
		}
	}
	w.offerAfterComparison()
}

// offerAfterComparison offers the operators that may follow a comparison. Comparisons cannot be
// chained.
func (w *walker) offerAfterComparison() {
	if w.exprs&Scalars != 0 {
		w.offer("AND", "OR")
	}
}

// operand reads a value and its postfix operators.
func (w *walker) operand(not bool) {
	for w.op("-", "+") {
		not = false
	}
	w.fitsExpr(not)
	t := w.peek(0)
	var path []string
	switch t.Type {
	case lex.Number, lex.Unit, lex.String, lex.Param:
		w.at++
	case lex.Ident, lex.Quoted:
		path = w.named()
	case lex.Op:
		w.bracketed(t.Value)
	default:
		w.reserved()
	}
	w.attached(path)
}

// literal reads a constant, such as a row count.
func (w *walker) literal() { w.within(Params, func() { w.operand(false) }) }

// bracketed reads an expression that starts with a bracket.
func (w *walker) bracketed(bracket string) {
	w.at++
	switch bracket {
	case "(":
		w.offerRarely("FROM")
		if w.startsPipeline() {
			w.at--
			w.subquery(true)
			return
		}
		w.list(w.expr)
		w.needOp(")")
	case "[":
		if !w.op("]") {
			w.list(w.expr)
			w.needOp("]")
		}
	case "{":
		if w.op("}") {
			return
		}
		w.list(func() {
			if w.end() {
				w.fail()
			}
			w.at++ // a field name can be any word or a string
			w.needOp(":")
			w.expr()
		})
		w.needOp("}")
	default:
		w.at--
		w.fail()
	}
}

// reserved reads an expression that starts with a reserved word.
func (w *walker) reserved() {
	switch word := w.acceptWord("NULL", "TRUE", "FALSE", "CASE", "CAST", "EXISTS", "LEFT", "RIGHT", "FILTER"); word {
	case "NULL", "TRUE", "FALSE":
	case "CASE":
		w.caseExpr()
	case "CAST":
		w.cast()
	case "EXISTS":
		w.subquery(true)
	case "LEFT", "RIGHT", "FILTER":
		if !isOp(w.peek(0), "(") {
			w.at--
			w.fail()
		}
		w.call(word)
	default:
		w.fail()
	}
}

// named reads an expression that starts with a name. It returns the name if it refers to a table or
// column.
func (w *walker) named() []string {
	t := w.toks[w.at]
	w.at++
	word := wordOf(t)
	if t.Type == lex.Ident && w.peek(0).Type == lex.String {
		switch word {
		case "DATE", "TIMESTAMP", "DATETIME":
			w.at++
			return nil
		case "INTERVAL":
			w.at++
			w.offer("SECOND", "MINUTE", "HOUR", "DAY", "WEEK", "MONTH", "YEAR")
			w.acceptWord("YEAR", "QUARTER", "MONTH", "WEEK", "DAY", "HOUR", "MINUTE", "SECOND", "MILLISECOND",
				"MICROSECOND")
			return nil
		}
	}
	if !isOp(w.peek(0), "(") {
		return []string{w.text(t)}
	}
	switch {
	case t.Type == lex.Ident && word == "TRY_CAST":
		w.cast()
	case t.Type == lex.Ident && word == "EXTRACT":
		w.extract()
	default:
		w.call(word)
	}
	return nil
}

// attached reads the postfix operators .name, [i], ::TYPE and AT TIME ZONE.
func (w *walker) attached(path []string) {
	for {
		switch {
		case w.op("."):
			if w.end() {
				w.want.Qualifier = w.qualifier(path)
				if path != nil {
					w.offerKinds(w.exprs & Columns)
				}
				w.fail()
			}
			t := w.peek(0)
			if t.Type != lex.Quoted && wordOf(t) == "" {
				w.fail()
			}
			w.at++
			if path != nil {
				path = append(slices.Clone(path), w.text(t))
			}
		case w.op("["):
			w.expr()
			w.needOp("]")
			if path != nil {
				path = append(slices.Clone(path), Element)
			}
		case w.op("::"):
			w.typeName()
			path = nil
		case w.exprs&Scalars != 0 && wordOf(w.peek(0)) == "AT":
			w.at++
			w.rest("TIME", "ZONE")
			if w.end() {
				w.offerKinds(Values)
				w.want.Option = Zone
			}
			w.operand(false)
			return
		default:
			w.operandPath = w.qualifier(path)
			if w.exprs&Scalars != 0 {
				w.offerRarely("AT TIME ZONE")
			}
			return
		}
	}
}

// in reads the operand of the IN operator, which is a parenthesized list or pipeline.
func (w *walker) in() {
	w.needOp("(")
	w.offer("FROM")
	if w.startsPipeline() {
		w.pipeline(pipelineUse{sees: true})
	} else {
		w.list(w.expr)
	}
	w.needOp(")")
}

func (w *walker) caseExpr() {
	w.offer("WHEN")
	if w.acceptWord("WHEN") == "" {
		w.expr()
		w.expectWord("WHEN")
	}
	for next := "WHEN"; next != "END"; {
		switch next {
		case "WHEN":
			w.expr()
			w.expectWord("THEN")
			w.expr()
			next = w.expectWord("WHEN", "ELSE", "END")
		default:
			w.expr()
			next = w.expectWord("END")
		}
	}
}

func (w *walker) cast() {
	w.needOp("(")
	w.expr()
	w.expectWord("AS")
	w.typeName()
	w.needOp(")")
}
