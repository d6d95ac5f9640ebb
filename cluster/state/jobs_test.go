package state

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

func on(nodes ...byte) (list []Holder) {
	for _, n := range nodes {
		list = append(list, Holder{Node: id(n), Incarnation: 1})
	}
	return list
}

func (c *cluster) submit(key, gateway byte) Result {
	return c.do(Entry{Kind: JobSubmit, Key: id(key), Width: 4, Servers: on(gateway), Name: "ann", Value: "FROM t"})
}

func (c *cluster) job(key byte) *Job {
	c.t.Helper()
	j, ok := c.s.JobByKey(id(key))
	if !ok {
		c.t.Fatalf("no job of key %d", key)
	}
	return j
}

// attempt starts an attempt and returns its ID.
func (c *cluster) attempt(key byte, nodes ...byte) uint64 {
	c.t.Helper()
	if res := c.do(Entry{Kind: JobAttempt, Job: c.job(key).ID, Servers: on(nodes...)}); res.Err != nil {
		c.t.Fatal(res.Err)
	}
	return c.job(key).Attempt
}

func (c *cluster) want(key byte, status JobStatus, slots int, reason string) {
	c.t.Helper()
	if j := c.job(key); j.Status != status || len(j.Slots) != slots || !strings.Contains(j.Reason, reason) {
		c.t.Errorf("%v in %d slots (%q), not %v in %d (%q)", j.Status, len(j.Slots), j.Reason, status, slots, reason)
	}
}

// TestJob checks the life cycle of a job, as described in the documentation of package queryjobs.
func TestJob(t *testing.T) {
	c := newCluster(t)
	c.submit(1, 1)
	c.want(1, Queued, 0, "")
	first := c.attempt(1, 2, 3, 2)
	c.want(1, Running, 3, "")
	if j := c.job(1); first != c.index || j.ID == first || j.User != "ann" || j.Text != "FROM t" || j.Width != 4 {
		t.Errorf("%+v", j)
	}
	id1 := c.job(1).ID
	refused := func(e Entry, want error) {
		t.Helper()
		before := *c.job(1)
		if res := c.do(e); !errors.Is(res.Err, want) {
			t.Errorf("%+v: %v, not %v", e, res.Err, want)
		}
		if after := c.job(1); fmt.Sprint(before) != fmt.Sprint(*after) {
			t.Errorf("a refusal made %+v of %+v", *after, before)
		}
	}
	refused(Entry{Kind: JobAttempt, Job: id1, Servers: on(1)}, ErrAttempt)
	refused(Entry{Kind: JobFail, Job: id1, Attempt: first - 1}, ErrAttempt)
	refused(Entry{Kind: JobEnd, Job: id1, Attempt: first - 1, Outcome: Done}, ErrAttempt)
	refused(Entry{Kind: JobEnd, Job: id1, Outcome: Running}, ErrEntry)
	refused(Entry{Kind: JobEnd, Job: 999, Outcome: Done}, ErrNoJob)
	c.submit(1, 1) // resubmitting to the same gateway restarts the job
	c.want(1, Queued, 0, "")
	if j := c.job(1); len(j.Avoid) != 0 {
		t.Errorf("the next attempt avoids %v", j.Avoid)
	}
	first = c.attempt(1, 2, 3, 2)
	c.submit(1, 2) // another gateway takes the job over
	c.want(1, Queued, 0, "")
	if j := c.job(1); len(j.Avoid) != 1 || j.Avoid[0] != on(1)[0] {
		t.Errorf("the next attempt avoids %v", j.Avoid)
	}
	refused(Entry{Kind: JobEnd, Job: id1, Attempt: first, Outcome: Done}, ErrAttempt)
	// the previous gateway may not end the job
	refused(Entry{Kind: JobEnd, Job: id1, Outcome: Cancelled, Servers: on(1)}, ErrAttempt)
	refused(Entry{Kind: JobAttempt, Job: id1}, ErrEntry)
	second := c.attempt(1, 3)
	c.do(Entry{Kind: JobFail, Job: id1, Attempt: second, Value: "n3 is down", Servers: on(3)})
	c.want(1, Queued, 0, "n3 is down")
	if j := c.job(1); len(j.Avoid) != 1 || j.Avoid[0] != on(3)[0] || j.Attempts != 3 {
		t.Errorf("%+v", j)
	}
	third := c.attempt(1, 1)
	c.do(Entry{Kind: JobEnd, Job: id1, Attempt: third, Outcome: Done, Rows: 7})
	c.want(1, Done, 0, "")
	if c.job(1).Rows != 7 {
		t.Error("its rows:", c.job(1).Rows)
	}
	refused(Entry{Kind: JobEnd, Job: id1, Outcome: Cancelled}, ErrJobOver)
	c.submit(1, 3)
	c.want(1, Done, 0, "")
	c.submit(2, 1)
	c.do(Entry{Kind: JobEnd, Job: c.job(2).ID, Outcome: Cancelled, Value: "not wanted"})
	c.want(2, Cancelled, 0, "not wanted")
}

// TestJobFails checks that a job fails after five failed attempts within a minute, or after 20 in
// total.
func TestJobFails(t *testing.T) {
	for _, tc := range []struct {
		apart int64 // seconds between failures
		fails int
		want  JobStatus
	}{{1, 4, Queued}, {1, 5, Failed}, {14, 5, Failed}, {16, 19, Queued}, {16, 20, Failed}} {
		c := newCluster(t)
		c.submit(1, 1)
		for i := range tc.fails {
			at := int64(i+1) * tc.apart * 1e6
			c.do(Entry{Kind: JobFail, Job: c.job(1).ID, Attempt: c.attempt(1, 2), Time: at, Value: "broken"})
		}
		c.want(1, tc.want, 0, "broken")
	}
	c := newCluster(t) // the limit also applies if each attempt loses its gateway
	for i := range 20 {
		c.submit(1, byte(1+i%3))
		c.attempt(1, 2)
	}
	c.want(1, Running, 1, "")
	c.submit(1, 3)
	c.want(1, Failed, 0, "its gateway was lost")
}

// TestJobCommit checks that only the current attempt can commit, and that its files appear when the
// job ends.
func TestJobCommit(t *testing.T) {
	c := newCluster(t)
	c.join(1, 1)
	c.do(Entry{Kind: Ready, Node: id(1), Incarnation: 1})
	lease := namespace.Entry{Kind: namespace.LeaseOpen, Lease: 5, Until: 1 << 50}
	if res := c.do(Entry{Kind: Files, Files: lease}); res.Err != nil {
		t.Fatal(res.Err)
	}
	c.submit(1, 1)
	first := c.attempt(1, 1)
	c.submit(1, 2)
	second := c.attempt(1, 1)
	commit := func(attempt uint64, held []Holder) error {
		block := namespace.Block{ID: namespace.BlockID{1, byte(attempt)}, Length: 10}
		return c.do(Entry{
			Kind: JobCommit, Job: c.job(1).ID, Attempt: attempt, Rows: 3, Client: 9, Seq: 1,
			Files: namespace.Entry{Kind: namespace.Append, Name: "out.csv", Lease: 5, Blocks: []namespace.Block{block}},
			Held:  BlockHolders{Nodes: held, Blocks: [][]int{{0}}},
		}).Err
	}
	size := func() int64 {
		f, ok := c.s.Files().Get("out.csv")
		if !ok {
			return 0
		}
		return f.Blocks.Size()
	}
	if err := commit(first, on(1)); !errors.Is(err, ErrAttempt) || size() != 0 {
		t.Errorf("of an attempt that was: %v, %d bytes", err, size())
	}
	if err := commit(second, on(7)); !errors.Is(err, namespace.ErrHolders) || size() != 0 {
		t.Errorf("of blocks that nobody has: %v, %d bytes", err, size())
	}
	c.want(1, Running, 1, "")
	if err := commit(second, on(1)); err != nil || size() != 10 {
		t.Errorf("%v, %d bytes", err, size())
	}
	c.want(1, Done, 0, "")
	if err := commit(second, on(1)); !errors.Is(err, ErrJobOver) || size() != 10 {
		t.Errorf("again: %v, %d bytes", err, size())
	}
}

// TestJobAvoids checks that a job avoids all servers that recently made it fail, as long as other
// servers remain.
func TestJobAvoids(t *testing.T) {
	c := newCluster(t)
	for n := byte(1); n <= 3; n++ {
		c.do(Entry{
			Kind: Join, Node: id(n), Incarnation: 1, Name: fmt.Sprint("n", n), Addr: fmt.Sprint("h:", n), Slots: 8,
		})
		c.do(Entry{Kind: Ready, Node: id(n), Incarnation: 1})
	}
	c.submit(1, 1)
	for _, step := range []struct {
		by    byte
		at    int64
		avoid []Holder
	}{
		{2, 1, on(2)},
		{3, 2, on(3, 2)},
		{1, 3, on(1)}, // avoiding more servers would leave none
		{2, 3 + failedSpan, on(2)},
	} {
		c.do(Entry{
			Kind: JobFail, Job: c.job(1).ID, Attempt: c.attempt(1, 1, 2, 3), Servers: on(step.by), Time: step.at,
		})
		if j := c.job(1); fmt.Sprint(j.Avoid) != fmt.Sprint(step.avoid) {
			t.Errorf("after a failure by %d at %d it avoids %v, not %v", step.by, step.at, j.Avoid, step.avoid)
		}
	}
}

// TestJobsForgotten checks that 1,000 finished jobs are retained, and that unfinished jobs are
// never dropped.
func TestJobsForgotten(t *testing.T) {
	c := newCluster(t)
	submit := func(n int) Result {
		return c.do(Entry{
			Kind: JobSubmit, Key: ID{0: 1, 14: byte(n >> 8), 15: byte(n)}, Width: 1, Servers: on(1),
			Time: int64(n) * endedJobSpan,
		})
	}
	submit(0)
	for n := 1; n <= maxEndedJobs+5; n++ {
		submit(n)
		c.do(Entry{Kind: JobEnd, Job: c.index, Outcome: Cancelled})
	}
	count, first := 0, uint64(0)
	for j := range c.s.Jobs() {
		if count++; count == 2 {
			first = j.ID
		}
	}
	// The expected index counts one Found entry, the submission of job 0, and five pairs of
	// entries.
	if count != maxEndedJobs+1 || first != 2+1+2*5 {
		t.Errorf("%d jobs, the oldest that ended is %d", count, first)
	}
	if _, ok := c.s.JobByKey(ID{0: 1, 15: 1}); ok {
		t.Error("the key of a job that was forgotten is known")
	}
	for n := range maxOpenJobs {
		if res := submit(10000 + n); (res.Err != nil) != (n == maxOpenJobs-1) {
			t.Fatalf("job %d: %v", n, res.Err)
		}
	}
}

// TestJobsKept checks that extra finished jobs are retained when many jobs end in quick succession.
// They must be kept for as long as a client might be disconnected.
func TestJobsKept(t *testing.T) {
	c := newCluster(t)
	count := func(from, to int, each int64) (n int) {
		for i := from; i < to; i++ {
			c.do(Entry{
				Kind: JobSubmit, Key: ID{0: 2, 13: byte(i >> 16), 14: byte(i >> 8), 15: byte(i)}, Width: 1,
				Servers: on(1), Time: c.s.logTime + each,
			})
			c.do(Entry{Kind: JobEnd, Job: c.index, Outcome: Done})
		}
		for range c.s.Jobs() {
			n++
		}
		return n
	}
	if n := count(0, 2*maxEndedJobs, endedJobSpan/maxEndedJobs/4); n != 2*maxEndedJobs {
		t.Errorf("%d in half the time, not %d", n, 2*maxEndedJobs)
	}
	if n := count(2*maxEndedJobs, 2*maxEndedJobs+1, endedJobSpan); n != maxEndedJobs {
		t.Errorf("%d later, not %d", n, maxEndedJobs)
	}
	if n := count(2*maxEndedJobs+1, 2*maxEndedJobs+maxEndedAtPeak, 0); n != maxEndedAtPeak {
		t.Errorf("%d at once, not %d", n, maxEndedAtPeak)
	}
}

// TestJobsForgottenByEnd checks that a job that was submitted first but ends last is also dropped
// last. The job's client may still ask for the outcome, and dropping the job would make it run
// twice.
func TestJobsForgottenByEnd(t *testing.T) {
	c := newCluster(t)
	c.submit(1, 1)
	end := func(n int) {
		at := int64(n) * endedJobSpan
		c.do(Entry{Kind: JobSubmit, Key: ID{0: 2, 14: byte(n >> 8), 15: byte(n)}, Width: 1, Servers: on(1), Time: at})
		c.do(Entry{Kind: JobEnd, Job: c.index, Outcome: Done, Time: at})
	}
	for n := range maxEndedJobs {
		end(n + 1)
	}
	// This job has the same log time as the previous job.
	c.do(Entry{Kind: JobEnd, Job: c.job(1).ID, Outcome: Cancelled, Value: "not wanted"})
	c.want(1, Cancelled, 0, "not wanted")
	c.submit(1, 2)
	c.want(1, Cancelled, 0, "not wanted")
	for n := range maxEndedJobs - 2 {
		end(maxEndedJobs + n + 1)
	}
	c.want(1, Cancelled, 0, "not wanted")
	end(2*maxEndedJobs - 1)
	end(2 * maxEndedJobs)
	if _, ok := c.s.JobByKey(id(1)); ok {
		t.Error("it is remembered though a thousand ended after it")
	}
}

// TestJobsSnapshot checks that jobs and slots survive a snapshot and restore.
func TestJobsSnapshot(t *testing.T) {
	c := newCluster(t)
	c.do(Entry{Kind: Join, Node: id(1), Incarnation: 1, Name: "n1", Addr: "h:1", Slots: 8})
	for key := range byte(3) {
		c.submit(key+1, 1)
	}
	c.attempt(1, 1, 1)
	c.do(Entry{Kind: JobFail, Job: c.job(2).ID, Attempt: c.attempt(2, 1), Value: "broken", Servers: on(1)})
	c.do(Entry{Kind: JobEnd, Job: c.job(3).ID, Outcome: Done, Rows: 5})
	var first, second bytes.Buffer
	if err := c.s.Snapshot(&first); err != nil {
		t.Fatal(err)
	}
	back, err := Restore(bytes.NewReader(first.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	for j := range c.s.Jobs() {
		if other, ok := back.Job(j.ID); !ok || fmt.Sprint(*other) != fmt.Sprint(*j) {
			t.Errorf("%+v came back as %+v", *j, other)
		}
	}
	if n, _ := back.Node(id(1)); n.Slots != 8 || back.jobsOver.Len() != 1 {
		t.Errorf("%d slots, %d jobs that ended", n.Slots, back.jobsOver.Len())
	}
	if err := back.Snapshot(&second); err != nil || !bytes.Equal(first.Bytes(), second.Bytes()) {
		t.Error("another snapshot of it is another", err)
	}
}
