package analyze

import (
	"errors"
	"path"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
)

// ViewEnding is how the names of views end in the file store. Such a file has the text of a query.
const ViewEnding = ".view"

// CreateView keeps the text of a query in the file store.
type CreateView struct {
	Name, Path, Text string
	Replace          bool
}

// bindCreateView checks the query among the names that it will see later: files and other views, but no LET, function or parameter of this session.
func (a *Analyzer) bindCreateView(v *ast.CreateView) Statement {
	if v.IfNotExists {
		if file, ok := a.storedTable(v.Name); !ok {
			return nil
		} else if file != "" {
			return &Skipped{Notice: "view " + v.Name.Text + " already exists, skipping"}
		}
	}
	env, params, before := *a.env, a.params, len(a.diags.List)
	a.env.lets, a.env.macros, a.params = nil, nil, nil
	a.viewDepth++
	t := a.bindPipeline(v.Value)
	a.viewDepth--
	*a.env, a.params = env, params
	if len(a.diags.List) > before || !a.refuseStream(t, v.Value, "a view", "name the query with LET") {
		return nil
	}
	start, end := v.Value.Extent()
	return &CreateView{
		Name: v.Name.Text, Path: a.existingSpelling(v.Name, ViewEnding), Replace: v.Replace,
		Text: strings.TrimSpace(a.src[start.Offset:end.Offset]),
	}
}

// bindView binds a use of a view. It is bound once for a statement, however often it is read.
func (a *Analyzer) bindView(n *ast.Name, file string) *boundTable {
	if a.readsWrittenFiles(file) {
		a.defers = true
		return unknownTable()
	}
	view, known := a.views[file]
	if !known {
		text, err := a.catalog.ReadView(a.ctx, file)
		if err != nil {
			a.reportFileError(n, err)
			return unknownTable()
		}
		script, err := a.parseView(file, text)
		var pipe *ast.Pipeline
		if err == nil && len(script.Statements) == 1 {
			pipe, _ = script.Statements[0].Body.(*ast.Pipeline)
		}
		if pipe == nil {
			a.errorf(n, "write it anew with CREATE OR REPLACE VIEW", "the view %s has no query", n.Text)
			return unknownTable()
		}
		view = letDefinition{name: strings.TrimSuffix(path.Base(file), ViewEnding), pipe: pipe, src: text, unchecked: true}
		if a.views == nil {
			a.views = map[string]letDefinition{}
		}
		a.views[file] = letDefinition{broken: true} // while it is bound, so that it cannot read itself
	}
	if view.broken {
		a.errorf(n, "", "the view %s reads itself", n.Text)
		return unknownTable()
	}
	outside := a.diags
	a.diags = &parser.Diagnostics{Source: view.src}
	a.viewDepth++
	t := a.letTable(view)
	a.viewDepth--
	err := a.diags.Err()
	a.diags, a.views[file] = outside, view
	var found *parser.Diagnostics
	if errors.As(err, &found) {
		a.errorf(n, found.List[0].Hint, "the view %s: %s", n.Text, found.List[0].Msg)
		return unknownTable()
	}
	return t
}

// parseView parses the text of a view within the statement's memory budget. It returns syntax errors,
// and stops binding for others.
func (a *Analyzer) parseView(file, text string) (*ast.Script, error) {
	a.reserve(int64(len(text)))
	options := parser.Options{PackRows: true, Reserve: func(bytes int64) error {
		a.reserve(bytes)
		return nil
	}}
	script, err := parser.ParseContext(a.ctx, lexer.Position{Filename: file, Line: 1, Column: 1}, text, options)
	if err != nil && !errors.As(err, new(*parser.Diagnostics)) && !a.BestEffort {
		panic(stopPanic{err})
	}
	return script, err
}

// A view runs with the rights of whoever reads it, but anyone who may write files can store one. So
// the following rules apply when a view is read as well as when it is created.

// refuseInView reports an error and returns true if the pipeline being bound belongs to a view.
func (a *Analyzer) refuseInView(at ast.Node, action string) bool {
	if a.viewDepth > 0 {
		a.errorf(at, "do that in the query that reads the view", "a view cannot %s", action)
	}
	return a.viewDepth > 0
}

// refuseSecretInView reports an error and returns true if a view names a URL with a secret in it.
func (a *Analyzer) refuseSecretInView(at ast.Node, url string) bool {
	hasSecret := a.viewDepth > 0 && secrets.Mask(url) != url
	if hasSecret {
		a.errorf(at, "put the password into ~/.netrc or, on a cluster, into the servers' --secrets file",
			"a view cannot contain a password or key, because every reader can see its text")
	}
	return hasSecret
}
