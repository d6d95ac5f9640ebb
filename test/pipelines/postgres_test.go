package pipelines

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/rainsql/rainsql/test/services"
)

func TestPostgresReadsAndWrites(t *testing.T) {
	t.Parallel()
	db, owner := services.StartPostgres(t, "fsync=off", "TimeZone=Europe/Paris"), newUser(t)

	t.Run("pushdown", func(t *testing.T) {
		u := owner.in(t)
		collation := strings.TrimSpace(db.Run(t, `SELECT coalesce(min(collname), 'C') FROM pg_collation WHERE collname = 'und-x-icu'`))
		db.Run(t, `CREATE TABLE mixed (id int, s text COLLATE "`+collation+`", c char(4), f float8, d numeric(4,2), day date);
			INSERT INTO mixed VALUES (1, 'a', 'x', 'NaN', 1.5, '2026-01-01'), (2, 'B', 'x y', 1, -1, '2026-02-01'),
				(3, 'it''s \', NULL, NULL, NULL, NULL)`)
		from := "SELECT id FROM '" + db.URL + "/mixed' WHERE "
		for condition, want := range map[string][]string{
			"s < 'a'": {"2"}, "s >= 'a'": {"1", "3"}, "s LIKE 'B%'": {"2"}, `s = 'it''s \'`: {"3"},
			"s IN ('a', 'b')": {"1"},
			"c = 'x'":         {"1"}, "c = 'x   '": nil, "c IS NULL": {"3"}, "f > 5": {"1"}, "f <= 1": {"2"},
			"d > 1.499":                  {"1"},
			"id < 9999999999 AND id > 2": {"3"}, "day >= DATE '2026-01-02'": {"2"}, "s = chr(0)": nil,
		} {
			u.expect(from+condition+" ORDER BY id", want...)
		}
		const pushed = `SELECT "id", "s" FROM … WHERE "id" > 1`
		if plan := u.output("-c", "EXPLAIN "+from+"id > 1 AND s > 'a'"); !strings.Contains(plan, pushed) ||
			strings.Contains(plan, `"s" >`) {
			t.Errorf("the plan lacks %s, or compares strings in PostgreSQL:\n%s", pushed, plan)
		}
		db.Run(t, "CREATE TABLE odd AS VALUES ('NaN'::numeric), (NULL), (1)")
		u.expect("SELECT count(*) FROM '"+db.URL+"/odd' (on_error = 'null') WHERE column1 IS NULL", "2")
		u.expectError("FROM '"+db.URL+"/mixd'", "did you mean mixed?")
		db.Run(t, "CREATE SEQUENCE counter")
		u.expectError("FROM '"+db.URL+"' (query = 'SELECT nextval(''counter'')')", "read-only")
		u.expect("FROM '"+db.URL+"/mixed' (columns = (f INT)) REJECTS INTO './rejected.jsonl' TRANSFORM id", "2", "3")
		u.expect("SELECT source, text->>'f' FROM './rejected.jsonl'", "public.mixed,NaN")
	})

	// The updates move rows between the ranges of the parallel readers, but keep the total
	// constant.
	t.Run("one snapshot", func(t *testing.T) {
		u := owner.in(t)
		db.Run(t, `CREATE TABLE accounts (id int PRIMARY KEY, balance int, padding char(1900) DEFAULT '');
			ALTER TABLE accounts ALTER padding SET STORAGE PLAIN;
			INSERT INTO accounts SELECT i, 100 FROM generate_series(1, 12000) i; CREATE TABLE bank AS SELECT 0 AS fees`)
		var writer sync.WaitGroup
		ctx, stop := context.WithCancel(t.Context())
		defer writer.Wait()
		defer stop()
		writer.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				if _, err := db.Try(fmt.Sprintf(`UPDATE accounts SET balance = balance - 1 WHERE id %% 1000 = %d;
					UPDATE bank SET fees = fees + 12`, i%1000)); err != nil {
					t.Error(err)
				}
			}
		})
		for range 10 {
			u.expect("SET parallelism = 3; SELECT count(*), sum(balance) + (SELECT fees FROM '"+db.URL+"/bank') FROM '"+
				db.URL+"/accounts'", "12000,1200000")
		}
		u.expect("SELECT count(*) FROM '"+db.URL+"/accounts' (parallel = false)", "12000")
	})

	t.Run("writes", func(t *testing.T) {
		u := owner.in(t)
		write := func(rows, options string) string {
			return "FROM (VALUES " + rows + ") AS t(id, \"Odd \"\"name\") INTO '" + db.URL + "/target' " + options
		}
		expectTable := func(rows ...string) {
			t.Helper()
			if got := db.Run(t, "SELECT * FROM target ORDER BY id"); got != lines(rows...) {
				t.Errorf("got:\n%swant:\n%s", got, lines(rows...))
			}
		}
		u.run(write("(1, 'a'), (2, 'b')", "(key = id)"))
		u.run(write("(3, 'c''); DROP TABLE target; --')", ""))
		expectTable("1,a", "2,b", "3,c'); DROP TABLE target; --")
		u.run(write("(1, 'd'), (3, 'x'), (4, 'e')", "(key = id, delete = id = 3)"))
		expectTable("1,d", "2,b", "4,e")
		u.expectError(write("(5, 'f'), (1, 'g')", ""), "duplicate key")
		u.expectError(write("(5, 'f'), (5, 'g')", "(key = id)"), "different rows have the same key: (5)")
		u.expectError(write("(5, 'f'), (6, chr(0))", "(mode = 'replace')"), "U+0000", `Odd \"name`)
		u.expectError("TRANSFORM 1 AS idd INTO '"+db.URL+"/target'", `no column "idd"`)
		expectTable("1,d", "2,b", "4,e")
		u.run(write("(7, 'h')", "(mode = 'replace')"))
		expectTable("7,h")
		db.Run(t, "ALTER TABLE target DROP CONSTRAINT target_pkey")
		u.expectError(write("(7, 'i')", "(key = id)"), "CREATE UNIQUE INDEX")

		db.Run(t, `CREATE TABLE parent (id int PRIMARY KEY); CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE);
			CREATE TABLE times (n int, local timestamp, instant timestamptz, day date, zone text DEFAULT current_setting('TimeZone'))`)
		u.expectError("TRANSFORM 1 AS id INTO '"+db.URL+"/parent' (mode = 'replace')", "would also change table child")
		u.run(`SET timezone = 'Asia/Tokyo'; TRANSFORM 2e0 AS n, TIMESTAMP '2026-01-01 20:00:00Z' AS local,
			DATETIME '2026-01-01 20:00:00' AS instant, TIMESTAMP '2026-01-01 20:00:00Z' AS day INTO '` + db.URL + "/times'")
		if got := db.Run(t,
			"TABLE times"); got != lines("2,2026-01-02 05:00:00,2026-01-01 12:00:00+01,2026-01-02,Europe/Paris") {
			t.Errorf("got %s", got)
		}

		u.run("TRANSFORM 1.50::DECIMAL(4,2) AS d, [1, NULL] AS l, {a: 'x'} AS s, DATE '2026-01-31' AS day INTO '" +
			db.URL + "/created'")
		const want = `1.50,numeric,{1,NULL},bigint[],{"a": "x"},jsonb,2026-01-31,date` + "\n"
		if got := db.Run(t, "SELECT d, pg_typeof(d), l, pg_typeof(l), s, pg_typeof(s), day, pg_typeof(day) FROM created"); got != want {
			t.Errorf("got %swant %s", got, want)
		}
	})
}
