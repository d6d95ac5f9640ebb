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

// jobsTable returns an empty table with the columns of `rainsql jobs`.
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

// Jobs lists continuous jobs and queries. If epochsOf is not empty, it instead lists the latest
// epochs of the continuous job with that name.
func (a *Admin) Jobs(ctx context.Context, epochsOf string) error {
	return a.show(a.listJobs(ctx, epochsOf))
}

func (a *Admin) listJobs(ctx context.Context, epochsOf string) (listing.Table, error) {
	var of uint64 // ID of the job whose epochs are listed; 0 if none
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
			j.GetId(), nil, j.GetStatus(), j.GetUser(), time.UnixMicro(j.GetSubmittedMicros()),
			seconds(jobTime(j, resp.GetNowMicros())),
			j.GetAttempts(), j.GetSlots(), j.GetGatewayName(), rows, nil, nil, nullIfEmpty(j.GetReason()),
			nullIfEmpty(j.GetText()),
		)
	}
	return t, stale
}

// jobTime returns the elapsed time of a job, including the time spent in the queue.
func jobTime(j *api.JobInfo, now int64) time.Duration {
	if end := j.GetEndedMicros(); end != 0 {
		now = end
	}
	return time.Duration(max(0, now-j.GetSubmittedMicros())) * time.Microsecond
}

// seconds formats a duration as seconds for a listing.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// jobID parses a job ID.
func jobID(word string) (uint64, error) {
	id, err := strconv.ParseUint(word, 10, 64)
	if err != nil || id == 0 {
		return 0, errkind.Usage.Errorf("invalid job ID %q: expected a number; run 'rainsql jobs' to list jobs", word)
	}
	return id, nil
}

func unknownJobError(id uint64) error {
	return fmt.Errorf("job %d does not exist; run 'rainsql jobs' to list jobs", id)
}

// jobStillRunsError returns the error for an attempt to cancel a continuous job.
func jobStillRunsError(j *api.StreamInfo) error {
	return fmt.Errorf("cannot cancel continuous job %s; use 'rainsql job drop %s' to delete it or 'rainsql job pause "+
		"%s' to pause it", j.GetName(), j.GetName(), j.GetName())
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
		a.Out.Noticef("job %d was already cancelled: %s", id, j.GetReason())
	case j.GetStatus() == state.Failed.String():
		return fmt.Errorf("job %d has already failed: %s", id, j.GetReason())
	default:
		return fmt.Errorf("job %d has already finished with status %s", id, j.GetStatus())
	}
	return nil
}
