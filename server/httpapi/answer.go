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

// answer writes the result of a query into the answer of a request. It implements engine.StreamHandler.
type answer struct {
	w       http.ResponseWriter
	format  string
	tables  bool // whole ones, one after the other, of a query that keeps one up to date
	results int
	sent    bool // bytes, and with them the status
	notices []string
	done    bool // a statement has run

	watch func(*engine.Progress) // nil: nothing asks how far the query has come
}

// Watch implements engine.ProgressWatcher.
func (a *answer) Watch(p *engine.Progress) (done func()) {
	if a.watch != nil {
		a.watch(p)
	}
	return func() {}
}

// Write implements io.Writer.
func (a *answer) Write(p []byte) (int, error) {
	a.sent = true
	_ = http.NewResponseController(a.w).SetWriteDeadline(time.Now().Add(maxClientPause)) // a test's recorder has none
	return a.w.Write(p)
}

// Rows implements engine.Handler.
func (a *answer) Rows(schema types.Schema) (connect.Sink, error) {
	if a.results++; a.results > 1 {
		return nil, &requestError{http.StatusBadRequest, "the text gives several results, and an answer has one: end each pipeline but the last with INTO"}
	}
	a.setHeader(typeOf(a.format))
	to, err := formats.NewWriter(a, a.format, schema, connect.Options{})
	if err != nil {
		return nil, err
	}
	return &sink{Sink: to, flusher: http.NewResponseController(a.w)}, nil
}

// Stream implements engine.StreamHandler.
func (a *answer) Stream(schema types.Schema) (connect.Sink, error) {
	a.w.Header().Set("Rainsql-Live", "true") // a client keeps the last rows, and not all
	return a.Rows(schema)
}

// Table implements engine.StreamHandler. Clients that have not asked for whole tables get the rows that have changed, by Stream.
func (a *answer) Table(schema types.Schema) (connect.Sink, error) {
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

// maxTableBytes bounds a table that is sent anew for each change.
const maxTableBytes = 16 << 20

// wholeTable is sent when it is complete.
type wholeTable struct {
	connect.Sink
	answer *answer
	bytes  bytes.Buffer
}

// Write implements connect.Sink.
func (t *wholeTable) Write(cols []arrow.Array, rows int) error {
	if t.bytes.Len() > maxTableBytes {
		return &requestError{http.StatusBadRequest, "the table is too large to be sent for each change: end the query with LIMIT 1000, or write it INTO a file"}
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
func (a *answer) Text(text string) error {
	a.results++
	a.setHeader("text/plain; charset=utf-8")
	_, err := io.WriteString(a, text)
	return err
}

// Notice implements engine.Handler. Notices that come before the first row are headers.
func (a *answer) Notice(text string) { a.notices = append(a.notices, text) }

// Done implements engine.Handler.
func (a *answer) Done(engine.Summary) { a.done = true }

// maxNotices is how many notices an answer has.
const maxNotices = 20

func (a *answer) setHeader(mediaType string) {
	header := a.w.Header()
	header.Set("Content-Type", mediaType)
	header.Set("X-Content-Type-Options", "nosniff") // or text of a file could become a page
	header.Set("Cache-Control", "no-store")
	header.Del("Rainsql-Notice")
	for _, n := range a.notices[:min(len(a.notices), maxNotices)] {
		header.Add("Rainsql-Notice", url.PathEscape(n))
	}
}

// end sends the notices of a query without rows.
func (a *answer) end() error {
	if a.results > 0 || !a.done {
		return nil
	}
	notices := a.notices
	a.notices = nil
	a.setHeader("application/json")
	return json.NewEncoder(a).Encode(map[string][]string{"notices": append([]string{}, notices...)})
}

// problem is an error as clients get it.
type problem struct {
	status  int
	Message string `json:"error"`
	Line    int    `json:"line,omitempty"`   // of the text, from 1
	Column  int    `json:"column,omitempty"` // from 1, in characters
	Hint    string `json:"hint,omitempty"`
	Text    string `json:"text"` // as the prompt shows it
}

// Error returns the message.
func (p *problem) Error() string { return p.Message }

// fail answers with an error. If rows were sent already, the answer breaks off, which clients tell from its end.
func (a *answer) fail(err error) {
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
	_ = json.NewEncoder(a.w).Encode(p) // a client that is gone needs no answer
}

// describeError returns an error as clients get it, with its status.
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

// sink sends rows as they come.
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

// Flush sends what has come.
func (s *sink) Flush() error {
	if f, ok := s.Sink.(interface{ Flush() error }); ok {
		if err := f.Flush(); err != nil {
			return err
		}
	}
	return s.flusher.Flush()
}
