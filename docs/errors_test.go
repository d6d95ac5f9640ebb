package docs_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// source holds the errors and strings found in rainsql's source code.
type source struct {
	kinds    map[string]bool   // error types and Err… variables, as package.Name
	messages map[string]string // source position of each message that lacks a hint
	literals []string          // all string literals
}

// notShown lists the error kinds and messages that never reach a user, because other layers convert
// them.
var notShown = []string{
	"sqldriver.ErrNotUndone",
	"flat.ErrDamaged", "thrift.ErrShort", "encoding.ErrCode", "encoding.ErrEnd", // these are reported as "is damaged"
	"encoding.ErrLevel",                                                   // this is also reported as "is damaged"
	"namespace.ErrEntry", "namespace.ErrLeaseEnded", "namespace.ErrStale", // internal to the store's log
	"connect.ErrEnough", "pager.ErrLeft", // these mean that the reader stopped early
	// These errors are converted to exit statuses.
	"admin.ErrProblems", "admin.ErrNoMatch", "admin.ErrIncomplete", "admin.ErrNoSuchFile", "stdio.ErrBrokenPipe",
	"disks.ErrStopped", "streamtest.TypeError", "streamtest.ErrInvalid", // used only in tests
	"aggregate did not resolve to a function call", "cannot add up a column of Arrow", // these indicate invalid plans
	"scan.Fault", "recast.Error", "functions.RowError", "functions.HintError", "functions.ErrStopped", "expr.FuncError",
	"connect.Error", "connector.ErrRowRefused", "decode.InvalidError", "manual.NotFoundError",
}

// selfEvident lists messages that describe an invalid function argument, and so need no hint.
var selfEvident = []string{
	"aggregate function", "is a scalar function, not an aggregate function",
	"a lambda can only be applied to a LIST, not", "the program name is empty",
	"the values of IN have no common type", "the branches of CASE have no common type",
}

// inner lists the source files in package expr whose errors all indicate an invalid plan. No query
// can cause these errors.
var inner = []string{
	"marshal_", "unmarshal_", "compile", "eval.go", "kernel.go", "convert_argument.go", "resolve_overload.go",
}

// TestErrorsAreDocumented checks that ERRORS.md matches the code. The page must cover every error
// kind. It must also cover every message about a file, program or value, unless the message has a
// hint. Every message that the page quotes must exist in the code.
func TestErrorsAreDocumented(t *testing.T) {
	b, err := os.ReadFile("ERRORS.md")
	if err != nil {
		t.Fatal(err)
	}
	page := string(b)
	src := readSource(t)
	named := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?s)<!-- kinds: (.*?) -->`).FindAllStringSubmatch(page, -1) {
		for _, k := range strings.Split(strings.Join(strings.Fields(m[1]), ""), ",") {
			named[k] = true
			if !src.kinds[k] {
				t.Errorf("ERRORS.md names the kind %s, which is not in the code", k)
			}
		}
	}
	for k := range src.kinds {
		if !named[k] && !slices.Contains(notShown, k) {
			t.Errorf("ERRORS.md has no section for the kind %s: write one, and name it in its <!-- kinds: … -->", k)
		}
	}
	for part, at := range src.messages {
		if part = strings.Trim(part, trimmed); len(part) > 5 && !slices.Contains(notShown, part) &&
			!slices.Contains(selfEvident, part) && !strings.Contains(page, part) {
			t.Errorf("the message %q (%s) suggests no fix; add a Hint or a suggestion after a colon, or document it in ERRORS.md", part, at)
		}
	}
	for _, row := range regexp.MustCompile("(?m)^\\|.*? (`.*?`) \\|").FindAllStringSubmatch(page, -1) {
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[1], -1) {
			for _, part := range strings.Split(strings.ReplaceAll(m[1], `\|`, "|"), "…") {
				part = strings.Trim(part, trimmed)
				if len(part) > 3 &&
					!slices.ContainsFunc(src.literals, func(l string) bool { return strings.Contains(l, part) }) {
					t.Errorf("ERRORS.md says %q, which the program never does", part)
				}
			}
		}
	}
}

// trimmed lists the characters that are ignored at either end of a message fragment.
const trimmed = ` "',:;`

// readSource parses all non-test Go files of the binary.
func readSource(t *testing.T) *source {
	t.Helper()
	src := &source{kinds: map[string]bool{}, messages: map[string]string{}}
	files := token.NewFileSet()
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			// `make mutants` keeps copies of the sources in .cache
			hidden := strings.HasPrefix(d.Name(), ".") && path != ".."
			if hidden || slices.Contains([]string{
				"tools", "difftest", "bench", "testdata", "out", "bin", "conntest", "docgen",
			}, d.Name()) {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		joinLiterals(f)
		src.read(f, files)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return src
}

// joinLiterals merges adjacent string literals that are joined with +, so that a message is the
// same however it is wrapped.
func joinLiterals(f *ast.File) {
	for n := range ast.Preorder(f) {
		sum, ok := n.(*ast.BinaryExpr)
		if !ok || sum.Op != token.ADD {
			continue
		}
		left := sum.X
		if inner, ok := left.(*ast.BinaryExpr); ok && inner.Op == token.ADD {
			left = inner.Y
		}
		a, _ := left.(*ast.BasicLit)
		b, _ := sum.Y.(*ast.BasicLit)
		if a != nil && b != nil && a.Kind == token.STRING && b.Kind == token.STRING {
			first, _ := strconv.Unquote(a.Value)
			second, _ := strconv.Unquote(b.Value)
			a.Value, b.Value = strconv.Quote(first+second), `""`
		}
	}
}

func (s *source) read(f *ast.File, files *token.FileSet) {
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Name.Name == "Error" && n.Recv != nil && n.Type.Params.NumFields() == 0 {
				name := strings.TrimPrefix(text(n.Recv.List[0].Type), "*")
				if ast.IsExported(name) {
					s.kinds[f.Name.Name+"."+name] = true
				}
			}
		case *ast.ValueSpec:
			for _, name := range n.Names {
				if strings.HasPrefix(name.Name, "Err") && len(n.Values) == 1 && createsError(n.Values[0]) {
					s.kinds[f.Name.Name+"."+name.Name] = true
				}
			}
		case *ast.CompositeLit:
			if slices.Contains([]string{
				"Error", "connect.Error", "ProgramError", "connect.ProgramError",
			}, text(n.Type)) {
				var msg ast.Expr
				hint := false
				for _, e := range n.Elts {
					if kv, ok := e.(*ast.KeyValueExpr); ok {
						switch text(kv.Key) {
						case "Msg":
							msg = kv.Value
						case "Hint":
							hint = true
						}
					}
				}
				if msg != nil && !hint && !hasSuggestion(msg) {
					s.messages[longest(msg)] = files.Position(n.Pos()).String()
				}
			}
		case *ast.CallExpr:
			if f.Name.Name == "expr" && (createsError(n) || strings.HasSuffix(text(n), ".Errorf")) && len(n.Args) > 0 {
				at := files.Position(n.Pos())
				if !hasSuggestion(n.Args[0]) && !slices.ContainsFunc(inner, func(name string) bool {
					return strings.HasPrefix(filepath.Base(at.Filename), name)
				}) {
					s.messages[longest(n.Args[0])] = at.String()
				}
			}
		case *ast.BasicLit:
			if v, err := strconv.Unquote(n.Value); err == nil && n.Kind == token.STRING {
				s.literals = append(s.literals, v)
			}
		}
		return true
	})
}

// createsError reports whether expression e calls errors.New or the New method of an error kind.
func createsError(e ast.Expr) bool {
	name := text(e)
	return name == "errors.New" || strings.HasPrefix(name, "errkind.") && strings.HasSuffix(name, ".New")
}

// text returns the source text of a name, or of the function in a call.
func text(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.StarExpr:
		return "*" + text(e.X)
	case *ast.SelectorExpr:
		return text(e.X) + "." + e.Sel.Name
	case *ast.CallExpr:
		return text(e.Fun)
	}
	return ""
}

// suggestion matches the part of a message that says what is valid or what to do.
var suggestion = regexp.MustCompile(`[:;] .*[a-z]{3}|\b(takes?|needs?|requires?|must be|constant|such as)\b`)

// hasSuggestion reports whether the constant text of a message suggests a fix.
func hasSuggestion(msg ast.Expr) bool {
	found := false
	ast.Inspect(msg, func(n ast.Node) bool {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
			if v, err := strconv.Unquote(lit.Value); err == nil &&
				suggestion.MatchString(verb.ReplaceAllString(v, "")) {
				found = true
			}
		}
		return true
	})
	return found
}

var verb = regexp.MustCompile(`%[-+ #0-9.]*[a-zA-Z]`)

// longest returns the longest constant fragment of a message, between its format verbs and
// operands.
func longest(e ast.Expr) string {
	best := ""
	ast.Inspect(e, func(n ast.Node) bool {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
			v, err := strconv.Unquote(lit.Value)
			if err != nil {
				return true
			}
			for _, part := range verb.Split(v, -1) {
				if len(strings.TrimSpace(part)) > len(strings.TrimSpace(best)) {
					best = part
				}
			}
		}
		return true
	})
	return best
}
