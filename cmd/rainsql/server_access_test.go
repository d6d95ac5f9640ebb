package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
)

// TestAuditNamesTheClient checks that audit entries record the client's address, whichever protocol
// was used to make the change.
func TestAuditNamesTheClient(t *testing.T) {
	t.Chdir(t.TempDir())
	makeCerts(t)
	s := startServer(t, "--certs", "certs/n1")
	token := s.admin("token", "add", "ann", "--role", "admin")
	var from string
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{
		GotConn: func(c httptrace.GotConnInfo) { from = c.Conn.LocalAddr().String() },
	})
	for _, tt := range []struct{ method, path, body, action, subject string }{
		{"PUT", "/files/system/a.csv", "a\n1\n", "create files", "system/a.csv"},
		{"POST", "/query", "SELECT 2 AS a INTO 'system/a.csv'", "replace files", "system/a.csv"},
		{"POST", "/query", "SELECT 3 AS a INTO 'system/a.csv' (mode = 'append')", "append to files", "system/a.csv"},
		{"DELETE", "/files/system/a.csv", "", "remove files", "system/a.csv"},
		{"POST", "/cluster/set?arg=user_slots&arg=7", "", "change setting", "user_slots"},
		{"POST", "/query", "SELECT 1 AS a INTO 'a.csv'; CREATE JOB j AS FROM 'a.csv' FOLLOW INTO 'b.csv'", "create job", `"j"`},
	} {
		if status, text := s.request(ctx, token, tt.method, tt.path, tt.body); status/100 != 2 {
			t.Fatalf("%+v: %d %s", tt, status, text)
		}
		s.waitForLog(`"user":"ann"`, `"from":"`+from+`"`, tt.action, tt.subject)
	}
	c, err := pgconn.Connect(t.Context(), "postgres://ann:"+token+"@"+s.HTTP()+"/db?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	if _, err := c.Exec(t.Context(), "CREATE TABLE t AS SELECT 1 AS a; DROP TABLE t").ReadAll(); err != nil {
		t.Fatal(err)
	}
	s.waitForLog(`"from":"`+c.Conn().LocalAddr().String()+`"`, "remove files", "t.parquet")

	// A client whose token was revoked can no longer fetch from its open cursor.
	if _, err := c.Exec(t.Context(), "BEGIN; DECLARE k CURSOR FOR FROM range(5); FETCH 1 FROM k").
		ReadAll(); err != nil {
		t.Fatal(err)
	}
	s.admin("token", "rm", "ann")
	if _, err := c.Exec(t.Context(), "FETCH 1 FROM k").ReadAll(); err == nil {
		t.Error("a revoked token fetches rows")
	}
}

// TestStoredTextGainsNoRights checks that views and job parameters cannot be used to escalate
// privileges, no matter how the view was stored.
func TestStoredTextGainsNoRights(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	s := startServer(t, "--allow-exec")
	ran := filepath.Join(dir, "ran")
	program := "FROM range(1) TRANSFORM USING EXEC 'touch' ARGS ('" + ran + "') (format = 'csv', columns = (a INT))"
	for text, want := range map[string]string{
		program: "a view cannot run programs",
		// planning this PIVOT would run the external program
		program + " PIVOT count(*) FOR a":                                 "a view cannot run programs",
		"WITH w AS (" + program + ") SELECT 1 WHERE EXISTS (FROM w)":      "a view cannot run programs",
		"FROM range(1) TEE INTO 'copy.csv'":                               "a view cannot write files with TEE INTO",
		"FROM range(1) INTO 'copy.csv'":                                   "a view cannot write files with INTO",
		"FROM 'https://bob:hunter2@127.0.0.1/a.csv'":                      "a view cannot contain a password",
		"FROM range(1) CROSS JOIN 'https://127.0.0.1/a?sig=hunter2' AS b": "a view cannot contain a password",
	} {
		if _, response := s.query("", "CREATE VIEW created AS "+text); !strings.Contains(response, want) {
			t.Errorf("creating %s: %s", text, response)
		}
		s.request(t.Context(), "", http.MethodPut, "/files/uploaded.view?mode=replace", text)
		s.request(t.Context(), "", http.MethodPut, "/files/outer_view.view?mode=replace", "FROM uploaded")
		for _, query := range []string{"FROM uploaded", "CREATE TABLE t AS SELECT * FROM outer_view"} {
			if _, response := s.query("", query); !strings.Contains(response, want) {
				t.Errorf("%s, over %s: %s", query, text, response)
			}
		}
		for _, query := range []string{"FROM information_schema.views", "FROM information_schema.columns"} {
			if status, response := s.query("", query); status != http.StatusOK ||
				strings.Contains(response, "hunter2") {
				t.Errorf("%s, with %s: %d %s", query, text, status, response)
			}
		}
	}
	if _, err := os.Stat(ran); err == nil {
		t.Error("the program of a view has run")
	}

	const secret = "/query?url=https://bob:hunter2@127.0.0.1/"
	s.query("", "SELECT 'x' AS a INTO 'in.csv'")
	if _, response := s.request(t.Context(), "", "POST", secret,
		"CREATE JOB j AS FROM 'in.csv' FOLLOW FILTER a <> $url INTO 'out.csv'"); !strings.Contains(response,
		"$url contains a URL with a secret") {
		t.Errorf("a job that uses a secret parameter: %s", response)
	}
	if status, response := s.request(t.Context(), "", "POST", secret,
		"CREATE JOB j AS FROM 'in.csv' FOLLOW INTO 'out.csv'"); status != http.StatusOK {
		t.Errorf("a job that does not use it: %s", response)
	}
	if _, response := s.request(t.Context(), "", "GET", "/cluster/job/show?arg=j&format=json",
		""); strings.Contains(response, "hunter2") {
		t.Errorf("the job shows the secret: %s", response)
	}

	if err := os.WriteFile("private.csv", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		"FROM range(1) INTO '" + dir + "/", "FROM range(1) INTO 'pri", "FROM './",
		"FROM range(1) TRANSFORM USING EXEC './",
	} {
		if _, response := s.request(t.Context(), "", "POST", fmt.Sprint("/complete?cursor=", len(text)),
			text); strings.Contains(response, "private") {
			t.Errorf("completing %s lists the server's disk: %s", text, response)
		}
	}
	if status, _ := s.request(t.Context(), "", "GET", "/cluster/settings?arg=user_slots&arg=7",
		""); status != http.StatusMethodNotAllowed {
		t.Errorf("GET changes a setting: %d", status)
	}
}

// TestJobTextGainsNoRights checks that a job submitted directly, bypassing the checks in CREATE
// JOB, gains no extra privileges.
func TestJobTextGainsNoRights(t *testing.T) {
	dir := t.TempDir()
	s := startServer(t)
	s.request(t.Context(), "", http.MethodPut, "/files/system/keep/a.csv", "a\n1\n")
	cl := client.New(client.Config{Addrs: []string{s.Addr()}})
	defer cl.Close()
	local := filepath.Join(dir, "on_server.csv")
	for name, tt := range map[string]struct{ text, want string }{
		"writes": {"SELECT 1 AS a INTO '" + local + "'", "not allowed to access the server's disk"},
		"drops":  {"DROP TABLE system", "a job can contain only definitions and a query"},
		"views":  {"CREATE VIEW v AS SELECT 1 AS a", "a job can contain only definitions and a query"},
	} {
		if err := (queryclient.ContinuousJobs{Client: cl}).Create(t.Context(), name, tt.text, nil, nil); err != nil {
			t.Fatal(err)
		}
		s.waitForLog("continuous job ended", `"`+name+`"`, tt.want)
	}
	if _, err := os.Stat(local); err == nil {
		t.Error("a job has written to the server's disk")
	}
	if status, _ := s.request(t.Context(), "", http.MethodGet, "/files/system/keep/a.csv",
		""); status != http.StatusOK {
		t.Error("a job has removed a system file")
	}
}

// TestPlanningIsAJob checks that a query that is still being planned is listed, can be canceled,
// and is subject to the time limit.
func TestPlanningIsAJob(t *testing.T) {
	stuck := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer stuck.Close()
	defer stuck.CloseClientConnections()
	query := "FROM '" + stuck.URL + "/a.csv'"

	s := startServer(t, "--allow-places", stuck.URL)
	response := make(chan string, 1)
	go func() {
		_, text := s.query("", query)
		response <- text
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var listed []string
	for ; listed == nil; time.Sleep(20 * time.Millisecond) {
		_, jobs := s.request(ctx, "", "GET", "/cluster/jobs?format=csv", "")
		listed = regexp.MustCompile(`(?m)^(\d+),,planning,anyone,.*a\.csv`).FindStringSubmatch(jobs)
	}
	if _, text := s.request(ctx, "", "GET", "/cluster/job/show?arg="+listed[1],
		""); !strings.Contains(text, "planning") {
		t.Errorf("job show: %s", text)
	}
	if status, text := s.request(ctx, "", "POST", "/cluster/job/cancel?arg="+listed[1], ""); status != http.StatusOK {
		t.Errorf("job cancel: %s", text)
	}
	if text := <-response; !strings.Contains(text, "the job was cancelled") {
		t.Errorf("the cancelled query: %s", text)
	}

	s = startServer(t, "--allow-places", stuck.URL, "--query-time", "100ms")
	if _, text := s.query("", query); !strings.Contains(text,
		"exceeded the server's time limit (--query-time = 100ms)") {
		t.Errorf("with a time limit: %s", text)
	}
}

func TestServeTokenFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	created, err := readOrCreateToken(path)
	if err != nil {
		t.Fatal(err)
	}
	if read, err := readOrCreateToken(path); err != nil || read != created {
		t.Errorf("%q, %v; want %q", read, err, created)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm()&0o077 != 0 && os.PathSeparator == '/' {
		t.Errorf("others can read the token: %v, %v", info, err)
	}
	if err := os.WriteFile(path, []byte("\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := readOrCreateToken(path); err == nil {
		t.Error("an empty token is accepted")
	}
}
