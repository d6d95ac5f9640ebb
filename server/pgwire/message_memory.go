package pgwire

import (
	"io"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

// droppedMessage replaces a message that was skipped because the server had no memory for it. The
// statement fails, and the connection stays usable.
type droppedMessage struct {
	pgproto3.Flush      // only to implement pgproto3.FrontendMessage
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

// refuseDropped reports a dropped message as the error of its statement.
func (c *client) refuseDropped(m *droppedMessage) error {
	switch {
	case m.kind == 'Q':
		c.skipping = false
		if err := c.fail(m.err); err != nil {
			return err
		}
		return c.ready()
	case c.skipping, m.kind == 'd': // the data of a COPY that has already failed
		return nil
	}
	c.skipping = true
	return c.fail(m.err)
}

// Estimates of what a connection keeps besides the text of statements and the values of parameters.
const (
	preparedBytes  = 2 << 10
	portalBytes    = 2 << 10
	parameterBytes = 160
	tokenBytes     = 160 // in a slice that grows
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

// releaseMemory returns everything that the connection has reserved.
func (c *client) releaseMemory() {
	c.message.Release()
	c.retained.Release()
	c.definitions.Release()
}
