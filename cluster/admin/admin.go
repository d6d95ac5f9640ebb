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
	// Addrs are the addresses that Client was given.
	Addrs []string
	// Wait is the deadline that the caller gives an operation. Without a leader, a listing uses the
	// state of one node after half of it.
	Wait time.Duration
	// Out takes results and notices. Only Listing works without it.
	Out Output
	// Format is that of tables; "" leaves the choice to Out.
	Format string
}

// Output takes the results of an operation, as text or as tables, and its notices.
type Output interface {
	io.Writer
	Table(t listing.Table, format string) error
	// Noticef reports a line that is not part of the result.
	Noticef(format string, args ...any)
	// Sanitizer returns the function to apply to untrusted text in a result, or nil if none is needed.
	Sanitizer() func(string) string
	UsesColor() bool
}

// These errors end an operation that has already written the details to its Output.
var (
	// ErrProblems means that a check found problems.
	ErrProblems = errors.New("damaged")
	// ErrNoMatch means that a search selected no line.
	ErrNoMatch = errors.New("no line was selected")
	// ErrIncomplete means that some servers or files were not searched.
	ErrIncomplete = errkind.Unavailable.New("not all was searched")
	// ErrNoSuchFile means that a glob matched no log file on any server.
	ErrNoSuchFile = errkind.NotFound.New("a pattern fits no file")
)

// Listing returns a system table of the cluster. It is an engine.ClusterListing.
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

// Propose appends an entry to the Raft log, and returns a refusal as an error.
func Propose(ctx context.Context, c *client.Client, e state.Entry) error {
	o, err := c.Propose(ctx, e)
	return errors.Join(err, o.Err)
}

func (a *Admin) readNodes(ctx context.Context) (resp *api.ReadResponse, stale, err error) {
	return a.read(ctx, &api.ReadRequest{What: &api.ReadRequest_Nodes{Nodes: &api.Nothing{}}})
}

// read asks for something of the state, for a listing. stale is why it is of one node's copy.
func (a *Admin) read(ctx context.Context, req *api.ReadRequest) (resp *api.ReadResponse, stale, err error) {
	brief, cancel := context.WithTimeout(ctx, a.Wait/2)
	defer cancel()
	resp, err = a.Client.Read(brief, req)
	if err == nil || errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrUnreachable) {
		return resp, nil, err
	}
	// Without a majority the copy of the node that answers is the best answer.
	req.Local = true
	resp, lerr := a.Client.Read(ctx, req)
	if lerr != nil {
		return nil, nil, lerr
	}
	if a.Out != nil {
		a.Out.Noticef("What follows is the copy of one node, at entry %d of the log, and may be old.", resp.GetIndex())
	}
	return resp, err, nil
}

// show shows a listing, even beside an error that names its missing part: the command has failed then.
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
