package queryjobs

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/internal/enginetest"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
)

// graphOf plans a query over t.csv.
func graphOf(t *testing.T, query string) *dag.Graph {
	t.Helper()
	file := filepath.Join(t.TempDir(), "t.csv")
	if err := os.WriteFile(file, []byte("id,n\n1,2\n3,4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var g *dag.Graph
	planned := errors.New("planned")
	_, err := enginetest.Run(t, engine.Config{
		Parallelism: 2, SplitBytes: 4, Store: sdfs.Config{Dir: t.TempDir()},
		Run: func(_ context.Context, of *dag.Graph, _ *task.Runtime, _ *task.Stats) (*task.Report, error) {
			g = of
			return nil, planned
		},
	}, nil, "test.rql", "FROM '"+file+"' "+query)
	if g == nil {
		t.Fatal(err)
	}
	return g
}

// invalidKeyClient is a fake client that submits a job with an invalid key.
type invalidKeyClient struct {
	grpc.BidiStreamingServer[api.RunRequest, api.RunResponse]
	ctx  context.Context // stream context
	rest []*api.RunRequest
}

func (a *invalidKeyClient) Context() context.Context { return a.ctx }

func (a *invalidKeyClient) Recv() (*api.RunRequest, error) {
	if len(a.rest) == 0 {
		return nil, io.EOF
	}
	m := a.rest[0]
	a.rest = a.rest[1:]
	return m, nil
}

// TestRunRefused checks that unauthorized and invalid graphs are rejected before any work is done.
func TestRunRefused(t *testing.T) {
	wide := graphOf(t, "AGGREGATE count(*) AS c BY n")
	for _, st := range wide.Stages[:len(wide.Stages)-1] {
		st.Tasks = 1 << 12 // this is within the limit for a single stage
	}
	// This error comes from the next check, so it shows that the graph was accepted.
	const key = "the job key must be 16 bytes long"
	for name, tc := range map[string]struct {
		g    *dag.Graph
		role identity.Role
		want string
	}{
		"reads":                {graphOf(t, "SORT n"), identity.Read, key},
		"writes, may read":     {graphOf(t, "INTO 'out.csv'"), identity.Read, "denied"},
		"writes":               {graphOf(t, "INTO 'out.csv'"), identity.Write, key},
		"runs a program":       {graphOf(t, "TRANSFORM USING EXEC 'cat'"), identity.Admin, key},
		"a program, may write": {graphOf(t, "TRANSFORM USING EXEC 'cat'"), identity.Write, "denied"},
		"too many ways":        {wide, identity.Admin, "reduce the parallelism"},
	} {
		data, err := dag.Encode(tc.g)
		if err != nil {
			t.Fatal(err)
		}
		g := &Gateway{
			results: newResultCache(maxCachedResults),
			gatewayCfg: GatewayConfig{RequireRole: func(_ context.Context, need identity.Role) error {
				if need > tc.role {
					return status.Error(codes.PermissionDenied, "denied")
				}
				return nil
			}},
		}
		s := &invalidKeyClient{
			ctx: t.Context(), rest: []*api.RunRequest{
				{What: &api.RunRequest_Submit{Submit: &api.Submit{Run: &api.Run{GraphBytes: int64(len(data))}}}},
			},
		}
		_ = SendGraph(data, func(piece []byte) error {
			s.rest = append(s.rest, &api.RunRequest{What: &api.RunRequest_Graph{Graph: piece}})
			return nil
		})
		if err := g.Run(s); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
