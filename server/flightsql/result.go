package flightsql

import (
	"cmp"
	"context"
	"crypto/rand"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/expr/vec/recycle"
	"github.com/rainsql/rainsql/server/session"
)

// result is a running request. The call that started it owns the cursor, and then whoever stops forget.
type result struct {
	*session.Cursor
	handle  string
	owner   session.Caller // the only identity that may fetch or cancel it
	schema  *arrow.Schema  // set by awaitSchema; without fields if the request returns no rows
	encoder encoder
	forget  *time.Timer // ends a result that no client fetches
}

// maxResults is how many results may be under way at a time.
const maxResults = 1000

// start begins to run a text for a client.
func (s *server) start(c caller, text string) (*result, error) {
	r := &result{handle: rand.Text(), owner: c.identity}
	memory := s.access.Memory().Reserve("request") // the text outlives the call
	if err := memory.Grow(int64(len(text))); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.results) == maxResults {
		memory.Release()
		return nil, status.Errorf(codes.ResourceExhausted, "%d results are under way: take those that were asked for, or cancel them", maxResults)
	}
	s.results[r.handle] = r
	s.queries.Add(1)
	ctx, cancel := context.WithCancel(context.WithoutCancel(c.call))
	stop := context.AfterFunc(c.connected, cancel)
	r.Cursor = session.StartCursor(ctx, session.CursorOptions{ReadAhead: true}, func(ctx context.Context, h engine.Handler) error {
		defer s.queries.Done()
		defer memory.Release()
		defer stop()
		return s.run(ctx, c, text, h)
	})
	return r, nil
}

// run runs a text. If it gives no rows, its names and settings stay for later calls of the client.
func (s *server) run(ctx context.Context, c caller, text string, h engine.Handler) error {
	var definitions *op.Reservation
	defer func() { definitions.Release() }()
	if bytes := session.DefinitionMemory(text); bytes > 0 {
		definitions = s.access.Memory().Reserve("session")
		if err := definitions.Grow(bytes); err != nil {
			return err
		}
	}
	opened, done, err := s.open(ctx, c)
	if err != nil {
		return err
	}
	if err := done(opened.Run(ctx, "query", text, h)); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return err
	}
	if !session.HasResult(h) {
		c.keepState(opened.State(), definitions)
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

// remove ends a result whose cursor the caller owns.
func (s *server) remove(r *result, why error) {
	s.cancelResult(r, why)
	go r.Close(why) // the call need not wait for the query
}

func (s *server) cancelResult(r *result, why error) {
	r.Cancel(why)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.results, r.handle)
}

// awaitSchema waits until the columns are known. If it fails, it has removed the result.
func (s *server) awaitSchema(ctx context.Context, r *result) error {
	defer r.CancelWith(ctx)()
	schema, hasRows, err := r.Schema()
	if err != nil {
		s.remove(r, err)
		return err
	}
	if r.schema = arrow.NewSchema(nil, nil); hasRows {
		r.encoder = newEncoder(schema)
		r.schema = r.encoder.schema
	}
	return nil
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
	defer r.CancelWith(stream.Context())()
	for ; ; r.Row = r.Batch.Rows {
		if ok, err := r.Next(nil); !ok {
			return cmp.Or(err, r.Canceled(), out.wait())
		}
		if err := r.encoder.encode(r.Batch.Columns, r.Batch.Rows, out.send); err != nil {
			return err
		}
	}
}
