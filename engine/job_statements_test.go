package engine_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/test/disks"
)

// notedJobs simulates a cluster with one job. It records calls and can fail one of them.
type notedJobs struct {
	calls []string
	fails int // 1-based index of the failing call, or 0
}

var errNoVoters = errors.New("no server answers")

func (j *notedJobs) note(format string, args ...any) error {
	if j.calls = append(j.calls, fmt.Sprintf(format, args...)); len(j.calls) == j.fails {
		return errNoVoters
	}
	return nil
}

func (j *notedJobs) Create(_ context.Context, name, text string, params, settings map[string]string) error {
	return j.note("create %s: %s, %v, %v", name, text, params, settings)
}

func (j *notedJobs) Replace(_ context.Context, name, text string, params, settings map[string]string) error {
	return j.note("replace %s: %s, %v, %v", name, text, params, settings)
}

func (j *notedJobs) Folder(_ context.Context, name string) (string, error) {
	folder := map[string]string{"counts": countsFolder}[name]
	return folder, j.note("folder of %s", name)
}

func (j *notedJobs) Control(_ context.Context, action, name string) error {
	return j.note("%s %s", action, name)
}

const (
	countsFolder = "system/jobs/1/"
	countsText   = "FROM 'in.csv' FOLLOW AGGREGATE count(*) AS c BY k INTO 'counts.csv'"
)

// runCounts runs the job that notedJobs simulates over the current rows of in.csv.
func runCounts(cfg engine.Config, params, settings map[string]string) error {
	drain := make(chan struct{})
	close(drain)
	e := engine.New(cfg)
	return errors.Join(e.RunJob(context.Background(), engine.Job{
		Text: countsText, Folder: countsFolder, Params: params, Settings: settings, Drain: drain,
		Report: func(engine.JobStatus) {},
	}), e.Close())
}

// Each job statement makes the corresponding cluster call and reports the outcome. If a call fails,
// the statement returns that error and emits no notice.
func TestJobStatements(t *testing.T) {
	disk := disks.New()
	check(t, script(disk, "FROM range(6) TRANSFORM value AS n, value % 2 AS k INTO 'in.csv'"))
	check(t, runCounts(Store(disk), nil, map[string]string{"checkpoint_interval": "0s"}))
	if err := runCounts(Store(disk), nil, map[string]string{"checkpoint_interval": "soon"}); err == nil ||
		!strings.Contains(err.Error(), "checkpoint_interval") {
		t.Errorf("a setting that does not exist: %v", err)
	}
	other := strings.Replace(countsText, "count(*)", "sum(n)", 1)
	for _, tc := range []struct {
		text, calls, told string
		refused           string
	}{
		{text: "CREATE JOB more AS " + countsText,
			calls: "create more: " + countsText + ", map[least:2], map[priority:low]",
			told:  "job more is running; 'rainsql job show more' shows its progress"},
		{
			text: "CREATE OR REPLACE JOB counts AS " + countsText,
			calls: "folder of counts|folder of counts|replace counts: " + countsText +
				", map[least:2], map[priority:low]",
			told: "job counts is updated; 'rainsql job show counts' shows its progress",
		},
		{
			text:  "CREATE OR REPLACE JOB more AS " + other,
			calls: "folder of more|folder of more|replace more: " + other + ", map[least:2], map[priority:low]",
			told:  "job more is running; 'rainsql job show more' shows its progress",
		},
		{
			text: "CREATE OR REPLACE JOB counts AS " + other, calls: "folder of counts|folder of counts",
			refused: "job counts cannot resume with the new query: the checkpoint has count(*) BY k, but the query has sum(n) BY k; to start over, run DROP JOB counts and then CREATE JOB" +
				"\nAlternatively, add ALLOW STATE LOSS before the AS keyword, which has these effects:" +
				"\n  the saved state of count(*) BY k is discarded\n  the state of sum(n) BY k starts empty",
		},
		{text: "PAUSE JOB counts", calls: "PAUSE counts", told: "job counts is paused; use RESUME JOB to continue"},
		{text: "RESUME JOB counts", calls: "RESUME counts", told: "job counts is resumed"},
		{text: "DROP JOB counts", calls: "DROP counts", told: "job counts is dropped"},
		{text: "DROP JOB counts DRAIN", calls: "DRAIN counts",
			told: "job counts is draining; it will write its pending results and then be dropped"},
	} {
		run := func(fails int) (*notedJobs, *recorder, error) {
			cfg, h := Store(disk.Restart(true, 0)), &recorder{}
			jobs := &notedJobs{fails: fails}
			cfg.Jobs = jobs
			e := engine.New(cfg)
			s := e.NewSession(map[string]string{"least": "2"})
			check(t, s.Set("priority", "low"))
			return jobs, h, errors.Join(s.Run(t.Context(), "test", tc.text, h), e.Close())
		}
		jobs, h, err := run(0)
		if got := strings.Join(jobs.calls, "|"); got != tc.calls || strings.Join(h.notices, "|") != tc.told {
			t.Errorf("%s: asks for\n%s, not\n%s, and tells %q", tc.text, got, tc.calls, h.notices)
		}
		if tc.refused == "" && err != nil || tc.refused != "" && (err == nil || err.Error() != tc.refused) {
			t.Errorf("%s: %v, not %q", tc.text, err, tc.refused)
		}
		for at := range jobs.calls {
			failed, h, err := run(at + 1)
			if err == nil || !strings.Contains(err.Error(), errNoVoters.Error()) || len(h.notices) > 0 ||
				!slices.Equal(failed.calls, jobs.calls[:at+1]) {
				t.Errorf("%s: %q fails: %v, told %q, and it asks for %q",
					tc.text, jobs.calls[at], err, h.notices, failed.calls)
			}
		}
	}
}
