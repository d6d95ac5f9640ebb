package main

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/cluster/client"
	continuous "github.com/rainsql/rainsql/cluster/continuousjobs"
	"github.com/rainsql/rainsql/cluster/node"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/queryjobs"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/planner/dag"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server"
)

// idleLoop is a fake job loop that reports a fixed status and then blocks. It fails immediately for
// the job named "bad".
func idleLoop(ctx context.Context, job continuous.Job, report func(continuous.Status)) error {
	if job.Name == "bad" {
		return errors.New("a.csv:7: no number\nin column n")
	}
	report(continuous.Status{
		Epoch: 12, LagBytes: 2048, LagTime: 1500 * time.Millisecond, Watermark: time.Unix(1e9, 0), StateBytes: 3 << 20,
		Read: 10, Used: 4, Filtered: 3, Late: 2, Skipped: 1, Files: 2,
		Operators: []continuous.OperatorState{{What: "count(*) BY k", Bytes: 1 << 20}},
	})
	select {
	case <-job.Drain:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TestContinuousCommands tests the commands that inspect and control continuous jobs.
func TestContinuousCommands(t *testing.T) {
	n, err := node.Start(node.Config{
		Dir: t.TempDir(), Name: "n1", Listen: "127.0.0.1:0", Profile: "local", Slots: server.SlotsPerCore,
		ReserveBytes: 1 << 12, MinFreeBytes: 1, Drain: time.Second,
		Opener:  func(f *sdfs.Store, g *dag.Graph) queryjobs.Opener { return places.NewWorkerOpener(f, g, false) },
		Streams: idleLoop, OnFatal: func(err error) { t.Error(err) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := n.WaitReady(ctx); err != nil {
		t.Fatal(err)
	}
	cl := client.New(client.Config{Addrs: []string{n.Addr()}})
	defer cl.Close()
	all := queryclient.ContinuousJobs{Client: cl}
	for _, name := range []string{"hot", "bad"} {
		if err := all.Create(ctx, name, "FROM 'a.csv' FOLLOW\nINTO 'b.csv'", nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	for told := false; !told; time.Sleep(10 * time.Millisecond) {
		if ctx.Err() != nil {
			t.Fatal("the jobs have not begun")
		}
		hot, _, err := all.Find(ctx, "hot")
		bad, _, err2 := all.Find(ctx, "bad")
		if err := errors.Join(err, err2); err != nil {
			t.Fatal(err)
		}
		told = hot.GetProgress() != nil && bad.GetFailures() > 0
	}
	ids := regexp.MustCompile(`(?m)^\d+,|\(\d+\)`)
	for _, s := range []struct {
		args string
		code int
		out  string // expected substring of standard output, with times masked
		errs string // expected prefix of standard error
	}{
		{args: "jobs", out: "N,hot,running,anyone,TIME,X,,,n1,4,12,X,,FROM 'a.csv' FOLLOW INTO 'b.csv'\n"},
		{args: "job show hot", out: "job        hot N\nstatus     running\nuser       anyone\ncreated    TIME\ndriver     n1, since TIME\nepoch      12\nrate       0 rows per second\nlag        2.0KB, 1.50 s\nwatermark  TIME\nstate      3.1MB\n           1.0MB in operator 1: count(*) BY k\nfiles      2\n" +
			"rows       10 read = 4 used + 3 filtered + 2 late + 1 skipped\nquery      FROM 'a.csv' FOLLOW\n           INTO 'b.csv'\n"},
		{args: "job show bad", out: "failed     TIME on n1: a.csv:7: no number\n           in column n\n"},
		{args: "job show --format csv hot", out: "\nhot,running,n1,,12,2048,X,TIME,3145728,2,10,4,3,2,1,0,,,,0,0,X\n"},
		{args: "job cancel hot", code: 1, errs: "cannot cancel continuous job hot; use 'rainsql job drop hot' to delete it"},
		{args: "job pause hot", errs: "job hot paused\n"},
		{args: "jobs", out: "N,hot,paused,anyone,TIME,X,,,,,,,,FROM"},
		{args: "job resume hot", errs: "job hot resumed\n"},
		{args: "jobs --epochs hot", out: "id,name,status,"},
		{args: "jobs --epochs none", code: 1, errs: `continuous job "none" does not exist`},
		{args: "job drop --drain hot", errs: "job hot has been drained and dropped\n"},
		{args: "job drop hot", code: 1, errs: `continuous job "hot" does not exist; run 'rainsql jobs' to list jobs`},
		{args: "job pause a/b", code: 1, errs: `"a/b": invalid continuous job: the name must consist of 1 to 128 letters, `},
		{args: "job drop bad", errs: "job bad dropped\n"},
	} {
		code, out, errs := invoke(t, "", append(strings.Fields(s.args), "--connect", n.Addr())...)
		out = ids.ReplaceAllStringFunc(maskTimes(out), func(id string) string {
			if strings.HasSuffix(id, ",") {
				return "N,"
			}
			return "N"
		})
		if code != s.code || !strings.Contains(out, s.out) || !strings.HasPrefix(errs, s.errs) ||
			s.errs == "" && errs != "" {
			t.Errorf("rainsql %s: exit status %d, standard output %q, standard error %q\nwant %d, %q, %q",
				s.args, code, out, errs, s.code, s.out, s.errs)
		}
	}
}

// TestLastEpochStages checks that any server can report the stages of a continuous job's last
// epoch, and that epochs do not evict queries from the gateway's history.
func TestLastEpochStages(t *testing.T) {
	t.Parallel()
	list := serversWith(t, t.TempDir(), func(c *node.Config) {
		c.Streams = server.Config{}.NodeConfig().Streams
	}, "n1", "n2")
	for _, query := range []string{
		"FROM range(3) INTO 'in.csv'", "CREATE JOB copy AS FROM 'in.csv' FOLLOW INTO 'out.csv'",
	} {
		if code, _, errs := invoke(t, "", "-c", query, "--connect", list[0]); code != 0 {
			t.Fatal(errs)
		}
	}
	for _, addr := range list {
		for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
			_, out, errs := invoke(t, "", "job", "show", "copy", "--stages", "--format", "csv", "--connect", addr)
			if strings.Contains(out, "into 'out.csv'") && strings.HasPrefix(out, "stage,tasks,") {
				break
			}
			if time.Since(began) > time.Minute {
				t.Fatal(out, errs)
			}
		}
	}
}
