package analyze

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/lex"
)

// AddQuotingHints revises the syntax errors of a broken statement in place. If an error is located
// at a column name that needs quotes, such as order date, the error is replaced by one that
// suggests quoting the name.
func (a *Analyzer) AddQuotingHints(st *ast.Statement, diags []*parser.Diagnostic) {
	a.statement = st
	a.guard(func() { a.addQuotingHints(st, diags) })
}

func (a *Analyzer) addQuotingHints(st *ast.Statement, diags []*parser.Diagnostic) {
	pipe, ok := st.Body.(*ast.Pipeline)
	if !ok || pipe == nil {
		return
	}
	for _, d := range diags {
		at := d.Start.Offset
		if at < st.Pos.Offset || at > st.EndPos.Offset {
			continue
		}
		a.allowText(st) // the statement is bound again for each error
		a.nodes, a.used.columns = 0, 0
		for _, e := range a.scopeAt(pipe, at).visible() {
			from, ok := isNameAt(a.src, at, e.name)
			if !ok {
				continue
			}
			d.Start.Column -= utf8.RuneCountInString(a.src[from:at])
			d.Start.Offset = from
			d.End = d.Start
			d.End.Offset += len(e.name)
			d.End.Column += utf8.RuneCountInString(e.name)
			d.Msg, d.Hint = "this column name must be enclosed in double quotes", quotedNameHint(e.name)+
				a.otherUnquotedNames(st, pipe, e.name)
			break
		}
	}
}

// otherUnquotedNames returns a hint suffix that lists the other columns that st uses without the
// required quotes.
func (a *Analyzer) otherUnquotedNames(st *ast.Statement, pipe *ast.Pipeline, but string) string {
	text := strings.ToLower(a.src[st.Pos.Offset:st.EndPos.Offset])
	var names []string
	for _, e := range a.scopeAt(pipe, st.EndPos.Offset).visible() {
		at := strings.Index(text, strings.ToLower(e.name))
		if e.name == but || at < 0 || lex.Word(strings.ToUpper(e.name)) != lex.Ident {
			continue // a reserved word may be meant as a keyword
		}
		if _, ok := isNameAt(a.src, st.Pos.Offset+at, e.name); ok {
			names = append(names, strconv.Quote(e.name))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " Quotes are missing around " + strings.Join(names, ", ") + ", too"
}

// quotingHint returns a hint if n is part of a column name that needs quotes, such as order-id.
// Otherwise it returns "".
func (a *Analyzer) quotingHint(n ast.Node, s *scope) string {
	start, _ := n.Extent()
	for _, e := range s.visible() {
		if _, ok := isNameAt(a.src, start.Offset, e.name); ok {
			return quotedNameHint(e.name)
		}
	}
	return ""
}

// scopeAt returns the scope after the pipeline's verbs that end before the given offset. It returns
// an empty scope if those verbs have errors.
func (a *Analyzer) scopeAt(pipe *ast.Pipeline, offset int) *scope {
	before := &ast.Pipeline{Span: pipe.Span, From: pipe.From}
	for _, v := range pipe.Verbs {
		if _, end := v.Extent(); end.Offset >= offset {
			break
		}
		before.Verbs = append(before.Verbs, v)
	}
	a.inLet++ // suppress errors, which are reported elsewhere
	defer func() { a.inLet-- }()
	for range 2 {
		if before.From == nil && len(before.Verbs) == 0 {
			break
		}
		t := a.bindPipeline(before)
		if t != nil && !t.scope.poison &&
			!slices.ContainsFunc(t.scope.entries, func(e scopeEntry) bool { return e.poison }) {
			return t.scope
		}
		// The unquoted name may have truncated the last verb, so retry without that verb.
		before.Verbs = before.Verbs[:max(len(before.Verbs)-1, 0)]
	}
	return &scope{}
}

// isNameAt reports whether the given offset in src is inside an unquoted occurrence of name, and
// returns the start of that occurrence. It returns false if the name does not need quotes.
func isNameAt(src string, at int, name string) (from int, ok bool) {
	plain := !strings.ContainsFunc(name, func(r rune) bool {
		return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
	if name == "" || plain && lex.Word(strings.ToUpper(name)) == lex.Ident {
		return 0, false
	}
	for from = max(at-len(name)+1, 0); from <= at && from+len(name) <= len(src); from++ {
		if strings.EqualFold(src[from:from+len(name)], name) && !isInsideWord(src, from) &&
			!isInsideWord(src, from+len(name)) {
			return from, true
		}
	}
	return 0, false
}

// isInsideWord reports whether the given offset is in the middle of a word or next to a quote.
func isInsideWord(src string, at int) bool {
	before, _ := utf8.DecodeLastRuneInString(src[:at])
	after, _ := utf8.DecodeRuneInString(src[at:])
	return inWord(before) && inWord(after) || strings.ContainsRune("\"`'", before) ||
		strings.ContainsRune("\"`'", after)
}

func inWord(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func quotedNameHint(name string) string {
	return fmt.Sprintf(`did you mean "%s"?`, strings.ReplaceAll(name, `"`, `""`))
}
