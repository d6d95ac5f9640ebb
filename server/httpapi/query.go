package httpapi

import (
	"fmt"
	"mime"
	"net/http"
	"strings"

	"github.com/rainsql/rainsql/connect/formats"
	"github.com/rainsql/rainsql/exec/op"
	"github.com/rainsql/rainsql/internal/secrets"
	"github.com/rainsql/rainsql/server/session"
)

// mediaTypes maps media types in the Accept header to output formats.
var mediaTypes = map[string]string{
	"application/x-ndjson": "jsonl", "application/jsonl": "jsonl", "application/json": "json", "text/csv": "csv",
	"text/tab-separated-values":           "tsv",
	"application/vnd.apache.arrow.stream": "arrows", "application/vnd.apache.parquet": "parquet",
	"application/vnd.openxmlformats-officedocument.spreadsheetml.sheet": "xlsx",
}

// typeOf returns the media type of a format.
func typeOf(format string) string {
	for name, f := range mediaTypes {
		if f == format && name != "application/jsonl" {
			return name
		}
	}
	return "text/plain; charset=utf-8"
}

// query runs the query in a request.
func (a *API) query(w http.ResponseWriter, r *http.Request) error {
	out := &queryResponse{w: w}
	if err := a.run(out, r); err != nil {
		if out.sent {
			a.running.keepError(queryKey{session.CallerOf(r.Context()), r.URL.Query().Get("id")}, err)
		}
		out.fail(err)
	}
	return nil
}

func (a *API) run(out *queryResponse, r *http.Request) error {
	memory := a.access.Memory().Reserve("request")
	defer memory.Release()
	text, err := readQuery(out.w, r, memory)
	if err != nil {
		return err
	}
	if out.format, out.tables, err = chooseFormat(r); err != nil {
		return err
	}
	ctx, end, err := a.running.begin(r.Context(), r.URL.Query().Get("id"), out)
	if err != nil {
		return err
	}
	defer end()
	s, done, err := a.access.Open(ctx)
	if err != nil {
		return err
	}
	s.ReserveStdin() // clients must not read the server's standard input
	if mayBeUnintended(r) {
		s.ForbidChanges("GET requests from a browser or proxy are read-only; send the query with POST")
	}
	for name, values := range r.URL.Query() {
		if name != "q" && name != "format" && name != "id" {
			s.SetParam(name, values[0])
		}
	}
	if err = s.Run(ctx, "query", text, out); err == nil {
		err = out.end()
	}
	return done(err)
}

// readQuery returns the query in a request.
func readQuery(w http.ResponseWriter, r *http.Request, memory *op.Reservation) (string, error) {
	if r.Method == http.MethodGet {
		text := r.URL.Query().Get("q")
		if text == "" {
			return "", &requestError{
				http.StatusBadRequest, "missing query: use /query?q=…, or send the query with POST",
			}
		}
		return text, nil
	}
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", "GET, POST")
		return "", &requestError{http.StatusMethodNotAllowed, "queries must be sent with POST or GET"}
	}
	text, err := readText(w, r, memory)
	if err == nil && strings.TrimSpace(text) == "" {
		err = &requestError{http.StatusBadRequest, `missing query in the request body; for example: curl --data-binary "FROM 'orders.csv'" …/query`}
	}
	return text, err
}

// chooseFormat returns the response format. It uses the format parameter if present, then the first
// known type in the Accept header, and otherwise JSON Lines. The "tables" result reports whether an
// updating result is sent as complete tables.
func chooseFormat(r *http.Request) (format string, tables bool, err error) {
	if format := r.URL.Query().Get("format"); format != "" {
		if format == "arrow" || format == "arrow-tables" {
			return "arrows", format == "arrow-tables", nil // use the streaming variant of Arrow
		}
		if !formats.CanWrite(format) {
			return "", false, &requestError{
				http.StatusBadRequest,
				fmt.Sprintf("unknown format %q: use jsonl, json, csv, tsv, arrow, parquet or xlsx",
					secrets.Mask(format)),
			}
		}
		return format, false, nil
	}
	for accepted := range strings.SplitSeq(r.Header.Get("Accept"), ",") {
		if name, _, err := mime.ParseMediaType(accepted); err == nil && mediaTypes[name] != "" {
			return mediaTypes[name], false, nil
		}
	}
	return "jsonl", false, nil
}
