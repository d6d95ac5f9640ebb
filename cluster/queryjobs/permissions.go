package queryjobs

import (
	"context"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/planner/dag"
)

// checkPermission returns an error if the caller is not allowed to run a graph. Epochs of a
// continuous job are submitted by a server, which has every role, so they are checked against the
// role of the job's creator.
func (g *Gateway) checkPermission(ctx context.Context, continuous uint64, graph *dag.Graph) error {
	need := requiredRole(graph)
	if continuous != 0 {
		job, ok := g.cfg.Log.State().ContinuousJob(continuous)
		switch {
		case !ok:
			return status.Errorf(codes.FailedPrecondition, "continuous job %d does not exist", continuous)
		case need == identity.Admin && !job.Spec.Programs:
			return status.Errorf(codes.PermissionDenied,
				"running a program requires the admin role, which the job's creator did not have")
		}
		need = identity.Node
	}
	if err := g.gatewayCfg.RequireRole(ctx, need); err != nil {
		return err
	}
	return g.checkProtectedFiles(ctx, continuous, graph.Targets())
}

// requiredRole returns the minimum role required to run a graph. Running a program requires the
// admin role, because the program has the server's privileges and can read its keys.
func requiredRole(g *dag.Graph) identity.Role {
	for _, st := range g.Stages {
		for _, o := range st.Ops {
			if _, ok := o.Spec.(*dag.Exec); ok {
				return identity.Admin
			}
		}
	}
	if len(g.Targets()) > 0 {
		return identity.Write
	}
	return identity.Read
}

// checkProtectedFiles returns an error if a query would modify a system file without the admin
// role. It is called once at the start for the output files of a graph, and again at commit time,
// when the partition values in the paths are known.
func (g *Gateway) checkProtectedFiles(ctx context.Context, continuous uint64, names []string) error {
	for _, name := range names {
		if !state.IsProtected(name) {
			continue
		}
		isAllowed := g.gatewayCfg.RequireRole(ctx, identity.Admin) == nil
		if continuous != 0 {
			job, ok := g.cfg.Log.State().ContinuousJob(continuous)
			isAllowed = ok && job.Spec.Programs || strings.HasPrefix(name, state.ContinuousJobFolder(continuous))
		}
		if !isAllowed {
			return ProtectedFileError(name)
		}
	}
	return nil
}

// ProtectedFileError returns the error for an unauthorized change to a protected file (see
// state.IsProtected).
func ProtectedFileError(name string) error {
	return status.Errorf(codes.PermissionDenied,
		"changing %q requires the admin role: %s is reserved for rainsql's internal files", name, state.SystemFolder)
}
