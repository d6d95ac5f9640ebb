package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rainsql/rainsql/exec/state"
	"github.com/rainsql/rainsql/sdfs"
)

// A query's state is stored in files called runs (see package state), which are in the directory
// runsDir. The name of a run is EPOCH-KIND-RANDOM.run, where EPOCH is the number of the first epoch
// that commits after the run was started.
//
// The state after an epoch consists of the runs that the epoch's frontier lists, plus the epoch's
// own runs, which are committed together with the frontier. A merged run becomes part of the state
// only when a frontier lists it. Any other run is garbage once the epoch in its name has committed,
// because it can never be listed again. This holds even if a second driver is running, because that
// driver starts from the same frontier or a later one.
const (
	runsDir = "runs/"

	epochRun  = "e" // written by an epoch
	mergedRun = "m"
)

// A run is one of the files that hold a query's state. Its name is relative to runsDir.
type run struct {
	Name string
	Size int64
}

func runPrefix(epoch int64, kind string) string { return fmt.Sprintf("%012d-%s-", epoch, kind) }

// parseRunName returns the epoch and the kind in a run's name.
func parseRunName(name string) (epoch int64, kind string, ok bool) {
	parts := strings.SplitN(name, "-", 3)
	epoch, err := strconv.ParseInt(parts[0], 10, 64)
	if err != nil || len(parts) < 3 || !strings.HasSuffix(name, state.RunExtension) {
		return 0, "", false
	}
	return epoch, parts[1], true
}

// runsOfEpoch selects, from the given files, the runs that an epoch wrote.
func runsOfEpoch(files map[string]int64, epoch int64) (runs []run) {
	prefix := runPrefix(epoch, epochRun)
	for name, size := range files {
		if strings.HasPrefix(name, prefix) {
			runs = append(runs, run{name, size})
		}
	}
	slices.SortFunc(runs, func(a, b run) int { return cmp.Compare(a.Name, b.Name) })
	return runs
}

func runPaths(dir string, runs []run) []string {
	paths := make([]string, len(runs))
	for i, r := range runs {
		paths[i] = dir + runsDir + r.Name
	}
	return paths
}

func totalSize(runs []run) (bytes int64) {
	for _, r := range runs {
		bytes += r.Size
	}
	return bytes
}

// A runSet tracks the run files of an active query, merges them in the background and removes the
// garbage. Only the query's goroutine calls its methods.
type runSet struct {
	store stateStore
	live  []run
	// grace is how long garbage runs are kept for the readers of a materialized view. A reader may
	// have just listed such a run, or may still need the changes of the run's epoch.
	grace   time.Duration
	garbage map[string]time.Time // when each run became garbage

	states    []int         // IDs of the states in use
	expiry    map[int]int64 // the expiry bound of each state after the last epoch, keyed by state ID
	contents  map[run][]state.Summary
	inspected time.Time // when the contents of small runs were last read

	merges []*merge
	stop   context.CancelFunc // cancels the merges
	ctx    context.Context
}

// A merge is a background merge of some of the live runs.
type merge struct {
	inputs []run
	output run // the merged run; its size is set before the done channel is closed
	err    error
	done   chan struct{}
}

func newRunSet(ctx context.Context, store stateStore, grace time.Duration) *runSet {
	s := &runSet{store: store, grace: grace, garbage: map[string]time.Time{}, contents: map[run][]state.Summary{}}
	s.ctx, s.stop = context.WithCancel(ctx)
	return s
}

const (
	// mergeWidth is the number of runs of similar size that are merged at a time. Each byte of
	// state is rewritten about log(size) / log(mergeWidth) times.
	mergeWidth = 8
	maxMerges  = 3 // maximum concurrent merges; more than one, so that small merges need not wait for a large one
	// maxRuns is the number of run files at which an epoch waits for the merges to finish. Each
	// additional run makes lookups slower.
	maxRuns = 96
	// minFullMergeBytes is the minimum state size for full merges. Above this size, all runs are
	// merged whenever the state has doubled. This bounds the space used by entries that cancel each
	// other out.
	minFullMergeBytes = 1 << 20
)

// adoptMerges replaces the inputs of the finished merges with their outputs. It must be called just
// before an epoch writes its frontier.
func (s *runSet) adoptMerges(ctx context.Context) error {
	for i := 0; i < len(s.merges); i++ {
		m := s.merges[i]
		select {
		case <-m.done:
		default:
			if len(s.live) < maxRuns {
				continue
			}
			select {
			case <-m.done:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
		if m.err != nil {
			return fmt.Errorf("cannot merge the query's state: %w", m.err)
		}
		s.live = slices.DeleteFunc(slices.Clone(s.live), func(r run) bool { return slices.Contains(m.inputs, r) })
		if m.output.Size > 0 {
			s.live = append(s.live, m.output)
		}
		s.merges, i = slices.Delete(s.merges, i, i+1), i-1
	}
	return nil
}

// committed is called when an epoch has committed. It adds the epoch's runs and starts any merges
// that are due. The states and expiry arguments are the new values of the fields with those names.
func (s *runSet) committed(epoch int64, states []int, expiry map[int]int64, now time.Time) error {
	s.states, s.expiry = states, expiry
	files := s.store.runFiles()
	s.live = append(slices.Clip(s.live), runsOfEpoch(files, epoch)...)
	for _, r := range s.live {
		delete(files, r.Name)
	}
	for _, m := range s.merges {
		delete(files, m.output.Name)
	}
	for name := range files {
		if number, _, ok := parseRunName(name); ok && number <= epoch && s.garbage[name].IsZero() {
			s.garbage[name] = now
		}
	}
	if err := s.inspect(); err != nil && s.ctx.Err() == nil {
		return err
	}
	for len(s.merges) < maxMerges && s.ctx.Err() == nil {
		inputs := s.nextMerge()
		if inputs == nil {
			break
		}
		m := &merge{
			inputs: inputs, output: run{Name: state.NewRunName(runPrefix(epoch+1, mergedRun))},
			done: make(chan struct{}),
		}
		s.merges = append(s.merges, m)
		dir, files := s.store.prefix(), s.store.mergeFiles()
		go func() {
			defer close(m.done)
			output := dir + runsDir + m.output.Name
			m.output.Size, m.err = state.Merge(s.ctx, files, runPaths(dir, inputs), output, states, expiry)
		}()
	}
	return nil
}

// nextMerge returns the runs to merge next, or nil.
func (s *runSet) nextMerge() []run {
	idle := slices.DeleteFunc(slices.Clone(s.live), func(r run) bool {
		return slices.ContainsFunc(s.merges, func(m *merge) bool { return slices.Contains(m.inputs, r) })
	})
	if at := slices.IndexFunc(idle, s.isMostlyObsolete); at >= 0 {
		return idle[at : at+1]
	}
	if len(idle) < 2 {
		return nil
	}
	slices.SortFunc(idle, func(a, b run) int { return cmp.Compare(a.Size, b.Size) })
	largest := idle[len(idle)-1].Size
	if len(s.merges) == 0 && largest >= minFullMergeBytes && len(idle) > 2 && totalSize(idle) >= 3*largest {
		return idle
	}
	// the size tiers are powers of mergeWidth
	tier := func(r run) int { return (bits.Len64(uint64(r.Size)>>10) + 2) / 3 }
	for from := 0; from < len(idle); {
		to := from + 1
		for to < len(idle) && tier(idle[to]) == tier(idle[from]) {
			to++
		}
		if to-from >= mergeWidth {
			return idle[from:to]
		}
		from = to
	}
	return nil
}

// untilRemoval returns the time until removeGarbage has something to do. The ok result is false if
// there is no garbage. It waits for twice the grace period, so that one removal covers many epochs.
func (s *runSet) untilRemoval(now time.Time) (d time.Duration, ok bool) {
	if len(s.garbage) == 0 {
		return 0, false
	}
	oldest := slices.MinFunc(slices.Collect(maps.Values(s.garbage)), time.Time.Compare)
	return max(0, oldest.Add(2*s.grace).Sub(now)), true
}

// removeGarbage removes the runs that have been garbage for the grace period. If there is a grace
// period, it removes all runs of an epoch together, so that a reader finds all of them or none.
func (s *runSet) removeGarbage(ctx context.Context, now time.Time) error {
	if d, ok := s.untilRemoval(now); !ok || d > 0 {
		return nil
	}
	needed := map[int64]bool{}
	for name := range s.store.runFiles() {
		since, isGarbage := s.garbage[name]
		if epoch, kind, _ := parseRunName(name); kind == epochRun && s.grace > 0 &&
			(!isGarbage || now.Sub(since) < s.grace) {
			needed[epoch] = true
		}
	}
	var paths []string
	lastEpoch := int64(-1)
	for _, name := range slices.Sorted(maps.Keys(s.garbage)) {
		epoch, kind, _ := parseRunName(name)
		switch {
		case now.Sub(s.garbage[name]) < s.grace:
		case kind == epochRun && needed[epoch]:
			delete(s.garbage, name) // the next commit finds this garbage again
		default:
			// A request can remove at most MaxRemove files, and it must not remove only some of an
			// epoch's runs.
			if epoch != lastEpoch && len(paths) >= sdfs.MaxRemove/2 {
				if err := s.store.remove(ctx, paths); err != nil {
					return err
				}
				paths = nil
			}
			delete(s.garbage, name)
			paths, lastEpoch = append(paths, s.store.prefix()+runsDir+name), epoch
		}
	}
	return s.store.remove(ctx, paths)
}

// stopMerges cancels the merges and discards their results. No further merges start.
func (s *runSet) stopMerges() {
	s.stop()
	for _, m := range s.merges {
		<-m.done
	}
	s.merges = nil
}

// checkPresent returns an error if a run that a frontier lists is missing.
func checkPresent(dir string, runs []run, files map[string]int64) (err error) {
	for _, r := range runs {
		if size, ok := files[r.Name]; !ok || size != r.Size {
			err = errors.Join(err, fmt.Errorf("%s is missing or has changed", dir+runsDir+r.Name))
		}
	}
	return err
}
