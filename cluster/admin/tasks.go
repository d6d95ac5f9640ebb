package admin

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
)

// tasksTable returns an empty table with the columns of `rainsql tasks`.
func tasksTable() listing.Table {
	t := listing.NewTextTable("id")
	for _, name := range []string{"job", "attempt", "stage", "task"} {
		t.Column(name, types.INT)
	}
	t.Column("node", types.STRING)
	t.Column("since", types.TIMESTAMP)
	taskColumns(&t)
	t.Column("waited_seconds", types.FLOAT)
	t.Column("operators", types.STRING)
	return t
}

// Tasks lists the running tasks of a job, or of all jobs if job is empty.
func (a *Admin) Tasks(ctx context.Context, job string) error {
	var id uint64
	if job != "" {
		var err error
		if id, err = jobID(job); err != nil {
			return err
		}
		resp, err := a.Client.Read(ctx, &api.ReadRequest{
			Local: true, What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: id}},
		})
		if err != nil {
			return err
		}
		if len(resp.GetJobs()) == 0 {
			return unknownJobError(id)
		}
	}
	return a.show(listTasks(ctx, a.Client, id))
}

// listTasks lists the running tasks of a job, or of all jobs if job is 0.
func listTasks(ctx context.Context, c *client.Client, job uint64) (listing.Table, error) {
	resp, err := RunningTasks(ctx, c, job)
	if err != nil {
		return listing.Table{}, err
	}
	t := tasksTable()
	for _, task := range resp.GetTasks() {
		d := task.GetDone()
		t.Add(
			TaskID(task.GetJob(), d), task.GetJob(), task.GetAttempt(), d.GetStage(), d.GetTask(), task.GetNodeName(),
			time.UnixMicro(d.GetBeganMicros()),
			d.GetRowsIn(), d.GetRowsOut(), d.GetBytes(), seconds(time.Duration(d.GetWaitedNanos())),
			task.GetOperators(),
		)
	}
	return t, missingAnswersError(resp.GetSilent())
}

// RunningTasks returns the running tasks of a job, or of all jobs if job is 0.
func RunningTasks(ctx context.Context, c *client.Client, job uint64) (resp *api.TasksResponse, err error) {
	err = c.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewJobsClient(conn).Tasks(ctx, &api.TasksRequest{Job: job})
		return err
	})
	return resp, err
}

// parseTask parses a task ID.
func parseTask(word string) (*api.KillRequest, error) {
	parts := strings.Split(word, ".")
	var n [3]uint64
	for i := range n {
		var err error
		if len(parts) == len(n) {
			n[i], err = strconv.ParseUint(parts[i], 10, 63)
		}
		if err != nil || len(parts) != len(n) {
			return nil, errkind.Usage.Errorf("invalid task ID %q: expected JOB.STAGE.TASK, such as 17.2.0; "+
				"run 'rainsql tasks' to list tasks", word)
		}
	}
	return &api.KillRequest{Job: n[0], Stage: int64(n[1]), Task: int64(n[2])}, nil
}

// KillTask makes a task fail as if its node had died.
func (a *Admin) KillTask(ctx context.Context, task string) error {
	req, err := parseTask(task)
	if err != nil {
		return err
	}
	var resp *api.KillResponse
	err = a.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewJobsClient(conn).Kill(ctx, req)
		return err
	})
	switch {
	case err != nil:
		return err
	case resp.GetRefusal() != "":
		return fmt.Errorf("cannot kill the task: %s", resp.GetRefusal())
	}
	a.Out.Noticef("killed task %s on %s; this aborts attempt %d of job %d",
		task, resp.GetNode(), resp.GetAttempt(), req.GetJob())
	return a.reportReaction(ctx, req.GetJob(), resp.GetAttempt())
}

// maxReactionTime limits how long to wait for a job's next attempt, which may be queued for slots.
const maxReactionTime = 5 * time.Second

// reportReaction reports what happens to a job after one of its attempts is killed.
func (a *Admin) reportReaction(ctx context.Context, job, attempt uint64) error {
	for until := time.Now().Add(maxReactionTime); ; {
		resp, err := a.Client.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: job}}})
		if err != nil {
			return err
		}
		if len(resp.GetJobs()) == 0 {
			return unknownJobError(job)
		}
		j := resp.GetJobs()[0]
		late := time.Now().After(until)
		switch {
		case j.GetStatus() == state.Failed.String():
			a.Out.Noticef("job %d failed as a result: %s", job, j.GetReason())
			return nil
		case j.GetStatus() == state.Queued.String() && late:
			a.Out.Noticef("job %d is waiting for slots to start another attempt", job)
			return nil
		case j.GetEndedMicros() != 0 && j.GetAttempt() == attempt:
			a.Out.Noticef("job %d was about to finish, and ended with status %s anyway", job, j.GetStatus())
			return nil
		case j.GetAttempt() != attempt:
			a.Out.Noticef("job %d is retrying with attempt %d", job, j.GetAttempt())
			return nil
		case late:
			a.Out.Noticef("the outcome of job %d is not known yet; check with 'rainsql job show %d'", job, job)
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(50 * time.Millisecond):
		}
	}
}
