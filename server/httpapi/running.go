package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/server/session"
)

// runningQueries tracks queries that were submitted with an id parameter, so that the same caller
// can refer to them in other requests.
type runningQueries struct {
	mu   sync.Mutex
	byID map[queryKey]*runningQuery

	failed []failedQuery // most recent queries whose responses were aborted
}

// failedQuery holds an error that occurred after the response had started.
type failedQuery struct {
	queryKey
	problem *problem
}

// Limits on the number and size of saved errors.
const (
	maxKeptErrors     = 100
	maxKeptErrorBytes = 64 << 10
)

// keepError saves the error of a query that has an ID, so that the control handler can report it.
func (q *runningQueries) keepError(key queryKey, err error) {
	p := describeError(err)
	if key.id == "" || len(p.Message)+len(p.Hint)+len(p.Text) > maxKeptErrorBytes {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.failed = append(q.failed[max(0, len(q.failed)-maxKeptErrors+1):], failedQuery{key, p})
}

// findError returns the saved error of a query whose response was aborted, or nil.
func (q *runningQueries) findError(key queryKey) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, f := range q.failed {
		if f.queryKey == key {
			return f.problem
		}
	}
	return nil
}

type queryKey struct {
	caller session.Caller
	id     string
}

type runningQuery struct {
	stop     context.CancelCauseFunc
	progress *engine.Progress // nil while the query is being planned
}

var errStopped = errkind.Canceled.New("the query was stopped")

// begin registers a query until the returned function is called. It does nothing if id is empty.
func (q *runningQueries) begin(
	ctx context.Context, id string, out *queryResponse,
) (_ context.Context, end func(), err error) {
	if id == "" {
		return ctx, func() {}, nil
	}
	ctx, stop := context.WithCancelCause(ctx)
	one, key := &runningQuery{stop: stop}, queryKey{session.CallerOf(ctx), id}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.byID == nil {
		q.byID = map[queryKey]*runningQuery{}
	}
	if q.byID[key] != nil {
		stop(nil)
		return ctx, nil, &requestError{http.StatusConflict, "a query with this id is already running"}
	}
	q.byID[key] = one
	out.watch = func(p *engine.Progress) {
		q.mu.Lock()
		defer q.mu.Unlock()
		one.progress = p
	}
	return ctx, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		delete(q.byID, key)
		stop(nil)
	}, nil
}

// progressOfQuery is the JSON representation of a query's progress. Done and Total are measured in
// bytes of input files, and Total is -1 if unknown.
type progressOfQuery struct {
	Milliseconds int64 `json:"ms"`
	Waiting      bool  `json:"waiting"` // waiting for cluster slots
	Rows         int64 `json:"rows"`
	Done         int64 `json:"done"`
	Total        int64 `json:"total"`
	Memory       int64 `json:"memory"`
	Spilled      int64 `json:"spilled"`
}

// control handles /query/{id}. GET returns the query's progress or the error that aborted its
// response, and DELETE cancels the query.
func (a *API) control(w http.ResponseWriter, r *http.Request) error {
	key := queryKey{session.CallerOf(r.Context()), r.PathValue("id")}
	failure := a.running.findError(key)
	a.running.mu.Lock()
	one := a.running.byID[key]
	var progress *engine.Progress
	if one != nil {
		progress = one.progress
	}
	a.running.mu.Unlock()
	switch {
	case one == nil && failure != nil:
		return failure
	case one == nil:
		return &requestError{http.StatusNotFound, "no query with this id is running"}
	case r.Method == http.MethodDelete:
		one.stop(errStopped)
		w.WriteHeader(http.StatusNoContent)
		return nil
	case r.Method != http.MethodGet:
		w.Header().Set("Allow", "GET, DELETE")
		return &requestError{http.StatusMethodNotAllowed, "use GET to get a query's progress or DELETE to stop it"}
	}
	var now progressOfQuery
	if progress != nil {
		s := progress.Snapshot()
		now = progressOfQuery{
			int64(s.Elapsed / time.Millisecond), s.Waiting, s.Rows, s.Done, s.Total, s.Memory, s.Spilled,
		}
	}
	return WriteJSON(w, now)
}

// WriteJSON sends v as a JSON response.
func WriteJSON(w http.ResponseWriter, v any) error {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	return json.NewEncoder(w).Encode(v)
}
