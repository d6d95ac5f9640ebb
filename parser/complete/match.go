package complete

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
)

// matchOfSource reads a MATCH_RECOGNIZE clause after a source in SQL, if there is one.
func (w *walker) matchOfSource(p *Pipeline) {
	w.offerRarely("MATCH_RECOGNIZE")
	if !w.atMatch() {
		return
	}
	p.To = w.peek(0).Pos.Offset
	w.at++
	w.match()
	w.alias()
}

func (w *walker) atMatch() bool {
	return wordOf(w.peek(0)) == "MATCH_RECOGNIZE" && isOp(w.peek(1), "(")
}

// match reads the parenthesized part of MATCH_RECOGNIZE.
func (w *walker) match() {
	before := w.sql
	w.sql = false // the word after a measure starts the next clause
	defer func() { w.sql = before }()
	w.needOp("(")
	if w.anyPhrase("PARTITION BY") != "" {
		w.within(ofRows, func() { w.list(w.expr) })
	}
	if w.anyPhrase("ORDER BY") != "" {
		w.within(ofRows, w.sortKeys)
	}
	if w.anyPhrase("MEASURES") != "" {
		w.within(ofGroups, func() {
			w.list(func() {
				if word := wordOf(w.peek(0)); (word == "RUNNING" || word == "FINAL") && isOp(w.peek(2), "(") {
					w.at++
				}
				w.item()
			})
		})
	}
	if w.anyPhrase(ast.OneRow, ast.AllRows) == ast.AllRows {
		w.anyPhrase("SHOW EMPTY MATCHES", "OMIT EMPTY MATCHES", "WITH UNMATCHED ROWS")
	}
	if w.anyPhrase("AFTER MATCH SKIP") != "" {
		switch w.anyPhrase("PAST LAST ROW", "TO NEXT ROW", "TO FIRST", "TO LAST", "TO") {
		case "":
			w.fail()
		case "TO FIRST", "TO LAST", "TO":
			w.name(0)
		}
	}
	w.expectWord("PATTERN")
	w.needOp("(")
	for depth := 1; depth > 0; w.at++ {
		switch {
		case w.end():
			w.fail()
		case isOp(w.peek(0), "("):
			depth++
		case isOp(w.peek(0), ")"):
			depth--
		}
	}
	if w.anyPhrase("WITHIN") != "" {
		w.literal()
	}
	if w.anyPhrase("SUBSET") != "" {
		w.list(func() {
			w.name(0)
			w.needOp("=")
			w.inParens(func() { w.name(0) })
		})
	}
	if w.anyPhrase("DEFINE") != "" {
		w.list(func() {
			w.name(0)
			w.expectWord("AS")
			w.within(ofGroups, w.expr)
		})
	}
	w.needOp(")")
}

// anyPhrase reads the first of the phrases that matches the next words and returns it, or "" if none
// matches. If the text ends inside some of the phrases, it offers their remaining words.
func (w *walker) anyPhrase(phrases ...string) string {
	begin, inside := w.at, false
	for _, phrase := range phrases {
		w.at = begin
		words := strings.Fields(phrase)
		missing := slices.IndexFunc(words, func(word string) bool { return w.acceptWord(word) == "" })
		if missing < 0 && !inside {
			return phrase
		}
		if missing >= 0 && w.end() {
			w.offer(strings.Join(words[missing:], " "))
			inside = inside || missing > 0
		}
	}
	if inside {
		w.at = begin
		for !w.end() {
			w.at++
		}
		w.fail()
	}
	w.at = begin
	return ""
}
