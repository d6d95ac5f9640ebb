// Package admin inspects and changes a cluster: its nodes, jobs, settings, tokens and logs. Each
// operation is a method of Admin that writes its result to an Output. The cluster checks the
// client's role.
package admin

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
)

// Admin runs operations with one client. It is not safe for concurrent use.
type Admin struct {
	Client *client.Client
	// Addrs are the server addresses that Client was created with.
	Addrs []string
	// Wait is the caller's timeout for an operation. If the cluster has no leader, a listing waits
	// for half of the timeout and then falls back to one node's local state.
	Wait time.Duration
	// Out receives results and notices. It may be nil if only the Listing method is called.
	Out Output
	// Format is the output format of tables. If it is empty, Out chooses the format.
	Format string
}

// An Output receives the notices and the results of an operation, as text or as tables.
type Output interface {
	io.Writer
	Table(t listing.Table, format string) error
	// Noticef reports a line that is not part of the result.
	Noticef(format string, args ...any)
	// Sanitizer returns the function to apply to untrusted text in a result, or nil if none is
	// needed.
	Sanitizer() func(string) string
	UsesColor() bool
}

// These errors are returned by operations that have already written the details to their Output.
var (
	// ErrProblems means that a check found problems.
	ErrProblems = errors.New("damaged")
	// ErrNoMatch means that a search found no matching lines.
	ErrNoMatch = errors.New("no lines matched")
	// ErrIncomplete means that some servers or files were not searched.
	ErrIncomplete = errkind.Unavailable.New("the search was incomplete")
	// ErrNoSuchFile means that a glob matched no log file on any server.
	ErrNoSuchFile = errkind.NotFound.New("a file pattern matched no files")
)

// Listing returns the named system table of the cluster. It is an engine.ClusterListing.
func (a *Admin) Listing(ctx context.Context, what string) (listing.Table, error) {
	switch what {
	case "NODES":
		return a.listNodes(ctx)
	case "JOBS":
		return a.listJobs(ctx, "")
	case "RING":
		return a.listRing(ctx)
	case "BLOCKS":
		return listBlocks(ctx, a.Client)
	case "METRICS":
		return listMetrics(ctx, a.Client)
	}
	return listTasks(ctx, a.Client, 0)
}

// Propose appends an entry to the Raft log. It returns an error if the state machine rejects the
// entry.
func Propose(ctx context.Context, c *client.Client, e state.Entry) error {
	o, err := c.Propose(ctx, e)
	return errors.Join(err, o.Err)
}

func (a *Admin) readNodes(ctx context.Context) (resp *api.ReadResponse, stale, err error) {
	return a.read(ctx, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
}

// read fetches part of the cluster state for a listing. If the leader cannot be queried, it falls
// back to one node's local state and reports the leader's error in the stale return value.
func (a *Admin) read(ctx context.Context, req *api.ReadRequest) (resp *api.ReadResponse, stale, err error) {
	brief, cancel := context.WithTimeout(ctx, a.Wait/2)
	defer cancel()
	resp, err = a.Client.Read(brief, req)
	if err == nil || errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrUnreachable) {
		return resp, nil, err
	}
	// Without a quorum, the local state of the responding node is the best available.
	req.Local = true
	resp, lerr := a.Client.Read(ctx, req)
	if lerr != nil {
		return nil, nil, lerr
	}
	if a.Out != nil {
		a.Out.Noticef("showing one node's local state as of Raft log entry %d, which may be stale", resp.GetIndex())
	}
	return resp, err, nil
}

// show writes a listing and returns err. If err only means that the listing is incomplete, show
// still writes the available rows.
func (a *Admin) show(t listing.Table, err error) error {
	if len(t.Schema) == 0 {
		return err
	}
	return errors.Join(a.Out.Table(t, a.Format), err)
}

func nullIfEmpty(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// writeText writes a result that contains untrusted text.
func (a *Admin) writeText(text string) error {
	if clean := a.Out.Sanitizer(); clean != nil {
		text = clean(text)
	}
	_, err := io.WriteString(a.Out, text)
	return err
}
