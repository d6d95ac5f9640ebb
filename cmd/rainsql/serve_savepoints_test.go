package main

import (
	"net/http"
	"regexp"
	"testing"
)

// A job that is restored from a savepoint starts with the state and the read positions that it had
// when the savepoint was taken.
func TestServeSavepoints(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	const sums = " AS FROM './in.csv' FOLLOW AGGREGATE sum(n) AS total BY k SORT k INTO "
	appendToFile(t, "in.csv", "k,n\na,1\nb,2\n")
	s.run("CREATE JOB j" + sums + "'j.csv'")
	s.await("FROM 'j.csv'", "k,total a,1 b,2")
	s.run("CREATE SAVEPOINT 'saved' FOR JOB j")
	s.fails("CREATE SAVEPOINT 'saved/' FOR JOB j", "is not empty")
	s.fails("CREATE SAVEPOINT 'other/' FOR JOB missing", "does not exist")
	s.fails("CREATE SAVEPOINT './local/' FOR JOB j", "in the file store")
	s.fails("CREATE JOB k FROM SAVEPOINT 'missing/'"+sums+"'k.csv'", "savepoint 'missing/' does not exist")
	s.fails("CREATE OR REPLACE JOB j FROM SAVEPOINT 'saved/'"+sums+"'j.csv'", "drop the job first")
	appendToFile(t, "in.csv", "a,10\n")
	s.await("FROM 'j.csv'", "k,total a,11 b,2")
	s.run("DROP JOB j")

	// The restored job adds a filter. The filter affects only the rows after the savepoint, which
	// shows that the job reads only those rows.
	s.run("CREATE JOB k FROM SAVEPOINT 'saved/' AS FROM './in.csv' FOLLOW FILTER n > 5 " +
		"AGGREGATE sum(n) AS total BY k SORT k INTO 'k.csv'")
	s.await("FROM 'k.csv'", "k,total a,11 b,2")

	const counts = " AS FROM './in.csv' FOLLOW AGGREGATE count(*) AS c BY k INTO 'm.csv'"
	s.fails("CREATE JOB m FROM SAVEPOINT 'saved/'"+counts, "the saved state of sum(n) BY k is discarded")
	s.run("CREATE JOB m FROM SAVEPOINT 'saved/' ALLOW STATE LOSS" + counts)
	s.await("FROM 'm.csv'", "k,c a,1")

	s.run("CREATE SAVEPOINT 'later/' FOR JOB k; DROP JOB k; CREATE JOB k FROM SAVEPOINT 'later/'" + sums + "'k.csv'")
	appendToFile(t, "in.csv", "b,3\n")
	s.await("FROM 'k.csv'", "k,total a,11 b,5")
}

// With ALLOW STATE LOSS, an edited job keeps the operator states that still match its query.
func TestServeEditLosesOneState(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	query := func(second string) string {
		return " AS FROM (FROM './in.csv' FOLLOW AGGREGATE sum(n) AS total BY k) AS l " +
			"LEFT JOIN (FROM './in.csv' FOLLOW AGGREGATE " + second +
			" AS other BY k) AS r USING (k) SORT k INTO 'j.csv'"
	}
	appendToFile(t, "in.csv", "k,n\na,1\nb,2\n")
	s.run("CREATE JOB j" + query("max(n)"))
	s.await("FROM 'j.csv'", "k,total,other a,1,1 b,2,2")
	s.fails("CREATE OR REPLACE JOB j"+query("min(n)"), "the state of min(n) BY k starts empty")
	s.run("CREATE OR REPLACE JOB j ALLOW STATE LOSS" + query("min(n)"))
	appendToFile(t, "in.csv", "a,10\n")
	s.await("FROM 'j.csv'", "k,total,other a,11,10 b,2,")
}

// A job's time zone cannot be changed while the job has open windows that span whole days.
func TestServeEditKeepsTimeZone(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	const days = "JOB j AS FROM './in.csv' FOLLOW EVENT TIME ts AGGREGATE sum(n) AS n BY tumble(ts, 1d) " +
		"TRANSFORM n INTO 'j.csv'"
	appendToFile(t, "in.csv", "ts,n\n2026-09-01T10:00:00Z,5\n2026-10-01T10:00:00Z,1\n")
	s.run("SET timezone = 'Europe/Berlin'; CREATE " + days)
	s.await("FROM 'j.csv'", "n 5")
	s.fails("SET timezone = 'UTC'; CREATE OR REPLACE "+days, "in time zone Europe/Berlin")
	s.run("SET timezone = 'Europe/Berlin'; CREATE OR REPLACE " + days)
	appendToFile(t, "in.csv", "2026-10-01T11:00:00Z,2\n2026-10-03T11:00:00Z,9\n")
	s.await("FROM 'j.csv'", "n 5 3")
}

// Early results include the rows of session windows that are still open because the watermark has
// not passed them.
func TestServeEarlySessions(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	appendToFile(t, "in.csv", "ts,n\n2026-10-01T10:00:10Z,1\n2026-10-01T10:05:10Z,2\n2026-10-01T10:05:40Z,4\n")
	s.run("CREATE JOB j AS SELECT sum(n) AS n FROM './in.csv' FOLLOW EVENT TIME ts WATERMARK 1h " +
		"GROUP BY session(ts, 2m) EMIT ON CHANGE INTO 'j.csv'")
	s.await("FROM 'j.csv' SORT n", "n 1 6")
}

// If a file is missing from a savepoint, the restore must fail rather than load only part of the
// state.
func TestServeIncompleteSavepoint(t *testing.T) {
	t.Chdir(t.TempDir())
	s := startLocalServer(t, t.TempDir())
	const sums = " AS FROM './in.csv' FOLLOW AGGREGATE sum(n) AS total BY k INTO "
	appendToFile(t, "in.csv", "k,n\na,1\n")
	s.run("CREATE JOB j" + sums + "'j.csv'")
	s.await("FROM 'j.csv'", "k,total a,1")
	s.run("CREATE SAVEPOINT 'saved/' FOR JOB j")

	run := regexp.MustCompile(`saved/runs/[^,]+`).FindString(s.run("SHOW FILES"))
	r, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, "http://"+s.addr+"/files/"+run, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	s.fails("CREATE JOB k FROM SAVEPOINT 'saved/'"+sums+"'k.csv'", "'"+run+"' is missing")
	s.await("FROM system.jobs FILTER name = 'k' AGGREGATE count(*) AS n", "n 0")
}
