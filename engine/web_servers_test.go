package engine_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/rainsql/rainsql/engine"
)

// outcome returns the rows of a query, followed by its notices and its error.
func outcome(t *testing.T, e *engine.Engine, query string) string {
	h := &recorder{}
	err := e.NewSession(nil).Run(t.Context(), "test", query, h)
	if err != nil {
		h.notices = append(h.notices, "error: "+err.Error())
	}
	return h.String() + strings.Join(h.notices, "\n")
}

func TestResponseLabels(t *testing.T) {
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	member, err := z.Create("t.csv")
	check(t, err)
	_, err = io.WriteString(member, "id\n1\n")
	check(t, errors.Join(err, z.Close()))
	const csv, html, json = "Content-Type: text/csv", "Content-Type: text/html", "Content-Type: application/json"
	// If the field named want contains no newline, it is a substring of an expected message.
	for _, c := range []struct{ path, header, body, want string }{
		{"export", csv, "Name,Price ($)\r\nanna,2\r\n", "Name,Price ($)\nanna,2\n"},
		{"export", csv, "\xEF\xBB\xBFid\n1\n", "id\n1\n"},
		{"export", csv, `{"id":1}`, "id\n1\n"},
		{"export", "Content-Type: text/tab-separated-values", "a,b\t$\n1\t2\n", "\"a,b\",$\n1,2\n"},
		{"export", `Content-Disposition: attachment; filename="t.csv"`, "id\n1\n", "id\n1\n"},
		{"export", "Content-Type: application/zip", archive.String(), "id\n1\n"},
		{"export", json, "[[\"a\",\"b\"],\n[\"c\",\"d\"]]", "column0,column1\na,b\nc,d\n"},
		{"export", json, "id,n\n1,2\n", "id,n\n1,2\n"},
		{"export", csv + "; charset=ISO-8859-2", "city\n\xA3\xF3d\xBC\n", "city\nŁódź\n"},
		{"t.csv", csv + "; charset=ISO-8859-2", "city\n\xA3\xF3d\xBC\n", "city\nŁódź\n"},
		{"t.csv", csv + "; charset=ISO-8859-1", "city\nŁódź\n", "city\nŁódź\n"},
		{"t.csv", html, "<!-- portal -->\n<!doctype html>\n<html>", "is a web page"},
		{"t.csv", csv, "<?xml version=\"1.0\"?>\n<html>", "is a web page"},
		{"t.parquet", html, "<script>location='/login'</script>", "is a web page"},
		{"export", html, "<form action=login>", "is a web page"},
		{"t.csv", html, "Please sign in\n", "the response has content type text/html"},
		{"t.csv", html, "<A>,<B>\n1,2\n", "<A>,<B>\n1,2"},
		{"t.csv", csv, "version https://git-lfs.github.com/spec/v1\noid sha256:a\nsize 1\n", "Git LFS pointer"},
		{"items", `Link: <a,b>; rel="prev", <?page=2>; rel="next last"`, `[{"id":1}]`, "only one page"},
		{"items", `Link: <?rel=next>; rel=prev`, `[{"id":1}]`, "id\n1\n"},
		{"items", json, `{"a":"` + strings.Repeat("x", 9000) + `","links":{"next":"/2"}}`, "only one page"},
		{"items", json, `{"id":1,"next":null}`, "id,next\n1,\n"},
	} {
		e, url := serveBoth(t, func(w http.ResponseWriter, _ *http.Request) {
			name, value, _ := strings.Cut(c.header, ": ")
			w.Header().Set(name, value)
			_, _ = io.WriteString(w, c.body)
		})
		got := outcome(t, e, "FROM '"+url+"/"+c.path+"'")
		if !strings.Contains(got, c.want) || strings.HasSuffix(c.want, "\n") && got != c.want {
			t.Errorf("%s with %s: %.300q, want %q", c.path, c.header, got, c.want)
		}
	}
}

func TestWebAuthentication(t *testing.T) {
	t.Chdir(t.TempDir())
	echo := func(w http.ResponseWriter, r *http.Request) {
		switch to := r.URL.Query().Get("to"); {
		case to != "":
			http.SetCookie(w, &http.Cookie{Name: "s", Value: "1", Path: "/cookie"})
			http.Redirect(w, r, to, http.StatusFound)
		default:
			fmt.Fprintf(w, "got\n[%s%s%s]\n",
				r.Header.Get("Authorization"), r.Header.Get("X-Key"), r.Header.Get("Cookie"))
		}
	}
	own, other := httptest.NewServer(http.HandlerFunc(echo)), httptest.NewServer(http.HandlerFunc(echo))
	defer own.Close()
	defer other.Close()
	withPassword := strings.Replace(own.URL, "//", "//anna:pw@", 1)
	const basic = "Basic YW5uYTpwdw=="
	headers := "# comment\n" + own.URL + "/api Authorization: Bearer t\n" + own.URL + "/api x-key: :k\n"
	for _, c := range []struct{ url, netrc, want string }{
		{withPassword + "/t.csv?to=" + own.URL + "/new", "", basic},
		{withPassword + "/t.csv?to=" + other.URL, "", ""},
		{own.URL + "/t.csv", `machine 127.0.0.1 login anna password "pw"`, basic},
		{own.URL + "/t.csv", "machine " + own.Listener.Addr().String() + " login anna password pw", basic},
		{own.URL + "/t.csv?to=/cookie", "", "s=1"},
		{own.URL + "/api/t.csv", "default login anna password pw", "Bearer t:k"},
		{own.URL + "/api/t.csv?to=" + other.URL + "/api", "", ""},
		{own.URL + "/apiary.csv", "", ""},
	} {
		check(t,
			errors.Join(os.WriteFile("netrc", []byte(c.netrc), 0o600), os.WriteFile("headers", []byte(headers), 0o600)))
		e := engineWith(t, func(name string) string {
			return map[string]string{"NETRC": "netrc", "RAINSQL_HTTP_HEADERS": "headers"}[name]
		})
		wantResult(t, e, "FROM '"+c.url+"'", "got\n["+c.want+"]\n")
	}
}

func TestResponseTimeout(t *testing.T) {
	silent := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
	}))
	defer silent.Close()
	for _, timeout := range []string{"10ms", "soon"} {
		e := engineWith(t, func(name string) string { return map[string]string{"RAINSQL_HTTP_TIMEOUT": timeout}[name] })
		if got := outcome(t, e, "FROM '"+silent.URL+"/t.csv'"); !strings.Contains(got, "RAINSQL_HTTP_TIMEOUT") {
			t.Errorf("%s: %s", timeout, got)
		}
	}
}

// Planning keeps each streamed file open, so these files must not count against the per-host
// request limit.
func TestManyStreamedFiles(t *testing.T) {
	body := numberedRows(150_000, 1)
	e, url := serveBoth(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	var branches []string
	for i := range 18 {
		branches = append(branches, fmt.Sprintf("SELECT id FROM '%s/%d.csv'", url, i))
	}
	wantResult(t, e, "SELECT count(*) AS n FROM ("+strings.Join(branches, " UNION ALL ")+")", "n\n2700000\n")
}
