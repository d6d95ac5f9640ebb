package complete

import (
	"slices"
	"strings"

	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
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
	w.sql = false // a word after a measure is an alias only if it does not start a clause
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
				if word := wordOf(w.peek(0)); (word == "RUNNING" || word == "FINAL") && w.peek(1).Type == lex.Ident &&
					(isOp(w.peek(2), "(") || w.peek(2).EOF()) && wordOf(w.peek(1)) != "PATTERN" {
					w.at++
				}
				w.sql = false
				w.item()
				w.sql = !slices.Contains([]string{"ONE", "ALL", "AFTER", "PATTERN"}, wordOf(w.peek(0)))
				w.bareAlias()
			})
		})
	}
	if w.anyPhrase(ast.OneRow, ast.AllRows) == ast.AllRows {
		w.anyPhrase("SHOW EMPTY MATCHES", "OMIT EMPTY MATCHES", "WITH UNMATCHED ROWS")
	}
	switch w.anyPhrase(ast.SkipPastLastRow, ast.SkipToNextRow, ast.SkipToFirst, ast.SkipToLast, ast.SkipTo) {
	case ast.SkipToFirst, ast.SkipToLast, ast.SkipTo:
		w.name(0)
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

// anyPhrase reads the first of the phrases that matches the next words and returns it, or "" if
// none matches. If the text ends inside some of the phrases, it offers their remaining words.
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
		w.at = len(w.toks)
		w.fail()
	}
	w.at = begin
	return ""
}
