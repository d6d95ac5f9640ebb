package engine_test

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/sdfs"
	"github.com/rainsql/rainsql/test/objectstore"
)

// outside starts an HTTP server that serves the working directory, an object store, and an engine
// that can reach both of them.
func outside(t *testing.T) (web string, objects *objectstore.Server, e *engine.Engine, log *bytes.Buffer) {
	t.Helper()
	t.Chdir(t.TempDir())
	files := http.FileServer(http.Dir("."))
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("whole") { // simulate a server without range support
			r.Header.Del("Range")
		}
		files.ServeHTTP(w, r)
	}))
	t.Cleanup(s.Close)
	objects, log = objectstore.Start(t), &bytes.Buffer{}
	e = engine.New(engine.Config{
		Store: sdfs.Config{
			Dir: filepath.Join(t.TempDir(), "store"),
		}, Log: zap.New(zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zapcore.AddSync(log),
			zap.DebugLevel)),
		External: places.NewExternalClients(external.Access{Getenv: objects.Getenv}),
	})
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return s.URL, objects, e, log
}

func ask(t *testing.T, e *engine.Engine, query string) (string, error) {
	t.Helper()
	h := &recorder{}
	err := e.NewSession(nil).Run(t.Context(), "test", query, h)
	return h.String(), err
}

func TestExternalSources(t *testing.T) {
	web, objects, e, _ := outside(t)
	text := "n,s\n1,x\n2,\"y\n\"\n3,z\n"
	check(t, os.WriteFile("a.csv", []byte(text), 0o600))
	for _, name := range []string{"a.parquet", "a.jsonl", "a.csv.gz", "a.arrow", "a.tsv.zst"} {
		if _, err := ask(t, e, "FROM './a.csv' INTO './"+name+"'; FROM './a.csv' INTO 's3://b/"+name+"'"); err != nil {
			t.Fatal(err)
		}
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write([]byte(text))
	check(t, errors.Join(err, z.Close()))
	var archive bytes.Buffer
	a := zip.NewWriter(&archive)
	member, err := a.Create("data/a.csv")
	check(t, err)
	_, err = member.Write([]byte(text))
	check(t, errors.Join(err, a.Close()))
	check(t, os.WriteFile("a.zip", archive.Bytes(), 0o600))
	check(t, os.WriteFile("packed.csv", packed.Bytes(), 0o600)) // this file is compressed despite its extension
	check(t, os.WriteFile("nameless", []byte(text), 0o600))
	parquet, err := os.ReadFile("a.parquet")
	check(t, err)
	check(t, os.WriteFile("export", parquet, 0o600))
	objects.Put("b/packed.csv", packed.String())
	for _, path := range []string{
		web + "/a.parquet?whole", web + "/a.zip?whole", web + "/a.zip", web + "/a.csv.gz?whole", web + "/export?whole",
		web + "/a.arrow?whole", web + "/a.csv", web + "/a.csv?v=1#top", web + "/a.parquet", web + "/a.jsonl",
		web + "/a.csv.gz", web + "/a.arrow", web + "/a.tsv.zst", web + "/packed.csv", web + "/nameless",
		web + "/export?format=x",
		"s3://b/a.parquet", "s3://b/a.jsonl", "s3://b/a.csv.gz", "s3://b/a.arrow", "s3://b/packed.csv",
		"s3://b/*.jsonl", "s3://b/[ab].par*",
	} {
		got, err := ask(t, e, "FROM '"+path+"' AGGREGATE count(*) AS c, sum(n) AS n, max(s) AS s")
		if got != "c,n,s\n3,6,z\n" || err != nil {
			t.Errorf("%s: %q, %v", path, got, err)
		}
		again, err := ask(t, e, "LET a = (FROM '"+path+"'); FROM a JOIN a AS b USING (n) FILTER n > 1 SELECT n, b.s SORT n LIMIT 9")
		if again != "n,s\n2,\"y\n\"\n3,z\n" || err != nil {
			t.Errorf("%s, twice: %q, %v", path, again, err)
		}
	}
}

func TestExternalTargets(t *testing.T) {
	web, objects, e, _ := outside(t)
	check(t, os.WriteFile("a.csv", []byte("n,s\n1,x\n2,y\n"), 0o600))
	if _, err := ask(t, e, "FROM './a.csv' TEE INTO 's3://b/all.csv' FILTER n > 1 INTO 's3://b/{s}.csv'"); err != nil {
		t.Fatal(err)
	}
	if got := objects.Objects("b/"); len(got) != 2 || got["b/all.csv"] != "n,s\n1,x\n2,y\n" || got["b/y.csv"] == "" {
		t.Errorf("%q", got)
	}
	for query, want := range map[string]string{
		"FROM './a.csv' TEE INTO 's3://b/never.csv' ASSERT n < 2 INTO 's3://b/all.csv'": "ASSERT",
		"FROM './a.csv' INTO 's3://b/all.csv' (mode = 'error')":                         "already exists",
		"FROM './a.csv' INTO 's3://b/all.csv' (mode = 'append')":                        "mode = 'append' is not supported for remote files",
		"FROM './a.csv' INTO 's3://b/folder/'":                                          "add a file name",
		"FROM './a.csv' INTO 'https://example.org/a.csv'":                               "cannot write files to https://",
		"FROM './a.csv' INTO 's3://b/x.csv' (roll = '1m')":                              "only supported in queries that FOLLOW",
		"FROM './a.csv' FOLLOW INTO 's3://b/x.csv'":                                     "writes a sequence of files",
		"FROM 's3://b/*.csv' FOLLOW INTO 's3://b/' (format = 'csv')":                    "would read its own output",
		"FROM './a.csv' FOLLOW TEE INTO 's3://b/x/' INTO 'x.csv'":                       "only INTO can write to remote storage",
		"FROM 's3://b/nothing.csv'":                                                     `file "s3://b/nothing.csv" does not exist`,
		"FROM '" + web + "/a.csv' FOLLOW":                                               "FOLLOW is not supported because the server cannot list files",
		"FROM './a.csv' FOLLOW INTO '" + web + "/x/' (roll = '1m', format = 'csv')":     "cannot write files to http",
		"FROM 'mysql://b/t'":                                                            "not a supported URL scheme",
	} {
		if _, err := ask(t, e, query); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", query, err)
		}
	}
	if got := objects.Objects("b/"); len(got) != 2 || got["b/all.csv"] != "n,s\n1,x\n2,y\n" || objects.Uploads() > 0 {
		t.Errorf("%q", got)
	}
	objects.Before = func(w http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
		if r.Method == http.MethodPut {
			w.WriteHeader(http.StatusForbidden)
		}
		return r.Method == http.MethodPut, false
	}
	if _, err := ask(t, e, "FROM './a.csv' TEE INTO 'stored.csv' INTO 's3://b/refused.csv'"); err == nil ||
		!strings.Contains(err.Error(), "403 Forbidden") {
		t.Error(err)
	}
	if files, err := e.Files(t.Context(), ""); len(files) > 0 || err != nil {
		t.Errorf("the store has %v, %v though the query failed", files, err)
	}
}

// Passwords, tokens and signatures in URLs never appear in output, messages, logs or state.
func TestSecretsStaySecret(t *testing.T) {
	web, objects, e, log := outside(t)
	check(t, os.WriteFile("a.csv", []byte("n\n1\n2\n"), 0o600))
	check(t, os.WriteFile("broken.csv", []byte("n\n1\nx,y,z\n"), 0o600))
	address := func(name string) string {
		return strings.Replace(web, "http://", "http://anna:h1dden@", 1) + name +
			"?X-Amz-Signature=h1dden&api_key=h1dden&sig=h1dden&access_token=h1dden"
	}
	seen := &bytes.Buffer{}
	for _, query := range []string{
		"FROM '%s' SELECT *, _file", "EXPLAIN FROM '%s' FILTER n > 1", "EXPLAIN (format = 'json') FROM '%s'",
		"DESCRIBE '%s'", "SUMMARIZE '%s'", "FROM '%s' SELECT missing", "FROM '%s' INTO '%[1]s'", "FROM '%s' FOLLOW",
		"FROM '%s' (format = 'parquet')", "FROM '%s' ASSERT n > 1", "FROM '%s' SELECT 1 / (n - n), n::DATE",
		"FROM '%s' INTO 's3://b/h.csv'", "SET time_limit = '300ms'; FROM './a.csv' FOLLOW JOIN '%s' AS b USING (n) INTO 'joined.csv'",
		"FROM '%s FROM", "LET a = (FROM '%s'); FROM a, a",
	} {
		for _, file := range []string{"/a.csv", "/broken.csv", "/none.csv", "/"} {
			h := &recorder{}
			err := e.NewSession(nil).Run(t.Context(), "test",
				strings.ReplaceAll(strings.ReplaceAll(query, "%[1]s", address(file)), "%s", address(file)), h)
			seen.WriteString(h.String() + strings.Join(h.notices, "\n"))
			if err != nil {
				seen.WriteString(err.Error() + "\n")
			}
		}
	}
	files, err := e.Files(t.Context(), "")
	check(t, err)
	for _, f := range files {
		text, err := ask(t, e, "FROM '"+f.Name+"' (format = 'text')")
		if err == nil {
			seen.WriteString(text)
		}
	}
	for name, text := range objects.Objects("") {
		seen.WriteString(name + text)
	}
	if seen.Len() < 1000 || !strings.Contains(seen.String(), "*****") {
		t.Errorf("too little was seen: %s", seen)
	}
	for _, text := range []string{seen.String(), log.String()} {
		if i := strings.Index(text, "h1dden"); i >= 0 {
			t.Errorf("a secret is told: …%s…", text[max(0, i-300):min(len(text), i+50)])
		}
	}
}

// If a file changes during a read, the query either fails or sees the original contents.
func TestExternalFileChanges(t *testing.T) {
	_, objects, e, _ := outside(t)
	rows := strings.Repeat("1\n", 3<<20)
	objects.Put("b/x.csv", "n\n"+rows)
	var reads atomic.Int64
	objects.Before = func(_ http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
		if reads.Add(1) == 3 {
			objects.Put("b/x.csv", "n\n"+strings.ReplaceAll(rows, "1", "2"))
		}
		return false, false
	}
	got, err := ask(t, e, "FROM 's3://b/x.csv' AGGREGATE min(n) AS a, max(n) AS b, count(*) AS c")
	if err == nil && got != "a,b,c\n2,2,3145728\n" && got != "a,b,c\n1,1,3145728\n" {
		t.Errorf("a mixture: %s", got)
	} else if err != nil && !strings.Contains(err.Error(), "was replaced") {
		t.Error(err)
	}
	if _, err := ask(t, e, "FROM 's3://b/y.csv'"); !errors.Is(err, fs.ErrNotExist) &&
		!strings.Contains(err.Error(), "did you mean") {
		t.Error(err)
	}
}

func TestExternalNamesAreCompleted(t *testing.T) {
	_, objects, e, _ := outside(t)
	for _, name := range []string{
		"logs/2026/a.csv", "logs/2026/b.csv", "logs/2026/it's.csv", "logs/old/a.csv", "lists/a.csv", "other/x",
	} {
		objects.Put(name, "n\n1\n")
	}
	for typed, want := range map[string]string{
		"s3://l": "'s3://lists/ 's3://logs/", "s3://logs/": "'s3://logs/2026/ 's3://logs/old/",
		"s3://logs/2026/":  "'s3://logs/2026/a.csv' 's3://logs/2026/b.csv' 's3://logs/2026/it''s.csv'",
		"s3://logs/2026/b": "'s3://logs/2026/b.csv'", "https://example.invalid/": "",
	} {
		var got []string
		for _, item := range e.NewSession(nil).Complete(t.Context(), "FROM '"+typed, len("FROM '"+typed)).Items {
			got = append(got, item.Text)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %q, want %s", typed, got, want)
		}
	}
}

// A query that follows a bucket reads each new object once, including objects added while it was
// stopped. An object whose contents changed counts as new.
func TestFollowedObjects(t *testing.T) {
	_, objects, e, _ := outside(t)
	want := 0
	for _, put := range []map[string]string{
		{"1.csv": "n\n1\n2\n", "2.csv": "n\n4\n", "x.txt": "no"}, {"0.csv": "n\n8\n"}, {"2.csv": "n\n16\n32\n"},
		{"empty.csv": ""},
	} {
		for name, text := range put {
			objects.Put("b/"+name, text)
			for line := range strings.Lines(strings.TrimPrefix(text, "n\n")) {
				n, _ := strconv.Atoi(strings.TrimSpace(line))
				want += n
			}
		}
		var got string
		for range 100 { // repeat, because each run ends at its time limit, possibly before it has read everything
			if _, err := ask(t, e, "SET time_limit = '100ms'; FROM 's3://b/*.csv' FOLLOW INTO 'all.csv'"); err != nil {
				t.Fatal(err)
			}
			got, _ = ask(t, e, "FROM 'all.csv' AGGREGATE sum(n) AS n") // the file may not exist yet
			if got == fmt.Sprintf("n\n%d\n", want) {
				break
			}
		}
		if got != fmt.Sprintf("n\n%d\n", want) {
			t.Fatalf("%q, want %d", got, want)
		}
	}
}
