package main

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
	"github.com/rainsql/rainsql/internal/listing"
)

const tasksText = `Lists the running tasks of one job or of all, each with the rows read or
received (rows_in), the rows passed on (rows_out), the file bytes read, and
the time spent waiting for other tasks. 'rainsql job show' tells of tasks that
have ended.`

const killText = `Makes a task fail as if its node had died, to test recovery: the job's current
attempt ends on all nodes and a new one starts, on other nodes if they have
slots. A job that has already returned rows fails. ID is the id of a task in
'rainsql tasks'.`

// tasksTable has the columns of `rainsql tasks`.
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

// taskList is `rainsql tasks`.
func (f *clusterFlags) taskList(ctx context.Context, c *client.Client, args []string) error {
	var id uint64
	if len(args) > 0 {
		var err error
		if id, err = jobID(args[0]); err != nil {
			return err
		}
		resp, err := c.Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: id}}})
		if err != nil {
			return err
		}
		if len(resp.GetJobs()) == 0 {
			return unknownJobError(id)
		}
	}
	return f.show(listTasks(ctx, c, id))
}

// listTasks lists the tasks that run now, of a job or, for 0, of all.
func listTasks(ctx context.Context, c *client.Client, job uint64) (listing.Table, error) {
	resp, err := runningTasks(ctx, c, job)
	if err != nil {
		return listing.Table{}, err
	}
	t := tasksTable()
	for _, task := range resp.GetTasks() {
		d := task.GetDone()
		t.Add(
			taskID(task.GetJob(), d), task.GetJob(), task.GetAttempt(), d.GetStage(), d.GetTask(), task.GetNodeName(), time.UnixMicro(d.GetBeganMicros()),
			d.GetRowsIn(), d.GetRowsOut(), d.GetBytes(), seconds(time.Duration(d.GetWaitedNanos())), task.GetOperators(),
		)
	}
	return t, missingAnswersError(resp.GetSilent())
}

// runningTasks are the tasks that run now, of a job or, for 0, of all.
func runningTasks(ctx context.Context, c *client.Client, job uint64) (resp *api.TasksResponse, err error) {
	err = c.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewJobsClient(conn).Tasks(ctx, &api.TasksRequest{Job: job})
		return err
	})
	return resp, err
}

// parseTask reads the id of a task.
func parseTask(word string) (*api.KillRequest, error) {
	parts := strings.Split(word, ".")
	var n [3]uint64
	for i := range n {
		var err error
		if len(parts) == len(n) {
			n[i], err = strconv.ParseUint(parts[i], 10, 63)
		}
		if err != nil || len(parts) != len(n) {
			return nil, usagef("%q: a task is named JOB.STAGE.TASK, such as 17.2.0; 'rainsql tasks' lists them", word)
		}
	}
	return &api.KillRequest{Job: n[0], Stage: int64(n[1]), Task: int64(n[2])}, nil
}

// taskKill is `rainsql task kill`.
func (f *clusterFlags) taskKill(ctx context.Context, c *client.Client, args []string) error {
	req, err := parseTask(args[0])
	if err != nil {
		return err
	}
	var resp *api.KillResponse
	err = c.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewJobsClient(conn).Kill(ctx, req)
		return err
	})
	switch {
	case err != nil:
		return err
	case resp.GetRefusal() != "":
		return fmt.Errorf("nothing was killed: %s", resp.GetRefusal())
	}
	fmt.Fprintf(f.std.err, "task %s was killed on %s, and with it attempt %d of job %d\n", args[0], resp.GetNode(), resp.GetAttempt(), req.GetJob())
	return f.reportReaction(ctx, c, req.GetJob(), resp.GetAttempt())
}

// maxReactionTime bounds the wait for the next attempt of a job, which may have to wait for slots.
const maxReactionTime = 5 * time.Second

// reportReaction reports the job's reaction to the end of a killed attempt.
func (f *clusterFlags) reportReaction(ctx context.Context, c *client.Client, job, attempt uint64) error {
	for until := time.Now().Add(maxReactionTime); ; {
		resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: job}}})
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
			fmt.Fprintf(f.std.err, "job %d has failed by that: %s\n", job, f.std.cleanError(j.GetReason()))
			return nil
		case j.GetStatus() == state.Queued.String() && late:
			fmt.Fprintf(f.std.err, "job %d waits for slots for another\n", job)
			return nil
		case j.GetEndedMicros() != 0 && j.GetAttempt() == attempt:
			fmt.Fprintf(f.std.err, "job %d is %s all the same: it was about to end\n", job, j.GetStatus())
			return nil
		case j.GetAttempt() != attempt:
			fmt.Fprintf(f.std.err, "job %d goes on in attempt %d\n", job, j.GetAttempt())
			return nil
		case late:
			fmt.Fprintf(f.std.err, "the log does not tell yet what becomes of job %d: rainsql job show %d\n", job, job)
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(50 * time.Millisecond):
		}
	}
}
