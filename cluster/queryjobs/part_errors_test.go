package queryjobs

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestVerdictOfLimits checks that a query that exceeds a server's limit is not retried, even if
// other errors occur with it.
func TestVerdictOfLimits(t *testing.T) {
	for _, limit := range []error{
		&op.ExhaustedError{Operator: "replace", Holds: 2, Limit: 1}, timeLimitError(time.Hour),
	} {
		for _, err := range []error{
			limit, errors.Join(limit, context.Canceled), errors.Join(&peerError{err: context.Canceled}, limit),
			&peerError{err: limit},
		} {
			if got := classifyPartError(err).GetEnd(); got != api.PartEnd_QUERY {
				t.Errorf("%v: %v", err, got)
			}
		}
	}
	if got := classifyPartError(context.Canceled).GetEnd(); got != api.PartEnd_SURROUNDINGS {
		t.Errorf("the end of a connection: %v", got)
	}
}

// TestErrorsOnLinks checks that links forward query errors, but not errors that a retry could fix.
func TestErrorsOnLinks(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	p := &part{worker: r.gateway.worker, graph: r.graph, ctx: t.Context()}
	sends := p.linkConfig(r.graph.Stages[0].Outputs[0]).SendsError
	for err, want := range map[error]bool{
		errors.New("division by zero"): true, &peerError{err: errNoAnswer}: false, dag.ErrChanged: false,
	} {
		if got := sends(err); got != want {
			t.Errorf("%v is sent: %t", err, got)
		}
	}
}
