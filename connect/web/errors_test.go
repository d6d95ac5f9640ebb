package web

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/external"
)

// TestExplain checks the message and the wrapped error for each kind of response.
func TestExplain(t *testing.T) {
	said := &connect.Error{Msg: "said before"}
	for _, c := range []struct {
		err     error
		address string
		told    string
		is      error
	}{
		{&statusError{code: 404, status: "404 Not Found"}, "https://h/a.csv",
			"https://h/a.csv: h returned 404 Not Found; check the URL", fs.ErrNotExist},
		{&statusError{code: 410, status: "410 Gone", excerpt: `: "moved"`}, "https://h:81/a",
			`https://h:81/a: h:81 returned 410 Gone: "moved"; check the URL`, fs.ErrNotExist},
		{&statusError{code: 401, status: "401 Unauthorized"}, "https://h/a",
			"https://h/a: h returned 401 Unauthorized; add a line to ~/.netrc (machine h login NAME password SECRET), add a token to the file named by RAINSQL_HTTP_HEADERS, or renew the signed URL", fs.ErrPermission},
		{&statusError{code: 403, status: "403 Forbidden"}, "https://h/a",
			"https://h/a: h returned 403 Forbidden; add a line to ~/.netrc (machine h login NAME password SECRET), add a token to the file named by RAINSQL_HTTP_HEADERS, or renew the signed URL", fs.ErrPermission},
		{&statusError{code: 405, status: "405 Method Not Allowed"}, "https://h/a",
			"https://h/a: h returned 405 Method Not Allowed; the URL may be signed for a method other than GET", nil},
		{&statusError{code: 418, status: "418 I'm a teapot"}, "https:a",
			"https:a: the server returned 418 I'm a teapot", nil},
		{errors.New("odd"), "https://h/a", "https://h/a: h: odd", nil},
		{said, "https://h/a", "said before", said},
		{context.Canceled, "https://h/a", context.Canceled.Error(), context.Canceled},
		{external.ErrChanged, "https://h/a", external.ErrChanged.Error(), external.ErrChanged},
	} {
		if got := explain(c.err, c.address); got == nil || got.Error() != c.told ||
			c.is != nil && !errors.Is(got, c.is) {
			t.Errorf("%v from %s: %v, want %s", c.err, c.address, got, c.told)
		}
	}
	if err := explain(nil, ""); err != nil {
		t.Error(err)
	}
}

// TestWordsOfRefusal checks that a response body is quoted only if it is short plain text.
func TestWordsOfRefusal(t *testing.T) {
	long := strings.Repeat("x", maxExcerpt)
	for _, c := range []struct{ kind, text, said string }{
		{"text/plain; charset=utf-8", " too old\n", `: "too old"`}, {"text/plain", long, `: "` + long + `"`},
		{"text/plain", long + "x", ""}, {"text/plain", "", ""}, {"text/plain", "two\nlines", ""},
		{"text/plain", "<p>", ""}, {"text/html", "too old", ""},
	} {
		answer := &http.Response{
			StatusCode: 403, Status: "403 Forbidden", Header: http.Header{"Content-Type": {c.kind}},
			Body: io.NopCloser(strings.NewReader(c.text)),
		}
		if got := newStatusError(answer).Error(); got != "returned 403 Forbidden"+c.said {
			t.Errorf("%s %q: %s", c.kind, c.text, got)
		}
	}
}
