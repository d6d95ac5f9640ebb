package flightsql

import (
	"context"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"google.golang.org/grpc"

	"github.com/rainsql/rainsql/connect/arrowipc"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/prepared"
	"github.com/rainsql/rainsql/server/flightsql/messages"
)

// A statement is a prepared statement. It is encoded in its handle, so the server keeps no state
// for it.
type statement struct {
	Text string `pb:"1"`
	// Substituted is the query with its values as text. Only servers of release 993fb5a and earlier
	// put it in a handle, which a client may still hold after an upgrade.
	Substituted string           `pb:"2"`
	Values      []prepared.Value `pb:"3"`
}

// size returns the bytes that the statement retains.
func (st statement) size() int64 {
	n := len(st.Text)
	for _, v := range st.Values {
		n += len(v.Data)
	}
	return int64(n)
}

// bind sets the statement's parameters in a session and returns the text to run.
func (st statement) bind(ctx context.Context, s *engine.Session) (string, error) {
	if len(st.Values) == 0 {
		return st.Text, nil
	}
	t, err := parseTemplate(st.Text)
	if err != nil {
		return "", err
	}
	if t.Len() != len(st.Values) || t.Size(st.Values) > maxBoundBytes {
		return "", invalid("invalid prepared statement handle")
	}
	return t.Bind(ctx, s, st.Values)
}

// query returns the statement that c runs. ok is false if c is not a query command.
func (c command) query() (st statement, ok bool, err error) {
	switch c.name {
	case "CommandStatementQuery":
		var q messages.StatementText
		err := c.decode(&q)
		return statement{Text: q.Query}, true, err
	case "CommandPreparedStatementQuery":
		if st, err = c.statement(); err != nil || len(st.Values) > 0 {
			return st, true, err
		}
		if st.Substituted != "" {
			return statement{Text: st.Substituted}, true, nil
		}
		t, err := parseTemplate(st.Text)
		if err == nil && t.Len() > 0 {
			err = invalid("the statement has %d unbound parameters", t.Len())
		}
		return st, true, err
	}
	return st, false, nil
}

// statement decodes the prepared statement handle in c.
func (c command) statement() (statement, error) {
	var h messages.Handle
	var st statement
	if err := c.decode(&h); err != nil {
		return st, err
	}
	if err := messages.Unmarshal(h.Handle, &st); err != nil || st.Text == "" {
		return st, invalid("invalid prepared statement handle")
	}
	return st, nil
}

// flightInfo returns a result's schema and the ticket for fetching its rows. For a query, it also
// starts execution.
func (s *server) flightInfo(ctx context.Context, c caller, d *messages.FlightDescriptor) (*messages.FlightInfo, error) {
	cmd, err := parseCommand(d.Cmd)
	if err != nil {
		return nil, err
	}
	st, isQuery, err := cmd.query()
	if err != nil {
		return nil, err
	}
	if !isQuery {
		l, err := cmd.listing()
		if err != nil {
			return nil, err
		}
		return newInfo(l.schema, d, d.Cmd), nil
	}
	r, err := s.start(c, st)
	if err != nil {
		return nil, err
	}
	if err := s.awaitSchema(ctx, r); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r.expiry = time.AfterFunc(maxPause, func() { s.remove(r, errPause) })
	return newInfo(r.schema, d, pack("TicketStatementQuery", &messages.Handle{Handle: []byte(r.handle)})), nil
}

func newInfo(schema *arrow.Schema, d *messages.FlightDescriptor, ticket []byte) *messages.FlightInfo {
	return &messages.FlightInfo{
		Schema: schemaBytes(schema), FlightDescriptor: d,
		Endpoint:     []messages.FlightEndpoint{{Ticket: messages.Ticket{Ticket: ticket}}},
		TotalRecords: -1, TotalBytes: -1, Ordered: true,
	}
}

// schema returns a result's schema without running the query.
func (s *server) schema(ctx context.Context, c caller, d *messages.FlightDescriptor) (*messages.SchemaResult, error) {
	cmd, err := parseCommand(d.Cmd)
	if err != nil {
		return nil, err
	}
	st, isQuery, err := cmd.query()
	if err != nil {
		return nil, err
	}
	if !isQuery {
		l, err := cmd.listing()
		if err != nil {
			return nil, err
		}
		return &messages.SchemaResult{Schema: schemaBytes(l.schema)}, nil
	}
	schema, err := s.plan(ctx, c, st)
	if err != nil {
		return nil, err
	}
	return &messages.SchemaResult{Schema: schemaBytes(schema)}, nil
}

// plan returns the result schema of a query. The schema has no fields if the query returns no
// result.
func (s *server) plan(ctx context.Context, c caller, st statement) (*arrow.Schema, error) {
	session, done, err := s.open(ctx, c)
	if err != nil {
		return nil, err
	}
	text, err := st.bind(ctx, session)
	if err != nil {
		return nil, done(err)
	}
	schema, err := session.Schema(ctx, text)
	if err := done(err); err != nil {
		return nil, err
	}
	return arrowipc.PlainSchema(schema), nil
}

// get sends the rows for a ticket.
func (s *server) get(c caller, stream grpc.ServerStream) error {
	var t messages.Ticket
	if err := stream.RecvMsg(&t); err != nil {
		return err
	}
	cmd, err := parseCommand(t.Ticket)
	if err != nil {
		return err
	}
	if cmd.name == "TicketStatementQuery" {
		var h messages.Handle
		if err := cmd.decode(&h); err != nil {
			return err
		}
		r, err := s.find(c, string(h.Handle), true)
		if err != nil {
			return err
		}
		return s.send(stream, r)
	}
	st, isQuery, err := cmd.query()
	if err != nil {
		return err
	}
	if !isQuery {
		return s.sendListing(c, stream, cmd)
	}
	r, err := s.start(c, st)
	if err != nil {
		return err
	}
	if err := s.awaitSchema(stream.Context(), r); err != nil {
		return err
	}
	return s.send(stream, r)
}
