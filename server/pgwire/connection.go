package pgwire

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/server/session"
)

// Limits on message sizes and client delays.
const (
	maxStartupBytes  = 10_000   // startup message; same limit as in PostgreSQL
	maxPasswordBytes = 10_000   // other messages before authentication
	maxMessageBytes  = 16 << 20 // messages after authentication
	maxPause         = time.Minute
	maxLoginTime     = time.Minute
)

// flushBytes is the maximum size of a single write.
const flushBytes = 64 << 10

// connection reads and writes messages.
type connection struct {
	net.Conn
	ctx context.Context // reads fail once ctx is done
	in  *bufio.Reader
	out []byte // encoded messages waiting to be sent
	err error  // first encoding or write error

	// The remaining fields are set during authentication.
	recheck func() error    // returns an error if the client's token has been revoked
	message *op.Reservation // memory for the last message received and its parsed form
}

func newConnection(ctx context.Context, conn net.Conn) *connection {
	return &connection{Conn: conn, ctx: ctx, in: bufio.NewReaderSize(conn, 16<<10)}
}

// waitUntil sets the read deadline and then checks the context. The check is needed because
// cancellation interrupts reads by setting a deadline in the past, which this call may have
// overwritten.
func (c *connection) waitUntil(t time.Time) error {
	if err := c.SetReadDeadline(t); err != nil {
		return err
	}
	return context.Cause(c.ctx)
}

// send buffers a message until the next flush.
func (c *connection) send(m pgproto3.BackendMessage) {
	out, err := m.Encode(c.out)
	if err != nil {
		c.err = errors.Join(c.err, err)
		return
	}
	c.out = out
}

// flush writes the buffered messages. It fails if the client reads nothing for a minute.
func (c *connection) flush() error {
	for rest := c.out; len(rest) > 0 && c.err == nil; {
		n := min(len(rest), flushBytes)
		if c.err = c.SetWriteDeadline(time.Now().Add(maxPause)); c.err == nil {
			_, c.err = c.Write(rest[:n])
		}
		rest = rest[n:]
	}
	if c.out = c.out[:0]; cap(c.out) > 4*flushBytes {
		c.out = nil // release a buffer that grew for a long row
	}
	if c.err != nil {
		return &lostError{c.err}
	}
	return nil
}

// A lostError reports that the connection is no longer usable.
type lostError struct{ cause error }

func (e *lostError) Error() string { return "connection to client lost: " + e.cause.Error() }

func (e *lostError) Unwrap() error { return e.cause }

// receive reads a message of at most limit bytes. It waits indefinitely for the first byte, but
// times out if the client stalls within the message.
func (c *connection) receive(limit int) (pgproto3.FrontendMessage, error) {
	if err := c.waitUntil(time.Time{}); err != nil {
		return nil, err
	}
	c.message.Release()
	kind, err := c.in.ReadByte()
	if err == nil && c.recheck != nil && kind != 'X' {
		err = c.recheck()
	}
	if err != nil {
		return nil, err
	}
	body, err := c.receiveBody(limit)
	if errors.As(err, new(*op.ExhaustedError)) {
		return &droppedMessage{kind: kind, err: err}, nil
	}
	if err != nil {
		return nil, err
	}
	m := newMessage(kind)
	if m == nil {
		return nil, newError(protocolViolation, "", "invalid frontend message type %d", kind)
	}
	if err := m.Decode(body); err != nil {
		return nil, newError(protocolViolation, "", "invalid message of type %q: %v", string(kind), err)
	}
	return m, nil
}

func newMessage(kind byte) pgproto3.FrontendMessage {
	switch kind {
	case 'B':
		return &pgproto3.Bind{}
	case 'C':
		return &pgproto3.Close{}
	case 'D':
		return &pgproto3.Describe{}
	case 'E':
		return &pgproto3.Execute{}
	case 'F':
		return &pgproto3.FunctionCall{}
	case 'H':
		return &pgproto3.Flush{}
	case 'P':
		return &pgproto3.Parse{}
	case 'Q':
		return &pgproto3.Query{}
	case 'S':
		return &pgproto3.Sync{}
	case 'X':
		return &pgproto3.Terminate{}
	case 'c':
		return &pgproto3.CopyDone{}
	case 'd':
		return &pgproto3.CopyData{}
	case 'f':
		return &pgproto3.CopyFail{}
	case 'p':
		return &pgproto3.PasswordMessage{}
	}
	return nil
}

// receiveBody reads a message's length and body, reserving memory as the bytes arrive. If memory
// runs out, it skips the rest of the message and returns an *op.ExhaustedError.
func (c *connection) receiveBody(limit int) ([]byte, error) {
	var size [4]byte
	if err := c.readAll(size[:]); err != nil {
		return nil, err
	}
	n := int(binary.BigEndian.Uint32(size[:])) - len(size)
	if n < 0 || n > limit {
		return nil, newError(protocolViolation, fmt.Sprintf("the maximum message size is %d bytes", limit),
			"invalid message length")
	}
	body := make([]byte, 0, min(n, flushBytes))
	for len(body) < n {
		from := len(body)
		more := min(n-from, max(from, flushBytes))
		if n > flushBytes { // small messages, such as Sync and Close, must always get through
			if err := c.message.Grow(session.RequestMemory(more)); err != nil {
				c.message.Release()
				return nil, cmp.Or(c.discard(n-from), err)
			}
		}
		body = append(body, make([]byte, more)...)
		if err := c.readAll(body[from:]); err != nil {
			return nil, err
		}
	}
	return body, nil
}

// readAll fills p. Each read times out after a minute.
func (c *connection) readAll(p []byte) error {
	for len(p) > 0 {
		if err := c.waitUntil(time.Now().Add(maxPause)); err != nil {
			return err
		}
		n, err := c.in.Read(p)
		if p = p[n:]; err != nil && len(p) > 0 {
			return err
		}
	}
	return nil
}

// watch calls the given callback if the client disconnects. The caller must call the returned
// function before reading another message.
func (c *connection) watch(end context.CancelCauseFunc) (stop func()) {
	if c.waitUntil(time.Time{}) != nil {
		return func() {}
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for n := c.in.Buffered() + 1; n <= c.in.Size(); n = c.in.Buffered() + 1 {
			if _, err := c.in.Peek(n); err != nil {
				if !errors.Is(err, os.ErrDeadlineExceeded) {
					end(&lostError{err})
				}
				return
			}
		}
	}()
	return func() {
		_ = c.SetReadDeadline(time.Unix(1, 0)) // interrupt Peek; this fails only on a closed connection
		<-done
	}
}

// receiveStartup reads a startup message, which has no type byte.
func (c *connection) receiveStartup() (code uint32, body []byte, err error) {
	if body, err = c.receiveBody(maxStartupBytes); err == nil && len(body) < 4 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return 0, nil, err
	}
	return binary.BigEndian.Uint32(body), body, nil
}
