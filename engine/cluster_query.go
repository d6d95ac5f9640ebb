package engine

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/analyze"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/planner/logical"
)

// localTarget is the one file of this machine that a query writes whose graph runs on a cluster: the rows come to this process, which writes them.
type localTarget struct {
	path string
	sink connect.Sink
	rows int64
	show func() error // makes the file visible once the sink has committed
}

// prepareForCluster prepares a graph for a cluster: it adds the files to read, and
// has the rows for a file of this machine come to the caller. It opens that file; nil
// if there is none.
func (cat *catalog) prepareForCluster(ctx context.Context, g *dag.Graph) (*dag.Graph, *localTarget, error) {
	inputs, err := cat.opener.Seen.Inputs(g.Scans())
	if err != nil {
		return nil, nil, err
	}
	g, sink := withRowsToCaller(g)
	g.Inputs = inputs
	if err := g.Check(); err != nil {
		return nil, nil, errkind.Internal.Errorf("internal: the plan for the cluster: %w", err)
	}
	if sink == nil {
		return g, nil, nil
	}
	out, err := cat.opener.NewSink(ctx, sink.Path, sink.Schema, sink.Options)
	if err != nil {
		return nil, nil, err
	}
	return g, &localTarget{path: sink.Path, sink: out, show: func() error { return cat.opener.Commit(ctx) }}, nil
}

// withRowsToCaller is a copy of a graph that hands the rows of its local sink to the
// caller, and that sink. Check has seen to it that there is no other result.
func withRowsToCaller(g *dag.Graph) (*dag.Graph, *dag.Sink) {
	c := *g
	for i, st := range g.Stages {
		last := len(st.Ops) - 1
		sink, ok := st.Ops[last].Spec.(*dag.Sink)
		if !ok || registry.Lookup(sink.Path).WorkersWrite {
			continue
		}
		end := *st
		end.Ops = append([]dag.Op(nil), st.Ops...)
		end.Ops[last].Spec = &dag.Result{Columns: sink.Columns}
		c.Stages = append([]*dag.Stage(nil), g.Stages...)
		c.Stages[i], c.Schema = &end, sink.Schema
		return &c, sink
	}
	return &c, nil
}

// write takes rows of the graph.
func (l *localTarget) write(cols []arrow.Array, rows int) error {
	l.rows += int64(rows)
	return l.sink.Write(cols, rows)
}

// commitOrAbort makes the file visible if the query has succeeded, and undoes it otherwise. The query's other files are there by then: there is no one step
// for both, and theirs is the one that is likelier to be refused.
func (l *localTarget) commitOrAbort(err error, others []string) error {
	if err == nil {
		if err = l.sink.Commit(); err == nil {
			err = l.show()
		}
		if err != nil && len(others) > 0 {
			err = fmt.Errorf("%s was written, this was not: %s", strings.Join(others, ", "), err) // not %w: the query must not be run again
		}
	}
	if err != nil {
		err = errors.Join(err, l.sink.Abort())
	}
	return err
}

// checkSingleResult refuses a query that has more to give to this machine than the rows
// of one result, which is all that comes back from a cluster. It returns nil where nothing is wrong.
func checkSingleResult(st *ast.Statement, meaning analyze.Statement) *parser.Diagnostic {
	var plan *logical.Sink
	switch m := meaning.(type) {
	case *analyze.Query:
		plan = m.Plan
	case *analyze.Explain:
		plan = m.Plan
	default:
		return nil
	}
	results := 0
	if plan.Target == nil {
		results++
	}
	local := "" // the last of them
	for _, t := range analyze.Targets(plan) {
		if !registry.Lookup(t.Path).WorkersWrite {
			results++
			local = t.Path
		}
	}
	if results < 2 {
		return nil
	}
	var at ast.Node = st
	if pipe, ok := st.Body.(*ast.Pipeline); ok {
		for _, v := range pipe.Verbs {
			if tee, ok := v.(*ast.Tee); ok {
				at = tee
			}
		}
	}
	where := "is on its disk"
	if registry.Lookup(local).Shared {
		where = "is written by it"
	}
	return parser.At(at, "TEE INTO a file of SDFS instead, and fetch it afterwards: rainsql fs get NAME "+places.ShellWord(path.Base(local)),
		"a query on a cluster gives this machine one result, and this one has %d: '%s' %s", results, secrets.Mask(local), where)
}
