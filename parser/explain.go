package parser

import (
	"errors"
	"fmt"
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/parser/lex"
)

// explainError converts a participle error into a user-friendly diagnostic. The word argument is
// the keyword of the verb or statement being parsed.
func explainError(err error, word string) *Diagnostic {
	var unexpected *participle.UnexpectedTokenError
	if errors.As(err, &unexpected) {
		t := unexpected.Unexpected
		_, grammar, _ := strings.Cut(unexpected.Message(), "(expected ") //nolint:errortext // participle has the grammar only in its message
		want, hint := expected(strings.TrimSuffix(grammar, ")"), t)
		if word == "SHOW" && t.EOF() {
			want = "FILES, FUNCTIONS or SETTINGS"
		}
		switch {
		case word == "AGGREGATE" && want == "BY" && lex.WordOf(t) == "AND":
			return sqlConstruct{"GROUP AND ORDER BY", "write AGGREGATE … BY keys, then SORT keys"}.at(t.Pos, after(t))
		case word == "CREATE FUNCTION" && lex.WordOf(t) == "AS":
			hint = "use = instead of AS: CREATE FUNCTION f(x INT) = x + 1"
		case word == "CREATE FUNCTION" && want == "a type":
			hint = "each parameter needs a type: CREATE FUNCTION f(x INT) = x + 1"
		case word == "SET" && t.Value == ".":
			hint = "SET takes unqualified column names: write a = … instead of t.a, or s = {…} to change a field of s"
		}
		if want == "" {
			return diagAt(t.Pos, after(t), fmt.Sprintf("unexpected %s in %s", describe(t), word), hint)
		}
		d := diagAt(t.Pos, after(t), fmt.Sprintf("expected %s in %s, found %s", want, word, describe(t)), hint)
		if want == aName {
			return d.expecting(expectedName)
		}
		return d.expecting(expectationOf(want)).needingQuotes(want == aText || want == aSource)
	}
	var perr participle.Error
	if errors.As(err, &perr) {
		return diagAt(perr.Position(), perr.Position(), perr.Message(), "")
	}
	return diagAt(lexer.Position{}, lexer.Position{}, err.Error(), "")
}

const (
	aName   = "a name"
	aText   = "a path in single quotes"
	aSource = "a path in single quotes, a name or a pipeline"
)

// expected translates participle's name for the missing grammar element into English. It also
// returns a hint about t, the token that was found instead.
func expected(grammar string, t lexer.Token) (want, hint string) {
	first, _, _ := strings.Cut(strings.TrimLeft(grammar, "( "), " ")
	first = strings.TrimRight(first, ")?*+")
	switch {
	case strings.HasPrefix(grammar, "((<on> ("):
		want = "ON CLOSE, ON CHANGE or EVERY"
	case grammar == "": // this happens only when an option's value is missing after the =
		want, hint = "a value", reservedHint(t)
	case choice(grammar) != "":
		want = choice(grammar)
	case strings.HasPrefix(grammar, "Name Arguments"):
		want, hint = aSource, sourceHint(t)
	case strings.HasPrefix(first, `"`):
		want = expectedText(strings.Trim(first, `"`), grammar)
		if want == aPipeline {
			hint = "write (FROM …)"
		}
	case first == "Text", first == "Sink":
		want = aText
		if t.Type == lex.Ident || t.Type == lex.Quoted {
			bare := strings.Trim(t.Value, "\"`")
			hint = "write '" + bare + "'"
		}
	case first == "Source":
		want, hint = aSource, sourceHint(t)
	case first == "Pipeline":
		want = "a pipeline starting with FROM"
	case first == "TypeName":
		want = "a type"
	case first == "Expr", first == "Item", first == "Star", first == "SortKey", first == "Argument":
		want, hint = "an expression", reservedHint(t)
	case strings.HasPrefix(first, "<"): // participle shows a reserved word as <word>
		want = strings.ToUpper(strings.Trim(first, "<>"))
	case first != "":
		want, hint = aName, reservedHint(t)
	}
	return want, hint
}

// expectationOf classifies the description of a grammar element. Constructs have an indefinite
// article, keywords are uppercase, and symbols are quoted.
func expectationOf(element string) expectation {
	switch {
	case element == `"="`:
		return expectedEquals
	case element == "an expression":
		return expectedExpr
	case strings.HasPrefix(element, "a "):
		return expectedConstruct
	}
	return expectedOther
}

// choice translates a grammar alternation such as ("A" | "B") into "A or B". It returns "" for any
// other grammar.
func choice(grammar string) string {
	inner, found := strings.CutPrefix(grammar, "(")
	inner, _, closed := strings.Cut(inner, ")")
	if !found || !closed || strings.ContainsAny(inner, "(<") {
		return ""
	}
	words := strings.Split(strings.ReplaceAll(inner, `"`, ""), " | ")
	last := len(words) - 1
	if last == 0 {
		return ""
	}
	return strings.Join(words[:last], ", ") + " or " + words[last]
}

const aPipeline = "a pipeline in parentheses"

// expectedText describes a literal in the grammar, either punctuation or a keyword.
func expectedText(text, grammar string) string {
	switch {
	case text == "*":
		return "an expression"
	case text == "(" && strings.Contains(grammar, "Pipeline"):
		return aPipeline
	case text == "" || text[0] < 'A' || text[0] > 'Z':
		return quoteToken(text)
	}
	return text
}

// reservedHint returns a hint to quote t if it is a reserved word that may have been meant as a
// name.
func reservedHint(t lexer.Token) string {
	switch w := lex.WordOf(t); w {
	case "", "AND", "OR", "IN", "IS", "LIKE", "ILIKE", "BETWEEN", "AS", "THEN", "ELSE", "END", "WHEN", "ON", "USING":
		return ""
	default:
		return fmt.Sprintf(`to use it as a name, write "%s"`, t.Value)
	}
}

// sourceHint returns the hint for a token found where a source was expected.
func sourceHint(t lexer.Token) string {
	if lex.WordOf(t) == "UNNEST" {
		return useUnnest
	}
	return reservedHint(t)
}
