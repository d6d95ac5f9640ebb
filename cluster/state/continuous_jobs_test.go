package state

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/sdfs/namespace"
)

// streaming returns a cluster of three servers with a continuous job driven by the first server.
func streaming(t *testing.T) (c *cluster, job uint64) {
	c = newCluster(t)
	for n := byte(1); n <= 3; n++ {
		c.do(Entry{
			Kind: Join, Node: id(n), Incarnation: 1, Name: fmt.Sprint("n", n), Addr: fmt.Sprint("h:", n), Slots: 8,
		})
		c.do(Entry{Kind: Ready, Node: id(n), Incarnation: 1})
	}
	c.create("hot", 7)
	job = c.index
	c.drive(job, 1)
	return c, job
}

func (c *cluster) create(name string, key byte) error {
	return c.do(Entry{
		Kind: StreamCreate, Key: id(key), Spec: ContinuousJobSpec{
			Name: name, User: "ann", Text: "FROM t FOLLOW", Params: map[string]string{"b": "2", "a": "1"},
		},
	}).Err
}

func (c *cluster) stream(job uint64) *ContinuousJob {
	c.t.Helper()
	st, ok := c.s.ContinuousJob(job)
	if !ok {
		c.t.Fatal("the job is gone")
	}
	return st
}

func (c *cluster) drive(job uint64, server byte) {
	c.t.Helper()
	if res := c.do(Entry{
		Kind: StreamDrive, Stream: job, Attempt: c.stream(job).Changed, Servers: on(server),
	}); res.Err != nil {
		c.t.Fatal(res.Err)
	}
}

// epoch submits an epoch through a server and returns any error.
func (c *cluster) epoch(job uint64, key, server byte) error {
	return c.do(Entry{Kind: JobSubmit, Key: id(key), Width: 1, Servers: on(server), Stream: job}).Err
}

// TestStream checks the life cycle of a continuous job, as described in the documentation of
// package continuousjobs.
func TestStream(t *testing.T) {
	c, job := streaming(t)
	if st := c.stream(job); st.Driver != on(1)[0] || st.Term != c.index || st.Wanted != Run ||
		st.Spec.Params["b"] != "2" {
		t.Errorf("%+v", st)
	}
	term := c.stream(job).Term
	refused := func(want error, e Entry) {
		t.Helper()
		before := *c.stream(job)
		if res := c.do(e); !errors.Is(res.Err, want) {
			t.Errorf("%+v: %v, not %v", e, res.Err, want)
		}
		if after := *c.stream(job); fmt.Sprint(before) != fmt.Sprint(after) {
			t.Errorf("a refusal made %+v of %+v", after, before)
		}
	}
	refused(ErrJobName, Entry{Kind: StreamCreate, Key: id(8), Spec: ContinuousJobSpec{Name: "hot", Text: "x"}})
	refused(ErrNoJob, Entry{Kind: StreamWant, Stream: 999, Wanted: Pause})
	refused(ErrEntry, Entry{Kind: StreamWant, Stream: job, Wanted: 9})
	refused(ErrAttempt, Entry{Kind: StreamDrive, Stream: job, Attempt: term - 1, Servers: on(2)})
	refused(ErrEntry, Entry{Kind: StreamDrive, Stream: job, Attempt: term})
	refused(ErrAttempt, Entry{Kind: StreamFail, Stream: job, Attempt: term - 1})
	refused(ErrAttempt, Entry{Kind: StreamEnd, Stream: job, Attempt: term}) // the job is not being drained
	if err := c.create("hot", 7); err != nil {
		t.Error("the same request once more:", err)
	}

	if err := c.epoch(job, 20, 2); !errors.Is(err, ErrAttempt) {
		t.Error("an epoch by who is not the driver:", err)
	}
	if err := c.epoch(job, 20, 1); err != nil {
		t.Fatal(err)
	}
	c.attempt(20, 1)
	c.drive(job, 2)
	c.want(20, Cancelled, 0, "another server drives it now")
	refused(ErrAttempt, Entry{Kind: StreamFail, Stream: job, Attempt: term})
	c.do(Entry{Kind: StreamWant, Stream: job, Wanted: Pause})
	refused(ErrAttempt, Entry{Kind: StreamDrive, Stream: job, Attempt: c.stream(job).Changed, Servers: on(2)})
	refused(ErrAttempt, Entry{Kind: StreamFail, Stream: job, Attempt: c.stream(job).Term})
	c.do(Entry{Kind: StreamWant, Stream: job, Wanted: Drain})
	c.drive(job, 3)
	term = c.stream(job).Term
	c.do(Entry{Kind: StreamWant, Stream: job, Wanted: Run}) // this cancels the drain, so a new loop must start
	refused(ErrAttempt, Entry{Kind: StreamEnd, Stream: job, Attempt: term})
	if c.stream(job).Driver != (Holder{}) {
		t.Error("the loop that drained goes on")
	}
	c.drive(job, 3)
	for _, name := range []string{
		ContinuousJobFolder(job) + "frontier", ContinuousJobFolder(job) + "state/1", "system/jobs/none", "out",
	} {
		c.do(Entry{Kind: Files, Files: namespace.Entry{Kind: namespace.Create, Name: name}})
	}
	c.do(Entry{Kind: StreamWant, Stream: job, Wanted: Drain})
	if err := c.epoch(job, 21, 3); err != nil {
		t.Fatal(err)
	}
	if res := c.do(Entry{Kind: StreamEnd, Stream: job, Attempt: c.stream(job).Term}); res.Err != nil {
		t.Error(res.Err)
	}
	if _, ok := c.s.ContinuousJob(job); ok || c.s.jobs.Len() != 0 || c.s.jobKeys.Len() != 0 || c.s.epochs.Len() != 0 ||
		c.s.Files().Len() != 2 {
		t.Errorf("left: %d jobs, %d files", c.s.jobs.Len(), c.s.Files().Len())
	}
	if err := c.epoch(job, 22, 3); !errors.Is(err, ErrAttempt) {
		t.Error("an epoch of a job that is gone:", err)
	}
}

// TestStreamAdmit checks that if two new jobs were checked for conflicts against the same state,
// only the first is admitted.
func TestStreamAdmit(t *testing.T) {
	c, hot := streaming(t)
	admit := func(stream uint64, name string, key byte, since uint64) error {
		e := Entry{
			Kind: StreamAdmit, Stream: stream, Key: id(key),
			Spec: ContinuousJobSpec{Name: name, Text: "FROM t FOLLOW"}, Since: since,
		}
		data, err := Encode(e)
		if err != nil {
			t.Fatal(err)
		}
		if e, err = Decode(data); err != nil {
			t.Fatal(err)
		}
		return c.do(e).Err
	}
	seen := c.index
	if err := admit(0, "a", 11, seen); err != nil {
		t.Error(err)
	}
	if err := admit(0, "a", 11, seen); err != nil {
		t.Error("the same request once more:", err)
	}
	if err := admit(0, "b", 12, seen); !errors.Is(err, ErrAttempt) {
		t.Error("job a has come since:", err)
	}
	if err := admit(hot, "hot", 13, seen); !errors.Is(err, ErrAttempt) || c.stream(hot).Spec.Name != "hot" {
		t.Error("job a has come since:", err)
	}
	if err := admit(0, "b", 12, c.index); err != nil {
		t.Error(err)
	}
	c.do(Entry{Kind: StreamWant, Stream: hot, Wanted: Pause})
	if err := admit(hot, "hot", 13, c.index-1); err != nil {
		t.Error("only the replaced job itself has changed since:", err)
	}
	if _, err := Encode(Entry{
		Kind: StreamAdmit, Key: id(1), Spec: ContinuousJobSpec{Name: "c", Text: "x"},
	}); err == nil {
		t.Error("an entry that does not say with which jobs it was compared")
	}
}

// TestStreamFails checks that the backoff starts at one second and doubles up to five minutes. It
// resets after the job has run for as long as its backoff, and RESUME clears it.
func TestStreamFails(t *testing.T) {
	c, job := streaming(t)
	now := int64(1e12)
	fail := func(ran, want int64) {
		t.Helper()
		if c.stream(job).Driver == (Holder{}) {
			c.do(Entry{Kind: Tick, Time: now})
			c.drive(job, 1)
		}
		now += ran * 1e6
		c.do(Entry{Kind: StreamFail, Stream: job, Attempt: c.stream(job).Term, Value: "broken", Time: now})
		if st := c.stream(job); st.Retry-now != want*1e6 || st.Driver != (Holder{}) || st.Reason != "broken" ||
			st.Last != on(1)[0] {
			t.Errorf("held back for %d s, not %d: %+v", (st.Retry-now)/1e6, want, st)
		}
		now = c.stream(job).Retry
	}
	for _, want := range []int64{1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300} {
		fail(0, want)
	}
	fail(299, 300)
	fail(300, 1)
	fail(0, 2)
	c.do(Entry{Kind: StreamWant, Stream: job, Wanted: Run})
	if st := c.stream(job); st.Retry != 0 || st.Failures != 0 {
		t.Errorf("%+v", st)
	}
}

// TestStreamLost checks that a job can be reassigned immediately when its driver is lost. If
// several drivers in a row are lost soon after being assigned, the job must back off.
func TestStreamLost(t *testing.T) {
	c, job := streaming(t)
	if err := c.epoch(job, 20, 1); err != nil {
		t.Fatal(err)
	}
	now := int64(1e12)
	lose := func(server byte, ran, want int64) {
		t.Helper()
		now += ran * 1e6
		c.do(Entry{Kind: MarkDown, Node: id(server), Incarnation: 1, Time: now})
		if st := c.stream(job); st.Driver != (Holder{}) || max(0, st.Retry-now) != want*1e6 {
			t.Errorf("held back for %d s, not %d: %+v", (st.Retry-now)/1e6, want, st)
		}
		c.do(Entry{Kind: MarkUp, Node: id(server), Incarnation: 1})
		c.drive(job, server%3+1)
	}
	lose(1, 60, 0)
	c.want(20, Cancelled, 0, "its driver was lost")
	lose(2, 0, 0)
	lose(3, 0, 1)
	lose(1, 0, 2)
	lose(2, 60, 0)
	c.do(Entry{Kind: Join, Node: id(3), Incarnation: 2, Name: "n3", Addr: "h:3", Slots: 8})
	if st := c.stream(job); st.Driver != (Holder{}) {
		t.Error("a driver that was started anew has its job:", st.Driver)
	}
}

// TestStreamEpochs checks that epochs do not displace ordinary jobs from the history, and that a
// few epochs are kept per job.
func TestStreamEpochs(t *testing.T) {
	c, job := streaming(t)
	c.submit(1, 1)
	c.do(Entry{Kind: JobEnd, Job: c.index, Outcome: Done})
	for n := range 2 * maxEndedJobs {
		if res := c.do(Entry{
			Kind: JobSubmit, Key: ID{0: 2, 14: byte(n >> 8), 15: byte(n)}, Width: 1, Servers: on(1), Stream: job,
			Time: int64(n) * endedJobSpan,
		}); res.Err != nil {
			t.Fatal(res.Err)
		}
		c.do(Entry{Kind: JobEnd, Job: c.index, Outcome: Done})
	}
	c.want(1, Done, 0, "")
	if c.s.jobs.Len() != 1+keptEpochs || c.s.jobKeys.Len() != 1+keptEpochs || c.s.jobsOver.Len() != 1 {
		t.Errorf("%d jobs, %d keys, %d over", c.s.jobs.Len(), c.s.jobKeys.Len(), c.s.jobsOver.Len())
	}
}

// TestStreamBounds checks the exact limits on continuous jobs.
func TestStreamBounds(t *testing.T) {
	c := newCluster(t)
	text := func(name string, bytes int) error {
		return c.do(Entry{
			Kind: StreamCreate, Key: id(1), Spec: ContinuousJobSpec{Name: name, Text: strings.Repeat("x", bytes)},
		}).Err
	}
	for name, want := range map[string]error{
		"": ErrJobSpec, strings.Repeat("n", MaxStreamName): nil, strings.Repeat("n", MaxStreamName+1): ErrJobSpec,
		"a b": ErrJobSpec, "ä": ErrJobSpec, "A-b_c.9": nil,
	} {
		if err := text(name, 1); !errors.Is(err, want) {
			t.Errorf("%q: %v", name, err)
		}
	}
	for bytes, want := range map[int]error{0: ErrJobSpec, MaxStreamBytes: nil, MaxStreamBytes + 1: ErrJobSpec} {
		if err := text(fmt.Sprint("b", bytes), bytes); !errors.Is(err, want) {
			t.Errorf("%d bytes: %v", bytes, err)
		}
	}
	n := 0
	for ; text(fmt.Sprint("long", n), MaxStreamBytes) == nil; n++ { // the job created above also counts
	}
	if n != allStreamBytes/MaxStreamBytes-2 {
		t.Errorf("%d long ones are taken", n)
	}
	for ; c.s.streams.Len() < maxStreams; n++ {
		if err := text(fmt.Sprint("short", n), 1); err != nil {
			t.Fatal(err)
		}
	}
	if err := text("more", 1); !errors.Is(err, ErrStreams) {
		t.Error(err)
	}
}

// TestStreamSnapshot checks that continuous jobs survive a snapshot and restore, and that a
// snapshot without them uses the previous format.
func TestStreamSnapshot(t *testing.T) {
	format := func(s *State) (data []byte) {
		t.Helper()
		var b bytes.Buffer
		if err := s.Snapshot(&b); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	if data := format(newCluster(t).s); data[1] != 3 {
		t.Errorf("without any the format is %d", data[1])
	}
	c, job := streaming(t)
	c.submit(1, 1)
	c.do(Entry{Kind: JobEnd, Job: c.index, Outcome: Done})
	for key := range byte(6) { // the fourth epoch stays open
		if err := c.epoch(job, 20+key, 1); err != nil {
			t.Fatal(err)
		}
		if key != 3 {
			c.do(Entry{Kind: JobEnd, Job: c.index, Outcome: Done})
		}
	}
	if err := c.create("other", 8); err != nil {
		t.Fatal(err)
	}
	other := c.index
	c.drive(other, 2)
	c.do(Entry{Kind: StreamFail, Stream: other, Attempt: c.index, Value: "broken"})
	data := format(c.s)
	back, err := Restore(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	for st := range c.s.ContinuousJobs() {
		if got, ok := back.ContinuousJob(st.ID); !ok || fmt.Sprint(*got) != fmt.Sprint(*st) {
			t.Errorf("%+v came back as %+v", *st, got)
		}
	}
	end := Entry{Kind: JobEnd, Job: c.job(23).ID, Outcome: Done}
	one, _ := Apply(c.s, c.index+1, end)
	two, _ := Apply(back, c.index+1, end)
	if !bytes.Equal(format(one), format(two)) || one.jobsOver.Len() != two.jobsOver.Len() ||
		one.jobsOpen.Len() != two.jobsOpen.Len() {
		t.Error("what was restored goes on differently")
	}
	for cut := range len(data) {
		if _, err := Restore(bytes.NewReader(data[:cut])); err == nil {
			t.Fatalf("cut at %d of %d it was taken for whole", cut, len(data))
		}
	}
	c.do(Entry{Kind: StreamDrop, Stream: job})
	c.do(Entry{Kind: StreamDrop, Stream: other})
	if data := format(c.s); data[1] != 4 {
		t.Errorf("the log may still have such entries, and the format is %d", data[1])
	}
}

// TestNextEpoch checks that committing an epoch starts the next one in the same slots for up to a
// minute, unless the commit fails or the driver has changed. It also checks that a snapshot
// preserves this state.
func TestNextEpoch(t *testing.T) {
	c, job := streaming(t)
	if err := c.epoch(job, 20, 1); err != nil {
		t.Fatal(err)
	}
	first := c.attempt(20, 1, 2)
	commit := func(key, next byte, after int64) error {
		return c.do(Entry{
			Kind: JobCommit, Job: c.job(key).ID, Attempt: c.job(key).Attempt, Key: id(next), Time: after,
			Files: namespace.Entry{Kind: namespace.Replace, Name: "out"},
		}).Err
	}
	if err := commit(20, 21, 0); err != nil {
		t.Fatal(err)
	}
	c.want(20, Done, 0, "")
	c.want(21, Running, 2, "")
	if j := c.job(21); j.ID != c.index || j.Attempt != c.index || j.EpochOf != job || j.Gateway != on(1)[0] ||
		j.Attempt == first {
		t.Errorf("%+v", j)
	}
	var b bytes.Buffer
	if err := c.s.Snapshot(&b); err != nil {
		t.Fatal(err)
	}
	back, err := Restore(&b)
	if err != nil {
		t.Fatal(err)
	}
	if j, ok := back.JobByKey(id(21)); !ok || fmt.Sprint(*j) != fmt.Sprint(*c.job(21)) {
		t.Errorf("%+v came back as %+v", *c.job(21), j)
	}
	c.drive(job, 2)
	c.want(21, Cancelled, 0, "another server drives it now")
	if err := commit(21, 22, 0); !errors.Is(err, ErrJobOver) {
		t.Error("by the driver that was:", err)
	}
	if err := c.epoch(job, 23, 2); err != nil {
		t.Fatal(err)
	}
	c.attempt(23, 1)
	if err := commit(23, 24, leaseTime); err != nil {
		t.Fatal(err)
	}
	if _, ok := c.s.JobByKey(id(24)); ok {
		t.Error("slots are kept for longer than a minute")
	}
	c.submit(1, 1)
	c.attempt(1, 1)
	if err := commit(1, 2, 0); err != nil {
		t.Fatal(err)
	}
	if _, ok := c.s.JobByKey(id(2)); ok {
		t.Error("a query has another one begin")
	}
}

// TestStreamReplaced checks that replacing a job's query keeps its ID and files but releases its
// driver.
func TestStreamReplaced(t *testing.T) {
	c, job := streaming(t)
	c.do(Entry{
		Kind: Files, Files: namespace.Entry{Kind: namespace.Create, Name: ContinuousJobFolder(job) + "frontier"},
	})
	c.do(Entry{Kind: StreamFail, Stream: job, Attempt: c.stream(job).Term, Value: "no"})
	c.drive(job, 1)
	if err := c.epoch(job, 20, 1); err != nil {
		t.Fatal(err)
	}
	e := Entry{
		Kind: StreamReplace, Stream: job, Spec: ContinuousJobSpec{Name: "hot", User: "ben", Text: "FROM u FOLLOW"},
	}
	if res := c.do(e); res.Err != nil {
		t.Fatal(res.Err)
	}
	c.want(20, Cancelled, 0, "its job has another text")
	st := c.stream(job)
	if st.Spec.Text != "FROM u FOLLOW" || st.Spec.User != "ben" || st.Spec.Params != nil || st.Driver != (Holder{}) ||
		st.Failures != 0 || st.Retry != 0 || st.Wanted != Run {
		t.Errorf("%+v", st)
	}
	if _, ok := c.s.Files().Get(ContinuousJobFolder(job) + "frontier"); !ok {
		t.Error("it has lost how far it had come")
	}
	c.do(Entry{Kind: StreamWant, Stream: job, Wanted: Pause})
	if c.do(e); c.stream(job).Wanted != Pause {
		t.Error("a job that is paused goes on by itself")
	}
	if err := c.create("other", 8); err != nil {
		t.Fatal(err)
	}
	for want, e := range map[error]Entry{
		ErrJobName: {Kind: StreamReplace, Stream: job, Spec: ContinuousJobSpec{Name: "other", Text: "x"}},
		ErrJobSpec: {Kind: StreamReplace, Stream: job, Spec: ContinuousJobSpec{Name: "hot"}},
		ErrNoJob:   {Kind: StreamReplace, Stream: 999, Spec: ContinuousJobSpec{Name: "new", Text: "x"}},
	} {
		if res := c.do(e); !errors.Is(res.Err, want) {
			t.Errorf("%+v: %v, not %v", e, res.Err, want)
		}
	}
}
