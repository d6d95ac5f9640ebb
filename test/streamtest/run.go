// Package streamtest runs a query as a stream over tables that change at random, and compares its
// output with the bounded query after each batch of changes.
//
// The stream runs as a job on an in-memory file store. The job is canceled at random, both between
// and during its epochs. It resumes from its checkpoint with a different parallelism, and sometimes
// with an edit that makes it rebuild its derived states. The seed determines the batches and the
// crashes, but not the scheduling of the tasks.
package streamtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/planner/dag"
)

// An Output specifies how the stream writes its result.
type Output int

// These are the kinds of output.
const (
	File    Output = iota // INTO a file, or INTO a directory if rows are only appended
	View                  // CREATE MATERIALIZED VIEW
	Changes               // EMIT CHANGES
	Upsert                // INTO a file, as an upsert on Case.Key
)

func (o Output) String() string { return []string{"file", "view", "changes", "upsert"}[o] }

// A Case is a query to run as a stream.
type Case struct {
	Sources []Source
	Lets    string // statements that precede the query
	Query   string
	Output  Output
	Key     string
	Seed    uint64

	Ordered     bool   // makes the default comparison check the row order too
	Spill       bool   // operators spill whenever they can
	MemoryLimit string // the stream's memory_limit, or "" for the default

	Checkpoint *[]byte // if not nil, receives the last checkpoint

	Value ValueFunc // by default, the values are formatted as strings
	// Compare returns an error if the stream's rows differ from those of the bounded query. The
	// "bounded" callback runs another query over the same sources. If Compare is nil, the rows must
	// be identical.
	Compare func(got, want Result, bounded func(query string) (Result, error)) error
}

// Stats describes what a Case has exercised.
type Stats struct {
	Batches, Rows          int // number of comparisons, and total number of rows compared
	Epochs, Crashes, Edits int
	Parallel, Spilled      int  // epochs that ran a stateful stage in several tasks, and epochs that spilled
	Deferred               int  // epochs whose output became correct only after the job ended or resumed
	Failed                 bool // the stream and the bounded query failed on the same batch
}

// A Refusal is the error returned when a stream fails to start even though the bounded query runs.
type Refusal struct{ error }

// A TypeError indicates that the stream has different column types than the bounded query.
type TypeError struct{ Got, Want types.Schema }

func (e *TypeError) Error() string { return fmt.Sprintf("the columns are %v, want %v", e.Got, e.Want) }

// ErrInvalid indicates that both the bounded query and the stream fail on the initial contents of
// the tables.
var ErrInvalid = errors.New("the bounded query fails")

// Run runs the case, and returns an error for the first difference.
func (c Case) Run() (_ Stats, err error) {
	w, err := openWorkspace()
	if err != nil {
		return Stats{}, err
	}
	defer func() { err = cmp.Or(err, w.close()) }()
	r := &run{Case: c, w: w, rng: rand.New(rand.NewPCG(c.Seed, 1)), steps: make([]int, len(c.Sources))}
	for _, s := range c.Sources {
		stream, bounded := s.lets()
		r.streamLets, r.boundedLets = r.streamLets+stream, r.boundedLets+bounded
		if err := s.advance(w, 0, 0); err != nil {
			return Stats{}, err
		}
	}
	r.want, r.wantErr = r.bounded(c.Query)
	if err = r.run(); err == nil && c.Checkpoint != nil {
		*c.Checkpoint, err = w.get(jobDirectory + engine.ProgressFile)
	}
	r.stats.Edits = r.edits
	return r.stats, err
}

const jobDirectory = "jobs/test/"

type run struct {
	Case
	w                       *workspace
	rng                     *rand.Rand
	streamLets, boundedLets string
	toDirectory             bool
	edits                   int // number of edits to the query; each keeps its meaning but forces a state rebuild
	refusesEdits            bool

	steps       []int // the last step of each source
	want        Result
	wantErr     error
	done        bool // the last batch has been compared
	parallelism int
	graphs      int
	stats       Stats
}

func (r *run) bounded(query string) (Result, error) {
	return r.w.query(r.boundedLets+r.Lets+query, r.Value)
}

func (r *run) text() string {
	text := fmt.Sprintf("LET unused = (FROM range(%d));\n", r.edits) + r.streamLets + r.Lets
	query := withUniqueNames(r.Query, r.want.Schema)
	switch {
	case r.Output == View:
		return text + "CREATE MATERIALIZED VIEW result AS " + query
	case r.Output == Changes:
		return text + query + "\nEMIT CHANGES INTO 'result/' (format = 'arrow')"
	case r.Output == Upsert:
		return text + query + "\nINTO 'result.arrow' (key = " + r.Key + ")"
	case r.toDirectory:
		return text + query + "\nINTO 'result/' (format = 'arrow')"
	}
	return text + query + "\nINTO 'result.arrow'"
}

// withUniqueNames renames the columns of a query if necessary, because outputs need unique names.
func withUniqueNames(query string, schema types.Schema) string {
	var names []string
	seen := map[string]bool{}
	for i, f := range schema {
		names, seen[strings.ToLower(f.Name)] = append(names, fmt.Sprint("c", i)), true
	}
	if len(seen) == len(schema) {
		return query
	}
	return "FROM (" + query + ") AS renamed(" + strings.Join(names, ", ") + ")"
}

var errCrash = errors.New("simulated crash")

func (r *run) run() error {
	for !r.done {
		crashed, err := r.runJob()
		switch {
		case errors.As(err, new(*harnessError)):
			return err
		case crashed:
			if r.stats.Crashes++; r.stats.Epochs > 0 && !r.refusesEdits && r.rng.IntN(3) == 0 {
				r.edits++
			}
		case err == nil: // the job has read everything
			if err := r.compare(); err != nil {
				return fmt.Errorf("batch %d: %w", r.stats.Batches, err)
			}
			if err := r.nextBatch(); err != nil {
				return err
			}
		case r.graphs == 0 && r.Output == File && !r.toDirectory && strings.Contains(err.Error(), "append"):
			// CREATE JOB rejects a LIMIT that would end the job, so use a view for such a query.
			if r.toDirectory = true; strings.Contains(r.Query, "LIMIT") {
				r.Output, r.toDirectory = View, false
			}
		case r.edits > 0 && isRefusedEdit(err):
			r.edits, r.refusesEdits = 0, true
		default:
			return r.classify(err)
		}
	}
	return nil
}

// isRefusedEdit reports whether err indicates that an edit was rejected because the query's states
// cannot be rebuilt.
func isRefusedEdit(err error) bool {
	return strings.Contains(err.Error(), "would not match the rows") ||
		strings.Contains(err.Error(), "rows that are not saved")
}

// classify returns the outcome of a case whose stream has failed.
func (r *run) classify(err error) error {
	switch internal := strings.Contains(err.Error(), "internal") || errors.Is(err, context.DeadlineExceeded); {
	case internal:
	case r.wantErr != nil && r.graphs == 0:
		return fmt.Errorf("%w: %w", ErrInvalid, r.wantErr)
	case r.wantErr != nil:
		r.stats.Failed = true
		return nil //nolint:nilerr // the bounded query fails too, so the two agree
	case r.graphs == 0:
		return &Refusal{err}
	}
	return fmt.Errorf("batch %d: the stream fails: %w", r.stats.Batches, err)
}

// A harnessError ends a test case even if the job has crashed.
type harnessError struct{ error }

// runJob runs the job until it crashes, fails or has no more input. Whenever an epoch produces the
// correct result, runJob adds the next batch. After an incorrect result, it adds no more input, so
// the job ends and the caller compares the result again. This allows for an epoch that defers
// rewriting a large file.
func (r *run) runJob() (crashed bool, err error) {
	limited, stop := context.WithTimeout(context.Background(), time.Minute)
	defer stop()
	ctx, cancel := context.WithCancelCause(limited)
	defer cancel(nil)
	r.parallelism = 1 + (r.parallelism+r.rng.IntN(3))%4 // always differs from the previous parallelism
	mem := &allocator{Allocator: memory.DefaultAllocator, crash: func() { cancel(errCrash) }}
	e := engine.New(engine.Config{
		Files: r.w.store.Store, Alloc: mem, Parallelism: r.parallelism, SplitBytes: 64, Run: r.graphRunner(mem),
	})
	drain := make(chan struct{})
	close(drain)
	job := engine.Job{
		Text: r.text(), Folder: jobDirectory, Drain: drain, Settings: map[string]string{"checkpoint_interval": "0s"},
	}
	if r.MemoryLimit != "" {
		job.Settings["memory_limit"] = r.MemoryLimit
	}
	var failure error
	differs := false
	job.Report = func(engine.JobStatus) {
		if r.stats.Epochs++; !r.done && failure == nil && !differs {
			if differs = r.compare() != nil; differs {
				r.stats.Deferred++
			} else {
				failure = r.nextBatch()
			}
		}
		if r.chanceOfCrash() {
			mem.crash()
		}
	}
	err = errors.Join(e.RunJob(ctx, job), e.Close())
	if n := mem.live.Load(); n != 0 {
		failure = fmt.Errorf("leak: %d bytes were not freed (job error: %w)", n, err)
	}
	if failure != nil {
		return false, &harnessError{failure}
	}
	crashed = errors.Is(context.Cause(ctx), errCrash)
	if crashed && err != nil && strings.Contains(err.Error(), "internal") {
		return false, err
	}
	return crashed, err
}

func (r *run) chanceOfCrash() bool { return !r.done && r.rng.IntN(10) == 0 }

// graphRunner returns a runner that can simulate a crash during an epoch, or just before the epoch
// commits.
func (r *run) graphRunner(mem *allocator) engine.GraphRunner {
	return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
		r.graphs++
		if hasParallelState(g) {
			r.stats.Parallel++
		}
		if r.Spill {
			own, env := *rt, *rt.Env
			env.SpillAt, own.Env = 1, &env
			rt = &own
		}
		if r.chanceOfCrash() {
			mem.untilCrash.Store(1 + r.rng.Int64N(1<<r.rng.IntN(9)))
		}
		report, err := task.RunGraph(ctx, g, rt, stats)
		if rt.Env.Memory.Spilled() > 0 {
			r.stats.Spilled++
		}
		if mem.untilCrash.Swap(0) > 0 {
			mem.crash()
		}
		return report, err
	}
}

func hasParallelState(g *dag.Graph) bool {
	return slices.ContainsFunc(g.Stages, func(s *dag.Stage) bool {
		return s.Tasks > 1 && slices.ContainsFunc(s.Ops, func(o dag.Op) bool {
			_, ok := o.Spec.(*dag.Stateful)
			return ok
		})
	})
}

// An allocator counts the bytes in use, and crashes the job at a chosen allocation.
type allocator struct {
	memory.Allocator
	live, untilCrash atomic.Int64
	crash            func()
}

func (a *allocator) Allocate(n int) []byte {
	if a.live.Add(int64(n)); a.untilCrash.Add(-1) == 0 {
		a.crash()
	}
	return a.Allocator.Allocate(n)
}

func (a *allocator) Reallocate(n int, b []byte) []byte {
	a.live.Add(int64(n - len(b)))
	return a.Allocator.Reallocate(n, b)
}

func (a *allocator) Free(b []byte) {
	a.live.Add(-int64(len(b)))
	a.Allocator.Free(b)
}

// nextBatch records a successful comparison, and advances some of the sources by a few steps.
func (r *run) nextBatch() error {
	if r.done {
		return nil
	}
	r.stats.Batches, r.stats.Rows = r.stats.Batches+1, r.stats.Rows+len(r.want.Rows)
	var open []int
	for i, s := range r.Sources {
		if s.Mode != Static && r.steps[i] < len(s.history().events)-1 {
			open = append(open, i)
		}
	}
	if r.done = len(open) == 0; r.done {
		return nil
	}
	certain := open[r.rng.IntN(len(open))]
	for _, i := range open {
		if i != certain && r.rng.IntN(3) == 0 {
			continue
		}
		s, first := r.Sources[i], r.steps[i]+1
		r.steps[i] = min(first+r.rng.IntN(3), len(s.history().events)-1)
		if err := s.advance(r.w, first, r.steps[i]); err != nil {
			return err
		}
	}
	r.want, r.wantErr = r.bounded(r.Query)
	return nil
}

// compare compares the stream's current output with the bounded result.
func (r *run) compare() error {
	if r.wantErr != nil {
		return fmt.Errorf("only the bounded query fails: %w", r.wantErr)
	}
	got, err := r.output()
	switch {
	case err != nil:
		return err
	case !slices.EqualFunc(got.Schema, r.want.Schema, sameType):
		return &TypeError{got.Schema, r.want.Schema}
	case r.Compare != nil:
		return r.Compare(got, r.want, r.bounded)
	}
	return sameRows(got, r.want, r.Ordered)
}

func sameType(a, b types.Field) bool { return a.Type.Equal(b.Type) }

func (r *run) output() (Result, error) {
	from := "FROM 'result.arrow'"
	if r.Output == View {
		from = "FROM result"
	} else if r.Output == Changes || r.toDirectory {
		from = "FROM 'result/*'"
	}
	got, err := r.w.query(from, r.Value)
	if errors.Is(err, fs.ErrNotExist) {
		return Result{Schema: r.want.Schema}, nil
	}
	if got.Unordered = r.toDirectory || r.Output == Upsert; err != nil || r.Output != Changes {
		return got, err
	}
	return sumOfChanges(got)
}

// sumOfChanges applies the rows of EMIT CHANGES in order.
func sumOfChanges(changes Result) (Result, error) {
	rows := map[string][][]any{}
	for _, row := range changes.Rows {
		key := fmt.Sprint(row[1:])
		switch have := rows[key]; {
		case strings.Contains(fmt.Sprint(row[0]), "insert"):
			rows[key] = append(have, row[1:])
		case len(have) == 0:
			return Result{}, fmt.Errorf("EMIT CHANGES deletes a row that it has not inserted: %s", key)
		default:
			rows[key] = have[1:]
		}
	}
	sum := Result{Schema: changes.Schema[1:], Unordered: true}
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		sum.Rows = append(sum.Rows, rows[key]...)
	}
	return sum, nil
}

// sameRows returns an error unless two results have identical rows. If the ordered flag is set, the
// rows must also be in the same order, unless the output does not record an order.
func sameRows(got, want Result, ordered bool) error {
	lines := func(r Result) (out []string) {
		for _, row := range r.Rows {
			out = append(out, fmt.Sprint(row))
		}
		if !ordered || got.Unordered {
			slices.Sort(out)
		}
		return append(out, "no more rows")
	}
	a, b := lines(got), lines(want)
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return fmt.Errorf("%d rows, want %d; row %d:\nstream:  %s\nbounded: %s", len(a)-1, len(b)-1, i, a[i], b[i])
		}
	}
	return nil
}
