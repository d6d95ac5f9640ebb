package analyze

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/rainsql/rainsql/connect/registry"
	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/parser/ast"
	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/setting"
)

// A continuous query runs indefinitely as a series of epochs. Each epoch is bound and planned as a
// bounded query over the rows that have arrived since the previous one.

// Epoch holds the inputs that vary between epochs: time, watermark and state locations. Use the
// zero value for a statement that is only being checked.
type Epoch struct {
	Time      time.Time // value of proc_time() for this epoch's rows
	Watermark int64     // µs since the Unix epoch, or NoWatermark before any rows
	First     bool      // no output has been written yet
	Last      bool      // final epoch, which closes all windows
	Counts    bool      // collect row counts
	Given     int64     // number of rows returned by earlier epochs, for LIMIT
	Rows      bool      // the state was written by an older version; see logical.Resume
	// Place returns the path of the file that holds the named state between epochs, and whether the
	// previous epoch wrote that file.
	Place func(name string) (path string, there bool)
}

// NoWatermark is the initial watermark, which precedes all timestamps.
const NoWatermark = math.MinInt64

// A Stream describes what a continuous query needs in addition to its plan.
type Stream struct {
	Paths   []string // followed paths, without duplicates
	NewOnly []string // subset of Paths whose existing rows are skipped
	Clocks  []Clock  // event-time clocks and row counters
	Kept    bool     // each epoch yields the full result, not just new rows
	Closes  bool     // groups are emitted only when their windows close
	Keeps   bool     // the query keeps state between epochs
	Anew    bool     // replace the sink's contents when the query starts
	Limit   int64    // maximum total rows to return; negative if unlimited
	Groups  []Groups // state of each aggregate
	// Step is the smallest interval between the ends of processing-time windows, in microseconds.
	// It is 0 if there are no such windows.
	Step    int64
	Notices []string // messages about the assumptions that planning made
	Appends []string // files that are appended to without an explicit mode
}

// A Clock tracks the progress of event time in a source, or only counts its rows.
type Clock struct {
	Path       string // path of the source
	Notes      string // name of the clock's state, as passed to Epoch.Place
	Event      bool   // the rows have an event time
	Used       bool   // counts the rows that have passed the filters
	Superseded bool   // a later EVENT TIME tracks the same rows
	// weight of each row in the rows-read total: 1, 0 if already counted, or -1 if counted again
	// later
	Read int

	Delay time.Duration // allowed lateness
	Idle  time.Duration // how long an idle file holds back the watermark
	Ahead time.Duration // how far ahead of the system clock an event time may be and still advance the watermark
}

// Groups describes the state that an aggregate keeps between epochs. It is used to check whether an
// edited query can resume from that state.
type Groups struct {
	Name  string // name of the state, as passed to Epoch.Place
	What  string // grouping keys and aggregate functions
	Types string // types of the keys, functions and arguments
	// Window is the definition of the window in the grouping keys. It is empty if there is no
	// window or if an older version wrote the state.
	Window string `json:",omitempty"`
}

// windowsClosedUntil returns the time up to which windows are closed when the clock shows the given
// time.
func (e Epoch) windowsClosedUntil(now int64) int64 {
	if e.Last {
		return math.MaxInt64
	}
	return now
}

// SetEpoch sets the epoch for which the next statement is bound.
func (a *Analyzer) SetEpoch(e Epoch) { a.epoch = e }

// useStream returns the current statement's Stream, creating it if necessary.
func (a *Analyzer) useStream() *Stream {
	if a.stream == nil {
		a.stream = &Stream{Limit: -1}
	}
	return a.stream
}

// statePlace allocates a name and location for state of the given kind that persists between
// epochs. It also reports whether the previous epoch wrote that state.
func (a *Analyzer) statePlace(kind string) (name string, at logical.Target, there bool) {
	a.stateCount++
	name = fmt.Sprint(kind, a.stateCount)
	at.Path, at.Options.Format = name, "arrow"
	if a.epoch.Place != nil {
		at.Path, there = a.epoch.Place(name)
	}
	return name, at, there
}

// isFollowed reports whether target matches one of the paths that the statement follows.
func (a *Analyzer) isFollowed(target string) bool {
	for _, path := range a.useStream().Paths {
		if found, err := doublestar.Match(registry.Identity(path), registry.Identity(target)); found && err == nil ||
			registry.Identity(path) == registry.Identity(target) {
			return true
		}
	}
	return false
}

// countRows adds a node that counts the rows of a stream at this point, if the epoch collects row
// counts.
func (a *Analyzer) countRows(t *boundTable, used bool) {
	if !a.epoch.Counts || t.flow.kind != unbounded || t.flow.counted || t.scope.poison {
		return
	}
	name, notes, _ := a.statePlace("count")
	n := &logical.Clock{Input: t.node, Notes: notes}
	c := Clock{Notes: name, Used: used}
	if used {
		t.flow.counted, t.flow.counters = true, append(slices.Clone(t.flow.counters), notes.Path)
	} else {
		c.Read = 1
	}
	if i := slices.IndexFunc(t.node.Columns(), func(c logical.Column) bool {
		return c.ID == t.flow.event
	}); used && i >= 0 {
		n.Time = &t.node.Columns()[i]
	}
	t.node = n
	s := a.useStream()
	s.Clocks = append(s.Clocks, c)
}

func (a *Analyzer) bindDuration(e ast.Expr) time.Duration {
	text, ok := a.constantText(e)
	if !ok {
		return 0
	}
	d, err := setting.ParseDuration(text)
	if err != nil {
		a.errorf(e, "", "%s", err)
	}
	return d
}

// A latenessCondition builds an expression that is true if a row with the given event time is late.
type latenessCondition func(time expr.Expr) expr.Expr

// noteWindowed records that the rows of a stream are assigned to event-time windows.
func (a *Analyzer) noteWindowed(f streamFlow) {
	if a.timed == nil {
		a.timed = map[string]bool{}
	}
	for _, c := range append(slices.Clone(f.clocks), f.counters...) {
		a.timed[c] = true
	}
}

// defineLateRows adds a lateness condition to each of the clocks. A row is late if all of its
// clock's conditions hold.
func (a *Analyzer) defineLateRows(clocks []string, cond latenessCondition) {
	if a.lateRows == nil {
		a.lateRows = map[string][]latenessCondition{}
	}
	for _, c := range clocks {
		a.lateRows[c] = append(a.lateRows[c], cond)
	}
}

// separateLateRows updates the Clock nodes in a plan to separate out late rows.
func (a *Analyzer) separateLateRows(n logical.Node) logical.Node {
	if len(a.timed) == 0 {
		return n
	}
	return logical.Transform(n, func(n logical.Node) logical.Node {
		c, ok := n.(*logical.Clock)
		if !ok || !a.timed[c.Notes.Path] {
			return n
		}
		out, all := *c, &expr.Logic{}
		if out.Windowed = true; len(a.lateRows[c.Notes.Path]) == 0 {
			return &out
		}
		for _, cond := range a.lateRows[c.Notes.Path] {
			all.Args = append(all.Args, cond(c.Time.Ref()))
		}
		if out.Late = all; len(all.Args) == 1 {
			out.Late = all.Args[0]
		}
		return &out
	})
}

// makeResumable makes an aggregate over a stream keep its state between epochs. If there is a
// window, each group is emitted when its window closes.
func (a *Analyzer) makeResumable(agg *logical.Aggregate, w closingWindow) {
	name, at, there := a.statePlace("state")
	agg.Resume = &logical.Resume{From: there, Rows: there && a.epoch.Rows, At: at, End: w.end, Until: w.until}
	s := a.useStream()
	groups := groupsOf(name, agg)
	groups.Window = w.text
	s.Groups = append(s.Groups, groups)
	s.Closes = s.Closes || w.end != 0
}

func groupsOf(name string, agg *logical.Aggregate) Groups {
	var keys, calls, kinds []string
	for _, a := range agg.Aggs {
		calls = append(calls, expr.AggString(a.Call))
		kinds = append(kinds, a.Call.T.String())
		for _, arg := range a.Call.Args {
			kinds = append(kinds, arg.Type().String())
		}
	}
	for _, k := range agg.Keys {
		keys = append(keys, expr.String(k.Expr))
		kinds = append(kinds, k.Type.String())
	}
	what := strings.Join(calls, ", ")
	if len(keys) > 0 {
		what = strings.TrimSpace(what + " BY " + strings.Join(keys, ", "))
	}
	return Groups{Name: name, What: what, Types: strings.Join(kinds, ", ")}
}
