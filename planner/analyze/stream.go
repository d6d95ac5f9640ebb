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

// A statement that follows a source runs for ever, in epochs. Each is bound and planned as a bounded query over the rows that have come since the one before.

// Epoch is the state at the begin of an epoch. Its zero value is for statements that are only checked.
type Epoch struct {
	Time      time.Time // proc_time() of its rows
	Watermark int64     // µs since 1970: no row before is waited for; NoWatermark: none has come
	First     bool      // nothing has been written yet
	Last      bool      // all windows close
	Counts    bool      // it is counted what becomes of the rows
	Given     int64     // rows that earlier epochs have yielded, for LIMIT
	Rows      bool      // the state is from an earlier version: see logical.Resume
	// Place returns the file for some state between epochs, and whether the epoch before has written it.
	Place func(name string) (path string, there bool)
}

// NoWatermark is before all times.
const NoWatermark = math.MinInt64

// Stream has the needs of a continuous query beyond its plan.
type Stream struct {
	Paths   []string // that are followed, each once
	NewOnly []string // those of them whose present rows are left out
	Clocks  []Clock  // of the sources with event time
	Kept    bool     // each epoch yields a whole table, not further rows
	Closes  bool     // groups wait until their windows have closed
	Keeps   bool     // something is kept from epoch to epoch
	Anew    bool     // its sink is to be replaced when the query begins
	Limit   int64    // rows that it yields in all; negative: no bound
	Groups  []Groups // of its aggregates
	// Step is how far apart the ends of windows by arrival time are, in µs; 0: there are none.
	Step    int64
	Notices []string // what was taken for granted, for the user
	Appends []string // files to which it appends though no option says so
}

// Clock is the progress of event time in a source, or only the count of its rows.
type Clock struct {
	Path       string // of the source
	Notes      string // the name, for Epoch.Place, of the notes about its rows
	Event      bool   // they have a time
	Used       bool   // the notes are of rows that have passed the filters
	Superseded bool   // another EVENT TIME follows, which notes the same rows
	Read       int    // what each row adds to the rows read: 1, 0 if it was counted before, or -1 if it is counted again further on

	Delay time.Duration // by which rows may be late
	Idle  time.Duration // after which a file without news is not waited for
	Ahead time.Duration // how far after the machine's clock a time may be that moves the watermark
}

// Groups is the state that an aggregate keeps from epoch to epoch, for another text that is to go on with it.
type Groups struct {
	Name  string // for Epoch.Place
	What  string // its keys and functions
	Types string // of those, and of their arguments
	// Window is how the time is cut into the windows of its keys; "": they are no windows, or an earlier version has kept the groups.
	Window string `json:",omitempty"`
}

// windowsClosedUntil returns the time up to which windows have closed, for rows whose clock is at now.
func (e Epoch) windowsClosedUntil(now int64) int64 {
	if e.Last {
		return math.MaxInt64
	}
	return now
}

// SetEpoch says for which epoch the next statement is bound.
func (a *Analyzer) SetEpoch(e Epoch) { a.epoch = e }

// useStream is the stream of the statement at hand, which has one from now on.
func (a *Analyzer) useStream() *Stream {
	if a.stream == nil {
		a.stream = &Stream{Limit: -1}
	}
	return a.stream
}

// statePlace returns the place for a kind of state of the statement between epochs.
func (a *Analyzer) statePlace(kind string) (name string, at logical.Target, there bool) {
	a.kept++
	name = fmt.Sprint(kind, a.kept)
	at.Path, at.Options.Format = name, "arrow"
	if a.epoch.Place != nil {
		at.Path, there = a.epoch.Place(name)
	}
	return name, at, there
}

// isFollowed tells whether a file is one that the statement follows.
func (a *Analyzer) isFollowed(target string) bool {
	for _, path := range a.useStream().Paths {
		if found, err := doublestar.Match(registry.Identity(path), registry.Identity(target)); found && err == nil || registry.Identity(path) == registry.Identity(target) {
			return true
		}
	}
	return false
}

// countRows has the rows of a stream counted where they are, if that is wanted.
func (a *Analyzer) countRows(t *boundTable, used bool) {
	if !a.epoch.Counts || t.flow.kind != endless || t.flow.counted || t.scope.poison {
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
	if i := slices.IndexFunc(t.node.Columns(), func(c logical.Column) bool { return c.ID == t.flow.event }); used && i >= 0 {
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

// latenessCondition makes of the event time of a row whether it is late.
type latenessCondition func(time expr.Expr) expr.Expr

// noteWindowed notes that the rows of a stream go into windows of their event time.
func (a *Analyzer) noteWindowed(f streamFlow) {
	if a.timed == nil {
		a.timed = map[string]bool{}
	}
	for _, c := range append(slices.Clone(f.clocks), f.counters...) {
		a.timed[c] = true
	}
}

// defineLateRows defines which rows of some clocks are late: those for which all given conditions hold.
func (a *Analyzer) defineLateRows(clocks []string, cond latenessCondition) {
	if a.lateRows == nil {
		a.lateRows = map[string][]latenessCondition{}
	}
	for _, c := range clocks {
		a.lateRows[c] = append(a.lateRows[c], cond)
	}
}

// separateLateRows has the clocks of a plan part late rows from others.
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

// makeResumable makes an aggregate over a stream one that goes on from epoch to epoch. Its groups are finished by the window, if there is one.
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
