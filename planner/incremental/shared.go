package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/planner/logical"
)

// A sharedRelation is a relation that an epoch computes once and reads in several places.
type sharedRelation struct {
	relation
	id         int
	name       string
	emitsEarly bool // the value of converter.emitsEarly for this relation's readers
	concurrent bool // see logical.SharedScan
}

func (c *converter) share(r relation, name string) *sharedRelation {
	c.lastShared++
	c.newShared = append(c.newShared, &logical.Shared{ID: c.lastShared, Name: name, Input: r.node})
	return &sharedRelation{relation: r, id: c.lastShared, name: name}
}

// read returns a new reader of the relation with the given columns.
func (c *converter) read(s *sharedRelation, cols []logical.SharedColumn, keepOrder bool) relation {
	r, scan := s.relation, &logical.SharedScan{
		ID: s.id, Name: s.name, Out: slices.Clone(cols), Concurrent: s.concurrent,
	}
	r.node, r.cols, r.order = scan, scan.Columns(), nil
	add := func(from logical.Column) logical.Column {
		col := c.newColumn(from.Name, from.Type)
		scan.Out = append(scan.Out, logical.SharedColumn{Column: col, From: from.ID})
		return col
	}
	if s.weight != nil {
		r.weight = new(add(*s.weight))
	}
	for _, k := range s.order {
		if keepOrder {
			k.Column = add(k.Column)
			r.order = append(r.order, k)
		}
	}
	ids := map[int][]int{}
	for _, col := range cols {
		ids[col.From] = append(ids[col.From], col.ID)
	}
	r.timeline = r.timeline.renamed(ids)
	return r
}

// readAll returns a new reader of the relation with its own column IDs.
func (c *converter) readAll(s *sharedRelation) relation {
	cols := make([]logical.SharedColumn, len(s.cols))
	for i, col := range s.cols {
		cols[i] = logical.SharedColumn{Column: col, From: col.ID}
	}
	return c.read(s, cols, true)
}

func (c *converter) convertShared(id int, d demand) *sharedRelation {
	if c.converted[id] == nil {
		sh := c.shared[id]
		r := c.convert(sh.Input, demand{order: true, updating: d.updating, appends: d.appends})
		c.converted[id] = c.share(c.countUsed(r), sh.Name)
		c.converted[id].emitsEarly = c.emitsEarly
	}
	if c.converted[id].emitsEarly != c.emitsEarly && c.hasWindows(c.shared[id].Input) {
		c.err = &Error{
			Msg:  "the windows of " + c.shared[id].Name + " are read both with and without early results",
			Hint: "move the EMIT clause into the named query, or define a separate named query for each use",
		}
	}
	return c.converted[id]
}

func (c *converter) convertSharedScan(n *logical.SharedScan, d demand) relation {
	r := c.read(c.convertShared(n.ID, d), n.Out, d.order)
	r.origin = n.ID
	return r
}

// isLookupFor reports whether n is a decorrelated subquery over bounded tables whose outer rows are
// the append-only stream r. Such a subquery is called a lookup. It needs no state, because each
// epoch can evaluate it for just the outer values of that epoch's rows.
func (c *converter) isLookupFor(n logical.Node, r relation) bool {
	s := c.sources(n)
	return !s.streams && len(s.outerRefs) == 1 && s.outerRefs[0] == r.origin && r.stream && r.weight == nil
}

// lookupRows returns a subquery that satisfies isLookupFor as a bounded relation.
func (c *converter) lookupRows(n logical.Node) relation {
	r := c.bounded(c.withConvertedOuterRefs(n), c.sources(n))
	r.unstable = true
	return r
}

func (c *converter) withConvertedOuterRefs(n logical.Node) logical.Node {
	return logical.Transform(n, func(n logical.Node) logical.Node {
		scan, ok := n.(*logical.SharedScan)
		if !ok || len(c.sources(scan).outerRefs) == 0 {
			return n
		}
		out := *scan
		if sh := c.shared[scan.ID]; c.sources(sh.Input).streams {
			out.ID = c.converted[scan.ID].id
		} else if out.ID = c.lookupCopies[scan.ID]; out.ID == 0 {
			out.ID = c.share(relation{node: c.withConvertedOuterRefs(sh.Input)}, sh.Name).id
			c.lookupCopies[scan.ID] = out.ID
		}
		return &out
	})
}
