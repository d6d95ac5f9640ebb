package complete

import "github.com/rainsql/rainsql/parser/lex"

// These are the kinds of names that are valid in four contexts: a plain row expression, an
// expression that may use window functions, an aggregate expression, and a grouping key.
const (
	ofRows    = Columns | Tables | Scalars | Macros | Params
	ofWindows = ofRows | Aggregates | Windows
	ofGroups  = ofRows | Aggregates
	ofKeys    = ofRows | EventWindows
)

// verb reads one verb of a pipeline.
func (w *walker) verb(p *Pipeline) {
	offset := w.peek(0).Pos.Offset
	if w.op("|>", "|") && w.end() {
		w.offerVerbs(pipelineUse{top: len(w.open) == 1})
		w.fail()
	}
	p.startVerb(offset)
	word := verbOf(w.peek(0))
	w.at++
	switch word {
	case "FILTER", "WHERE":
		w.within(ofWindows, w.expr)
	case "TRANSFORM", "SELECT":
		w.transform()
	case "EXTEND":
		w.within(ofWindows, w.items)
	case "SET":
		w.within(ofWindows, func() { w.list(w.assign) })
	case "DROP":
		w.list(func() { w.name(Columns) })
	case "RENAME":
		w.list(func() {
			w.name(Columns)
			w.expectWord("AS")
			w.name(0)
		})
	case "AGGREGATE":
		w.aggregate()
	case "GROUP":
		w.rest("BY")
		w.within(ofKeys, w.items)
		w.emit()
	case "INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI", "CROSS":
		w.offerRarely("OUTER")
		w.acceptWord("OUTER")
		w.offerRarely("ASOF JOIN")
		w.acceptWord("ASOF")
		w.expectWord("JOIN")
		w.join(p, word == "CROSS")
	case "JOIN":
		w.join(p, false)
	case "DISTINCT":
		if w.offerAndAccept("ON") != "" {
			w.within(ofWindows, func() { w.inParens(w.expr) })
		}
	case "SORT":
		w.within(ofWindows, w.sortKeys)
	case "ORDER":
		w.rest("BY")
		w.within(ofWindows, w.sortKeys)
	case "LIMIT":
		w.literal()
		if w.offerAndAccept("OFFSET") != "" {
			w.literal()
		}
		if w.offerAndAccept("BY") != "" {
			w.within(ofWindows, func() { w.list(w.expr) })
		}
	case "ASOF":
		w.offerRarely("LEFT JOIN")
		w.acceptWord("LEFT", "INNER")
		w.expectWord("JOIN")
		w.join(p, false)
	case "PARSE":
		w.within(ofWindows, w.expr)
		w.expectWord("WITH")
		w.literal()
	case "PIVOT":
		inside := w.op("(")
		w.within(ofGroups, w.items)
		w.expectWord("FOR")
		w.name(Columns)
		if w.offerAndAccept("IN") != "" {
			w.inParens(func() {
				w.literal()
				w.alias()
			})
		}
		w.close(inside)
	case "UNPIVOT":
		inside := w.op("(")
		w.name(0)
		w.expectWord("FOR")
		w.name(0)
		w.expectWord("IN")
		w.within(Columns, func() { w.inParens(w.item) })
		w.close(inside)
	case "SAMPLE", "TABLESAMPLE":
		w.acceptWord("BERNOULLI", "SYSTEM", "RESERVOIR")
		inside := w.op("(")
		w.literal()
		w.offer("PERCENT")
		w.acceptWord("PERCENT", "ROWS")
		if w.offerAndAccept("SEED") != "" {
			w.literal()
		}
		w.close(inside)
	case "UNION", "INTERSECT", "EXCEPT":
		w.offerAndAccept("ALL", "DISTINCT")
		w.list(func() { w.subquery(false) })
	case "UNNEST":
		w.within(ofWindows, w.expr)
		w.alias()
	case "MATCH_RECOGNIZE":
		w.match()
	case "EMIT":
		w.emitMode()
	case "EVENT":
		w.eventTime(p)
	case "ASSERT":
		w.expr()
		if w.op(",") {
			w.literal()
		}
	case "TEE":
		w.expectWord("INTO")
		w.sink()
	case "INTO":
		w.sink()
	case "AS":
		w.name(0)
	default:
		if softVerb(word) == nil {
			w.at--
			w.fail()
		}
		w.within(ofRows, func() { w.list(w.expr) })
	}
	w.last = word
}

// close reads a verb's closing parenthesis, if its arguments started with an opening parenthesis.
func (w *walker) close(opened bool) {
	if opened {
		w.needOp(")")
	}
}

func (w *walker) transform() {
	if w.acceptWord("USING") != "" {
		w.rest("EXEC")
		w.path(Programs)
		if w.offerAndAccept("ARGS") != "" {
			w.needOp("(")
			if !w.op(")") {
				w.within(Params, func() { w.list(w.expr) })
				w.needOp(")")
			}
		}
		if isOp(w.peek(0), "(") {
			w.options(OfProgram, nil)
		}
		return
	}
	w.offerRarely("USING EXEC")
	w.offerAndAccept("DISTINCT")
	w.within(ofWindows, w.items)
}

// items reads the item list of TRANSFORM, EXTEND or AGGREGATE.
func (w *walker) items() { w.list(w.item) }

func (w *walker) item() {
	if star := isOp(w.peek(0), "*"); star || isOp(w.peek(1), ".") && isOp(w.peek(2), "*") {
		w.at++
		if !star {
			w.at += 2
		}
		w.star()
		return
	}
	w.expr()
	w.alias()
}

func (w *walker) alias() {
	if w.offerAndAccept("AS") != "" {
		w.name(0)
	} else {
		w.bareAlias()
	}
}

// star reads the modifiers after *. An EXCEPT that is followed by a pipeline is the EXCEPT verb,
// not a modifier.
func (w *walker) star() {
	w.offer("EXCEPT", "REPLACE")
	if lex.WordOf(w.peek(0)) == "EXCEPT" && isOp(w.peek(1), "(") {
		w.at += 2
		w.offerRarely("FROM")
		verb := w.startsPipeline()
		w.at -= 2
		if verb {
			return
		}
		w.at++
		w.inParens(func() { w.name(Columns) })
	}
	if w.offerAndAccept("REPLACE") != "" {
		w.inParens(func() {
			w.expr()
			w.expectWord("AS")
			w.name(Columns)
		})
	}
}

func (w *walker) assign() {
	w.name(Columns)
	w.needOp("=")
	w.expr()
}

// aggregate reads the part after AGGREGATE: items, keys, or both.
func (w *walker) aggregate() {
	w.offer("BY")
	if word := lex.WordOf(w.peek(0)); word != "BY" && word != "GROUP" {
		w.within(ofGroups, w.items)
	}
	w.offerRarely("GROUP BY")
	if w.acceptWord("GROUP") != "" {
		w.rest("BY")
	} else if w.offerAndAccept("BY") == "" {
		w.emit()
		return
	}
	w.within(ofKeys, w.items)
	w.emit()
}

func (w *walker) emit() {
	w.offerRarely("EMIT ON CLOSE", "EMIT ON CHANGE", "EMIT EVERY")
	if w.acceptWord("EMIT") != "" {
		w.emitMode()
	}
}

func (w *walker) emitMode() {
	if w.offerAndAccept("CHANGES") != "" {
		return
	}
	if w.offerAndAccept("ON") != "" {
		w.expectWord("CLOSE", "CHANGE")
		return
	}
	w.expectWord("EVERY")
	w.literal()
}

func (w *walker) join(p *Pipeline, cross bool) {
	w.source(nil)
	if !cross {
		w.condition(p)
	}
	w.offerRarely("WITHIN")
	if w.acceptWord("WITHIN") != "" {
		w.literal()
	}
}

// condition reads an ON or USING clause, in which the columns of both sides are in scope.
func (w *walker) condition(p *Pipeline) {
	to := w.peek(0).Pos.Offset
	both := func() { p.To, p.Join = to, true }
	switch w.offerAndAccept("ON", "USING") {
	case "ON":
		both()
		w.within(ofRows, w.expr)
	case "USING":
		both()
		w.inParens(func() { w.name(Columns | Common) })
	default:
		if w.end() { // ON or USING is required
			w.fail()
		}
	}
}

// sortKeys reads the keys of SORT or ORDER BY.
func (w *walker) sortKeys() {
	w.list(func() {
		w.expr()
		w.offer("DESC")
		w.offerRarely("ASC")
		w.acceptWord("ASC", "DESC")
		if !w.end() && wordOf(w.peek(0)) == "NULLS" {
			w.at++
			w.expectWord("LAST", "FIRST")
			return
		}
		w.offer("NULLS FIRST")
		w.offerRarely("NULLS LAST")
	})
}
