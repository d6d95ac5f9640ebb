package completion

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/parser/complete"
	"github.com/rainsql/rainsql/planner/analyze"
)

// bindNames resolves the names in scope at the cursor: the definitions from earlier statements and
// the columns of the pipeline so far.
func (c *completer) bindNames(ctx context.Context) {
	c.env = c.Env
	if !c.wants(complete.Columns | complete.Sources | complete.Macros) {
		return
	}
	cat, here := c.Catalog()
	defer here.Close() //nolint:errcheck // read-only
	known := &cachedCatalog{Catalog: cat, here: here, seen: c.Cache, now: c.Now}
	c.bindEarlierStatements(ctx, known)
	pipes := c.openPipelines()
	if len(pipes) == 0 || !c.wants(complete.Columns) {
		return
	}
	c.names = c.newAnalyzer(ctx, known, c.text).Names(pipes)
}

func (c *completer) newAnalyzer(ctx context.Context, known analyze.Catalog, text string) *analyze.Analyzer {
	a := analyze.New(ctx, known, &c.env, c.parameterValues(), text)
	a.Reserve, a.BestEffort = c.Reserve, true
	return a
}

// parameterValues returns the parameter values, with a placeholder for each unset parameter,
// because users often type a query before setting its parameters.
func (c *completer) parameterValues() map[string]string {
	params := maps.Clone(c.Params)
	if params == nil {
		params = map[string]string{}
	}
	for _, name := range c.want.Params {
		if _, ok := params[name]; !ok {
			params[name] = "1"
		}
	}
	return params
}

// bindEarlierStatements binds the statements before the cursor's statement to collect the names
// that they define.
func (c *completer) bindEarlierStatements(ctx context.Context, known analyze.Catalog) {
	before := c.text[:c.want.Statement]
	script, _ := parser.Parse("", before)
	a := c.newAnalyzer(ctx, known, before)
	for _, st := range script.Statements {
		if st.Broken {
			continue
		}
		switch st.Body.(type) {
		case *ast.Let, *ast.CreateFunction, *ast.Control:
			a.Check(st)
		}
	}
}

// openPipelines parses the pipelines whose columns are in scope at the cursor: the innermost
// pipeline and the enclosing ones that are visible from it.
func (c *completer) openPipelines() []*ast.Pipeline {
	var pipes []*ast.Pipeline
	for i := len(c.want.Pipelines) - 1; i >= 0; i-- {
		p := c.want.Pipelines[i]
		pipes = append([]*ast.Pipeline{c.parseWholeVerbs(p)}, pipes...)
		if !p.Sees {
			break
		}
	}
	return pipes
}

// parseWholeVerbs parses the complete verbs of a pipeline. Node positions refer to the whole text.
func (c *completer) parseWholeVerbs(p complete.Pipeline) *ast.Pipeline {
	none := &ast.Pipeline{}
	if p.From >= p.To {
		return none
	}
	pipe := parsePipeline(c.blankOthers(p, func(keep func(from, to int)) { keep(p.From, p.To) }))
	if pipe == nil {
		// The pipeline has a syntax error. Omit each verb that does not parse on its own.
		pipe = parsePipeline(c.blankOthers(p, func(keep func(from, to int)) {
			for i, from := range p.Starts {
				to := p.To
				if i+1 < len(p.Starts) {
					to = p.Starts[i+1]
				}
				piece := c.text[min(from, to):to]
				if i > 0 {
					piece = "FROM range(1)\n" + piece
				}
				if parsePipeline(piece) != nil {
					keep(from, to)
				}
			}
		}))
	}
	if pipe == nil {
		return none
	}
	if p.Select { // omit the SELECT list, which would hide columns
		pipe.Verbs = slices.DeleteFunc(pipe.Verbs, func(v ast.Verb) bool { _, ok := v.(*ast.Select); return ok })
	}
	if p.Join {
		completeJoin(pipe)
	}
	return pipe
}

// completeJoin turns a final JOIN without a condition into a CROSS JOIN, so that the columns of
// both sides are in scope.
func completeJoin(pipe *ast.Pipeline) {
	if n := len(pipe.Verbs); n > 0 {
		if j, ok := pipe.Verbs[n-1].(*ast.Join); ok {
			j.Kind, j.On, j.Using = "CROSS", nil, nil
		}
	}
}

// anySelect is placeholder text for a SELECT clause that comes before FROM. The original clause is
// always at least as long as the placeholder.
const anySelect = "SELECT*"

// blankOthers returns a copy of the text in which everything outside the kept ranges of a pipeline
// is replaced by spaces.
func (c *completer) blankOthers(p complete.Pipeline, keep func(func(from, to int))) string {
	blank := bytes.Repeat([]byte{' '}, len(c.text))
	keep(func(from, to int) {
		if from < to {
			copy(blank[from:to], c.text[from:to])
		}
	})
	if p.Select {
		copy(blank[max(0, p.From-len(anySelect)):p.From], anySelect)
	}
	if p.Close && p.To < len(blank) {
		blank[p.To] = ')'
	}
	return string(blank)
}

// parsePipeline parses a pipeline. It returns nil if the text is not a valid pipeline.
func parsePipeline(text string) *ast.Pipeline {
	script, err := parser.Parse("", text)
	if err != nil || len(script.Statements) != 1 {
		return nil
	}
	pipe, _ := script.Statements[0].Body.(*ast.Pipeline)
	return pipe
}
