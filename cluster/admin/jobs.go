package admin

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
)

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

// Jobs lists the jobs and queries or, unless epochsOf is "", the last epochs of that continuous job.
func (a *Admin) Jobs(ctx context.Context, epochsOf string) error {
	return a.show(a.listJobs(ctx, epochsOf))
}

func (a *Admin) listJobs(ctx context.Context, epochsOf string) (listing.Table, error) {
	var of uint64 // the job whose epochs are asked for
	if epochsOf != "" {
		one, _, err := queryclient.ContinuousJobs{Client: a.Client}.Find(ctx, epochsOf)
		if err != nil {
			return listing.Table{}, a.explainMissingJob(ctx, epochsOf, err)
		}
		of = one.GetId()
	}
	resp, stale, err := a.read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Stream: of}}})
	if err != nil {
		return listing.Table{}, err
	}
	t := jobsTable()
	if of == 0 {
		stale = errors.Join(stale, addContinuous(ctx, a.Client, &t))
	}
	for _, j := range resp.GetJobs() {
		var rows any
		if j.GetStatus() == state.Done.String() {
			rows = j.GetRows()
		}
		t.Add(
			j.GetId(), nil, j.GetStatus(), j.GetUser(), time.UnixMicro(j.GetSubmittedMicros()), seconds(jobTime(j, resp.GetNowMicros())),
			j.GetAttempts(), j.GetSlots(), j.GetGatewayName(), rows, nil, nil, nullIfEmpty(j.GetReason()), nullIfEmpty(j.GetText()),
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

// jobID reads the id of a job.
func jobID(word string) (uint64, error) {
	id, err := strconv.ParseUint(word, 10, 64)
	if err != nil || id == 0 {
		return 0, errkind.Usage.Errorf("%q: a job is named by its number; 'rainsql jobs' lists them", word)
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

// CancelJob cancels a query.
func (a *Admin) CancelJob(ctx context.Context, job string) error {
	id, err := jobID(job)
	if err != nil {
		if one, _, err := (queryclient.ContinuousJobs{Client: a.Client}).Find(ctx, job); err == nil {
			return jobStillRunsError(one)
		}
		return err
	}
	var resp *api.CancelResponse
	err = a.Client.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewJobsClient(conn).Cancel(ctx, &api.CancelRequest{Job: id})
		return err
	})
	j := resp.GetJob()
	switch {
	case err != nil:
		return err
	case resp.GetEnded():
		a.Out.Noticef("job %d was cancelled", id)
	case j == nil:
		if one, _, err := (queryclient.ContinuousJobs{Client: a.Client}).Find(ctx, job); err == nil {
			return jobStillRunsError(one)
		}
		return unknownJobError(id)
	case j.GetStatus() == state.Cancelled.String():
		a.Out.Noticef("job %d was cancelled already: %s", id, j.GetReason())
	case j.GetStatus() == state.Failed.String():
		return fmt.Errorf("job %d has ended already, it failed: %s", id, j.GetReason())
	default:
		return fmt.Errorf("job %d has ended already: it is %s", id, j.GetStatus())
	}
	return nil
}
