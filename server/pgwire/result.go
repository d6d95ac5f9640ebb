package pgwire

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/server/session"
)

// result is a statement that the engine runs.
type result struct {
	*session.Cursor
	text  *engineText
	state engine.SessionState // once the statement has ended
}

// run starts a statement.
func (c *client) run(text *engineText, params []parameter) *result {
	r, state, identity := &result{text: text}, c.state, c.identity()
	options := session.CursorOptions{Memory: c.budget, SplitText: true}
	r.Cursor = session.StartCursor(c.ctx, options, func(ctx context.Context, h engine.Handler) (err error) {
		s, done, err := c.server.access.Open(ctx)
		if err != nil {
			return err
		}
		defer func() { err = done(err) }()
		s.ReserveStdin() // it is that of the server
		s.SetState(state)
		s.SetPostgresClient(identity)
		text.set(s, params)
		err = s.Run(ctx, "query", text.sql, h)
		r.state = s.State()
		return err
	})
	return r
}

// explain gives an error of the statement its position in the client's text.
func (r *result) explain(err error) error {
	if err == nil || errors.As(err, new(*lostError)) {
		return err
	}
	return explain(err, r.text)
}
