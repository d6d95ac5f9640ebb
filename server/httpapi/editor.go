package httpapi

import (
	"io"
	"net/http"
	"strconv"

	"github.com/rainsql/rainsql/expr/types"
	"github.com/rainsql/rainsql/parser"
	"github.com/rainsql/rainsql/parser/format"
)

// A completionItem is one completion candidate.
type completionItem struct {
	Text   string `json:"text"`
	Kind   string `json:"kind"`
	Detail string `json:"detail,omitempty"`
	Open   bool   `json:"open,omitempty"` // the text is incomplete, so no space should follow
}

// complete returns the completions at the cursor, which is a byte offset in the query.
func (a *API) complete(w http.ResponseWriter, r *http.Request) error {
	cursor, err := strconv.Atoi(r.URL.Query().Get("cursor"))
	if err != nil {
		return &requestError{
			http.StatusBadRequest, "/complete requires cursor=N, where N is the cursor's byte offset in the query",
		}
	}
	memory := a.access.Memory().Reserve("request")
	defer memory.Release()
	text, err := readText(w, r, memory)
	if err != nil {
		return err
	}
	s, done, err := a.access.Open(r.Context())
	if err != nil {
		return err
	}
	s.ReserveStdin()
	found := s.Complete(r.Context(), text, cursor)
	if err := done(nil); err != nil {
		return err
	}
	items := make([]completionItem, len(found.Items))
	for i, item := range found.Items {
		items[i] = completionItem{item.Text, item.Kind, item.Detail, item.Open}
	}
	return WriteJSON(w, map[string]any{"from": found.From, "to": found.To, "items": items})
}

// describe returns a query's result columns, or its errors, without running it.
func (a *API) describe(w http.ResponseWriter, r *http.Request) error {
	memory := a.access.Memory().Reserve("request")
	defer memory.Release()
	text, err := readText(w, r, memory)
	if err != nil {
		return err
	}
	s, done, err := a.access.Open(r.Context())
	if err != nil {
		return err
	}
	s.ReserveStdin()
	columns, err := s.Schema(r.Context(), text)
	if err := done(err); err != nil {
		return err
	}
	if columns == nil {
		columns = types.Schema{}
	}
	return WriteJSON(w, map[string]any{"columns": columns})
}

// format returns a query in canonical form.
func (a *API) format(w http.ResponseWriter, r *http.Request) error {
	memory := a.access.Memory().Reserve("request")
	defer memory.Release()
	text, err := readText(w, r, memory)
	if err != nil {
		return err
	}
	if err := memory.Grow(parser.MemoryEstimate(text)); err != nil {
		return err
	}
	if text, err = format.Source("query", text); err != nil {
		return err
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_, err = io.WriteString(w, text)
	return err
}
