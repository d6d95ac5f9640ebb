package pgwire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime/debug"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
)

// client is the conversation with one client. Its goroutine alone uses it, but for interrupt.
type client struct {
	*connection // its context is that of all that runs for the client
	server      *server
	id          uint32 // with the key, by which another connection cancels a statement
	key         []byte
	database    string // as the client calls it: there is one, by any name

	state      engine.SessionState // settings and names that later statements see
	settings   settings
	initial    settings           // those of the startup message, to which RESET returns
	local      map[string]*string // values before SET LOCAL, which the end of the transaction restores; nil: the default
	tx         transaction
	skipping   bool // until Sync, as a message has failed
	several    bool // the text that runs has several statements, which are a transaction of their own
	statements map[string]*prepared
	portals    map[string]*portal
	surprises  map[string]types.Schema // by query: the columns that it had when it ran, where planning has guessed others

	budget      *op.Memory      // of the process; may be nil
	retained    *op.Reservation // for statements and portals
	definitions *op.Reservation // for the names in state

	stopWatch func() // ends watch, so that messages can be read

	mu      sync.Mutex
	running context.CancelCauseFunc // ends the statement that runs; nil: there is none
}

// serve has a conversation from its beginning to its end.
func (s *server) serve(ctx context.Context, conn net.Conn) {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	c := &client{
		connection: newConnection(ctx, conn), server: s, statements: map[string]*prepared{}, portals: map[string]*portal{}, surprises: map[string]types.Schema{},
		tx: transaction{status: 'I'}, budget: s.access.Memory(),
	}
	c.retained, c.definitions = c.budget.Reserve("prepared statement or cursor"), c.budget.Reserve("session")
	defer c.releaseMemory()
	defer context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(time.Unix(1, 0)) })() // it wakes a client's goroutine that waits for messages
	defer c.closePortals(func(*portal) bool { return true })
	err := c.converse()
	switch {
	case ctx.Err() != nil:
		err = errShutdown
	case err == nil, errors.As(err, new(*lostError)):
		return
	}
	var known *sqlError
	if !errors.As(err, &known) {
		return // the client has hung up
	}
	c.send(known.response("FATAL"))
	_ = c.flush() // it may be gone
}

// converse returns nil when the client says good-bye, and an *sqlError that is to be its last message.
func (c *client) converse() (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &sqlError{code: internalError, message: fmt.Sprint("internal error: ", p), detail: string(debug.Stack())}
		}
	}()
	defer c.server.remove(c)
	if ready, err := c.startUp(); err != nil || !ready {
		return err
	}
	for {
		if c.ctx.Err() != nil {
			return errShutdown
		}
		m, err := c.receive(maxMessageBytes)
		if err != nil {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		if _, ok := m.(*pgproto3.Terminate); ok {
			return nil
		}
		if err := c.handle(m); err != nil {
			return err
		}
	}
}

// handle answers a message. An error ends the conversation; errors of statements are sent.
func (c *client) handle(m pgproto3.FrontendMessage) error {
	switch m := m.(type) {
	case *pgproto3.Query:
		c.skipping = false
		if err := c.runText(m.String); err != nil {
			if err := c.fail(err); err != nil {
				return err
			}
		}
		return c.ready()
	case *droppedMessage:
		return c.refuseDropped(m)
	case *pgproto3.Sync:
		c.skipping = false
		return c.ready()
	case *pgproto3.Flush:
		return c.flush()
	case *pgproto3.CopyData, *pgproto3.CopyDone, *pgproto3.CopyFail: // of a COPY that was refused
		return nil
	case *pgproto3.PasswordMessage:
		return refuse(protocolViolation, "", "a password is not expected here")
	case *pgproto3.FunctionCall:
		if err := c.fail(refuse(featureNotSupported, "write SELECT f(x)", "function calls by the protocol are not supported")); err != nil {
			return err
		}
		return c.ready()
	}
	if c.skipping {
		return nil
	}
	if err := c.extended(m); err != nil {
		c.skipping = true
		return c.fail(err)
	}
	return nil
}

// ready tells the client that it may go on. Outside of a transaction, portals last until then.
func (c *client) ready() error {
	if c.tx.status == 'I' {
		c.closePortals(func(p *portal) bool { return !p.holds })
	}
	c.send(&pgproto3.ReadyForQuery{TxStatus: c.tx.status})
	return c.flush()
}

// fail sends the error of a statement. It returns those that end the conversation.
func (c *client) fail(err error) error {
	if errors.As(err, new(*lostError)) || c.ctx.Err() != nil {
		return err
	}
	if c.tx.status == 'T' {
		c.tx.status = 'E'
	}
	c.send(explain(err, nil).response("ERROR"))
	return nil
}

// work begins something that may take long. Its context ends when the client cancels it, hangs up, or statement_timeout has passed.
func (c *client) work() (ctx context.Context, done func()) {
	ctx, end := context.WithCancelCause(c.ctx)
	c.mu.Lock()
	c.running = end
	c.mu.Unlock()
	value, _ := c.setting("statement_timeout")
	var timer *time.Timer
	if limit, err := parseTimeout(value); err == nil && limit > 0 {
		timer = time.AfterFunc(limit, func() { end(errTimeout) })
	}
	c.stopWatch = sync.OnceFunc(c.watch(end))
	return ctx, func() {
		c.stopWatch()
		if timer != nil {
			timer.Stop()
		}
		c.mu.Lock()
		c.running = nil
		c.mu.Unlock()
		end(nil)
	}
}

// watchAgain sees the client's end once more after stopWatch, until stop is called.
func (c *client) watchAgain() (stop func()) {
	c.stopWatch = sync.OnceFunc(c.watch(c.interrupt))
	return c.stopWatch
}

// interrupt ends the statement that runs, if one does. Any goroutine may call it.
func (c *client) interrupt(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running != nil {
		c.running(why)
	}
}
