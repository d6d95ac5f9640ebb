package queryclient

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
)

// ContinuousJobs is a client for managing the continuous jobs of a cluster. The caller retains
// ownership of the Client field. If the cluster rejects a request, the error wraps the
// corresponding error from package state.
type ContinuousJobs struct{ Client *client.Client }

// Create creates a job. It returns an error if a job with that name already exists.
func (c ContinuousJobs) Create(ctx context.Context, name, text string, params, settings map[string]string) error {
	_, err := c.create(ctx, &api.CreateStreamRequest{Name: name, Text: text, Params: params, Settings: settings})
	return err
}

// CreateWithoutAdmin is like Create, but the job runs with only the write role, even if its creator
// is an admin.
func (c ContinuousJobs) CreateWithoutAdmin(
	ctx context.Context, name, text string, params, settings map[string]string,
) error {
	_, err := c.create(ctx, &api.CreateStreamRequest{
		Name: name, Text: text, Params: params, Settings: settings, WithoutAdmin: true,
	})
	return err
}

// Replace changes the query, parameters and settings of the named job without stopping it. It
// creates the job if it does not exist.
func (c ContinuousJobs) Replace(ctx context.Context, name, text string, params, settings map[string]string) error {
	_, err := c.create(ctx, &api.CreateStreamRequest{
		Name: name, Text: text, Params: params, Settings: settings, Replace: true,
	})
	return err
}

// Folder returns the named job's directory in the store, or "" if the job does not exist.
func (c ContinuousJobs) Folder(ctx context.Context, name string) (string, error) {
	job, _, err := c.Find(ctx, name)
	if errors.Is(err, state.ErrNoJob) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return state.ContinuousJobFolder(job.GetId()), nil
}

// Ensure creates a job unless one with the same name, query, parameters and settings already
// exists. It reports whether it created the job.
func (c ContinuousJobs) Ensure(
	ctx context.Context, name, text string, params, settings map[string]string,
) (created bool, err error) {
	existed, err := c.create(ctx, &api.CreateStreamRequest{
		Name: name, Text: text, Params: params, Settings: settings, Same: true,
	})
	return err == nil && !existed, err
}

func (c ContinuousJobs) create(ctx context.Context, req *api.CreateStreamRequest) (existed bool, err error) {
	if err := state.CheckContinuousJob(state.ContinuousJobSpec{
		Name: req.GetName(), Text: req.GetText(), Params: req.GetParams(), Settings: req.GetSettings(),
	}); err != nil {
		return false, err // validate on the client, because the request may be too large to send
	}
	req.Key = make([]byte, len(state.ID{}))
	_, _ = rand.Read(req.Key) // cannot fail
	var resp *api.CreateStreamResponse
	err = c.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewStreamsClient(conn).Create(ctx, req)
		if status.Code(err) == codes.Unimplemented {
			resp, err = &api.CreateStreamResponse{
				Refusal: &api.Refusal{
					Reason: "the server runs an older version of rainsql that does not support continuous jobs",
					Name:   req.GetName(),
				},
			}, nil
		}
		return err
	})
	if err == nil {
		err = client.DecodeRefusal(resp.GetRefusal())
	}
	return resp.GetExisted(), err
}

// actions maps the action names that Control accepts to their API values.
var actions = map[string]api.StreamAction{
	"PAUSE": api.StreamAction_PAUSE, "RESUME": api.StreamAction_RESUME, "DROP": api.StreamAction_DROP,
	"DRAIN": api.StreamAction_DRAIN,
}

// Control applies an action to the job with the given name or ID. The action is PAUSE, RESUME, DROP
// or DRAIN. A draining job writes its open windows and is then dropped; use WaitDrained to wait for
// this.
func (c ContinuousJobs) Control(ctx context.Context, action, name string) error {
	_, err := c.ChangeState(ctx, action, name)
	return err
}

// ChangeState is like Control but also returns the updated job.
func (c ContinuousJobs) ChangeState(ctx context.Context, action, name string) (*api.StreamInfo, error) {
	what, ok := actions[action]
	if !ok {
		return nil, fmt.Errorf("unknown job action %q; use PAUSE, RESUME, DROP or DRAIN", action)
	}
	job, _, err := c.Find(ctx, name)
	if err != nil {
		return nil, err
	}
	tries := 0
	var resp *api.ControlStreamResponse
	err = c.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		tries++
		resp, err = api.NewStreamsClient(conn).Control(ctx, &api.ControlStreamRequest{Id: job.GetId(), Action: what})
		return err
	})
	if err == nil {
		err = client.DecodeRefusal(resp.GetRefusal())
	}
	if errors.Is(err, state.ErrNoJob) && tries > 1 &&
		(what == api.StreamAction_DROP || what == api.StreamAction_DRAIN) {
		return job, nil // an earlier attempt succeeded, but its response was lost
	}
	return resp.GetJob(), err
}

// drainPollInterval is how often WaitDrained polls the job.
const drainPollInterval = 200 * time.Millisecond

// WaitDrained waits until a draining job has ended. It returns an error if the job is paused or
// resumed instead.
func (c ContinuousJobs) WaitDrained(ctx context.Context, id uint64) error {
	for {
		resp, err := c.list(ctx, &api.ListStreamsRequest{Id: id})
		switch {
		case err != nil:
			return err
		case resp.GetNote() != "": // a job cannot end while there is no leader, so keep waiting
		case len(resp.GetJobs()) == 0:
			return nil
		case !resp.GetJobs()[0].GetDrains():
			return fmt.Errorf("job %s is no longer draining: it was paused or resumed", resp.GetJobs()[0].GetName())
		}
		select {
		case <-time.After(drainPollInterval):
		case <-ctx.Done():
			return fmt.Errorf("the job is still draining (writing the results of its open windows): %w",
				context.Cause(ctx))
		}
	}
}

// Tables returns the files that jobs rewrite in every epoch. The result maps each file to the name
// of the job that writes it.
func (c ContinuousJobs) Tables(ctx context.Context) (map[string]string, error) {
	resp, err := c.List(ctx)
	tables := map[string]string{}
	for _, job := range resp.GetJobs() {
		for _, path := range job.GetTables() {
			tables[path] = job.GetName()
		}
	}
	return tables, err
}

// List returns all jobs, with their queries truncated.
func (c ContinuousJobs) List(ctx context.Context) (*api.ListStreamsResponse, error) {
	return c.list(ctx, &api.ListStreamsRequest{})
}

// Find returns the full details of the job with the given name or ID, along with the server's
// response.
func (c ContinuousJobs) Find(ctx context.Context, name string) (*api.StreamInfo, *api.ListStreamsResponse, error) {
	if err := state.CheckContinuousJobName(name); err != nil {
		return nil, nil, err
	}
	resp, err := c.list(ctx, &api.ListStreamsRequest{Name: name})
	if err != nil {
		return nil, nil, err
	}
	if len(resp.GetJobs()) == 0 {
		return nil, resp, &state.Refusal{Reason: state.ErrNoJob, Name: name, Detail: resp.GetNote()}
	}
	return resp.GetJobs()[0], resp, nil
}

func (c ContinuousJobs) list(
	ctx context.Context, req *api.ListStreamsRequest,
) (resp *api.ListStreamsResponse, err error) {
	err = c.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewStreamsClient(conn).List(ctx, req)
		if status.Code(err) == codes.Unimplemented { // older servers have no continuous jobs
			return nil
		}
		return err
	})
	return resp, err
}

// Status returns the status of the named job and its most recent error, or "" if it has not failed.
func (c ContinuousJobs) Status(ctx context.Context, name string) (string, string, error) {
	job, _, err := c.Find(ctx, name)
	return job.GetStatus(), job.GetReason(), err
}
