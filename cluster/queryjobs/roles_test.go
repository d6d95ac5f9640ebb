package queryjobs

import (
	"fmt"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// TestReadingNeedsRole checks that a caller without the read role cannot see jobs or tasks, and is
// rejected before its graph is read.
func TestReadingNeedsRole(t *testing.T) {
	g := aloneGateway(t, identity.Read)
	_, tasks := g.Tasks(t.Context(), &api.TasksRequest{})
	_, show := g.Show(t.Context(), &api.ShowRequest{Forwarded: true})
	for name, err := range map[string]error{
		"tasks": tasks, "show": show, "run": g.Run(&invalidKeyClient{ctx: t.Context()}),
	} {
		if err == nil || err.Error() != "denied" {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestProgramsOfContinuousJobs checks that an epoch can run programs only if the job's creator had
// permission to run them.
func TestProgramsOfContinuousJobs(t *testing.T) {
	r := recordJob(t, rowsGraph(), 1)
	for i, want := range []codes.Code{codes.PermissionDenied, codes.OK} {
		spec := state.ContinuousJobSpec{
			Name: fmt.Sprint("job", i), User: "ann", Text: "FROM t FOLLOW", Programs: want == codes.OK,
		}
		job := r.record.must(t, state.Entry{Kind: state.StreamCreate, Key: state.ID{3, byte(i)}, Spec: spec})
		if err := r.gateway.checkPermission(t.Context(), job, graphInto(&dag.Exec{})); status.Code(err) != want {
			t.Errorf("programs: %t: %v", spec.Programs, err)
		}
	}
}
