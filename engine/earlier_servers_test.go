package engine_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/planner/dag"
)

// If an older server rejects a plan, queries over JSON fall back to plans that it can decode.
func TestEarlierServers(t *testing.T) {
	e, far := client(t)
	far.before = func(g *dag.Graph) error {
		wire, err := dag.Encode(g)
		if err != nil {
			return err
		}
		for _, new := range []string{`"JSON"`, `"as_written"`, `"optional"`} {
			if bytes.Contains(wire, []byte(new)) {
				return errors.New("not a graph: not a plan: json: unknown field " + new)
			}
		}
		for _, stage := range g.Stages {
			for _, op := range stage.Ops {
				if scan, ok := op.Spec.(*dag.Scan); ok &&
					slices.ContainsFunc(scan.Columns, func(c connect.Column) bool { return c.Type != nil }) {
					return errors.New(`not a graph: not a plan: json: unknown field "type"`)
				}
			}
		}
		return nil
	}
	put(t, far.files, "e.jsonl", `{"a":{"b":1,"c":2},"v":5}`+"\n"+`{"a":{"b":2,"c":3},"v":"x"}`+"\n", 0)
	for query, want := range map[string]string{
		"FROM 'e.jsonl' AGGREGATE sum(a.b) AS s":                                          "s\n3\n",
		"FROM 'e.jsonl' TRANSFORM v SORT v":                                               "v\n5\nx\n",
		"FROM 'e.jsonl' FILTER v = 'x' INTO 'f.jsonl'; FROM 'f.jsonl' TRANSFORM a.c AS c": "c\n3\n",
	} {
		h := &recorder{}
		if err := e.NewSession(nil).Run(t.Context(), "test", query, h); err != nil || h.String() != want {
			t.Errorf("%s: %q, %v; want %q", query, h, err, want)
		}
	}
}

// A query that the cluster rejects for any other reason is not retried.
func TestOtherRefusalIsFinal(t *testing.T) {
	refused := errors.New("ann may not ask")
	for _, query := range []string{"FROM 'a.csv' AGGREGATE sum(n)", "FROM 'a.csv' FOLLOW INTO 'out.csv'"} {
		e, far := client(t)
		far.before = func(*dag.Graph) error { return refused }
		err := e.NewSession(nil).Run(t.Context(), "test", query, &recorder{})
		if !errors.Is(err, refused) || strings.Contains(err.Error(), "another session") || len(far.graphs) != 1 {
			t.Errorf("%s: %v after %d graphs", query, err, len(far.graphs))
		}
	}
}
