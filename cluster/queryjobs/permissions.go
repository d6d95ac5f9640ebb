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

// checkPermission returns an error if the caller may not run a graph. An epoch of a continuous job
// comes from a server, which has every role, so the role of the job's creator counts.
func (g *Gateway) checkPermission(ctx context.Context, continuous uint64, graph *dag.Graph) error {
	need := requiredRole(graph)
	if continuous != 0 {
		job, ok := g.cfg.Log.State().ContinuousJob(continuous)
		switch {
		case !ok:
			return status.Errorf(codes.FailedPrecondition, "there is no continuous job %d", continuous)
		case need == identity.Admin && !job.Spec.Programs:
			return status.Errorf(codes.PermissionDenied, "running a program needs the role admin, which the job's creator did not have")
		}
		need = identity.Node
	}
	if err := g.gatewayCfg.RequireRole(ctx, need); err != nil {
		return err
	}
	return g.checkProtectedFiles(ctx, continuous, graph.Targets())
}

// requiredRole returns the role that may run a graph. A program can do what the server can, and read its keys.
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

// checkProtectedFiles returns an error if a query changes a system file without the admin role. It
// runs for the targets of a graph, and again at the commit, since partition values in a target are
// known only then.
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

// ProtectedFileError refuses a change of a file for which state.IsProtected is true.
func ProtectedFileError(name string) error {
	return status.Errorf(codes.PermissionDenied, "changing %q needs the role admin: %s is reserved for rainsql's own files", name, state.SystemFolder)
}
