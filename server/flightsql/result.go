package flightsql

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/server/session"
)

// result is the answer to a text. Its query runs on while the client takes the rows. It implements engine.StreamHandler.
type result struct {
	handle  string
	owner   session.Caller // the only identity that may take or cancel it
	ctx     context.Context
	stop    context.CancelCauseFunc
	begun   chan struct{}      // closed when the schema is known, or the query has ended
	schema  *arrow.Schema      // without fields: the text gives no rows
	encoder encoder            // of the rows
	rows    chan connect.Batch // closed when the query has ended
	err     error              // of the query, once rows is closed
	writes  int64              // rows that it has written into files
	forget  *time.Timer        // ends a result that no client takes
}

// maxResults is how many results may be under way at a time.
const maxResults = 1000

// start begins to run a text for a client.
func (s *server) start(c caller, text string) (*result, error) {
	r := &result{handle: rand.Text(), owner: c.identity, begun: make(chan struct{}), rows: make(chan connect.Batch, 1)}
	memory := s.access.Memory().Reserve("request") // the text outlives the call
	if err := memory.Grow(int64(len(text))); err != nil {
		return nil, err
	}
	r.ctx, r.stop = context.WithCancelCause(context.WithoutCancel(c.call))
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.results) == maxResults {
		r.stop(nil)
		memory.Release()
		return nil, status.Errorf(codes.ResourceExhausted, "%d results are under way: take those that were asked for, or cancel them", maxResults)
	}
	s.results[r.handle] = r
	s.queries.Go(func() {
		defer close(r.rows)
		defer memory.Release()
		defer context.AfterFunc(c.connected, func() { r.stop(context.Canceled) })()
		r.err = s.run(r.ctx, c, text, r)
		if r.schema == nil {
			r.setSchema(arrow.NewSchema(nil, nil))
		}
	})
	return r, nil
}

// run runs a text. If it gives no rows, its names and settings stay for later calls of the client.
func (s *server) run(ctx context.Context, c caller, text string, r *result) error {
	var definitions *op.Reservation
	defer func() { definitions.Release() }()
	if bytes := session.DefinitionMemory(text); bytes > 0 {
		definitions = s.access.Memory().Reserve("session")
		if err := definitions.Grow(bytes); err != nil {
			return err
		}
	}
	session, done, err := s.open(ctx, c)
	if err != nil {
		return err
	}
	if err := done(session.Run(ctx, "query", text, r)); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return err
	}
	if r.schema == nil {
		c.keepState(session.State(), definitions)
		definitions = nil
	}
	return nil
}

// find returns a result of the caller by its handle. taken means that the caller starts to fetch it,
// which it can do once.
func (s *server) find(c caller, handle string, taken bool) (*result, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.results[handle]
	if r == nil || r.owner != c.identity || taken && !r.forget.Stop() {
		return nil, status.Error(codes.NotFound, "there is no such result: it was taken or cancelled, or has waited for a minute; run the query again")
	}
	return r, nil
}

// remove ends a result, and lets go of the rows that nothing takes any more.
func (s *server) remove(r *result, why error) {
	r.stop(why)
	go func() { // until the query has ended
		for b := range r.rows {
			b.Release()
		}
	}()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.results, r.handle)
}

// awaitSchema waits until the columns are known. An error means that the query has failed before, or that the client has gone.
func (s *server) awaitSchema(ctx context.Context, r *result) error {
	select {
	case <-ctx.Done():
		s.remove(r, errGone)
		return errGone
	case <-r.begun:
	}
	if len(r.schema.Fields()) > 0 {
		return nil
	}
	for range r.rows { // there are none: the query ends
	}
	if r.err != nil {
		s.remove(r, r.err)
	}
	return r.err
}

// send sends the result to its client, and ends it. While a batch is on its way the next one is encoded, and the query finds others.
func (s *server) send(stream grpc.ServerStream, r *result) error {
	defer s.remove(r, errGone)
	pool := recycle.NewCleared(memory.DefaultAllocator, 4*maxBatchBytes)
	defer pool.Close()
	r.encoder.memory = pool
	out := output{stream: stream}
	if err := out.send(encodeSchema(r.schema)); err != nil {
		return err
	}
	for {
		select {
		case <-stream.Context().Done():
			return errGone
		case b, more := <-r.rows:
			if !more {
				return cmp.Or(r.err, context.Cause(r.ctx), out.wait())
			}
			err := r.encoder.encode(b.Columns, b.Rows, out.send)
			b.Release()
			if err != nil {
				return err
			}
		}
	}
}

func (r *result) setSchema(schema *arrow.Schema) {
	r.schema = schema
	close(r.begun)
}

// Rows implements engine.Handler.
func (r *result) Rows(schema types.Schema) (connect.Sink, error) {
	if r.schema != nil {
		return nil, invalid("the text gives several results, and a client takes one: end each pipeline but the last with INTO")
	}
	r.encoder = newEncoder(schema)
	r.setSchema(r.encoder.schema)
	return &sink{r}, nil
}

// Stream implements engine.StreamHandler.
func (r *result) Stream(schema types.Schema) (connect.Sink, error) { return r.Rows(schema) }

// Table implements engine.StreamHandler: the rows that have changed go to Stream.
func (*result) Table(types.Schema) (connect.Sink, error) { return nil, nil }

// Text implements engine.Handler: a plan is a row.
func (r *result) Text(text string) error {
	to, err := r.Rows(types.Schema{{Name: engine.ExplainColumn, Type: types.STRING}})
	if err != nil {
		return err
	}
	col := textColumn(text)
	defer col.Release()
	return to.Write([]arrow.Array{col}, 1)
}

// Notice implements engine.Handler. Flight SQL has no place for notices.
func (*result) Notice(string) {}

// Done implements engine.Handler.
func (r *result) Done(done engine.Summary) {
	if r.schema == nil {
		r.writes += done.RowsOut
	}
}

// sink hands rows to the call that sends them. It implements connect.Sink.
type sink struct{ result *result }

// Write implements connect.Sink.
func (s *sink) Write(cols []arrow.Array, rows int) error {
	b := connect.Batch{Columns: slices.Clone(cols), Rows: rows}
	for _, c := range cols {
		c.Retain()
	}
	select {
	case s.result.rows <- b:
		return nil
	case <-s.result.ctx.Done():
		b.Release()
		return context.Cause(s.result.ctx)
	}
}

// Commit implements connect.Sink.
func (*sink) Commit() error { return nil }

// Abort implements connect.Sink.
func (*sink) Abort() error { return nil }

// Bytes implements connect.Sink. A result has no size on a disk.
func (*sink) Bytes() int64 { return 0 }
