package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/human"
	"github.com/rainsql/rainsql/internal/listing"
	"github.com/rainsql/rainsql/terminal/render"
)

const (
	pauseText = `Pauses a continuous job. It keeps its position and its output; 'rainsql job
resume' continues from there.`
	resumeText = `Resumes a continuous job that is paused or draining. A failing one is retried
at once.`
	dropText = `Deletes a continuous job and its state. Its output files stay.

With --drain it first writes its pending results, such as open windows. The
command waits at most --wait for that; the job finishes even if that is too
short.`
)

// newContinuousCommands are the commands that change continuous jobs.
func newContinuousCommands(std streams) []*cobra.Command {
	make := func(use, short, long string, run clusterRun) (*cobra.Command, *clusterFlags) {
		cmd, f := newClusterCommand(std, use, short, argumentRange(1, 1), false, run)
		cmd.Long, cmd.ValidArgsFunction = long, f.completeContinuous()
		return cmd, f
	}
	pause, _ := make("pause NAME", "Pause a continuous job", pauseText, controlJob("PAUSE", "is paused"))
	resume, _ := make("resume NAME", "Resume a continuous job", resumeText, controlJob("RESUME", "goes on"))
	drop, f := make("drop NAME", "Delete a continuous job", dropText, (*clusterFlags).jobDrop)
	drop.Flags().BoolVar(&f.drain, "drain", false, "write its pending results first, and wait")
	return []*cobra.Command{pause, resume, drop}
}

// controlJob is a command that does one thing with a job.
func controlJob(action, done string) clusterRun {
	return func(f *clusterFlags, ctx context.Context, c *client.Client, args []string) error {
		job, err := queryclient.ContinuousJobs{Client: c}.ChangeState(ctx, action, args[0])
		if err != nil {
			return f.explainMissingJob(ctx, c, args[0], err)
		}
		fmt.Fprintf(f.std.err, "job %s %s\n", job.GetName(), done)
		return nil
	}
}

func (f *clusterFlags) jobDrop(ctx context.Context, c *client.Client, args []string) error {
	if !f.drain {
		return controlJob("DROP", "was dropped")(f, ctx, c, args)
	}
	jobs := queryclient.ContinuousJobs{Client: c}
	job, err := jobs.ChangeState(ctx, "DRAIN", args[0])
	if err != nil {
		return f.explainMissingJob(ctx, c, args[0], err)
	}
	if err := jobs.WaitDrained(ctx, job.GetId()); err != nil {
		return err
	}
	fmt.Fprintf(f.std.err, "job %s has written what it held, and was dropped\n", job.GetName())
	return nil
}

// explainMissingJob also looks for a query of that number.
func (f *clusterFlags) explainMissingJob(ctx context.Context, c *client.Client, name string, err error) error {
	if !errors.Is(err, state.ErrNoJob) {
		return err
	}
	if id, bad := jobID(name); bad == nil {
		resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{Id: id}}})
		if err == nil && len(resp.GetJobs()) > 0 {
			return fmt.Errorf("job %d is a query, no continuous job; 'rainsql job cancel %d' ends it", id, id)
		}
	}
	return fmt.Errorf("no continuous job %q in the cluster; 'rainsql jobs' lists those that it has", name)
}

// addContinuous adds the continuous jobs to a list. silent are servers that did not tell how far theirs are.
func addContinuous(ctx context.Context, c *client.Client, t *listing.Table) (silent error) {
	resp, err := queryclient.ContinuousJobs{Client: c}.List(ctx)
	if err != nil {
		return err
	}
	for _, j := range resp.GetJobs() {
		var epoch, lag, rows any
		if p := j.GetProgress(); p != nil {
			epoch, lag, rows = p.GetEpoch(), seconds(time.Duration(p.GetLagMicros())*time.Microsecond), p.GetUsed()
		}
		age := time.Duration(max(0, resp.GetNowMicros()-j.GetCreatedMicros())) * time.Microsecond
		t.Add(
			j.GetId(), j.GetName(), continuousStatus(j, resp.GetNowMicros()), j.GetUser(), time.UnixMicro(j.GetCreatedMicros()), seconds(age), nil, nil, text(j.GetDriver()), rows,
			epoch, lag, text(j.GetReason()), text(j.GetText()),
		)
	}
	if list := resp.GetSilent(); len(list) > 0 {
		return errors.New("no answer from " + strings.Join(list, ", ") + ": how far the continuous jobs are that they run is not in the list")
	}
	return nil
}

// continuousStatus is the status of a continuous job and, if it stands still by itself, until when.
func continuousStatus(j *api.StreamInfo, now int64) string {
	if j.GetRetryMicros() == 0 {
		return j.GetStatus()
	}
	left := time.Duration(max(0, j.GetRetryMicros()-now)) * time.Microsecond
	return fmt.Sprintf("%s: next try in %v", j.GetStatus(), left.Round(time.Second))
}

// showContinuous is `rainsql job show` of a continuous job.
func (f *clusterFlags) showContinuous(j *api.StreamInfo, resp *api.ListStreamsResponse) error {
	var stale error
	if resp.GetNote() != "" {
		stale = errors.New(resp.GetNote())
	}
	if f.format != "" {
		return f.show(continuousTable(j), stale)
	}
	var sb strings.Builder
	line := func(name, format string, args ...any) {
		fmt.Fprintf(&sb, "%-10s %s\n", name, strings.ReplaceAll(strings.TrimSpace(fmt.Sprintf(format, args...)), "\n", "\n           "))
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
		line("lag", "%s, %s", human.Bytes(p.GetLagBytes()), human.Duration(time.Duration(p.GetLagMicros())*time.Microsecond))
		if p.WatermarkMicros != nil {
			line("watermark", "%s", formatMicros(p.GetWatermarkMicros()))
		}
		line("state", "%s", human.Bytes(p.GetStateBytes()))
		line("files", "%d", p.GetFiles())
		untimed := ""
		if p.GetUntimed() > 0 {
			untimed = fmt.Sprintf(" + %d without a time", p.GetUntimed())
		}
		line("rows", "%d read = %d used + %d filtered + %d late%s + %d skipped", p.GetRead(), p.GetUsed(), p.GetFiltered(), p.GetLate(), untimed, p.GetSkipped())
		if p.GetAhead() > 0 {
			line("ahead", "%s dated after the clock, up to %s: no window closes by them", human.Count(p.GetAhead(), "row"), formatMicros(p.GetFurthestMicros()))
		}
	}
	if j.GetReason() != "" {
		where := ""
		if j.GetFailedDriver() != "" {
			where = " on " + j.GetFailedDriver()
		}
		line("failed", "%s%s: %s", formatMicros(j.GetFailedMicros()), where, j.GetReason())
	}
	if j.GetFailures() > 0 {
		line("failures", "%d in a row", j.GetFailures())
	}
	at("next try", j.GetRetryMicros())
	line("query", "%s", j.GetText())
	said := sb.String()
	if isTerminal(f.std.out) {
		said = render.Clean(said)
	}
	if _, err := fmt.Fprint(standardOut{f.std.out}, said); err != nil {
		return err
	}
	if list := resp.GetSilent(); len(list) > 0 {
		fmt.Fprintf(f.std.err, "how far it is only node %s knows, which does not answer\n", f.std.cleanError(list[0]))
	}
	return stale
}

func formatMicros(micros int64) string {
	return time.UnixMicro(micros).UTC().Format("2006-01-02T15:04:05.999999Z")
}

// continuousTable has one row, with all that is known of a continuous job.
func continuousTable(j *api.StreamInfo) listing.Table {
	t := listing.NewTextTable("name", "status", "driver", "waits")
	for _, name := range []string{"epoch", "lag_bytes"} {
		t.Column(name, types.INT)
	}
	t.Column("lag_seconds", types.FLOAT)
	t.Column("watermark", types.TIMESTAMP)
	for _, name := range []string{"state_bytes", "files", "rows_read", "rows_used", "rows_filtered", "rows_late", "rows_skipped", "failures"} {
		t.Column(name, types.INT)
	}
	t.Column("failed", types.TIMESTAMP)
	t.Column("reason", types.STRING)
	t.Column("next_try", types.TIMESTAMP)
	t.Column("rows_untimed", types.INT)
	t.Column("rows_ahead", types.INT)
	at := func(micros int64) any {
		if micros == 0 {
			return nil
		}
		return time.UnixMicro(micros)
	}
	row := []any{j.GetName(), j.GetStatus(), text(j.GetDriver()), text(j.GetWait())}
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
	row = append(row, j.GetFailures(), at(j.GetFailedMicros()), text(j.GetReason()), at(j.GetRetryMicros()))
	if p := j.GetProgress(); p != nil {
		row = append(row, p.GetUntimed(), p.GetAhead())
	} else {
		row = append(row, nil, nil)
	}
	t.Add(row...)
	return t
}
