package pgwire

import (
	"io"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

// droppedMessage replaces a message that was skipped for lack of memory. The statement fails, but
// the connection stays usable.
type droppedMessage struct {
	pgproto3.Flush      // embedded only to implement pgproto3.FrontendMessage
	kind           byte // the type byte of the message
	err            error
}

// discard skips n bytes of a message.
func (c *connection) discard(n int) error {
	for n > 0 {
		if err := c.waitUntil(time.Now().Add(maxPause)); err != nil {
			return err
		}
		skipped, err := io.CopyN(io.Discard, c.in, int64(min(n, flushBytes)))
		if err != nil {
			return err
		}
		n -= int(skipped)
	}
	return nil
}

// rejectDropped reports a dropped message as the error of its statement.
func (c *client) rejectDropped(m *droppedMessage) error {
	switch {
	case m.kind == 'Q':
		c.skipping = false
		if err := c.fail(m.err); err != nil {
			return err
		}
		return c.ready()
	case c.skipping, m.kind == 'd': // 'd' is data for a COPY that has already failed
		return nil
	}
	c.skipping = true
	return c.fail(m.err)
}

// Estimated memory overheads, excluding query text and parameter values.
const (
	preparedBytes  = 2 << 10
	portalBytes    = 2 << 10
	parameterBytes = 160
	tokenBytes     = 160 // includes spare slice capacity
	statementBytes = 64
)

// removeAllStatements deallocates all prepared statements.
func (c *client) removeAllStatements() {
	for name := range c.statements {
		c.removeStatement(name)
	}
}

func (c *client) removeStatement(name string) {
	if p := c.statements[name]; p != nil {
		c.retained.Shrink(p.reserved)
		delete(c.statements, name)
	}
}

// releaseMemory releases all memory reserved by the connection.
func (c *client) releaseMemory() {
	c.message.Release()
	c.retained.Release()
	c.definitions.Release()
}
