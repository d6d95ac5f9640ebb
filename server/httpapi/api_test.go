package httpapi_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// call sends a request and returns the response status and body.
func call(t *testing.T, method, url, body string) (int, string) {
	t.Helper()
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

func TestPaths(t *testing.T) {
	at := serve(t)
	for _, tt := range []struct {
		method, path, body string
		status             int
		want               string // expected prefix of the response
	}{
		{"POST", "/complete?cursor=28", "FROM './a.csv' |> FILTER n >", 200, `{"from":28,`},
		{"POST", "/complete?cursor=24", "FROM './a.csv' |> WHERE ", 200,
			`{"from":24,"items":[{"text":"n","kind":"column","detail":"INT"},`},
		{"POST", "/complete", "FROM", 400, `{"error":"/complete requires cursor=N`},
		{"POST", "/describe", "FROM './a.csv'", 200,
			`{"columns":[{"name":"n","type":"INT"},{"name":"s","type":"STRING"}]}`},
		{"POST", "/describe", "FROM './a.csv' INTO 'b.csv'", 200, `{"columns":[]}`},
		{"POST", "/describe", "FROM './a.csv' FILTER m", 400,
			`{"error":"column \"m\" does not exist in a.csv","line":1,"column":23,`},
		{"POST", "/format", "from './a.csv' filter n>1", 200, "FROM './a.csv'\nFILTER n > 1;\n"},
		{"GET", "/complete", "", 405, ""},
		{"GET", "/nothing", "", 404, ""},
		{"PUT", "/files/logs/one.csv", "a\n1\n", 201, ""},
		{"PUT", "/files/logs/one.csv", "a\n2\n", 409, `{"error":`},
		{"GET", "/files/logs/one.csv", "", 200, "a\n1\n"},
		{"PUT", "/files/logs/one.csv?mode=replace", "a\n", 201, ""},
		{"PUT", "/files/logs/one.csv?mode=append", "<b>\n", 201, ""},
		{"GET", "/files/logs/one.csv", "", 200, "a\n<b>\n"},
		{"POST", "/query", "FROM 'logs/one.csv'", 200, `{"a":"<b>"}`},
		{"DELETE", "/files/logs/one.csv", "", 204, ""},
		{"GET", "/files/logs/one.csv", "", 404, `{"error":`},
		{"DELETE", "/files/logs/one.csv", "", 404, `{"error":`},
		{"PUT", "/files/a//b", "", 307, ""},
		{"GET", "/query/nope", "", 404, `{"error":"no query with this id is running"`},
	} {
		client := http.Client{
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
		r, err := http.NewRequest(tt.method, at+tt.path, strings.NewReader(tt.body))
		if err != nil {
			t.Fatal(err)
		}
		answer, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(answer.Body)
		if answer.StatusCode != tt.status || !strings.HasPrefix(string(body), tt.want) || err != nil ||
			answer.Body.Close() != nil {
			t.Errorf("%s %s: %d %s, %v", tt.method, tt.path, answer.StatusCode, body, err)
		}
	}
}

// A query submitted with an ID reports its progress and can be canceled by that ID.
func TestControl(t *testing.T) {
	at := serve(t)
	ended := make(chan string, 1)
	go func() {
		answer, err := http.Post(at+"/query?id=one", "text/plain",
			strings.NewReader("FROM './a.csv' TRANSFORM pg_sleep(600) AS s"))
		if err != nil {
			ended <- err.Error()
			return
		}
		body, _ := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		ended <- string(body)
	}()
	for give := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		status, body := call(t, http.MethodGet, at+"/query/one", "")
		if status == http.StatusOK {
			break
		}
		if time.Now().After(give) {
			t.Fatal(status, body)
		}
	}
	if status, body := call(t, http.MethodPost, at+"/query?id=one", "FROM './a.csv'"); status != http.StatusConflict {
		t.Error(status, body)
	}
	if status, body := call(t, http.MethodDelete, at+"/query/one", ""); status != http.StatusNoContent {
		t.Error(status, body)
	}
	if body := <-ended; !strings.Contains(body, "the query was stopped") {
		t.Error(body)
	}
	if status, _ := call(t, http.MethodGet, at+"/query/one", ""); status != http.StatusNotFound {
		t.Error(status)
	}
}
