package httpapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/internal/httpauth"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/server/session"
)

// queryResponse writes a query's result to an HTTP response. It implements engine.StreamHandler.
type queryResponse struct {
	w       http.ResponseWriter
	format  string
	tables  bool // send an updating result as a series of complete tables
	results int
	sent    bool // the status and part of the body have been sent
	notices []string
	done    bool // at least one statement has completed

	watch func(*engine.Progress) // nil if progress is not tracked
}

// Watch implements engine.ProgressWatcher.
func (a *queryResponse) Watch(p *engine.Progress) (done func()) {
	if a.watch != nil {
		a.watch(p)
	}
	return func() {}
}

// Write implements io.Writer.
func (a *queryResponse) Write(p []byte) (int, error) {
	a.sent = true
	// httptest recorders do not support deadlines
	_ = http.NewResponseController(a.w).SetWriteDeadline(time.Now().Add(maxClientPause))
	return a.w.Write(p)
}

// Rows implements engine.Handler.
func (a *queryResponse) Rows(schema types.Schema) (connect.Sink, error) {
	if a.results++; a.results > 1 {
		return nil, &requestError{
			http.StatusBadRequest, "only one statement in a request may return rows; end the other pipelines with INTO",
		}
	}
	a.setHeader(typeOf(a.format))
	to, err := formats.NewWriter(a, a.format, schema, connect.Options{})
	if err != nil {
		return nil, err
	}
	return &sink{Sink: to, flusher: http.NewResponseController(a.w)}, nil
}

// Stream implements engine.StreamHandler.
func (a *queryResponse) Stream(schema types.Schema) (connect.Sink, error) {
	a.w.Header().Set("Rainsql-Live", "true") // lets the client keep only the most recent rows
	return a.Rows(schema)
}

// Table implements engine.StreamHandler. Unless the client requested complete tables, it returns
// nil so that changed rows are sent through Stream.
func (a *queryResponse) Table(schema types.Schema) (connect.Sink, error) {
	if !a.tables {
		return nil, nil
	}
	if a.results == 0 {
		a.results++
		a.w.Header().Set("Rainsql-Live", "tables")
		a.setHeader(typeOf(a.format))
	}
	t := &wholeTable{answer: a}
	var err error
	t.Sink, err = formats.NewWriter(&t.bytes, a.format, schema, connect.Options{})
	return t, err
}

// maxTableBytes limits the size of a table that is resent after each change.
const maxTableBytes = 16 << 20

// wholeTable buffers a table and sends it on Commit.
type wholeTable struct {
	connect.Sink
	answer *queryResponse
	bytes  bytes.Buffer
}

// Write implements connect.Sink.
func (t *wholeTable) Write(cols []arrow.Array, rows int) error {
	if t.bytes.Len() > maxTableBytes {
		return &requestError{
			http.StatusBadRequest, "the table is too large to resend after each change; " +
				"end the query with LIMIT 1000, or write it to a file with INTO",
		}
	}
	return t.Sink.Write(cols, rows)
}

// Commit implements connect.Sink.
func (t *wholeTable) Commit() error {
	if err := t.Sink.Commit(); err != nil {
		return err
	}
	if _, err := t.answer.Write(t.bytes.Bytes()); err != nil {
		return err
	}
	return http.NewResponseController(t.answer.w).Flush()
}

// Text implements engine.Handler.
func (a *queryResponse) Text(text string) error {
	a.results++
	a.setHeader("text/plain; charset=utf-8")
	_, err := io.WriteString(a, text)
	return err
}

// Notice implements engine.Handler. Notices that precede the first row are sent as headers.
func (a *queryResponse) Notice(text string) { a.notices = append(a.notices, text) }

// Done implements engine.Handler.
func (a *queryResponse) Done(engine.Summary) { a.done = true }

// maxNotices is the maximum number of notice headers in a response.
const maxNotices = 20

func (a *queryResponse) setHeader(mediaType string) {
	header := a.w.Header()
	header.Set("Content-Type", mediaType)
	header.Set("X-Content-Type-Options", "nosniff") // keeps browsers from rendering file contents as HTML
	header.Set("Cache-Control", "no-store")
	header.Del("Rainsql-Notice")
	for _, n := range a.notices[:min(len(a.notices), maxNotices)] {
		header.Add("Rainsql-Notice", url.PathEscape(n))
	}
}

// end sends the notices as JSON if the query returned no result.
func (a *queryResponse) end() error {
	if a.results > 0 || !a.done {
		return nil
	}
	notices := a.notices
	a.notices = nil
	a.setHeader("application/json")
	return json.NewEncoder(a).Encode(map[string][]string{"notices": append([]string{}, notices...)})
}

// A problem is the JSON representation of an error.
type problem struct {
	status  int
	Message string `json:"error"`
	Line    int    `json:"line,omitempty"`   // 1-based line in the query
	Column  int    `json:"column,omitempty"` // 1-based column, in characters
	Hint    string `json:"hint,omitempty"`
	Text    string `json:"text"` // the full message, as the interactive prompt prints it
}

// Error returns the message.
func (p *problem) Error() string { return p.Message }

// fail sends an error response. If rows have already been sent, it aborts the connection so that
// the client sees a truncated response.
func (a *queryResponse) fail(err error) {
	if a.sent {
		panic(http.ErrAbortHandler)
	}
	p := describeError(err)
	if p.status == http.StatusUnauthorized {
		a.w.Header().Set("WWW-Authenticate", httpauth.Challenge)
	}
	if p.status == http.StatusServiceUnavailable {
		a.w.Header().Set("Retry-After", "1")
	}
	a.notices = nil
	a.setHeader("application/json")
	a.w.WriteHeader(p.status)
	_ = json.NewEncoder(a.w).Encode(p) // an error means that the client disconnected
}

// describeError converts err to a problem with an HTTP status.
func describeError(err error) *problem {
	p := &problem{status: session.CodesOf(err).HTTP, Message: err.Error(), Text: err.Error()}
	var known *problem
	var diags *parser.Diagnostics
	var fault *connect.Error
	var wrong *requestError
	switch {
	case errors.As(err, &known):
		return known
	case errors.As(err, &diags) && len(diags.List) > 0:
		first := diags.List[0]
		p.Message, p.Line, p.Column, p.Hint = first.Msg, first.Start.Line, first.Start.Column, first.Hint
	case errors.As(err, &wrong):
		p.status = wrong.status
	case errors.Is(err, session.ErrLogin):
		p.Hint = "send the header Authorization: Bearer TOKEN"
		p.Text += ": " + p.Hint
	case errors.As(err, &fault):
		bare := *fault
		bare.Hint = ""
		p.Message, p.Hint = bare.Error(), fault.Hint
	}
	return p
}

// sink flushes rows to the client after each write.
type sink struct {
	connect.Sink
	flusher *http.ResponseController
}

// Write implements connect.Sink.
func (s *sink) Write(cols []arrow.Array, rows int) error {
	if err := s.Sink.Write(cols, rows); err != nil {
		return err
	}
	return s.Flush()
}

// Flush sends any buffered rows.
func (s *sink) Flush() error {
	if f, ok := s.Sink.(interface{ Flush() error }); ok {
		if err := f.Flush(); err != nil {
			return err
		}
	}
	return s.flusher.Flush()
}
