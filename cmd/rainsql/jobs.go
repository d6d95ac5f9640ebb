package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
)

const jobsText = `Lists the continuous jobs of a cluster and below them its queries: those that
wait for slots (queued), those that run, and the last thousand that have ended
(done, failed, cancelled), in the order in which they were submitted, the
newest last.

seconds: from submission to the end, or to now; attempts: times it was
started; slots: tasks of a stage that may run at once; gateway: the node that
runs it for its client; rows: returned or written; reason: why the job, or the
last attempt of a running one, failed or was cancelled.

A continuous job has a name. It is running, waiting ('rainsql job show' says
for what), failing (and retried), draining or paused. gateway: the node that
drives it; rows: input rows used; epoch: times it has written results; lag:
seconds it is behind. Each of its epochs is a query, too; --epochs lists those
that ended last.`

const cancelText = `Cancels a running or queued query. None of its output files appear. Its client
is told who cancelled it.`

// newJobCommands are the commands that look at the queries of a cluster and end them.
func newJobCommands(std streams) []*cobra.Command {
	group := func(use, short string) *cobra.Command {
		return &cobra.Command{Use: use, Short: short, Args: noArgs, RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	}
	list, lf := newClusterCommand(std, "jobs", "List the continuous jobs and queries of a cluster", noArgs, true, (*clusterFlags).jobs)
	list.Long = jobsText
	list.Flags().StringVar(&lf.epochs, "epochs", "", "list only the last epochs of the continuous job `NAME`")
	job := group("job", "Show, cancel, pause, resume or drop a job")
	show, sf := newClusterCommand(std, "show NAME|ID", "Show a job and the progress of its stages", argumentRange(1, 1), true, (*clusterFlags).jobShow)
	show.Long, show.ValidArgsFunction = showText, sf.completeJobs(false)
	show.Flags().BoolVar(&sf.tasks, "tasks", false, "list tasks instead of stages")
	show.Flags().BoolVar(&sf.stages, "stages", false, "of a continuous job, list the stages of its last epoch")
	cancel, cf := newClusterCommand(std, "cancel ID", "Cancel a query by its id", argumentRange(1, 1), false, (*clusterFlags).jobCancel)
	cancel.Long, cancel.ValidArgsFunction = cancelText, cf.completeJobs(true)
	job.AddCommand(show, cancel)
	job.AddCommand(newContinuousCommands(std)...)
	tasks, tf := newClusterCommand(std, "tasks [JOB]", "List the running tasks of queries", argumentRange(0, 1), true, (*clusterFlags).taskList)
	tasks.Long, tasks.ValidArgsFunction = tasksText, tf.completeJobs(true)
	task := group("task", "Make a task of a query fail")
	kill, kf := newClusterCommand(std, "kill ID", "Make a task fail as if its node had died", argumentRange(1, 1), false, (*clusterFlags).taskKill)
	kill.Long, kill.ValidArgsFunction = killText, kf.completeOne(kf.completeTasks)
	task.AddCommand(kill)
	return []*cobra.Command{list, job, tasks, task}
}

// jobsTable has the columns of `rainsql jobs`.
func jobsTable() listing.Table {
	var t listing.Table
	t.Column("id", types.INT)
	t.Column("name", types.STRING)
	t.Column("status", types.STRING)
	t.Column("user", types.STRING)
	t.Column("submitted", types.TIMESTAMP)
	t.Column("seconds", types.FLOAT)
	t.Column("attempts", types.INT)
	t.Column("slots", types.INT)
	t.Column("gateway", types.STRING)
	t.Column("rows", types.INT)
	t.Column("epoch", types.INT)
	t.Column("lag", types.FLOAT)
	t.Column("reason", types.STRING)
	t.Column("query", types.STRING)
	return t
}

// jobs is `rainsql jobs`.
func (f *clusterFlags) jobs(ctx context.Context, c *client.Client, _ []string) error {
	return f.show(f.listJobs(ctx, c))
}

func (f *clusterFlags) listJobs(ctx context.Context, c *client.Client) (listing.Table, error) {
	var of uint64 // the job whose epochs are asked for
	if f.epochs != "" {
		one, _, err := queryclient.ContinuousJobs{Client: c}.Find(ctx, f.epochs)
		if err != nil {
			return listing.Table{}, f.explainMissingJob(ctx, c, f.epochs, err)
		}
		of = one.GetId()
	}
	resp, stale, err := f.read(ctx, c, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Stream: of}}})
	if err != nil {
		return listing.Table{}, err
	}
	t := jobsTable()
	if of == 0 {
		stale = errors.Join(stale, addContinuous(ctx, c, &t))
	}
	for _, j := range resp.GetJobs() {
		var rows any
		if j.GetStatus() == state.Done.String() {
			rows = j.GetRows()
		}
		t.Add(
			j.GetId(), nil, j.GetStatus(), j.GetUser(), time.UnixMicro(j.GetSubmittedMicros()), seconds(jobTime(j, resp.GetNowMicros())),
			j.GetAttempts(), j.GetSlots(), j.GetGatewayName(), rows, nil, nil, text(j.GetReason()), text(j.GetText()),
		)
	}
	return t, stale
}

// jobTime is how long a job has taken, with the time that it waited.
func jobTime(j *api.JobInfo, now int64) time.Duration {
	if end := j.GetEndedMicros(); end != 0 {
		now = end
	}
	return time.Duration(max(0, now-j.GetSubmittedMicros())) * time.Microsecond
}

// seconds is a time in a listing.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// text is a text in a listing, or NULL if there is none.
func text(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// jobID reads the id of a job.
func jobID(word string) (uint64, error) {
	id, err := strconv.ParseUint(word, 10, 64)
	if err != nil || id == 0 {
		return 0, usagef("%q: a job is named by its number; 'rainsql jobs' lists them", word)
	}
	return id, nil
}

func unknownJobError(id uint64) error {
	return fmt.Errorf("no job %d in the cluster; 'rainsql jobs' lists those that it knows", id)
}

// jobStillRunsError is the error for a continuous job that was not cancelled.
func jobStillRunsError(j *api.StreamInfo) error {
	return fmt.Errorf("job %s is continuous, and goes on: 'rainsql job drop %s' ends it, 'rainsql job pause %s' has it stand still", j.GetName(), j.GetName(), j.GetName())
}

func (f *clusterFlags) jobCancel(ctx context.Context, c *client.Client, args []string) error {
	id, err := jobID(args[0])
	if err != nil {
		if one, _, err := (queryclient.ContinuousJobs{Client: c}).Find(ctx, args[0]); err == nil {
			return jobStillRunsError(one)
		}
		return err
	}
	var resp *api.CancelResponse
	err = c.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewJobsClient(conn).Cancel(ctx, &api.CancelRequest{Job: id})
		return err
	})
	j := resp.GetJob()
	switch {
	case err != nil:
		return err
	case resp.GetEnded():
		fmt.Fprintf(f.std.err, "job %d was cancelled\n", id)
	case j == nil:
		if one, _, err := (queryclient.ContinuousJobs{Client: c}).Find(ctx, args[0]); err == nil {
			return jobStillRunsError(one)
		}
		return unknownJobError(id)
	case j.GetStatus() == state.Cancelled.String():
		fmt.Fprintf(f.std.err, "job %d was cancelled already: %s\n", id, f.std.cleanError(j.GetReason()))
	case j.GetStatus() == state.Failed.String():
		return fmt.Errorf("job %d has ended already, it failed: %s", id, j.GetReason())
	default:
		return fmt.Errorf("job %d has ended already: it is %s", id, j.GetStatus())
	}
	return nil
}
