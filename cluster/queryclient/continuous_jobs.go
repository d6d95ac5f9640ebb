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

// ContinuousJobs manages the continuous jobs of a cluster, for its clients. The client stays the caller's. In a refusal errors.Is finds the
// reason of package state.
type ContinuousJobs struct{ Client *client.Client }

// Create creates a job. It is an error if there is one of that name.
func (c ContinuousJobs) Create(ctx context.Context, name, text string, params, settings map[string]string) error {
	_, err := c.create(ctx, &api.CreateStreamRequest{Name: name, Text: text, Params: params, Settings: settings})
	return err
}

// CreateWithoutAdmin is Create for a job that gets only the rights of the role write, whoever creates it.
func (c ContinuousJobs) CreateWithoutAdmin(ctx context.Context, name, text string, params, settings map[string]string) error {
	_, err := c.create(ctx, &api.CreateStreamRequest{Name: name, Text: text, Params: params, Settings: settings, WithoutAdmin: true})
	return err
}

// Replace changes the text, parameters and settings of the job of a name, which goes on. If there is none, it is created.
func (c ContinuousJobs) Replace(ctx context.Context, name, text string, params, settings map[string]string) error {
	_, err := c.create(ctx, &api.CreateStreamRequest{Name: name, Text: text, Params: params, Settings: settings, Replace: true})
	return err
}

// Folder returns the folder in the store of the job of a name; "": there is none.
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

// Ensure creates a job, unless there is one of that name with the same text, parameters and settings. created reports whether there was none.
func (c ContinuousJobs) Ensure(ctx context.Context, name, text string, params, settings map[string]string) (created bool, err error) {
	existed, err := c.create(ctx, &api.CreateStreamRequest{Name: name, Text: text, Params: params, Settings: settings, Same: true})
	return err == nil && !existed, err
}

func (c ContinuousJobs) create(ctx context.Context, req *api.CreateStreamRequest) (existed bool, err error) {
	if err := state.CheckContinuousJob(state.ContinuousJobSpec{Name: req.GetName(), Text: req.GetText(), Params: req.GetParams(), Settings: req.GetSettings()}); err != nil {
		return false, err // a request may be too large to be sent
	}
	req.Key = make([]byte, len(state.ID{}))
	_, _ = rand.Read(req.Key) // never fails
	var resp *api.CreateStreamResponse
	err = c.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewStreamsClient(conn).Create(ctx, req)
		if status.Code(err) == codes.Unimplemented {
			resp, err = &api.CreateStreamResponse{Refusal: &api.Refusal{Reason: "the server that was asked runs an earlier rainsql, which knows no continuous jobs", Name: req.GetName()}}, nil
		}
		return err
	})
	if err == nil {
		err = client.DecodeRefusal(resp.GetRefusal())
	}
	return resp.GetExisted(), err
}

// actions are the actions of Control.
var actions = map[string]api.StreamAction{
	"PAUSE": api.StreamAction_PAUSE, "RESUME": api.StreamAction_RESUME, "DROP": api.StreamAction_DROP, "DRAIN": api.StreamAction_DRAIN,
}

// Control changes the state of a job, which is named by its name or its id: PAUSE, RESUME, DROP, or DRAIN, after which it writes its open windows and is
// dropped. WaitDrained waits for that.
func (c ContinuousJobs) Control(ctx context.Context, action, name string) error {
	_, err := c.ChangeState(ctx, action, name)
	return err
}

// ChangeState is Control, and returns the job after it.
func (c ContinuousJobs) ChangeState(ctx context.Context, action, name string) (*api.StreamInfo, error) {
	what, ok := actions[action]
	if !ok {
		return nil, fmt.Errorf("%q is nothing to do with a job: use PAUSE, RESUME, DROP or DRAIN", action)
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
	if errors.Is(err, state.ErrNoJob) && tries > 1 && (what == api.StreamAction_DROP || what == api.StreamAction_DRAIN) {
		return job, nil // an earlier try was done, and its answer lost
	}
	return resp.GetJob(), err
}

// drainPollInterval is how often WaitDrained asks.
const drainPollInterval = 200 * time.Millisecond

// WaitDrained waits until a draining job has ended. It returns an error if the job is to go on instead.
func (c ContinuousJobs) WaitDrained(ctx context.Context, id uint64) error {
	for {
		resp, err := c.list(ctx, &api.ListStreamsRequest{Id: id})
		switch {
		case err != nil:
			return err
		case resp.GetNote() != "": // without a leader nothing ends
		case len(resp.GetJobs()) == 0:
			return nil
		case !resp.GetJobs()[0].GetDrains():
			return fmt.Errorf("job %s does not end: it was paused, or told to go on", resp.GetJobs()[0].GetName())
		}
		select {
		case <-time.After(drainPollInterval):
		case <-ctx.Done():
			return fmt.Errorf("the job has not ended yet; it goes on writing what is open: %w", context.Cause(ctx))
		}
	}
}

// Tables returns the files that jobs write anew in each epoch, with the name of the job.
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

// List returns all jobs, with the beginnings of their texts.
func (c ContinuousJobs) List(ctx context.Context) (*api.ListStreamsResponse, error) {
	return c.list(ctx, &api.ListStreamsRequest{})
}

// Find returns a job in full, by its name or its id, and the answer that had it.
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

func (c ContinuousJobs) list(ctx context.Context, req *api.ListStreamsRequest) (resp *api.ListStreamsResponse, err error) {
	err = c.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewStreamsClient(conn).List(ctx, req)
		if status.Code(err) == codes.Unimplemented { // a server of an earlier version has none
			return nil
		}
		return err
	})
	return resp, err
}
