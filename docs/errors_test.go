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

// source is what the test reads off the code of the program.
type source struct {
	kinds    map[string]bool   // error types and Err… variables, as package.Name
	messages map[string]string // messages of errors about files and programs that lack a cure: their constant part, and where it stands
	literals []string          // all texts
}

// notShown are kinds and messages that never reach a user: inner layers turn them into others.
var notShown = []string{
	"flat.ErrDamaged", "thrift.ErrShort", "encoding.ErrCode", "encoding.ErrEnd", // parts of "is damaged"
	"namespace.ErrEntry", "namespace.ErrLeaseEnded", "namespace.ErrStale", // of the log of the store
	"connect.ErrEnough", "pager.ErrLeft", // between a query and its reader
	"admin.ErrProblems", "admin.ErrNoMatch", "admin.ErrIncomplete", "admin.ErrNoSuchFile", "stdio.ErrBrokenPipe", // exit statuses
	"disks.ErrStopped",                                                           // of tests
	"an aggregate was not resolved to a call", "cannot add up a column of Arrow", // of broken plans
	"scan.Fault", "recast.Error", "functions.RowError", "functions.HintError", "functions.ErrStopped", "expr.FuncError", "connect.Error", "manual.NotFoundError",
}

// selfEvident are messages that name the wrong argument of a function: to correct it is the cure.
var selfEvident = []string{
	"is not the number of a Unicode character", "is not hexadecimal", "the bytes are not UTF-8", "in BYTES is not two hexadecimal digits",
	"there is no date of year", "there is no time of hour", "there is no aggregate function", "there is no text to fill up with",
	"the format is empty", "the list has no format to read by", "two groups are called", "no field", "an INTERVAL is not cut to",
	"elements there is not", "which has no fields", "a key of json_object is NULL",
	"the interval of a series goes forward in one part and backward in another", "which may begin in the middle of one",
	"it has no name", "there is no column", "no logarithm of", "the result does not fit INTERVAL", "the rounded number does not fit",
	"is no specifier of a format", "the format ends within a specifier", "re, and", // the specifiers follow
	"the values of IN have no common type", "the branches of CASE have no common type", // the types and what to CAST follow
}

// inner are files of package expr whose errors say that a plan is broken, which
// no query does.
var inner = []string{"marshal_", "unmarshal_", "compile", "eval.go", "kernel.go", "convert_argument.go", "resolve_overload.go"}

// TestErrorsAreDocumented holds ERRORS.md to the code, both ways: every kind
// of error is there, and every message about a file, a program or a value that
// does not tell its cure itself; every message there is one that the program has.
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
		if part = strings.Trim(part, trimmed); len(part) > 5 && !slices.Contains(notShown, part) && !slices.Contains(selfEvident, part) && !strings.Contains(page, part) {
			t.Errorf("the message %q (%s) has no cure: write one into it, as its Hint or behind a colon, or a line in ERRORS.md", part, at)
		}
	}
	for _, row := range regexp.MustCompile("(?m)^\\|.*? (`.*?`) \\|").FindAllStringSubmatch(page, -1) {
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(row[1], -1) {
			for _, part := range strings.Split(strings.ReplaceAll(m[1], `\|`, "|"), "…") {
				part = strings.Trim(part, trimmed)
				if len(part) > 3 && !slices.ContainsFunc(src.literals, func(l string) bool { return strings.Contains(l, part) }) {
					t.Errorf("ERRORS.md says %q, which the program never does", part)
				}
			}
		}
	}
}

// trimmed is what may stand at the ends of a constant part of a message.
const trimmed = ` "',:;`

// readSource parses all packages of the program.
func readSource(t *testing.T) *source {
	t.Helper()
	src := &source{kinds: map[string]bool{}, messages: map[string]string{}}
	files := token.NewFileSet()
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			hidden := strings.HasPrefix(d.Name(), ".") && path != ".." // make mutants keeps copies of the sources in .cache
			if hidden || slices.Contains([]string{"tools", "difftest", "bench", "testdata", "out", "bin", "conntest", "docgen"}, d.Name()) {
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
		src.read(f, files)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return src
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
			if slices.Contains([]string{"Error", "connect.Error", "ProgramError", "connect.ProgramError"}, text(n.Type)) {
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
				if msg != nil && !hint && !hasCure(msg) {
					s.messages[longest(msg)] = files.Position(n.Pos()).String()
				}
			}
		case *ast.CallExpr:
			if f.Name.Name == "expr" && (createsError(n) || strings.HasSuffix(text(n), ".Errorf")) && len(n.Args) > 0 {
				at := files.Position(n.Pos())
				if !hasCure(n.Args[0]) && !slices.ContainsFunc(inner, func(name string) bool { return strings.HasPrefix(filepath.Base(at.Filename), name) }) {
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

// createsError reports whether e calls errors.New or the New of an error kind.
func createsError(e ast.Expr) bool {
	name := text(e)
	return name == "errors.New" || strings.HasPrefix(name, "errkind.") && strings.HasSuffix(name, ".New")
}

// text is a name as it is written: Error, connect.Error, *Error, errors.New(…).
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

// cure is what messages say behind their fault: what would be right, or what to do.
var cure = regexp.MustCompile(`[:;] .*[a-z]{3}|\b(takes?|needs?|must be|made of|constant|is a STRING|is written|such as|of a LIST)\b|above zero`)

// hasCure reports whether a message tells its cure in its constant text.
func hasCure(msg ast.Expr) bool {
	found := false
	ast.Inspect(msg, func(n ast.Node) bool {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING {
			if v, err := strconv.Unquote(lit.Value); err == nil && cure.MatchString(verb.ReplaceAllString(v, "")) {
				found = true
			}
		}
		return true
	})
	return found
}

var verb = regexp.MustCompile(`%[-+ #0-9.]*[a-zA-Z]`)

// longest is the longest constant part of a message: of a text, of the format
// of a Sprintf, of texts that are joined.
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
