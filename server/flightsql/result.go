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

// A result is a running query. Its cursor is owned first by the call that started it, and then by
// whichever goroutine manages to stop the expiry timer.
type result struct {
	*session.Cursor
	handle  string
	owner   session.Caller // the only caller that may fetch or cancel the result
	schema  *arrow.Schema  // set by awaitSchema; empty if the query returns no result
	encoder encoder
	expiry  *time.Timer // removes the result if no client fetches it
}

// maxResults is the maximum number of open results.
const maxResults = 1000

// start starts running a query for a client.
func (s *server) start(c caller, st statement) (*result, error) {
	r := &result{handle: rand.Text(), owner: c.identity}
	memory := s.access.Memory().Reserve("request") // the query text outlives the call
	if err := memory.Grow(st.size()); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.results) == maxResults {
		memory.Release()
		return nil, status.Errorf(codes.ResourceExhausted,
			"too many open results (%d); fetch or cancel existing results first", maxResults)
	}
	s.results[r.handle] = r
	s.queries.Add(1)
	ctx, cancel := context.WithCancel(context.WithoutCancel(c.call))
	stop := context.AfterFunc(c.connected, cancel)
	r.Cursor = session.StartCursor(ctx, session.CursorOptions{ReadAhead: true},
		func(ctx context.Context, h engine.Handler) error {
			defer s.queries.Done()
			defer memory.Release()
			defer stop()
			return s.run(ctx, c, st, h)
		})
	return r, nil
}

// run runs a query. If it returns no result, its definitions and settings are kept for the client's
// later calls.
func (s *server) run(ctx context.Context, c caller, st statement, h engine.Handler) error {
	var definitions *op.Reservation
	defer func() { definitions.Release() }()
	if bytes := session.DefinitionMemory(st.Text); bytes > 0 {
		definitions = s.access.Memory().Reserve("session")
		if err := definitions.Grow(bytes + st.size()); err != nil {
			return err
		}
	}
	opened, done, err := s.open(ctx, c)
	if err != nil {
		return err
	}
	text, err := st.bind(ctx, opened)
	if err != nil {
		return done(err)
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

// find returns the caller's result with the given handle. On request, it also claims the result for
// fetching. A result can be claimed only once.
func (s *server) find(c caller, handle string, taken bool) (*result, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.results[handle]
	if r == nil || r.owner != c.identity || taken && !r.expiry.Stop() {
		return nil, status.Error(codes.NotFound,
			"result not found: it was already fetched, was canceled, or expired after a minute; run the query again")
	}
	return r, nil
}

// remove cancels and closes a result. The caller must own its cursor.
func (s *server) remove(r *result, why error) {
	s.cancelResult(r, why)
	go r.Close(why) // do not block the call while the query shuts down
}

func (s *server) cancelResult(r *result, why error) {
	r.Cancel(why)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.results, r.handle)
}

// awaitSchema waits until the result's schema is known. On error, it removes the result.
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

// send streams the result to the client and then removes it. Sending, encoding and query execution
// overlap.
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
