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

// ViewEnding is the file extension of views in the file store. A view file contains the text of a
// query.
const ViewEnding = ".view"

// CreateView is a bound CREATE VIEW statement, which saves the text of a query in the file store.
type CreateView struct {
	Name, Path, Text string
	Replace          bool
}

func (a *Analyzer) bindCreateView(v *ast.CreateView) Statement {
	schema := a.schemaOf(v.Name)
	if !a.requireSchema(v.Name, schema) {
		return nil
	}
	if v.IfNotExists {
		if file, ok := a.storedInSchema(schema, v.Name); !ok {
			return nil
		} else if file != "" {
			return &Skipped{Notice: "view " + v.Name.Text + " already exists, skipping"}
		}
	}
	text, ok := a.bindViewDefinition(v)
	if !ok {
		return nil
	}
	return &CreateView{
		Name: v.Name.Text, Path: a.existingSpelling(schema, v.Name, ViewEnding), Replace: v.Replace, Text: text,
	}
}

// bindViewDefinition checks a view's query in the environment in which it will later run, and
// returns the text to store. The query can use files and other views, but not the session's LETs,
// functions or parameters.
func (a *Analyzer) bindViewDefinition(v *ast.CreateView) (text string, ok bool) {
	env, params, before := *a.env, a.params, len(a.diags.List)
	a.env.lets, a.env.macros, a.params = nil, nil, nil
	a.viewDepth++
	t := a.bindPipeline(v.Value)
	a.viewDepth--
	*a.env, a.params = env, params
	if len(a.diags.List) > before ||
		!a.requireBounded(t, v.Value, "a view", "use CREATE MATERIALIZED VIEW, or a temporary view") {
		return "", false
	}
	if text = a.sourceText(v.Value); a.env.dialect == postgresDialect {
		text = postgresViewHeader + text
	}
	return text, true
}

// bindView binds a reference to a view. A view is bound only once per statement, no matter how
// often it is read.
func (a *Analyzer) bindView(n *ast.Name, file string) *boundTable {
	if a.readsWrittenFiles(file) {
		a.defers = true
		return unknownTable()
	}
	var text string
	if _, known := a.views[file]; !known {
		var err error
		if text, err = a.catalog.ReadView(a.ctx, file); err != nil {
			a.reportFileError(n, err)
			return unknownTable()
		}
	}
	return a.bindViewText(n, file, text)
}

// bindViewText binds the query of the view in a file. It needs the text only the first time.
func (a *Analyzer) bindViewText(n *ast.Name, file, text string) *boundTable {
	view, known := a.views[file]
	if !known {
		script, err := a.parseView(file, text)
		var pipe *ast.Pipeline
		if err == nil && len(script.Statements) == 1 {
			pipe, _ = script.Statements[0].Body.(*ast.Pipeline)
		}
		if pipe == nil {
			a.errorf(n, "recreate it with CREATE OR REPLACE VIEW", "view %s does not contain a valid query", n.Text)
			return unknownTable()
		}
		view = letDefinition{
			name: strings.TrimSuffix(path.Base(file), ViewEnding), pipe: pipe, src: text, unchecked: true,
		}
		if strings.HasPrefix(text, postgresViewHeader) {
			view.dialect = postgresDialect
		}
		if a.views == nil {
			a.views = map[string]letDefinition{}
		}
		a.views[file] = letDefinition{broken: true} // marks the view as in progress, to detect cycles
	}
	if view.broken {
		a.errorf(n, "", "view %s refers to itself", n.Text)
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
		a.errorf(n, found.List[0].Hint, "in view %s: %s", n.Text, found.List[0].Msg)
		return unknownTable()
	}
	return t
}

// parseView parses a view's definition within the statement's memory budget. It returns syntax
// errors; any other error stops binding.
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

// A view runs with the privileges of the user who reads it, but anyone who can write files can
// store one. The following rules are therefore enforced both when a view is created and when it is
// read.

// rejectInView reports an error and returns true if the pipeline being bound is part of a view.
func (a *Analyzer) rejectInView(at ast.Node, action string) bool {
	if a.viewDepth > 0 {
		a.errorf(at, "move this step to the query that reads the view", "a view cannot %s", action)
	}
	return a.viewDepth > 0
}

// rejectSecretInView reports an error and returns true if a view uses a URL that contains a secret.
func (a *Analyzer) rejectSecretInView(at ast.Node, url string) bool {
	hasSecret := a.viewDepth > 0 && secrets.Mask(url) != url
	if hasSecret {
		a.errorf(at, "put the password in ~/.netrc or, on a cluster, in the servers' --secrets file",
			"a view cannot contain a password or key, because anyone who can read the view can see its definition")
	}
	return hasSecret
}
