package main

import (
	"os"
	"strings"
	"testing"
)

// TestQueriesOnCluster checks which files a query on a cluster can access and which statements are
// rejected.
func TestQueriesOnCluster(t *testing.T) {
	addr := servers(t, t.TempDir(), nil, "n1")[0]
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"a.csv": "n,s\n1,x\n2,y\n", "q.rql": "DESCRIBE 'l/a.csv'", "here.csv": "n\n1\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if code, _, errs := invoke(t, "", "fs", "put", "a.csv", "l/a.csv", "--connect", addr); code != 0 {
		t.Fatal(errs)
	}
	const columns = "column_name,column_type\nn,INT\ns,STRING\n"
	steps := []struct {
		args  []string
		input string
		code  int
		out   string // expected prefix of standard output
		errs  string // expected substring of standard error
	}{
		{args: []string{"-c", "DESCRIBE 'l/a.csv'"}, out: columns},
		{args: []string{"-c", "DESCRIBE 'l/*.csv'"}, out: columns},
		{args: []string{"-f", "q.rql"}, out: columns},
		{input: "\\d 'l/a.csv'\n\\d\n", out: columns + "name,bytes,blocks,created,modified\nl/a.csv,12,1,"},
		{args: []string{"-c", "SHOW FILES", "--format", "jsonl"}, out: `{"name":"l/a.csv","bytes":12,`},
		{args: []string{"-c", "SHOW NODES", "--format", "jsonl"}, out: `{"name":"n1",`},
		{args: []string{"-c", "SHOW JOBS"}, out: "id,name,status,user,submitted,seconds,attempts,slots,gateway,rows,epoch,lag,reason,query\n"},
		{args: []string{"-c", "SHOW TASKS"}, out: "id,job,attempt,stage,task,node,"},
		{args: []string{"explain", "-c", "FROM 'l/a.csv' FILTER n > 1 INTO './x.csv'"}, out: "-- logical plan\n"},
		{args: []string{"-c", "FROM './here.csv'"}, code: 1,
			errs: `"./here.csv" is a local file, but the query runs on a cluster`},
		{args: []string{"-c", "SUMMARIZE './here.csv'"}, code: 1,
			errs: "upload it first: rainsql fs put ./here.csv here.csv"},
		{args: []string{"explain", "-c", "FROM 'here.csv'"}, code: 1,
			errs: `file "here.csv" does not exist in the file store`},
		{args: []string{"-c", "SHOW FILES", "--data", "s"}, code: 2,
			errs: "--data (embedded store) and --connect (cluster) cannot be used together"},
		{args: []string{"explain", "-c", "SHOW FILES", "--data", "s"}, code: 2,
			errs: "--data (embedded store) and --connect (cluster) cannot be used together"},
		{args: []string{"-c", "SHOW FILES", "--set", "row_limit=x"}, code: 2, errs: "row_limit = x"},
		{args: []string{"-c", "SHOW FILES", "--token", "secret"}, code: 2, errs: "a token requires TLS"},
	}
	for _, s := range steps {
		code, out, errs := invoke(t, s.input, append(s.args, "--connect", addr)...)
		if code != s.code || !strings.HasPrefix(out, s.out) || !strings.Contains(errs, s.errs) ||
			s.errs == "" && errs != "" {
			t.Errorf("rainsql %q: exit status %d, standard output %q, standard error %q\nwant %d, %q, %q",
				s.args, code, out, errs, s.code, s.out, s.errs)
		}
	}
	t.Setenv("RAINSQL_CONNECT", addr)
	if code, out, errs := invoke(t, "", "-c", "DESCRIBE 'l/a.csv'"); code != 0 || out != columns {
		t.Errorf("by the environment: %d, %q, %s", code, out, errs)
	}
	if code, out, errs := invoke(t, "", "-c", "FROM './here.csv'", "--data", t.TempDir()); code != 0 ||
		out != "n\n1\n" {
		t.Errorf("--data counts before the environment: %d, %q, %s", code, out, errs)
	}
	for _, args := range [][]string{{"-c", "FROM 'l/a.csv'"}, {"explain", "-c", "FROM 'l/a.csv'"}, {}} {
		args = append(args, "--connect", "127.0.0.1:1", "--wait", "300ms")
		if code, _, errs := invoke(t, "SHOW FILES;\n", args...); code != exitUnreachable ||
			!strings.HasPrefix(errs, "the cluster cannot be reached: ") {
			t.Errorf("nobody there: %q: %d, %s", args, code, errs)
		}
	}
	t.Setenv("RAINSQL_CONNECT", "")
	for _, flag := range []string{"--certs=x", "--token=x", "--wait=1s"} {
		if code, _, errs := invoke(t, "", "-c", "SHOW FILES", flag); code != exitUsage ||
			!strings.Contains(errs, "requires a cluster; specify one with --connect") {
			t.Errorf("%s: %d, %s", flag, code, errs)
		}
	}
	if code, _, errs := invoke(t, "", "-c", "SHOW FILES", "--connect", ""); code != exitUsage ||
		!strings.Contains(errs, "--connect: expected HOST:PORT") {
		t.Errorf("no address: %d, %s", code, errs)
	}
}

func TestServerSlots(t *testing.T) {
	for _, flag := range []string{"--memory", "--query-memory"} {
		if code, _, errs := invoke(t, "", "server", "--data", t.TempDir(), flag, "much"); code != exitUsage ||
			!strings.Contains(errs, flag+`: "much" is not a valid size`) {
			t.Errorf("%s much: %d, %s", flag, code, errs)
		}
	}
	if code, _, errs := invoke(t, "", "server", "--data", t.TempDir(), "--slots", "-1"); code != exitUsage ||
		!strings.Contains(errs, "--slots -1: must be at least 1") {
		t.Errorf("%d, %s", code, errs)
	}
}
