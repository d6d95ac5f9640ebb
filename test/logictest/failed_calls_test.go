package logictest

import (
	"context"
	"errors"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/exec/spill"
	"github.com/rainsql/rainsql/exec/task"
	"github.com/rainsql/rainsql/exec/task/tasktest"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec"
	"github.com/rainsql/rainsql/planner/dag"
)

var errCall = errors.New("this call fails")

// A failedCall injects one error into each run of a script. It fails the first call that comes from
// a call site where no earlier run has injected an error.
type failedCall struct {
	mu     sync.Mutex
	places map[[callersOfCall]uintptr]bool
	failed bool // a call has failed in the current run
	limit  int64
	peak   int64
}

// callersOfCall is the number of stack frames that identify a call site.
const callersOfCall = 8

func (f *failedCall) next() error {
	var place [callersOfCall]uintptr
	runtime.Callers(3, place[:])
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failed || f.places[place] {
		return nil
	}
	f.failed, f.places[place] = true, true
	return errCall
}

// Hold implements vec.Budget.
func (f *failedCall) Hold(_ string, more, _ int64) error {
	if more < 0 {
		return nil
	}
	return f.next()
}

// failures lists the kinds of calls that can fail in a query. Each entry returns a runner that
// injects errors into calls of that kind.
var failures = map[string]func(*failedCall) engine.GraphRunner{
	"sources and sinks": func(f *failedCall) engine.GraphRunner {
		return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			own := *rt
			own.Opener = failingOpener{rt.Opener, f}
			own.Result = func(ctx context.Context, cols []arrow.Array, rows int) (op.Flow, error) {
				if err := f.next(); err != nil {
					return op.More, err
				}
				return rt.Result(ctx, cols, rows)
			}
			return task.RunGraph(ctx, g, &own, stats)
		}
	},
	"memory": func(f *failedCall) engine.GraphRunner {
		return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			own, env := *rt, *rt.Env
			env.Alloc, own.Env = &vec.Limited{Allocator: rt.Env.Alloc.(*vec.Limited).Allocator, Budget: f}, &env
			return task.RunGraph(ctx, g, &own, stats)
		}
	},
	"temporary files": func(f *failedCall) engine.GraphRunner {
		return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			spill.Fault = f.next
			defer func() { spill.Fault = nil }()
			return tasktest.OnDisk(ctx, g, rt, stats)
		}
	},
	"accounts": func(f *failedCall) engine.GraphRunner {
		return func(ctx context.Context, g *dag.Graph, rt *task.Runtime, stats *task.Stats) (*task.Report, error) {
			own, env := *rt, *rt.Env
			env.Memory, own.Env = op.NewMemory(f.limit), &env
			report, err := task.RunGraph(ctx, g, &own, stats)
			f.peak = env.Memory.Peak()
			return report, err
		}
	},
}

type failingOpener struct {
	task.Opener
	call *failedCall
}

func (o failingOpener) OpenSource(ctx context.Context, path string, opts connect.Options) (connect.Source, error) {
	if err := o.call.next(); err != nil {
		return nil, err
	}
	src, err := o.Opener.OpenSource(ctx, path, opts)
	if err != nil {
		return nil, err
	}
	return failingSource{src, o.call}, nil
}

func (o failingOpener) NewSink(
	ctx context.Context, path string, schema types.Schema, opts connect.Options,
) (connect.Sink, error) {
	if err := o.call.next(); err != nil {
		return nil, err
	}
	sink, err := o.Opener.NewSink(ctx, path, schema, opts)
	if err != nil {
		return nil, err
	}
	return failingSink{sink, o.call}, nil
}

func (o failingOpener) NewJoint(
	ctx context.Context, path string, schema types.Schema, opts connect.Options, sharing connect.Sharing, tasks []int,
) (connect.JointTarget, error) {
	if err := o.call.next(); err != nil {
		return nil, err
	}
	joint, err := o.Opener.NewJoint(ctx, path, schema, opts, sharing, tasks)
	if err != nil {
		return nil, err
	}
	return failingJoint{joint, o.call}, nil
}

func (o failingOpener) StartProgram(
	ctx context.Context, p *connect.Program, mem memory.Allocator,
) (connect.Process, error) {
	if err := o.call.next(); err != nil {
		return nil, err
	}
	return o.Opener.StartProgram(ctx, p, mem)
}

func (o failingOpener) Commit(ctx context.Context) error {
	if err := o.call.next(); err != nil {
		return err
	}
	return o.Opener.Commit(ctx)
}

type failingSource struct {
	connect.Source
	call *failedCall
}

func (s failingSource) CanReadFields() bool {
	nested, ok := s.Source.(connect.NestedSource)
	return ok && nested.CanReadFields()
}

func (s failingSource) Splits(target int64) ([]connect.Split, error) {
	if err := s.call.next(); err != nil {
		return nil, err
	}
	return s.Source.Splits(target)
}

func (s failingSource) Open(ctx context.Context, split connect.Split, scan connect.Scan) (connect.Reader, error) {
	if err := s.call.next(); err != nil {
		return nil, err
	}
	r, err := s.Source.Open(ctx, split, scan)
	if err != nil {
		return nil, err
	}
	return failingReader{r, s.call}, nil
}

type failingReader struct {
	connect.Reader
	call *failedCall
}

func (r failingReader) Next() (*connect.Batch, error) {
	if err := r.call.next(); err != nil {
		return nil, err
	}
	return r.Reader.Next()
}

type failingSink struct {
	connect.Sink
	call *failedCall
}

func (s failingSink) Write(cols []arrow.Array, rows int) error {
	if err := s.call.next(); err != nil {
		return err
	}
	return s.Sink.Write(cols, rows)
}

func (s failingSink) Commit() error {
	if err := s.call.next(); err != nil {
		return err
	}
	return s.Sink.Commit()
}

type failingJoint struct {
	connect.JointTarget
	call *failedCall
}

func (j failingJoint) Task(i int) (connect.TaskTarget, error) {
	if err := j.call.next(); err != nil {
		return nil, err
	}
	t, err := j.JointTarget.Task(i)
	if err != nil {
		return nil, err
	}
	return failingShare{t, j.call}, nil
}

func (j failingJoint) Commit() error {
	if err := j.call.next(); err != nil {
		return err
	}
	return j.JointTarget.Commit()
}

type failingShare struct {
	connect.TaskTarget
	call *failedCall
}

func (s failingShare) Write(cols []arrow.Array, rows, split int) error {
	if err := s.call.next(); err != nil {
		return err
	}
	return s.TaskTarget.Write(cols, rows, split)
}

func (s failingShare) EndSplit(split int) error {
	if err := s.call.next(); err != nil {
		return err
	}
	return s.TaskTarget.EndSplit(split)
}

func (s failingShare) End() error {
	if err := s.call.next(); err != nil {
		return err
	}
	return s.TaskTarget.End()
}

// TestFailedCalls runs scripts that cover all verbs, injecting one error per run until every call
// site has failed. Each run must return either the injected error or the correct rows. The same
// must hold under decreasing memory limits.
func TestFailedCalls(t *testing.T) {
	defer func(bytes int64) { vec.UnmeteredBytes = bytes }(vec.UnmeteredBytes)
	for kind, runner := range failures {
		t.Run(kind, func(t *testing.T) {
			files := []string{
				"distinct", "joins", "lists", "match", "nested", "over", "sets", "subqueries", "verbs", "windows",
			}
			if kind == "sources and sinks" {
				files = append(files, "exec", "formats", "sinks")
			}
			if kind == "memory" {
				files = append(files, "functions", "random/calls")
			}
			call, failed := &failedCall{places: map[[callersOfCall]uintptr]bool{}}, 0
			cfg := engine.Config{Parallelism: 2, SplitBytes: 64, Run: runner(call)}
			for _, name := range files {
				blocks, err := read(filepath.Join("testdata", name+".test"))
				if err != nil {
					t.Fatal(err)
				}
				t.Run(name, func(t *testing.T) {
					t.Chdir(t.TempDir())
					for i := range blocks {
						b := &blocks[i]
						if b.kind == "file" {
							run(t, b)
						}
						if b.kind != "ordered" && b.kind != "rows" && b.kind != "show" {
							continue
						}
						vec.UnmeteredBytes = 1 << 20
						if kind == "memory" {
							vec.UnmeteredBytes = -1
						}
						call.limit = 0
						for try, again := 0, true; again; try++ {
							call.failed = false
							out, err := execute(t, cfg, b.text)
							var exhausted *op.ExhaustedError
							switch {
							case errors.Is(err, errCall) && call.failed, call.limit > 0 && errors.As(err, &exhausted):
								failed++
							case err != nil:
								var internal *task.InternalError
								if errors.As(err, &internal) {
									t.Log(internal.Stack)
								}
								t.Errorf("line %d: %v\n%s", b.line, err, b.text)
							case b.kind == "ordered" && out != b.want:
								t.Errorf("line %d: a call fails, and the script gives\n%s", b.line, out)
							}
							// the last run, in which no call fails, creates files that later
							// scripts need
							again = call.failed
							if kind == "accounts" {
								call.limit, again = max(1, call.peak/5), try < 2
							}
						}
					}
				})
			}
			if failed < 15 {
				t.Errorf("only %d calls have failed", failed)
			}
		})
	}
}
