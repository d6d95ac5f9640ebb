package engine_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rainsql/rainsql/connect/external"
	"github.com/rainsql/rainsql/engine"
	"github.com/rainsql/rainsql/engine/places"
	"github.com/rainsql/rainsql/test/objectstore"
)

// engineWith returns an engine with its own storage clients, as a separate process would have.
func engineWith(t *testing.T, getenv func(string) string) *engine.Engine {
	e := engine.New(engine.Config{External: places.NewExternalClients(external.Access{Getenv: getenv})})
	t.Cleanup(func() { check(t, e.Close()) })
	return e
}

func wantResult(t *testing.T, e *engine.Engine, query, want string) {
	t.Helper()
	if got, err := ask(t, e, query); got != want || err != nil {
		t.Errorf("%s: %q, %v; want %q", query, got, err, want)
	}
}

// onEachS3Server runs a test against two in-memory stores and the real servers from `make s3`.
func onEachS3Server(t *testing.T, test func(t *testing.T, getenv func(string) string)) {
	t.Run("strict", func(t *testing.T) { test(t, objectstore.Start(t).Getenv) })
	t.Run("lax", func(t *testing.T) {
		s := objectstore.Start(t)
		s.IgnoreConditions, s.PlainKeys = true, true
		test(t, s.Getenv)
	})
	for _, program := range objectstore.Programs() {
		t.Run(filepath.Base(program), func(t *testing.T) { test(t, objectstore.StartProcess(t, program, nil).Getenv) })
	}
}

func TestS3ConcurrentUpserts(t *testing.T) {
	onEachS3Server(t, func(t *testing.T, getenv func(string) string) {
		const writers, rounds = 6, 3
		for name, initial := range map[string]int{"new.csv": 0, "large.csv": 20_000, "large.parquet": 20_000} {
			object := "'s3://bucket/" + name + "'"
			if initial > 0 {
				query := fmt.Sprintf("FROM range(%d) TRANSFORM value + 100 AS id INTO %s", initial, object)
				wantResult(t, engineWith(t, getenv), query, "")
			}
			var all sync.WaitGroup
			for w := range writers {
				e := engineWith(t, getenv)
				all.Go(func() {
					for r := range rounds {
						wantResult(t, e, fmt.Sprintf("TRANSFORM %d AS id INTO %s (key = id)", w*rounds+r, object), "")
					}
				})
			}
			all.Wait()
			wantResult(t, engineWith(t, getenv), "FROM "+object+" AGGREGATE count(*) AS n, count(DISTINCT id) AS ids",
				fmt.Sprintf("n,ids\n%d,%[1]d\n", initial+writers*rounds))
		}
	})
}

func TestS3MultipartUpsert(t *testing.T) {
	if testing.Short() {
		t.Skip("it rewrites an object of 18 MB several times")
	}
	onEachS3Server(t, func(t *testing.T, getenv func(string) string) {
		const object = "'s3://bucket/parts.csv'"
		e := engineWith(t, getenv)
		wantResult(t, e, "FROM range(18000) TRANSFORM value AS id, repeat('x', 1000) AS s INTO "+object, "")
		var all sync.WaitGroup
		for _, id := range []string{"-1", "-2"} {
			e := engineWith(t, getenv)
			all.Go(func() { wantResult(t, e, "TRANSFORM "+id+" AS id, 'y' AS s INTO "+object+" (key = id)", "") })
		}
		all.Wait()
		wantResult(t, e, "FROM "+object+" AGGREGATE count(*) AS n", "n\n18002\n")
	})
}

// This test runs each kind of read-modify-write operation. In each, another writer commits just
// before the final request.
func TestS3WriteAfterOtherWriter(t *testing.T) {
	for _, c := range []struct{ query, before, want string }{
		{"TRANSFORM 3 AS id INTO 's3://b/t.csv' (key = id)", "id\n1\n", "id\n1\n2\n3\n"},
		{"TRANSFORM 3 AS id INTO 's3://b/t.csv' (key = id)", "", "id\n1\n2\n3\n"},
		{"FROM 's3://b/t.csv' TRANSFORM id * 10 AS id INTO 's3://b/t.csv'", "id\n1\n", "id\n10\n20\n"},
		{"FROM 's3://b/*.csv' TRANSFORM id * 10 AS id INTO 's3://b/t.csv'", "id\n1\n", "id\n10\n20\n"},
		{"TRANSFORM 3 AS id INTO 's3://b/t.csv'", "id\n1\n", "id\n3\n"},
	} {
		s := objectstore.Start(t)
		if c.before != "" {
			s.Put("b/t.csv", c.before)
		}
		var once sync.Once
		s.Before = func(_ http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
			if r.Method == http.MethodPut && r.URL.Path == "/b/t.csv" {
				once.Do(func() { s.Put("b/t.csv", "id\n1\n2\n") })
			}
			return false, false
		}
		wantResult(t, engineWith(t, s.Getenv), c.query, "")
		if got := s.Objects("b/"); len(got) != 1 || got["b/t.csv"] != c.want {
			t.Errorf("%s: %q, want %q", c.query, got, c.want)
		}
	}
}

// In this test, the object is missing during planning, but appears before the sink lists the
// directory.
func TestS3UpsertOfObjectCreatedAfterPlanning(t *testing.T) {
	s := objectstore.Start(t)
	var once sync.Once
	s.Before = func(_ http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
		if r.URL.Query().Get("prefix") == "t.csv" {
			once.Do(func() { s.Put("b/t.csv", "id\n1\n") })
		}
		return false, false
	}
	wantResult(t, engineWith(t, s.Getenv), "TRANSFORM 2 AS id INTO 's3://b/t.csv' (key = id)", "")
	if got := s.Objects("b/")["b/t.csv"]; got != "id\n1\n2\n" {
		t.Errorf("%q", got)
	}
}

// A write whose response is lost must not be applied twice, even if another write comes after it.
func TestS3LostResponse(t *testing.T) {
	for _, followed := range []bool{false, true} {
		s := objectstore.Start(t)
		s.Put("b/t.csv", "n\n1\n")
		var puts atomic.Int64
		s.Before = func(_ http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
			if r.Method != http.MethodPut || r.URL.Path != "/b/t.csv" {
				return false, false
			}
			n := puts.Add(1)
			if n == 2 && followed {
				s.Put("b/t.csv", "n\n2\n7\n")
			}
			return false, n == 1
		}
		_, err := ask(t, engineWith(t, s.Getenv), "FROM 's3://b/t.csv' TRANSFORM n + 1 AS n INTO 's3://b/t.csv'")
		got := s.Objects("b/")["b/t.csv"]
		if !strings.HasPrefix(got, "n\n2\n") || followed != strings.Contains(fmt.Sprint(err), "may or may not") {
			t.Errorf("followed: %t: %q, %v", followed, got, err)
		}
	}
}

func TestS3Globs(t *testing.T) {
	onEachS3Server(t, func(t *testing.T, getenv func(string) string) {
		clients := places.NewExternalClients(external.Access{Getenv: getenv})
		for key, text := range map[string]string{
			"odd/10:00+01.csv": "id\n1\n", "odd/50%25 é.csv": "id\n2\n", "c++/a.csv": "id\n3\n",
			"report[1].csv": "id\n4\n", "report1.csv": "id\n5\n", "{guid}.csv": "id\n6\n", "open[.csv": "id\n7\n",
			"out/a.csv": "id\n8\n", "out/.a.csv.crc": "\x00", "out/.staging/a.csv": "id\n9\n", "out/_SUCCESS": "",
			"out/day=1_$folder$": "", "out/day=2": "", "empty.jsonl": "",
		} {
			out, err := clients.Create(t.Context(), "s3://bucket/"+key)
			check(t, err)
			_, err = io.WriteString(out, text)
			check(t, errors.Join(err, out.Prepare(), out.Commit()))
		}
		e := engineWith(t, getenv)
		for glob, want := range map[string]string{
			"odd/*.csv": "3", "{c++,go}/*.csv": "3", "report[1].csv": "4", "report[12].csv": "5", "{guid}.csv": "6",
			"open[.csv": "7", "out/*": "8", "out/**": "8", "out/.staging/*": "9", "out/.s*/*.csv": "9",
		} {
			wantResult(t, e, "FROM 's3://bucket/"+glob+"' AGGREGATE sum(id) AS n", "n\n"+want+"\n")
		}
		wantResult(t, e, "FROM 's3://bucket/empty.jsonl' AGGREGATE count(*) AS n", "n\n0\n")
	})
}

func TestS3RedirectAndConflict(t *testing.T) {
	s := objectstore.Start(t)
	var puts atomic.Int64
	s.Before = func(w http.ResponseWriter, r *http.Request) (answered, dropAnswer bool) {
		if rest, ok := strings.CutPrefix(r.URL.RequestURI(), "/young/"); ok {
			http.Redirect(w, r, "/b/"+rest, http.StatusTemporaryRedirect)
			return true, false
		}
		if r.Method == http.MethodPut && puts.Add(1) == 1 {
			http.Error(w, "<Error><Code>ConditionalRequestConflict</Code></Error>", http.StatusConflict)
			return true, false
		}
		return false, false
	}
	wantResult(t, engineWith(t, s.Getenv),
		"TRANSFORM 1 AS id INTO 's3://young/t.csv' (mode = 'error'); FROM 's3://young/*.csv'", "id\n1\n")
}
