package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/planner/logical"
)

// A converter builds the plan of one epoch.
type converter struct {
	*Plan
	epoch Epoch
	info  *Description
	err   error

	emitsChanges bool // the output includes deletions, so the query cannot restart with a different result
	emitsEarly   bool // the node being converted is below EMIT EVERY or EMIT ON CHANGE

	lastID, lastShared int
	newShared          []*logical.Shared
	beside             []*logical.Sink
	converted          map[int]*sharedRelation // by ID of the original shared table
	lookupCopies       map[int]int             // see lookupRows
	sourcesOf          map[logical.Node]sources
	// nodes that were converted early because their relation had to be inspected
	alreadyConverted map[logical.Node]relation
}

// A demand describes how the consumers of a relation use it.
type demand struct {
	order bool // the order of the rows matters
	// updating is set if the rows feed state that holds a current result. A condition on now() then
	// applies continuously rather than when a row arrives.
	updating bool
	appends  bool // deletions cannot be passed on, so a followed table provides only its insertions
	last     bool // only projections and sinks follow, so a LIMIT can end the query
	// timeBound is the ID of a column among a subquery's outer values, or 0. A join compares that
	// column with the time of another stream, so rows in which it is late or NULL are not needed.
	timeBound int
	counted   bool // the consumer is an EVENT TIME clause, which counts the rows
}

// passedOn returns the demand on the input of a node that can drop or multiply rows.
func (d demand) passedOn() demand {
	d.last, d.counted, d.timeBound = false, false, 0
	return d
}

// convert returns the relation for a node of the optimized plan.
func (c *converter) convert(n logical.Node, d demand) relation {
	if r, ok := c.alreadyConverted[n]; ok {
		delete(c.alreadyConverted, n)
		return r
	}
	if s := c.sources(n); !s.streams && len(s.outerRefs) == 0 {
		return c.bounded(n, s)
	}
	switch n := n.(type) {
	case *logical.Scan:
		return c.convertScan(n, d)
	case *logical.FollowTable:
		return c.convertFollowTable(n, d)
	case *logical.SharedScan:
		return c.convertSharedScan(n, d)
	case *logical.Clock:
		return c.convertClock(n, d)
	case *logical.Filter:
		return c.convertFilter(n, d)
	case *logical.Extend:
		return c.convert(n.Project(), d)
	case *logical.Project:
		return c.project(c.convert(n.Input, d), n, d)
	case *logical.Assert:
		in := c.repeatable(c.convert(n.Input, d), n, demand{}) // an assertion applies once to each row
		return in.with(withInput(n, in.node))
	case *logical.Unnest:
		return c.convertUnnest(n, d)
	case *logical.Exec:
		return c.convertExec(n, d)
	case *logical.Tee:
		return c.convertTee(n, d)
	case *logical.Changes:
		return c.convertChanges(n)
	case *logical.Emit:
		return c.convertEmit(n, d)
	case *logical.Number:
		return c.convertNumber(n, d)
	case *logical.Sort:
		return c.convertSort(n, d)
	case *logical.TopK:
		return c.convertLimit(&logical.Limit{
			Input: &logical.Sort{Input: n.Input, Keys: n.Keys}, Count: n.Count, Offset: n.Offset,
		}, d)
	case *logical.Limit:
		return c.convertLimit(n, d)
	case *logical.Distinct:
		return c.convertDistinct(n, d)
	case *logical.Window:
		return c.convertWindow(n, d, nil)
	case *logical.Match:
		return c.convertMatch(n)
	case *logical.Aggregate:
		return c.convertAggregate(n, d)
	case *logical.Join:
		return c.convertJoin(n, d)
	case *logical.SetOp:
		return c.convertSetOp(n, d)
	}
	c.err = errkind.Internal.Errorf("internal: %T cannot run on a stream", n)
	return relation{node: n, cols: n.Columns()}
}

func withInput(n, input logical.Node) logical.Node { return n.With([]logical.Node{input}) }

// perEpoch applies a bounded operator to the rows that r produces in each epoch. This is correct if
// r is bounded, or if each result depends on the rows of only one epoch.
func (c *converter) perEpoch(r relation, n logical.Node) relation {
	r.node, r.cols = withInput(n, r.node), n.Columns()
	r.closed = slices.DeleteFunc(slices.Clone(r.closed), func(id int) bool {
		return !hasColumn(r.cols, logical.Column{ID: id})
	})
	c.noteUnrepeatable(&r, logical.Exprs(n))
	return r
}

// inChunks returns a node that applies bounded operators to arbitrary chunks of the rows of r. The
// relation that is passed to the body callback represents one chunk.
func inChunks(r relation, what string, body func(chunk relation) logical.Node) logical.Node {
	n := &logical.Chunked{Input: r.node, Feed: &logical.Feed{Out: r.stored()}, What: what}
	n.Body = body(r.with(n.Feed))
	return n
}

func (c *converter) convertScan(n *logical.Scan, d demand) relation {
	scan, cond := *n, n.Filter
	if cond != nil && (c.cfg.CountRows || usesClock(cond)) {
		scan.Filter = nil
	} else {
		cond = nil
	}
	r := relation{node: &scan, cols: n.Columns(), stream: true}
	if c.epoch.Inputs != nil {
		if rows := c.epoch.Inputs.NewRows(&scan); rows != nil {
			r.node = rows
		} else {
			r.node = &logical.Empty{Out: r.cols}
		}
	}
	if r = c.countRead(r, d.counted && cond == nil); cond != nil {
		r = c.filter(r, cond, d)
	}
	return r
}

func (c *converter) convertUnnest(n *logical.Unnest, d demand) relation {
	in := c.repeatable(c.countUsed(c.convert(n.Input, d.passedOn())), n, d)
	out := *n
	out.Input, out.Out = in.node, n.KeptColumns()
	out.Out = append(out.Out, in.hidden(out.Out)...)
	in.node, in.cols, in.marks = &out, n.Columns(), in.marksAfterUnnest(n)
	return in
}

// convertExec converts an external program. The program receives only the new rows of an
// append-only stream. For any other input, it receives all rows.
func (c *converter) convertExec(n *logical.Exec, d demand) relation {
	in := c.countUsed(c.convert(n.Input, demand{order: true, updating: d.updating, appends: d.appends}))
	if in.stream && (in.weight != nil || in.order != nil) {
		in = c.whole(in, "the program reads all rows in every epoch")
	}
	in = c.perEpoch(in, n)
	in.timeline, in.origin, in.unstable = derived, 0, !in.stream
	return in
}
