package web

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
)

// TestAnswersToLaterRequests checks that a response that starts at the wrong offset causes an error
// rather than wrong data.
func TestAnswersToLaterRequests(t *testing.T) {
	const other = "the server sent a different byte range than requested"
	for _, c := range []struct {
		off, end     int64
		status       int
		contentRange string
		want         string
	}{
		{0, 10, http.StatusOK, "", external.ErrChanged.Error()},
		{5, 10, http.StatusOK, "", external.ErrChanged.Error()},
		{0, 10, http.StatusPartialContent, "", other},
		{0, -1, http.StatusPartialContent, "bytes 5-9/10", "does not match its Content-Range"},
		{5, 10, http.StatusRequestedRangeNotSatisfiable, "", "returned 416"},
		{0, -1, http.StatusRequestedRangeNotSatisfiable, "", "returned 416"},
	} {
		s := serve(t, func(w http.ResponseWriter, _ *http.Request, call int) bool {
			if call > 1 {
				w.Header().Set("Content-Range", c.contentRange)
				w.WriteHeader(c.status)
			}
			return call > 1
		})
		f, err := newClient(external.Access{Getenv: noSecrets}).Open(t.Context(), s.URL, "")
		if err != nil {
			t.Fatal(err)
		}
		body, err := f.Fetch(t.Context(), c.off, c.end)
		if err == nil {
			err = body.Close()
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestMissingFileBehindRedirect checks that the client returns to the original URL only if the
// redirect target rejects the URL's signature.
func TestMissingFileBehindRedirect(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request, call int) bool {
		switch call {
		case 1:
			http.Redirect(w, r, "/signed", http.StatusFound)
		case 3:
			w.WriteHeader(http.StatusNotFound)
		}
		return call != 2
	})
	f, err := newClient(external.Access{Getenv: noSecrets}).Open(t.Context(), s.URL, "")
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.Fetch(t.Context(), 5, 10)
	if _, isRepeated := errors.AsType[*external.TemporaryError](err); err == nil || isRepeated {
		t.Errorf("%v, is repeated: %t", err, isRepeated)
	}
}

func TestInvalidAddress(t *testing.T) {
	s := serve(t, nil)
	if _, err := readAll(t, s.URL+"/100%"); err == nil || !strings.Contains(err.Error(), "is not a valid URL") {
		t.Error(err)
	}
}
