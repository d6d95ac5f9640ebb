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

// A localTarget is the local file that a cluster query writes. There is at most one such file. The
// cluster returns the rows to this process, which writes the file.
type localTarget struct {
	path string
	sink connect.Sink
	rows int64
	show func() error // makes the file visible once the sink has committed
}

// prepareForCluster adds the list of input files to a graph and redirects any local sink so that
// its rows are returned to the caller. It opens and returns the local target, or nil if the graph
// has none.
func (cat *catalog) prepareForCluster(ctx context.Context, g *dag.Graph) (*dag.Graph, *localTarget, error) {
	inputs, err := cat.opener.Seen.Inputs(g.Scans())
	if err != nil {
		return nil, nil, err
	}
	g, sink := withRowsToCaller(g)
	g.Inputs = inputs
	if err := g.Check(); err != nil {
		return nil, nil, errkind.Internal.Errorf("internal: invalid cluster plan: %w", err)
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

// withRowsToCaller returns a copy of graph g in which the rows for the local sink go to the caller
// instead. It also returns the replaced sink. By this point, checkSingleResult has verified that
// the query has no other result.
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

func (l *localTarget) write(cols []arrow.Array, rows int) error {
	l.rows += int64(rows)
	return l.sink.Write(cols, rows)
}

// commitOrAbort commits the file if the query succeeded and aborts it otherwise. The query's other
// files are already committed at this point. The two commits cannot be atomic, so the cluster's
// commit, which is more likely to fail, goes first.
func (l *localTarget) commitOrAbort(err error, others []string) error {
	if err == nil {
		if err = l.sink.Commit(); err == nil {
			err = l.show()
		}
		if err != nil && len(others) > 0 {
			// Don't wrap the error with %w, so that the query is not retried.
			err = fmt.Errorf("%s was written, but the local file was not: %s", strings.Join(others, ", "), err)
		}
	}
	if err != nil {
		err = errors.Join(err, l.sink.Abort())
	}
	return err
}

// checkSingleResult rejects a query that would return more than one result to this machine, because
// a cluster sends back only one stream of rows. It returns nil if the query is valid.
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
	local := "" // path of the last local target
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
	where := "is a local file"
	if registry.Lookup(local).Shared {
		where = "must be written by the client"
	}
	return parser.At(at, "TEE INTO a file in the file store instead, then download it: rainsql fs get NAME "+
		places.ShellWord(path.Base(local)),
		"a query on a cluster can return only one result to this machine, but this query has %d: '%s' %s",
		results, secrets.Mask(local), where)
}
