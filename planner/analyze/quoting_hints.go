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

// AddQuotingHints looks again at errors of the grammar in a broken statement: where the
// text at one of them is the name of a column that needs quotes, such as order
// date, it says so instead. It changes the diagnostics.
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
		a.allowText(st) // each error binds the statement again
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
			d.Msg, d.Hint = "this name needs double quotes", quotedNameHint(e.name)+a.otherUnquotedNames(st, pipe, e.name)
			break
		}
	}
}

// otherUnquotedNames names the other columns that a statement writes without the quotes that they need.
func (a *Analyzer) otherUnquotedNames(st *ast.Statement, pipe *ast.Pipeline, but string) string {
	text := strings.ToLower(a.src[st.Pos.Offset:st.EndPos.Offset])
	var names []string
	for _, e := range a.scopeAt(pipe, st.EndPos.Offset).visible() {
		at := strings.Index(text, strings.ToLower(e.name))
		if e.name == but || at < 0 || lex.Word(strings.ToUpper(e.name)) != lex.Ident {
			continue // a reserved word may stand there as such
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

// quotingHint is the hint about a name that is the beginning of one that needs quotes,
// such as order-id, or "".
func (a *Analyzer) quotingHint(n ast.Node, s *scope) string {
	start, _ := n.Extent()
	for _, e := range s.visible() {
		if _, ok := isNameAt(a.src, start.Offset, e.name); ok {
			return quotedNameHint(e.name)
		}
	}
	return ""
}

// scopeAt returns the scope after the verbs of a pipeline that end before an offset, or an
// empty scope where they have errors.
func (a *Analyzer) scopeAt(pipe *ast.Pipeline, offset int) *scope {
	before := &ast.Pipeline{Span: pipe.Span, From: pipe.From}
	for _, v := range pipe.Verbs {
		if _, end := v.Extent(); end.Offset >= offset {
			break
		}
		before.Verbs = append(before.Verbs, v)
	}
	a.inLet++ // whatever is wrong has been or will be reported elsewhere
	defer func() { a.inLet-- }()
	for range 2 {
		if before.From == nil && len(before.Verbs) == 0 {
			break
		}
		t := a.bindPipeline(before)
		if t != nil && !t.scope.poison && !slices.ContainsFunc(t.scope.entries, func(e scopeEntry) bool { return e.poison }) {
			return t.scope
		}
		// The verb before may be the one that the name cut short.
		before.Verbs = before.Verbs[:max(len(before.Verbs)-1, 0)]
	}
	return &scope{}
}

// isNameAt reports whether the byte at an offset of src is part of the name, written
// without quotes, and where it begins. The name is one that needs quotes.
func isNameAt(src string, at int, name string) (from int, ok bool) {
	plain := !strings.ContainsFunc(name, func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if name == "" || plain && lex.Word(strings.ToUpper(name)) == lex.Ident {
		return 0, false
	}
	for from = max(at-len(name)+1, 0); from <= at && from+len(name) <= len(src); from++ {
		if strings.EqualFold(src[from:from+len(name)], name) && !isInsideWord(src, from) && !isInsideWord(src, from+len(name)) {
			return from, true
		}
	}
	return 0, false
}

// isInsideWord reports that the text around an offset is one word, or in quotes.
func isInsideWord(src string, at int) bool {
	before, _ := utf8.DecodeLastRuneInString(src[:at])
	behind, _ := utf8.DecodeRuneInString(src[at:])
	return inWord(before) && inWord(behind) || strings.ContainsRune("\"`'", before) || strings.ContainsRune("\"`'", behind)
}

func inWord(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func quotedNameHint(name string) string {
	return fmt.Sprintf(`did you mean "%s"?`, strings.ReplaceAll(name, `"`, `""`))
}
