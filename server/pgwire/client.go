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
	"github.com/rainsql/rainsql/server/session"
)

// client holds the state of one client's session. All of its methods except interrupt() are called
// only from the client's goroutine.
type client struct {
	*connection // the connection's context is the parent of all work for this client
	server      *server
	id          uint32 // id and key authorize cancel requests from other connections
	key         []byte
	database    string // name given by the client; all names mean the same database

	state          engine.SessionState // settings and definitions visible to later statements
	settings       settings
	initial        settings           // settings from the startup message, restored by RESET
	local          map[string]*string // values before SET LOCAL, restored at transaction end; nil means the default
	tx             transaction
	skipping       bool // a message failed, so ignore messages until Sync
	multiStatement bool // running a multi-statement query, which is an implicit transaction
	writes         int  // number of statements that have written something
	statements     map[string]*prepared
	portals        map[string]*portal
	// If a query's result columns differed from its plan, this map holds the actual columns, keyed
	// by query.
	actualColumns map[string]types.Schema

	budget      *op.Memory      // process-wide memory budget; may be nil
	retained    *op.Reservation // memory for prepared statements and portals
	definitions *op.Reservation // memory for the definitions in the session state

	stopWatch func() // stops watching for a disconnect, so that messages can be read again

	mu      sync.Mutex
	running context.CancelCauseFunc // cancels the running statement; nil if idle
}

// serve handles one connection until it ends.
func (s *server) serve(ctx context.Context, conn net.Conn) {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	c := &client{
		connection: newConnection(ctx, conn), server: s, statements: map[string]*prepared{},
		portals: map[string]*portal{}, actualColumns: map[string]types.Schema{},
		tx: transaction{status: 'I'}, budget: s.access.Memory(), state: engine.NewSessionState(),
	}
	c.retained, c.definitions = c.budget.Reserve("prepared statement or cursor"), c.budget.Reserve("session")
	defer c.releaseMemory()
	defer c.dropTemporaryTables()
	defer context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(time.Unix(1, 0)) })() // interrupt a blocked read
	defer c.closePortals(func(*portal) bool { return true })
	err := c.messageLoop()
	switch {
	case ctx.Err() != nil:
		err = errShutdown
	case err == nil, errors.As(err, new(*lostError)):
		return
	}
	var known *sqlError
	if !errors.As(err, &known) {
		return // the client disconnected
	}
	c.send(known.response("FATAL"))
	_ = c.flush() // the client may already have disconnected
}

func (c *client) dropTemporaryTables() { session.DropTemporaryTables(c.ctx, c.server.access, c.state) }

// messageLoop performs startup and then handles messages. It returns nil if the client terminates
// normally. A returned *sqlError is sent to the client as a fatal error.
func (c *client) messageLoop() (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = &sqlError{
				code: internalError, message: fmt.Sprint("internal error: ", p), detail: string(debug.Stack()),
			}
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

// handle processes one message. Statement errors are sent to the client, and a returned error ends
// the session.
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
		return c.rejectDropped(m)
	case *pgproto3.Sync:
		c.skipping = false
		return c.ready()
	case *pgproto3.Flush:
		return c.flush()
	case *pgproto3.CopyData, *pgproto3.CopyDone, *pgproto3.CopyFail: // messages left over from a rejected COPY
		return nil
	case *pgproto3.PasswordMessage:
		return newError(protocolViolation, "", "unexpected password message")
	case *pgproto3.FunctionCall:
		if err := c.fail(newError(featureNotSupported, "use SELECT f(x)",
			"fast-path function calls are not supported")); err != nil {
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

// ready sends ReadyForQuery. Outside a transaction, it also closes all portals except WITH HOLD
// cursors.
func (c *client) ready() error {
	if c.tx.status == 'I' {
		c.closePortals(func(p *portal) bool { return !p.holds })
	}
	c.send(&pgproto3.ReadyForQuery{TxStatus: c.tx.status})
	return c.flush()
}

// fail sends a statement's error to the client. If the error must end the session, it is returned
// instead.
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

// work starts a cancelable operation. The returned context is canceled on a cancel request, on
// disconnect, or when statement_timeout expires.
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

// watchAgain resumes watching for a disconnect after stopWatch, until the returned function is
// called.
func (c *client) watchAgain() (stop func()) {
	c.stopWatch = sync.OnceFunc(c.watch(c.interrupt))
	return c.stopWatch
}

// interrupt cancels the running statement, if any. It is safe to call from any goroutine.
func (c *client) interrupt(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running != nil {
		c.running(why)
	}
}
