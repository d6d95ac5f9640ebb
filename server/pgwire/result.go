package pgwire

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server/session"
)

// A result is a statement that is running in the engine.
type result struct {
	*session.Cursor
	text     *engineText
	state    engine.SessionState // valid after the statement ends
	readOnly bool                // the statement runs in a read-only transaction
}

// run starts a statement.
func (c *client) run(text *engineText, params []parameter) *result {
	r, state, identity := &result{text: text, readOnly: c.isReadOnly()}, c.state, c.identity()
	options := session.CursorOptions{Memory: c.budget, SplitText: true}
	r.Cursor = session.StartCursor(c.ctx, options, func(ctx context.Context, h engine.Handler) (err error) {
		s, done, err := c.server.access.Open(ctx)
		if err != nil {
			return err
		}
		defer func() { err = done(err) }()
		s.ReserveStdin() // clients must not read the server's standard input
		if r.readOnly {
			s.ForbidChanges("the transaction is read-only")
		}
		s.SetState(state)
		s.SetPostgresClient(identity)
		text.set(s, params)
		err = s.Run(ctx, "query", text.sql, h)
		r.state = s.State()
		return err
	})
	return r
}

// explain converts err to an sqlError with a position in the client's query.
func (r *result) explain(err error) error {
	if err == nil || errors.As(err, new(*lostError)) {
		return err
	}
	if r.readOnly && errors.Is(err, engine.ErrRestricted) {
		return errReadOnly
	}
	return explain(err, r.text)
}
