package complete

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// verbs returns all verbs in the order in which they are offered.
func verbs() []Word {
	var list []Word
	add := func(rarely bool, words ...string) {
		for _, word := range words {
			list = append(list, Word{Text: word, Verb: true, Rarely: rarely})
		}
	}
	add(false, "FILTER", "TRANSFORM", "EXTEND", "SET", "DROP", "RENAME", "AGGREGATE", "JOIN", "LEFT JOIN", "RIGHT JOIN",
		"FULL JOIN", "SEMI JOIN", "ANTI JOIN", "CROSS JOIN", "DISTINCT", "SORT", "LIMIT", "UNION", "INTERSECT",
		"EXCEPT", "UNNEST")
	for _, v := range ast.SoftVerbs {
		add(false, v.Word)
	}
	add(false, "ASOF JOIN", "TEE INTO", "AS", "INTO")
	add(true, "EVENT TIME", "WHERE", "SELECT", "GROUP BY", "ORDER BY", "INNER JOIN")
	return list
}

// verbKeywords is the set of reserved words that start a verb.
var verbKeywords = map[string]bool{
	"FILTER": true, "WHERE": true, "TRANSFORM": true, "SELECT": true, "EXTEND": true, "SET": true, "DROP": true,
	"RENAME": true, "AGGREGATE": true, "GROUP": true, "INNER": true, "LEFT": true, "RIGHT": true, "FULL": true,
	"SEMI": true, "ANTI": true, "CROSS": true, "JOIN": true, "DISTINCT": true, "SORT": true, "ORDER": true,
	"LIMIT": true, "UNION": true, "INTERSECT": true, "EXCEPT": true, "UNNEST": true, "TEE": true,
	"AS": true, "INTO": true,
}

// softVerb returns the entry of ast.SoftVerbs for a word, or nil.
func softVerb(word string) *ast.SoftVerb {
	if i := slices.IndexFunc(ast.SoftVerbs, func(v ast.SoftVerb) bool { return v.Word == word }); i >= 0 {
		return &ast.SoftVerbs[i]
	}
	return nil
}

// verbOf returns the verb keyword for t, assuming that a verb starts at t.
func verbOf(t lexer.Token) string {
	if word := wordOf(t); softVerb(word) != nil || word == "TABLESAMPLE" || word == "ASOF" || word == "EVENT" {
		return word
	}
	return lex.WordOf(t)
}

// pipelineUse describes the context in which a pipeline appears.
type pipelineUse struct {
	top  bool // top-level pipeline, which may end with INTO
	sees bool // see Pipeline.Sees
}

// subquery reads ( pipeline ).
func (w *walker) subquery(sees bool) {
	w.offer("(FROM")
	w.needOp("(")
	w.pipeline(pipelineUse{sees: sees})
	w.needOp(")")
}

// startsPipeline reports whether the next token starts a pipeline.
func (w *walker) startsPipeline() bool {
	switch lex.WordOf(w.peek(0)) {
	case "FROM", "TRANSFORM", "SELECT":
		return true
	}
	return false
}

// pipeline reads a source and its verbs.
func (w *walker) pipeline(use pipelineUse) {
	w.enter()
	defer w.leave()
	begin := w.peek(0).Pos.Offset
	p := &Pipeline{From: begin, To: begin, Starts: []int{begin}, Sees: use.sees}
	w.open = append(w.open, p)
	level := len(w.open)
	if w.end() {
		w.want.Words = append(w.want.Words, Word{Text: "FROM", Verb: true}, Word{Text: "TRANSFORM", Verb: true},
			Word{Text: "SELECT", Verb: true, Rarely: true})
		w.fail()
	}
	if !w.startsPipeline() {
		w.fail()
	}
	if w.acceptWord("FROM") != "" {
		w.guarded(level, func() { w.source(p) })
		w.last = "FROM"
	} else if lex.WordOf(w.peek(0)) == "SELECT" && lex.WordOf(w.peek(1)) != "USING" {
		w.guarded(level, func() { w.selectQuery(p) })
		w.last = "SELECT"
	} else {
		p.Starts = nil // there is no source; the first verb will add its own offset
	}
	for !w.end() && !isOp(w.peek(0), ")") {
		w.guarded(level, func() { w.verb(p) })
	}
	if w.end() {
		w.offerVerbs(use)
	}
	w.open = w.open[:level-1]
}

// offerVerbs offers the verbs that may come next.
func (w *walker) offerVerbs(use pipelineUse) {
	if w.last == "INTO" { // INTO ends a pipeline
		return
	}
	for _, v := range verbs() {
		// After a SELECT, these words are clauses, which selectQuery offers where they are valid.
		isClause := w.last == "SELECT" && (v.Text == "WHERE" || v.Text == "GROUP BY")
		if !isClause && (v.Text != "INTO" || use.top) {
			w.want.Words = append(w.want.Words, v)
		}
	}
}

// guarded calls the given function to read a source or a verb, and recovers from a syntax error by
// skipping to the next verb. If no verb follows, any expression or verb is offered.
func (w *walker) guarded(level int, part func()) {
	begin, depth, exprs := w.at, w.depth, w.exprs
	defer func() {
		switch r := recover(); r.(type) {
		case nil:
		case endOfVerb:
			w.open, w.depth, w.exprs = w.open[:level], depth, exprs
			w.at = max(w.at, begin+1) // always make progress
			w.skip()
		default:
			panic(r)
		}
	}()
	part()
}

// skip advances to the next verb, ignoring verbs in nested parentheses, or to the parenthesis that
// ends the pipeline.
func (w *walker) skip() {
	open := 0
	for !w.end() {
		t := w.peek(0)
		switch {
		case isOp(t, "("):
			w.at++
			if w.startsPipeline() {
				w.pipeline(pipelineUse{sees: true})
				continue
			}
			open++
			continue
		case isOp(t, ")"):
			if open == 0 {
				return
			}
			open--
		case open <= 0 && w.isVerb(), isOp(t, "|>"), isOp(t, "|"):
			return
		}
		w.at++
	}
	w.within(Columns|Scalars|Params, func() { w.fitsExpr(true) })
	w.offerVerbs(pipelineUse{top: true})
	panic(endOfWalk{})
}

// isVerb reports whether the next token starts a verb. It excludes calls of the left and right
// functions. It also excludes AS, which could be part of the text being skipped.
func (w *walker) isVerb() bool {
	switch word := lex.WordOf(w.peek(0)); word {
	case "LEFT", "RIGHT":
		return !isOp(w.peek(1), "(")
	case "AS":
		return false
	default:
		return verbKeywords[word]
	}
}

// source reads the source of a FROM or JOIN. For FROM, the "own" argument is the pipeline that
// starts with this source. For JOIN, that argument is nil.
func (w *walker) source(own *Pipeline) {
	w.offerKinds(Sources | Files | Params)
	soFar := func() {
		if own != nil {
			own.To, own.Close = w.peek(0).Pos.Offset, false
		}
	}
	switch t := w.peek(0); {
	case t.Type == lex.String, t.Type == lex.Param:
		w.at++
		soFar()
		if isOp(w.peek(0), "(") {
			w.options(OfSource, own)
		}
	case isOp(t, "("):
		w.subquery(false)
	case t.Type == lex.Ident, t.Type == lex.Quoted:
		w.at++
		if w.op(".") {
			w.name(kindsInSchema(w.text(t)))
		}
		if w.op("(") && !w.op(")") {
			w.within(Params, func() { w.list(w.argument) })
			w.needOp(")")
		}
	default:
		w.fail()
	}
	soFar()
	w.offerRarely("FOLLOW", "EVENT TIME")
	if w.acceptWord("FOLLOW") != "" {
		w.offerRarely("FROM END")
		if w.acceptWord("FROM") != "" {
			w.rest("END")
		}
	}
	soFar()
	w.rejects()
	if w.acceptWord("EVENT") != "" {
		w.eventTime(own)
		w.rejects()
	}
	if own == nil { // after FROM, AS is already offered as a verb
		w.offer("AS")
	}
	if w.acceptWord("AS") != "" {
		w.name(0)
	} else {
		w.bareAlias()
	}
}

// rejects reads an optional REJECTS INTO clause.
func (w *walker) rejects() {
	if wordOf(w.peek(1)) == "INTO" && w.acceptWord("REJECTS") != "" {
		w.expectWord("INTO")
		w.sink()
	}
}

// kindsInSchema returns the kinds of source names that may follow "schema.".
func kindsInSchema(schema string) Kind {
	if strings.EqualFold(schema, "system") {
		return System
	}
	return 0
}

// argument reads one argument of a table function.
func (w *walker) argument() {
	if isOp(w.peek(1), "=") {
		w.name(0)
		w.at++
	}
	w.expr()
}

func (w *walker) eventTime(own *Pipeline) {
	w.rest("TIME")
	columns := Columns
	if own == nil {
		columns = 0
	}
	w.name(columns)
	left := []string{"WATERMARK", "IDLE", "AHEAD", "LATE"}
	for len(left) > 0 {
		word := w.offerAndAccept(left...)
		if word == "" {
			return
		}
		left = slices.DeleteFunc(left, func(other string) bool { return other == word })
		if word == "LATE" {
			w.expectWord("INTO")
			w.sink()
			continue
		}
		if w.literal(); word == "IDLE" {
			w.offerAndAccept("ADVANCE")
		}
	}
}

// sink reads the target of INTO.
func (w *walker) sink() {
	w.path(Targets)
	if isOp(w.peek(0), "(") {
		w.options(OfSink, nil)
	}
}

// startVerb records that the current verb starts at offset.
func (p *Pipeline) startVerb(offset int) {
	if !slices.Contains(p.Starts, offset) {
		p.Starts = append(p.Starts, offset)
	}
	p.To, p.Join, p.Close = offset, false, false
}
