package httpapi_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/server/httpapi"
	"github.com/rainsql/rainsql/server/session"
)

// serve starts a server in a temporary working directory and returns its URL.
func serve(t *testing.T) string {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("n,s\n1,x\n2,\"<b>\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e := engine.New(engine.Config{Store: sdfs.Config{Dir: t.TempDir()}})
	s := httptest.NewServer(httpapi.New(session.Open(e)))
	t.Cleanup(func() {
		s.Close()
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return s.URL
}

func TestAnswers(t *testing.T) {
	at := serve(t)
	for _, tt := range []struct {
		query, options, accept string
		status                 int
		mediaType, want        string
	}{
		{"FROM './a.csv'", "", "", 200, "application/x-ndjson", `{"n":1,"s":"x"}` + "\n" + `{"n":2,"s":"<b>"}` + "\n"},
		{"FROM './a.csv'", "?format=csv", "application/json", 200, "text/csv", "n,s\n1,x\n2,<b>\n"},
		{"FROM './a.csv' FILTER n = $least", "?least=2", "text/html, application/json;q=0.9", 200, "application/json",
			"[\n{\"n\":2,\"s\":\"<b>\"}\n]\n"},
		{"SELECT 1 AS x WHERE false", "?format=csv", "", 200, "text/csv", "x\n"},
		{"FROM './a.csv' INTO 'b.csv'", "", "", 200, "application/json", `{"notices":["wrote 2 rows to b.csv in the file store; run 'rainsql fs get b.csv .' to download it"]}
`},
		{"FROM './a.csv'\nFILTER m > 1", "", "", 400, "application/json",
			`{"error":"column \"m\" does not exist in a.csv","line":2,"column":8,"hint":"available columns: n, s","text":`},
		{"FROM './a.csv'", "?format=syslog", "", 400, "application/json", `{"error":"unknown format \"syslog\"`},
		{"FROM './a.csv'; FROM './a.csv'", "", "", 0, "", ""}, // the response is aborted
		{"FROM './a.csv' INTO 'c.csv'; SELECT zz FROM 'c.csv'", "", "", 400, "application/json",
			`{"error":"column \"zz\" does not exist`},
		{" ", "", "", 400, "application/json", `{"error":"missing query in the request body`},
		{"FROM stdin", "", "", 400, "application/json", `{"error":"cannot read rows from standard input`},
	} {
		r, err := http.NewRequest(http.MethodPost, at+"/query"+tt.options, strings.NewReader(tt.query))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Accept", tt.accept)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if tt.status == 0 {
			if err == nil {
				t.Errorf("%s: %s", tt.query, body)
			}
			continue
		}
		if answer.StatusCode != tt.status || answer.Header.Get("Content-Type") != tt.mediaType ||
			!strings.HasPrefix(string(body), tt.want) || tt.status == 200 && string(body) != tt.want || err != nil {
			t.Errorf("%s: %d, %s, %s, %v", tt.query, answer.StatusCode, answer.Header.Get("Content-Type"), body, err)
		}
	}
	answer, err := http.Get(at + "/query?q=" + url.QueryEscape("FROM './a.csv' AGGREGATE max(n) AS m"))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if body, err := io.ReadAll(answer.Body); string(body) != "{\"m\":2}\n" || err != nil {
		t.Errorf("%s, %v", body, err)
	}
}

// Cross-site requests and DNS rebinding must be rejected.
func TestOtherSites(t *testing.T) {
	at := serve(t)
	for header, value := range map[string]string{
		"Origin": "https://evil.example", "Sec-Fetch-Site": "cross-site", "Host": "evil.example:80",
	} {
		r, err := http.NewRequest(http.MethodPost, at+"/query", strings.NewReader("FROM './a.csv'"))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set(header, value)
		if header == "Host" {
			r.Host = value
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if _ = answer.Body.Close(); answer.StatusCode != http.StatusForbidden {
			t.Errorf("%s: %d", header, answer.StatusCode)
		}
	}
}

// A streaming query sends rows as they arrive and ends when its client disconnects.
func TestFollow(t *testing.T) {
	at := serve(t)
	answer, err := http.Post(at+"/query", "text/plain", strings.NewReader("FROM './a.csv' FOLLOW"))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	time.AfterFunc(time.Minute, func() { _ = answer.Body.Close() }) // keep a bug from hanging the test
	lines := bufio.NewScanner(answer.Body)
	for i, want := range []string{`{"n":1,"s":"x"}`, `{"n":2,"s":"<b>"}`, `{"n":3,"s":"new"}`} {
		if i == 2 {
			f, err := os.OpenFile("a.csv", os.O_APPEND|os.O_WRONLY, 0)
			if err == nil {
				_, err = f.WriteString("3,new\n")
			}
			if err != nil || f.Close() != nil {
				t.Fatal(err)
			}
		}
		if !lines.Scan() || lines.Text() != want {
			t.Fatalf("%q, %v, want %s", lines.Text(), lines.Err(), want)
		}
	}
}

// TestLiveTables checks that an updating result is sent as complete tables on request, and as
// changed rows otherwise.
func TestLiveTables(t *testing.T) {
	at := serve(t)
	const query = "FROM './a.csv' FOLLOW AGGREGATE count(*) AS rows, max(n) AS last"
	tables, err := http.Post(at+"/query?format=arrow-tables", "", strings.NewReader(query))
	if err != nil {
		t.Fatal(err)
	}
	defer tables.Body.Close()
	changes, err := http.Post(at+"/query", "", strings.NewReader(query))
	if err != nil {
		t.Fatal(err)
	}
	defer changes.Body.Close()
	// keep a bug from hanging the test
	time.AfterFunc(time.Minute, func() { _, _ = tables.Body.Close(), changes.Body.Close() })
	if tables.Header.Get("Rainsql-Live") != "tables" || changes.Header.Get("Rainsql-Live") != "true" {
		t.Fatalf("the answers are live in the ways %q and %q",
			tables.Header.Get("Rainsql-Live"), changes.Header.Get("Rainsql-Live"))
	}
	from := bufio.NewReader(tables.Body)
	lines := bufio.NewScanner(changes.Body)
	for _, want := range []string{`{"rows":2,"last":2}`, `{"rows":3,"last":9}`} {
		table, err := ipc.NewReader(from)
		if err != nil {
			t.Fatal(err)
		}
		rows := ""
		for table.Next() {
			b := table.RecordBatch()
			rows += fmt.Sprintf(`{"rows":%s,"last":%s}`, b.Column(0).ValueStr(0), b.Column(1).ValueStr(0))
		}
		table.Release()
		if rows != want {
			t.Errorf("the table is %s", rows)
		}
		if !lines.Scan() || lines.Text() != want {
			t.Errorf("the changed row is %s, %v", lines.Text(), lines.Err())
		}
		f, err := os.OpenFile("a.csv", os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.WriteString("9,y\n"); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestLateErrors checks that a client can retrieve the error that aborted a response.
func TestLateErrors(t *testing.T) {
	at := serve(t)
	answer, err := http.Post(at+"/query?id=late", "",
		strings.NewReader("FROM range(300000) TRANSFORM CAST(CASE WHEN value = 290000 THEN 'no' ELSE '1' END AS INT) AS x"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.ReadAll(answer.Body)
	if _ = answer.Body.Close(); err == nil {
		t.Fatal("the answer is whole")
	}
	answer, err = http.Get(at + "/query/late")
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(answer.Body)
	if _ = answer.Body.Close(); !strings.Contains(string(body), "cannot read 'no' as INT") || err != nil {
		t.Errorf("%d, %s, %v", answer.StatusCode, body, err)
	}
}
