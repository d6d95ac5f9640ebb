package pgwire

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/rainsql/rainsql/expr/types"
)

// planCursor plans DECLARE name CURSOR FOR query.
func (c *client) planCursor(w *words) (*plan, error) {
	if !w.accept("DECLARE") {
		return nil, nil
	}
	name, ok := w.value()
	if !ok {
		return nil, w.fail("")
	}
	p := &portal{isNew: true}
	for !w.accept("CURSOR") {
		switch {
		case w.accept("BINARY"):
			p.formats = []int16{1}
		case w.accept("ASENSITIVE", "INSENSITIVE", "SCROLL"), w.acceptAll("NO", "SCROLL"):
		default:
			return nil, w.fail("")
		}
	}
	if w.acceptAll("WITH", "HOLD") {
		p.holds = true
	} else {
		w.acceptAll("WITHOUT", "HOLD")
	}
	if !w.accept("FOR") {
		return nil, w.fail("")
	}
	rows, err := c.planQuery(w, len(w.tokens)-1)
	if err != nil {
		return nil, err
	}
	if !rows.kind.rows {
		return nil, newError(syntaxError, "", "a cursor requires a query that returns rows")
	}
	declared := *rows
	declared.kind = kind{}
	declared.begin = func(params []parameter) (action, error) {
		a, err := rows.begin(params)
		if err != nil {
			return nil, err
		}
		opened := *p
		opened.action, opened.plan = a, &plan{cursor: true}
		return &declare{client: c, name: name, cursor: &opened}, nil
	}
	return &declared, nil
}

// declare is the action for DECLARE.
type declare struct {
	commandAction
	client *client
	name   string
	cursor *portal
}

// execute implements action. It starts the query, so that the cursor does not see later writes.
func (d *declare) execute(ctx context.Context, _ delivery) (string, bool, error) {
	c := d.client
	if c.tx.status == 'I' && !c.multiStatement && !d.cursor.holds {
		return "", false, newError(noActiveTransaction,
			"start a transaction with BEGIN, or declare the cursor WITH HOLD",
			"DECLARE CURSOR can only be used in transaction blocks")
	}
	if err := c.addPortal(d.name, d.cursor); err != nil {
		return "", false, err
	}
	if _, _, err := d.cursor.action.describe(ctx); err != nil {
		c.closePortal(d.name)
		return "", false, err
	}
	return "DECLARE CURSOR", false, nil
}

// findCursor returns the portal with the given name.
func (c *client) findCursor(name string) (*portal, error) {
	if p := c.portals[name]; p != nil {
		return p, nil
	}
	return nil, newError(invalidCursorName, "", "cursor %q does not exist", name)
}

// fetch is the action for FETCH and MOVE.
type fetch struct {
	client *client
	cursor string
	moves  bool
	left   int64 // rows remaining
}

// planFetch plans FETCH and MOVE. Only the forward direction is supported.
func (c *client) planFetch(w *words) (*plan, error) {
	if !w.accept("FETCH", "MOVE") {
		return nil, nil
	}
	f := fetch{client: c, moves: strings.EqualFold(w.tokens[w.at-1].Value, "MOVE"), left: 1}
	isLast := func() bool { return w.at >= len(w.tokens)-2 } // the last word is always the cursor name
	if !isLast() {
		forward := w.accept("FORWARD")
		switch {
		case w.accept("ALL"):
			f.left = math.MaxInt64
		case !forward && w.accept("NEXT"):
		case !forward && w.is("PRIOR", "FIRST", "LAST", "ABSOLUTE", "RELATIVE", "BACKWARD"), w.is("-"):
			return nil, newError(objectNotInPrerequisite, "use FETCH n, FETCH NEXT or FETCH ALL",
				"cursor can only scan forward")
		default:
			if n, err := strconv.ParseInt(w.tokens[w.at].Value, 10, 64); err == nil {
				f.left = n
				w.at++
			}
		}
		w.accept("FROM", "IN")
	}
	var ok bool
	if f.cursor, ok = w.value(); !ok {
		return nil, w.fail("")
	}
	return &plan{describesLate: !f.moves, begin: func([]parameter) (action, error) {
		one := f
		return &one, nil
	}}, w.expectEnd()
}

func (f *fetch) find() (*portal, *query, error) {
	p, err := f.client.findCursor(f.cursor)
	if err != nil {
		return nil, nil, err
	}
	q, ok := p.action.(*query)
	if !ok || !q.kind.rows {
		return nil, nil, newError(invalidCursorName, "", "portal %q does not return rows", f.cursor)
	}
	return p, q, nil
}

// describe implements action.
func (f *fetch) describe(ctx context.Context) (types.Schema, bool, error) {
	_, q, err := f.find()
	if err != nil || f.moves {
		return nil, false, err
	}
	return q.describe(ctx)
}

// execute implements action.
func (f *fetch) execute(ctx context.Context, to delivery) (string, bool, error) {
	p, q, err := f.find()
	if err != nil {
		return "", false, err
	}
	columns, _, err := q.start(ctx)
	if err != nil {
		return "", false, err
	}
	tag, format := "FETCH", rowWriter(to.formats)
	if len(to.formats) == 0 {
		format.formats = p.formats
	}
	if f.moves {
		tag = "MOVE"
		format.write = func(dst []byte, _ []columnValues, _ int) ([]byte, error) { return dst, nil }
	} else if !to.described {
		f.client.send(describeColumns(columns, format.formats))
	}
	n := f.left
	if to.limit > 0 {
		n = min(n, to.limit)
	}
	sent, more := int64(0), false
	if n > 0 {
		if sent, more, err = f.client.sendRows(ctx, q.result, n, format); err != nil {
			return "", false, err
		}
		f.client.sendNotices(q.result)
	}
	f.left -= sent
	return fmt.Sprint(tag, " ", sent), more && to.limit > 0 && sent == to.limit, nil
}

// close implements action.
func (*fetch) close() {}
