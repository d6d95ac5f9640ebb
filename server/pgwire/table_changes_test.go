package pgwire_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rainsql/rainsql/parser/format"
)

func TestTableChangesMatchPostgres(t *testing.T) {
	text, err := os.ReadFile("testdata/table_changes.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, formatted := range []bool{false, true} {
		c := connect(t, serve(t), "dbname=rainsql_pg")
		for _, paragraph := range strings.Split(strings.TrimSpace(string(text)), "\n\n")[1:] {
			statement, want, _ := strings.Cut(paragraph, "\n")
			if formatted {
				if statement, err = format.Source("statement", statement); err != nil {
					t.Fatal(err)
				}
			}
			answer := ask(t, c, statement)
			got, wanted := strings.Split(answer, "\n"), strings.Split(want, "\n")
			if code, _, failed := strings.Cut(got[0], ": "); failed && len(code) == 5 && code != "XX000" {
				got = []string{"error"}
				if want != "error" {
					got[0] += " " + code
				}
			} else if strings.HasPrefix(statement, "CREATE") && !strings.HasPrefix(want, "error") {
				continue // PostgreSQL's tag depends on whether the query ran
			} else if len(got) > len(wanted) {
				got = got[1:] // the column names
			}
			slices.Sort(got)
			if slices.Sort(wanted); !slices.Equal(got, wanted) {
				t.Errorf("%s:\n%s\nwant\n%s", statement, answer, want)
			}
		}
	}
}

func TestConcurrentChangesLoseNothing(t *testing.T) {
	const clients, rounds = 4, 15
	at := serve(t)
	ask(t, connect(t, at, ""), "CREATE TABLE counter AS SELECT 0 AS n; CREATE TABLE once (id INT PRIMARY KEY)")
	var inserted atomic.Int64
	var wg sync.WaitGroup
	for range clients {
		c := connect(t, at, "")
		wg.Go(func() {
			for i := range rounds {
				if got := ask(t, c, "UPDATE counter SET n = n + 1"); got != "UPDATE 1" {
					t.Error(got)
				}
				if got := ask(t, c, fmt.Sprintf("INSERT INTO once VALUES (%d)", i)); got == "INSERT 0 1" {
					inserted.Add(1)
				} else if !strings.HasPrefix(got, "23505") {
					t.Error(got)
				}
			}
		})
	}
	wg.Wait()
	got := ask(t, connect(t, at, ""), "SELECT n, (SELECT count(*) FROM once) FROM counter")
	if want := fmt.Sprintf("\n%d|%d\n", clients*rounds, rounds); !strings.Contains(got, want) ||
		inserted.Load() != rounds {
		t.Errorf("got %q after %d insertions, want %q", got, inserted.Load(), want)
	}
}

func TestTemporaryTablesBelongToOneConnection(t *testing.T) {
	at := serve(t)
	owner, other := connect(t, at, ""), connect(t, at, "")
	ask(t, owner, "BEGIN; CREATE TEMP TABLE scratch AS SELECT 1 AS id; ROLLBACK")
	if got := ask(t, owner, "SELECT id FROM scratch"); !strings.HasSuffix(got, "\n1\nSELECT 1") {
		t.Errorf("the owner got %s", got)
	}
	if got := ask(t, owner, "CREATE VIEW lasting AS SELECT id FROM scratch"); !strings.HasPrefix(got, "42P01") {
		t.Errorf("a view of a temporary table: %s", got)
	}
	if got := ask(t, other, "SELECT id FROM scratch"); !strings.HasPrefix(got, "42P01") {
		t.Errorf("another connection got %s", got)
	}
	if got := ask(t, other, "SHOW TABLES"); strings.Contains(got, "scratch") {
		t.Errorf("another connection lists %s", got)
	}
	if err := owner.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	for strings.Contains(ask(t, other, "SHOW FILES"), "scratch") { // the test's timeout bounds the wait
		time.Sleep(5 * time.Millisecond)
	}
}
