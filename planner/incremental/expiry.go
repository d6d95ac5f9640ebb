package incremental

import (
	"slices"

	"github.com/rainsql/rainsql/expr"
	"github.com/rainsql/rainsql/planner/logical"
)

// expire makes the rows in an input's state expire once a bound passes their value in column col,
// and returns that input. It must be called directly after the state is registered.
func (c *converter) expire(in *logical.StateInput, col logical.Column, current, later int64) {
	if len(in.Order) == 0 || in.Order[0].Column.ID != col.ID {
		in.Order = slices.Concat([]logical.SortKey{{Column: col, NullsFirst: true}}, in.Order)
	}
	in.Expiry = &logical.Expiry{Current: current, Later: later}
	c.noteExpiry(in.State, col, later)
}

func (c *converter) noteExpiry(id int, col logical.Column, bound int64) {
	if c.info.Expiry == nil {
		c.info.Expiry = map[int]int64{}
	}
	c.info.Expiry[id] = bound
	c.info.States[len(c.info.States)-1].Expires = col.Name
}

// A keyExpiry specifies that a key is never seen again once the watermark has passed one of its
// columns. The zero value means that keys do not expire.
type keyExpiry struct {
	col logical.Column
	of  expr.Expr
}

// expiringKeys checks whether keys expire. If mayDropLate is false, it uses only a column watermark
// that is guaranteed to hold.
func (c *converter) expiringKeys(r relation, keys []logical.Column, mayDropLate bool) (relation, keyExpiry) {
	col, m, ok := r.markedColumn(keys)
	if !ok || !mayDropLate && !m.isGuaranteed() {
		return r, keyExpiry{}
	}
	return c.enforce(r, m), keyExpiry{col, m.of}
}

// expireKeys applies e to the only state of n, which must be the state that was registered last.
func (c *converter) expireKeys(n *logical.Stateful, e keyExpiry) {
	if e.of != nil {
		current, later := c.bounds(e.of)
		c.expire(&n.From[0], e.col, current, later)
		n.Keeps += ", until the watermark passes " + e.col.Name
	}
}

// warnOfGrowth adds the warning for an operator whose state is never removed.
func (c *converter) warnOfGrowth(operator, remedy string) {
	c.addNotice("the state of " + operator + " grows without bound; to bound it, " + remedy)
}

// release holds back each row of r until no more rows can arrive with an equal or lower value in
// column col. m must be that column's usable mark. If the "ordered" flag is set, the result is
// sorted by that column and then by arrival.
func (c *converter) release(r relation, col logical.Column, m mark, ordered bool) relation {
	isComplete := m.isGuaranteed() && r.isClosedBy([]logical.Column{col})
	if r = c.enforce(r, m); ordered {
		r = c.inArrivalOrder(r)
	}
	if !isComplete {
		out := c.output(c.releaseNode(r, col, c.closing(m.of), "until the watermark passes "+col.Name), false)
		out.cols, out.order, out.updating = r.cols, r.order, r.updating
		out.marks, out.closed = m.withDependents(r.marks), []int{col.ID}
		r = out
	}
	if ordered {
		r.order = slices.Concat([]logical.SortKey{{Column: col}}, r.order)
	}
	return r
}

// releaseNode returns a node that outputs the rows of r whose value of col is in the closing range.
func (c *converter) releaseNode(
	r relation, col logical.Column, closing *logical.Closing, until string,
) *logical.Stateful {
	in := r.input([]logical.Column{col})
	in.Order = nil
	in.State = c.newState(State{What: "the rows that wait for " + col.Name, Columns: columnList(in.Cols)})
	c.expireClosed(&in, col, closing)
	c.info.Flushed = append(c.info.Flushed, in.State)
	return &logical.Stateful{
		Rule: logical.Release, From: []logical.StateInput{in}, Out: in.Cols, Closing: closing,
		What: "wait for " + col.Name, Keeps: "rows, " + until,
	}
}

// expireClosed is like expire, but for the bounds of a closing range.
func (c *converter) expireClosed(in *logical.StateInput, col logical.Column, closing *logical.Closing) {
	c.expire(in, col, closing.After+1, max(closing.Until, closing.Until+1)) // max guards against overflow
}
