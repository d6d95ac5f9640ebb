package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/listing"
)

// JobDetail selects which details ShowJob lists.
type JobDetail struct {
	Tasks  bool // list tasks instead of stages
	Stages bool // list the stages of a continuous job's last epoch
}

// ShowJob shows a job, identified by name or ID, and the progress of its stages.
func (a *Admin) ShowJob(ctx context.Context, job string, detail JobDetail) error {
	one, list, err := queryclient.ContinuousJobs{Client: a.Client}.Find(ctx, job)
	if err == nil && detail.Stages {
		return a.showLastEpoch(ctx, one.GetId())
	}
	if err == nil {
		return a.showContinuous(one, list)
	}
	id, bad := jobID(job)
	if bad != nil {
		return a.explainMissingJob(ctx, job, err)
	}
	resp, err := fetchStages(ctx, a.Client, id)
	switch {
	case err != nil:
		return err
	case resp.GetJob() == nil && resp.GetNote() != "":
		return fmt.Errorf("%w\n%s", unknownJobError(id), resp.GetNote())
	case resp.GetJob() == nil:
		return unknownJobError(id)
	}
	if a.Format == "" {
		if err := a.describe(resp); err != nil {
			return err
		}
		a.Format = "table"
	}
	var stale error
	if resp.GetOld() {
		stale = errors.New(resp.GetNote())
	} else if resp.GetNote() != "" {
		a.Out.Noticef("%s", resp.GetNote())
	}
	if len(resp.GetStages()) == 0 {
		return stale
	}
	t := stagesTable(resp)
	if detail.Tasks {
		t = showTasksTable(resp)
	}
	return a.show(t, stale)
}

// fetchStages requests a job's details and the statistics of its stages.
func fetchStages(ctx context.Context, c *client.Client, id uint64) (resp *api.ShowResponse, err error) {
	err = c.Call(ctx, false, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = api.NewJobsClient(conn).Show(ctx, &api.ShowRequest{Job: id})
		return err
	})
	return resp, err
}

// showLastEpoch lists the stages of the last epoch of a continuous job.
func (a *Admin) showLastEpoch(ctx context.Context, id uint64) error {
	resp, err := fetchStages(ctx, a.Client, id)
	if err != nil {
		return err
	}
	if resp.GetNote() != "" {
		a.Out.Noticef("%s", resp.GetNote())
	}
	return a.show(stagesTable(resp), nil)
}

// describe writes the job's record from the Raft log, one field per line, followed by the query
// text.
func (a *Admin) describe(resp *api.ShowResponse) error {
	j := resp.GetJob()
	var sb strings.Builder
	line := func(name string, format string, args ...any) {
		fmt.Fprintf(&sb, "%-10s %s\n", name, fmt.Sprintf(format, args...))
	}
	at := func(name string, micros int64) {
		if micros != 0 {
			line(name, "%s", formatMicros(micros))
		}
	}
	line("job", "%d", j.GetId())
	line("status", "%s", j.GetStatus())
	line("user", "%s", j.GetUser())
	at("submitted", j.GetSubmittedMicros())
	at("began", j.GetBeganMicros())
	at("ended", j.GetEndedMicros())
	line("seconds", "%s", seconds(jobTime(j, resp.GetNowMicros())))
	attempts := fmt.Sprint(j.GetAttempts())
	if j.GetAttempt() != 0 {
		attempts += fmt.Sprintf(" (latest is attempt %d)", j.GetAttempt())
	}
	line("attempts", "%s", attempts)
	line("width", "%d", j.GetWidth())
	var places []string
	for _, p := range j.GetPlaces() {
		places = append(places, fmt.Sprintf("%d on %s", p.GetSlots(), p.GetNode()))
	}
	if len(places) > 0 {
		line("slots", "%d: %s", j.GetSlots(), strings.Join(places, ", "))
	}
	line("gateway", "%s", j.GetGatewayName())
	if j.GetStatus() == state.Done.String() {
		line("rows", "%d", j.GetRows())
	}
	if j.GetReason() != "" {
		line("reason", "%s", strings.ReplaceAll(strings.TrimSpace(j.GetReason()), "\n", "\n           "))
	}
	if j.GetText() != "" {
		line("query", "%s", strings.ReplaceAll(strings.TrimSpace(j.GetText()), "\n", "\n           "))
	}
	return a.writeText(sb.String())
}

// stagesTable returns a table with one row per stage.
func stagesTable(resp *api.ShowResponse) listing.Table {
	var t listing.Table
	t.Column("stage", types.INT)
	t.Column("tasks", types.INT)
	t.Column("ended", types.INT)
	t.Column("nodes", types.STRING)
	t.Column("rows_in", types.INT)
	t.Column("rows_out", types.INT)
	t.Column("bytes", types.INT)
	t.Column("seconds", types.FLOAT)
	t.Column("waiting", types.FLOAT)
	t.Column("skew", types.FLOAT)
	t.Column("operators", types.STRING)
	for _, st := range resp.GetStages() {
		var ended, in, out, bytes, most int64
		var longest, all, waited time.Duration
		var nodes []string
		for _, task := range st.GetTasks() {
			d := task.GetDone()
			in, out, bytes = in+d.GetRowsIn(), out+d.GetRowsOut(), bytes+d.GetBytes()
			most = max(most, d.GetRowsIn())
			longest = max(longest, time.Duration(d.GetNanos()))
			all, waited = all+time.Duration(d.GetNanos()), waited+time.Duration(d.GetWaitedNanos())
			if d.GetOver() && !d.GetFailed() {
				ended++
			}
			if !slices.Contains(nodes, task.GetNodeName()) {
				nodes = append(nodes, task.GetNodeName())
			}
		}
		slices.Sort(nodes)
		n := len(st.GetTasks())
		t.Add(
			st.GetStage(), n, ended, strings.Join(nodes, " "), in, out, bytes, seconds(longest),
			ratioText(float64(waited), float64(all)), ratioText(float64(most)*float64(n), float64(in)),
			st.GetOperators(),
		)
	}
	return t
}

// ratioText formats part/total, or returns nil (NULL) if total is 0.
func ratioText(part, total float64) any {
	if total == 0 {
		return nil
	}
	return fmt.Sprintf("%.2f", part/total)
}

// showTasksTable returns a table with one row per task of a job.
func showTasksTable(resp *api.ShowResponse) listing.Table {
	t := listing.NewTextTable("id")
	t.Column("stage", types.INT)
	t.Column("task", types.INT)
	t.Column("node", types.STRING)
	t.Column("state", types.STRING)
	t.Column("since", types.TIMESTAMP)
	taskColumns(&t)
	t.Column("seconds", types.FLOAT)
	t.Column("waited_seconds", types.FLOAT)
	j := resp.GetJob()
	runs := j.GetStatus() == state.Running.String() && j.GetAttempt() == resp.GetAttempt()
	for _, st := range resp.GetStages() {
		for _, task := range st.GetTasks() {
			d := task.GetDone()
			var since any
			if d.GetBeganMicros() != 0 {
				since = time.UnixMicro(d.GetBeganMicros())
			}
			what := "stopped" // the task was stopped along with its attempt
			switch {
			case d.GetOver() && !d.GetFailed():
				what = "ended"
			case d.GetOver():
			case runs && since != nil:
				what = "runs"
			case runs:
				what = "begins"
			}
			t.Add(
				TaskID(j.GetId(), d), d.GetStage(), d.GetTask(), task.GetNodeName(), what, since, d.GetRowsIn(),
				d.GetRowsOut(), d.GetBytes(),
				seconds(time.Duration(d.GetNanos())), seconds(time.Duration(d.GetWaitedNanos())),
			)
		}
	}
	return t
}

// taskColumns adds the columns for task statistics.
func taskColumns(t *listing.Table) {
	for _, name := range []string{"rows_in", "rows_out", "bytes"} {
		t.Column(name, types.INT)
	}
}

// TaskID returns the ID of a task, in the form JOB.STAGE.TASK.
func TaskID(job uint64, d *api.TaskProgress) string {
	return fmt.Sprintf("%d.%d.%d", job, d.GetStage(), d.GetTask())
}

// missingAnswersError returns an error that names the unresponsive nodes, or nil if there are none.
// The command still shows the partial listing, and then fails with this error.
func missingAnswersError(nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}
	return errors.New("no response from " + strings.Join(nodes, ", ") + ": tasks running there are not listed")
}
