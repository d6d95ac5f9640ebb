package incremental

import (
	"context"
	"math"
	"time"

	"github.com/rainsql/rainsql/planner/logical"
	"github.com/rainsql/rainsql/planner/optimize"
)

// Config holds the settings for planning a continuous query.
type Config struct {
	TimeZone      string          // the session's time zone; "" means UTC
	DisabledRules map[string]bool // optimizer rules to skip
	CountRows     bool            // count the rows that are read and used, as jobs do
	View          bool            // the result is stored as a materialized view
}

// A Plan is the optimized plan of a continuous query. It is immutable.
type Plan struct {
	Optimized *logical.Sink

	cfg    Config
	shared map[int]*logical.Shared
	lastID int  // highest column ID
	noRows bool // the query ends with LIMIT 0, which the optimizer removes together with its input
}

// New optimizes the bound plan of a query that has FOLLOW.
func New(ctx context.Context, bound *logical.Sink, cfg Config) (*Plan, error) {
	if cfg.TimeZone != "" {
		bound = optimize.InZone(bound, cfg.TimeZone)
	}
	// The optimizer treats any negative size as unknown. Each scan gets a different negative size,
	// which is used later to find the original scan.
	var scans []*logical.Scan
	bound = optimize.ReplaceScans(bound, func(s *logical.Scan) logical.Node {
		hidden := *s
		scans = append(scans, s)
		hidden.Size, hidden.Figures = -int64(len(scans)), nil
		return &hidden
	})
	optimized := optimize.ApplyRules(ctx, bound, optimize.DisabledForStreams(cfg.DisabledRules), nil)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	p := &Plan{cfg: cfg, shared: map[int]*logical.Shared{}, noRows: endsWithLimitZero(bound.Input)}
	p.Optimized = optimize.ReplaceScans(optimized, func(s *logical.Scan) logical.Node {
		restored, original := *s, scans[-s.Size-1]
		restored.Size, restored.Figures = original.Size, original.Figures
		return &restored
	})
	roots := []logical.Node{p.Optimized.Input}
	for _, sh := range p.Optimized.Shared {
		p.shared[sh.ID], roots = sh, append(roots, sh.Input)
	}
	for _, root := range roots {
		logical.Walk(root, func(n logical.Node) {
			for _, c := range n.Columns() {
				p.lastID = max(p.lastID, c.ID)
			}
		})
	}
	return p, nil
}

func endsWithLimitZero(n logical.Node) bool {
	if p, ok := n.(*logical.Project); ok {
		return endsWithLimitZero(p.Input)
	}
	limit, ok := n.(*logical.Limit)
	return ok && limit.Count == 0
}

// Options are the settings that determine the query's states. They stay the same in all epochs.
type Options struct {
	// Redraw makes a query without a target return its whole updating result. Otherwise it returns
	// only the inserted rows.
	Redraw bool
	// Format1 preserves the state layout of a query that started with a format 1 checkpoint. In
	// that layout, the values of a DISTINCT aggregate are stored in the state of their group, and a
	// condition on now() is applied to an append-only stream only when a row arrives.
	Format1 bool
}

// NoWatermark is the initial watermark, which precedes all timestamps.
const NoWatermark = math.MinInt64

// Epoch holds the inputs that vary between epochs.
type Epoch struct {
	Options
	Number int64 // increases with each epoch

	// Time is the value of now(), and Watermark closes event-time windows. The fields whose names
	// start with "Previous" hold the values from the previous epoch. Watermarks are in microseconds
	// since the Unix epoch.
	Time, PreviousTime           time.Time
	Watermark, PreviousWatermark int64
	// LateBefore is the watermark that decides which of the epoch's own rows are late. It is less
	// than Watermark if Watermark has already been advanced by those rows.
	LateBefore int64

	First   bool  // no output has been written yet
	Last    bool  // the final epoch, which closes all windows
	Given   int64 // rows returned by earlier epochs, for LIMIT
	Replay  bool  // the derived states are empty and must be rebuilt
	Rewrite bool  // write the updating results; if false, only their state is updated

	// Inputs provides the rows of the epoch. If it is nil, the plan is only meant for EXPLAIN.
	Inputs Inputs
	// StateIDs holds the ID of each state in Description.States. If it is nil, the states are
	// numbered sequentially.
	StateIDs []int
	// Imports holds state files from a format 1 checkpoint, by index in Description.States.
	Imports map[int]Import
	// Files specifies where the states are stored. NotesPrefix is the path prefix for the files in
	// which clocks record their statistics.
	Files       logical.StateFiles
	NotesPrefix string
}

// Inputs describes what has changed in the sources of a query since the previous epoch.
type Inputs interface {
	// NewRows returns a copy of a followed scan that reads the epoch's rows, or nil if there are
	// none.
	NewRows(s *logical.Scan) *logical.Scan
	// HasChanged reports whether the bounded table at path may have changed. The path "" stands for
	// the rows that were computed during binding.
	HasChanged(path string) bool
	// ViewChanges returns the runs that hold the changes of a materialized view. ok is false if
	// they are not available.
	ViewChanges(path string) (runs []string, ok bool)
}

// An Import is the state of an aggregate in a format 1 checkpoint, which is an Arrow file.
type Import struct {
	Path string
	// Rows is set for files written by release 80ec0ae. Those files hold input rows unless the
	// aggregate has mergeable states.
	Rows bool
}

// Epoch returns the plan of an epoch, which is ready for dag.Build.
func (p *Plan) Epoch(e Epoch) (*logical.Sink, *Description, error) {
	c := &converter{
		Plan: p, epoch: e, lastID: p.lastID, info: &Description{Limit: -1},
		converted: map[int]*sharedRelation{}, lookupCopies: map[int]int{}, sourcesOf: map[logical.Node]sources{},
		alreadyConverted: map[logical.Node]relation{},
	}
	for id := range p.shared {
		c.lastShared = max(c.lastShared, id)
	}
	plan := c.convertSink()
	if p.noRows {
		c.info.Limit = 0
	}
	return plan, c.info, c.err
}

// Describe returns the properties of the query that do not depend on the epoch.
func (p *Plan) Describe(o Options) (*Description, error) {
	_, info, err := p.Epoch(Explained(o))
	return info, err
}

// Explained returns the epoch that EXPLAIN shows.
func Explained(o Options) Epoch {
	return Epoch{
		Options: o, Watermark: NoWatermark, PreviousWatermark: NoWatermark, LateBefore: NoWatermark,
		First: true, Rewrite: true,
	}
}
