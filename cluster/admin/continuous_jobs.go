package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/listing"
)

// PauseJob pauses a continuous job.
func (a *Admin) PauseJob(ctx context.Context, name string) error {
	return a.controlJob(ctx, name, "PAUSE", "paused")
}

// ResumeJob resumes a continuous job.
func (a *Admin) ResumeJob(ctx context.Context, name string) error {
	return a.controlJob(ctx, name, "RESUME", "resumed")
}

func (a *Admin) controlJob(ctx context.Context, name, action, done string) error {
	job, err := queryclient.ContinuousJobs{Client: a.Client}.ChangeState(ctx, action, name)
	if err != nil {
		return a.explainMissingJob(ctx, name, err)
	}
	a.Out.Noticef("job %s %s", job.GetName(), done)
	return nil
}

// DropJob deletes a continuous job. If drain is true, the job first writes its pending results.
func (a *Admin) DropJob(ctx context.Context, name string, drain bool) error {
	if !drain {
		return a.controlJob(ctx, name, "DROP", "dropped")
	}
	jobs := queryclient.ContinuousJobs{Client: a.Client}
	job, err := jobs.ChangeState(ctx, "DRAIN", name)
	if err != nil {
		return a.explainMissingJob(ctx, name, err)
	}
	if err := jobs.WaitDrained(ctx, job.GetId()); err != nil {
		return err
	}
	a.Out.Noticef("job %s has been drained and dropped", job.GetName())
	return nil
}

// explainMissingJob replaces state.ErrNoJob with a more helpful error, which includes a hint if the
// given name is the ID of a query. Other errors are returned unchanged.
func (a *Admin) explainMissingJob(ctx context.Context, name string, err error) error {
	if !errors.Is(err, state.ErrNoJob) {
		return err
	}
	if id, bad := jobID(name); bad == nil {
		resp, err := a.Client.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: id}}})
		if err == nil && len(resp.GetJobs()) > 0 {
			return fmt.Errorf("job %d is a query, not a continuous job; run 'rainsql job cancel %d' to cancel it",
				id, id)
		}
	}
	return fmt.Errorf("continuous job %q does not exist; run 'rainsql jobs' to list jobs", name)
}

// addContinuous appends the continuous jobs to table t. The returned error names any servers that
// did not report the progress of their jobs.
func addContinuous(ctx context.Context, c *client.Client, t *listing.Table) (silent error) {
	resp, err := queryclient.ContinuousJobs{Client: c}.List(ctx)
	if err != nil {
		return err
	}
	addContinuousRows(resp, t)
	if list := resp.GetSilent(); len(list) > 0 {
		return errors.New("no response from " + strings.Join(list, ", ") +
			": the progress of the continuous jobs running there is not shown")
	}
	return nil
}

// ContinuousJobsListing returns the given jobs with the columns of SHOW JOBS.
func ContinuousJobsListing(resp *api.ListStreamsResponse) listing.Table {
	t := jobsTable()
	addContinuousRows(resp, &t)
	return t
}

func addContinuousRows(resp *api.ListStreamsResponse, t *listing.Table) {
	for _, j := range resp.GetJobs() {
		var epoch, lag, rows any
		if p := j.GetProgress(); p != nil {
			epoch, lag, rows = p.GetEpoch(), seconds(time.Duration(p.GetLagMicros())*time.Microsecond), p.GetUsed()
		}
		age := time.Duration(max(0, resp.GetNowMicros()-j.GetCreatedMicros())) * time.Microsecond
		t.Add(
			j.GetId(), j.GetName(), continuousStatus(j, resp.GetNowMicros()), j.GetUser(),
			time.UnixMicro(j.GetCreatedMicros()), seconds(age), nil, nil, nullIfEmpty(j.GetDriver()), rows,
			epoch, lag, nullIfEmpty(currentProblem(j)), nullIfEmpty(j.GetText()),
		)
	}
}

// currentProblem returns a job's warnings and the reason why the job is failing or waiting. If
// there are none, it returns the job's last error.
func currentProblem(j *api.StreamInfo) string {
	var texts []string
	if j.GetRetryMicros() != 0 {
		texts = append(texts, j.GetReason())
	}
	for _, w := range j.GetWarnings() {
		texts = append(texts, w.GetText())
	}
	return cmp.Or(strings.Join(texts, "; "), j.GetProgress().GetWait(), j.GetReason())
}

// continuousStatus returns the status of a continuous job, followed by the time until its next
// retry if it is backing off.
func continuousStatus(j *api.StreamInfo, now int64) string {
	if j.GetRetryMicros() == 0 {
		return j.GetStatus()
	}
	left := time.Duration(max(0, j.GetRetryMicros()-now)) * time.Microsecond
	return fmt.Sprintf("%s: next try in %v", j.GetStatus(), left.Round(time.Second))
}

// showContinuous implements `rainsql job show` for a continuous job.
func (a *Admin) showContinuous(j *api.StreamInfo, resp *api.ListStreamsResponse) error {
	var stale error
	if resp.GetNote() != "" {
		stale = errors.New(resp.GetNote())
	}
	if a.Format != "" {
		return a.show(continuousTable(j), stale)
	}
	var sb strings.Builder
	line := func(name, format string, args ...any) {
		fmt.Fprintf(&sb, "%-10s %s\n",
			name, strings.ReplaceAll(strings.TrimSpace(fmt.Sprintf(format, args...)), "\n", "\n           "))
	}
	at := func(name string, micros int64) {
		if micros != 0 {
			line(name, "%s", formatMicros(micros))
		}
	}
	line("job", "%s (%d)", j.GetName(), j.GetId())
	line("status", "%s", continuousStatus(j, resp.GetNowMicros()))
	if j.GetWait() != "" {
		line("waits", "%s", j.GetWait())
	}
	line("user", "%s", j.GetUser())
	at("created", j.GetCreatedMicros())
	if j.GetDriver() != "" {
		line("driver", "%s, since %s", j.GetDriver(), formatMicros(j.GetSinceMicros()))
	}
	if p := j.GetProgress(); p != nil {
		line("epoch", "%d", p.GetEpoch())
		line("rate", "%s rows per second", human.Thousands(int64(math.Round(p.GetRowsPerSecond()))))
		line("lag", "%s, %s",
			human.Bytes(p.GetLagBytes()), human.Duration(time.Duration(p.GetLagMicros())*time.Microsecond))
		if p.WatermarkMicros != nil {
			line("watermark", "%s", formatMicros(p.GetWatermarkMicros()))
		}
		line("state", "%s", human.Bytes(p.GetStateBytes()))
		for _, o := range p.GetOperators() {
			line("", "%s in operator %s", human.Bytes(o.GetBytes()), o.GetWhat())
		}
		line("files", "%d", p.GetFiles())
		untimed := ""
		if p.GetUntimed() > 0 {
			untimed = fmt.Sprintf(" + %d without a timestamp", p.GetUntimed())
		}
		line("rows", "%d read = %d used + %d filtered + %d late%s + %d skipped",
			p.GetRead(), p.GetUsed(), p.GetFiltered(), p.GetLate(), untimed, p.GetSkipped())
		if p.GetAhead() > 0 {
			line("ahead", "%s with future timestamps, up to %s; such rows do not close windows",
				human.Count(p.GetAhead(), "row"), formatMicros(p.GetFurthestMicros()))
		}
	}
	for _, w := range j.GetWarnings() {
		line("warning", "%s; %s", w.GetText(), w.GetHint())
	}
	if j.GetReason() != "" {
		where := ""
		if j.GetFailedDriver() != "" {
			where = " on " + j.GetFailedDriver()
		}
		line("failed", "%s%s: %s", formatMicros(j.GetFailedMicros()), where, j.GetReason())
	}
	if j.GetFailures() > 0 {
		line("failures", "%d consecutive", j.GetFailures())
	}
	at("next try", j.GetRetryMicros())
	line("query", "%s", j.GetText())
	if err := a.writeText(sb.String()); err != nil {
		return err
	}
	if list := resp.GetSilent(); len(list) > 0 {
		a.Out.Noticef("progress is unavailable because node %s, which runs the job, is not responding", list[0])
	}
	return stale
}

func formatMicros(micros int64) string {
	return time.UnixMicro(micros).UTC().Format("2006-01-02T15:04:05.999999Z")
}

// continuousTable returns the details of a continuous job as a table with one row.
func continuousTable(j *api.StreamInfo) listing.Table {
	t := listing.NewTextTable("name", "status", "driver", "waits")
	for _, name := range []string{"epoch", "lag_bytes"} {
		t.Column(name, types.INT)
	}
	t.Column("lag_seconds", types.FLOAT)
	t.Column("watermark", types.TIMESTAMP)
	for _, name := range []string{
		"state_bytes", "files", "rows_read", "rows_used", "rows_filtered", "rows_late", "rows_skipped", "failures",
	} {
		t.Column(name, types.INT)
	}
	t.Column("failed", types.TIMESTAMP)
	t.Column("reason", types.STRING)
	t.Column("next_try", types.TIMESTAMP)
	t.Column("rows_untimed", types.INT)
	t.Column("rows_ahead", types.INT)
	t.Column("rows_per_second", types.FLOAT)
	at := func(micros int64) any {
		if micros == 0 {
			return nil
		}
		return time.UnixMicro(micros)
	}
	row := []any{j.GetName(), j.GetStatus(), nullIfEmpty(j.GetDriver()), nullIfEmpty(j.GetWait())}
	if p := j.GetProgress(); p != nil {
		var watermark any
		if p.WatermarkMicros != nil {
			watermark = time.UnixMicro(p.GetWatermarkMicros())
		}
		row = append(
			row, p.GetEpoch(), p.GetLagBytes(), seconds(time.Duration(p.GetLagMicros())*time.Microsecond), watermark,
			p.GetStateBytes(), p.GetFiles(), p.GetRead(), p.GetUsed(), p.GetFiltered(), p.GetLate(), p.GetSkipped(),
		)
	} else {
		row = append(row, make([]any, 11)...)
	}
	row = append(row, j.GetFailures(), at(j.GetFailedMicros()), nullIfEmpty(j.GetReason()), at(j.GetRetryMicros()))
	if p := j.GetProgress(); p != nil {
		row = append(row, p.GetUntimed(), p.GetAhead(), p.GetRowsPerSecond())
	} else {
		row = append(row, nil, nil, nil)
	}
	t.Add(row...)
	return t
}
