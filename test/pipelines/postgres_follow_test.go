package pipelines

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/test/clusters/process"
	"github.com/rainsql/rainsql/test/services"
)

// A mirror is a job that copies the columns id and v of a table to a second table.
type mirror struct {
	user
	db   *services.Postgres
	name string
}

func newMirror(u user, db *services.Postgres, name, definition string) mirror {
	u.t.Helper()
	m := mirror{u, db, name}
	db.Run(u.t, strings.ReplaceAll(definition+"; ALTER TABLE $t REPLICA IDENTITY FULL", "$t", name))
	u.run(fmt.Sprintf("CREATE JOB %s AS SELECT id, v FROM '%s/%[1]s' FOLLOW INTO '%[2]s/%[1]s_copy' (key = id)", name, db.URL))
	m.change("SELECT 1")
	return m
}

// change runs statements in which $t stands for the table's name, and waits until the copy is up to
// date.
func (m mirror) change(sql string) {
	m.t.Helper()
	m.db.Run(m.t, strings.ReplaceAll(sql, "$t", m.name))
	digest := "SELECT count(*), md5(string_agg(ROW(id, v)::text, '' ORDER BY id)) FROM " + m.name
	await(m.t, m.db.Run(m.t, digest), func() string {
		rows, _ := m.db.Try(digest + "_copy") // the job may not have created the copy yet
		return rows
	})
}

func TestPostgresFollow(t *testing.T) {
	t.Parallel()
	db := services.StartPostgres(t, "fsync=off")
	owner, _ := newCluster(t, 1, []string{db.URL})
	const simple = "CREATE TABLE $t (id int PRIMARY KEY, v text, other int); INSERT INTO $t VALUES (1, 'a'), (2, 'b')"

	t.Run("changes", func(t *testing.T) {
		m := newMirror(owner.in(t), db, "changes", simple)
		m.change("INSERT INTO $t VALUES (3, NULL), (4, ''); UPDATE $t SET v = 'c' WHERE id = 1; DELETE FROM $t WHERE id = 2")
		m.change("UPDATE $t SET id = id + 10")
		m.change("UPDATE $t SET v = (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 1000) i)")
		m.change("UPDATE $t SET id = id + 10") // PostgreSQL omits the large, unchanged value
		m.change("INSERT INTO $t VALUES (5, 'lost'); TRUNCATE $t; INSERT INTO $t VALUES (6, 'd'), (7, 'e'); DELETE FROM $t WHERE id = 7")
		m.change("INSERT INTO $t SELECT i, repeat('x', 1000) FROM generate_series(100, 10000) i") // enough data for several epochs
		m.change("TRUNCATE $t")
	})

	t.Run("schema changes", func(t *testing.T) {
		m := newMirror(owner.in(t), db, "altered", simple)
		m.change("ALTER TABLE $t ADD extra int DEFAULT 1, DROP other; INSERT INTO $t VALUES (3, 'c')")
		m.change("ALTER TABLE $t ALTER v TYPE varchar USING upper(v); INSERT INTO $t VALUES (4, 'd')")
		db.Run(t, "ALTER TABLE altered RENAME v TO w; INSERT INTO altered VALUES (5, 'e')")
		m.awaitOutput("job show altered", "failing", `column "v"`)
		m.change("ALTER TABLE $t RENAME w TO v")
	})

	t.Run("starting over", func(t *testing.T) {
		m := newMirror(owner.in(t), db, "renamed", simple)
		query := " AS SELECT id, %s AS v FROM '" + db.URL + "/renamed' FOLLOW INTO '" + db.URL +
			"/renamed_copy' (key = id%s)"
		m.run("CREATE SAVEPOINT 'renamed/' FOR JOB renamed")
		m.expectError("CREATE JOB restored FROM SAVEPOINT 'renamed/' AS SELECT id, v FROM '"+db.URL+
			"/renamed' FOLLOW INTO '"+
			db.URL+"/renamed_copy' (key = id)", "would never be deleted")
		db.Run(t, "ALTER TABLE renamed RENAME v TO w; DELETE FROM renamed WHERE id = 1")
		m.expectError("CREATE OR REPLACE JOB renamed"+fmt.Sprintf(query, "w", ""), "start with (mode = 'replace')")
		db.Run(t, "INSERT INTO renamed_copy VALUES (9, 'stale')")
		m.run("DROP JOB renamed; CREATE JOB renamed" + fmt.Sprintf(query, "w", ", mode = 'replace'"))
		copied := func() string { return db.Run(t, "TABLE renamed_copy ORDER BY id") }
		await(t, lines("2,b"), copied)
		m.pause("renamed")
		db.Run(t, "INSERT INTO renamed VALUES (3, 'c')")
		m.run("RESUME JOB renamed")
		await(t, lines("2,b", "3,c"), copied)
	})

	t.Run("partitions", func(t *testing.T) {
		m := newMirror(owner.in(t), db, "parted", `CREATE TABLE $t (id int, v text) PARTITION BY RANGE (id);
			CREATE TABLE $t_low PARTITION OF $t FOR VALUES FROM (0) TO (10); ALTER TABLE $t_low REPLICA IDENTITY FULL;
			CREATE TABLE $t_high PARTITION OF $t DEFAULT; ALTER TABLE $t_high REPLICA IDENTITY FULL;
			INSERT INTO $t VALUES (1, 'a'), (2, 'b'), (11, 'c')`)
		m.change("UPDATE $t SET id = 12 WHERE id = 1")
		m.change("TRUNCATE $t_low") // PostgreSQL does not publish this change
	})

	t.Run("duplicate rows in a view", func(t *testing.T) {
		u, random := owner.in(t), rand.New(rand.NewPCG(1, 2))
		db.Run(t, "CREATE TABLE bag (k int, n int); ALTER TABLE bag REPLICA IDENTITY FULL")
		const query = "SELECT k, count(*) AS c, sum(n) AS s, max(n) AS m FROM %s GROUP BY k"
		u.run("CREATE MATERIALIZED VIEW sums AS " + fmt.Sprintf(query, "'"+db.URL+"/bag' FOLLOW"))
		for step := range 60 {
			db.Run(t, fmt.Sprintf([]string{
				"INSERT INTO bag SELECT %d, %d FROM generate_series(1, 3)", "UPDATE bag SET k = %d WHERE n = %d",
				"DELETE FROM bag WHERE ctid = (SELECT min(ctid) FROM bag WHERE k = %d OR n = %d)",
			}[random.IntN(3)], random.IntN(4), random.IntN(4)))
			if step%20 == 19 {
				await(t, db.Run(t, fmt.Sprintf(query, "bag")+" ORDER BY k"), func() string {
					return u.rows("FROM sums SORT k")
				})
			}
		}
	})

	t.Run("tables that cannot be followed", func(t *testing.T) {
		u := owner.in(t)
		db.Run(t, "CREATE TABLE keyed (id int PRIMARY KEY); CREATE VIEW a_view AS SELECT 1")
		u.expectError("CREATE JOB j AS FROM '"+db.URL+"/keyed' FOLLOW INTO 'x.csv'",
			"ALTER TABLE keyed REPLICA IDENTITY FULL")
		u.expectError("FROM '"+db.URL+"/a_view' FOLLOW", "cannot be followed")
		u.expectError("FROM '"+db.URL+"' (query = 'SELECT 1') FOLLOW", "FOLLOW cannot be used with the query option")
	})
}

func TestReplicationSlot(t *testing.T) {
	t.Parallel()
	db := services.StartPostgres(t, "fsync=off", "max_slot_wal_keep_size=2MB")
	u, _ := newCluster(t, 1, []string{db.URL})
	slots := func() string { return db.Run(t, "SELECT count(*) FROM pg_replication_slots") }
	m := newMirror(u, db, "watched", "CREATE TABLE $t AS SELECT 1 AS id, 'a' AS v")
	u.pause("watched")
	db.Run(t, "CREATE TABLE unrelated AS SELECT md5(i::text) FROM generate_series(1, 30000) i")
	u.awaitOutput("status", "watched", "can fill the database's disk")

	// The replication slot must advance even though its table is idle.
	end := strings.TrimSpace(db.Run(t, "SELECT pg_current_wal_flush_lsn()"))
	u.run("RESUME JOB watched")
	await(t, "t\n", func() string {
		return db.Run(t, "SELECT confirmed_flush_lsn >= '"+end+"' FROM pg_replication_slots")
	})

	u.pause("watched")
	await(t, "f\n", func() string { return db.Run(t, "SELECT active FROM pg_replication_slots") })
	db.Run(t, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots; UPDATE watched SET id = 2")
	u.run("RESUME JOB watched")
	m.change("INSERT INTO $t VALUES (3, 'b')")

	db.Kill()
	u.run("DROP JOB watched")
	db.Start()
	await(t, "0\n", slots)
}

// TestFrozenServer checks that a server that wakes up without a quorum does not recreate the
// replication slot of a job that was dropped in the meantime.
func TestFrozenServer(t *testing.T) {
	t.Parallel()
	db := services.StartPostgres(t, "fsync=off")
	u, c := newCluster(t, 3, []string{db.URL})
	newMirror(u, db, "zombie", "CREATE TABLE $t AS SELECT 1 AS id, 'a' AS v")
	shown := strings.Join(strings.Fields(u.output("job", "show", "zombie")), " ")
	driver := c.Servers[slices.IndexFunc(c.Servers, func(s *process.Server) bool {
		return strings.Contains(shown, "driver "+s.Name)
	})]
	others := c.Others(driver)
	slots := func() string { return db.Run(t, "SELECT count(*) FROM pg_replication_slots") }
	driver.Freeze()
	u.env = append(u.env, "RAINSQL_CONNECT="+others[0].Addr())
	u.run("DROP JOB zombie")
	await(t, "0\n", slots)
	others[0].Freeze()
	others[1].Freeze()
	const connections = "SELECT count(*) > 0 FROM pg_stat_activity WHERE application_name = 'rainsql' AND query_start > "
	now := strings.TrimSpace(db.Run(t, "SELECT quote_literal(now())"))
	driver.Thaw()
	await(t, "t\n", func() string { return db.Run(t, connections+now) })
	time.Sleep(time.Second) // give a bug time to show; correct behavior has no visible effect
	if got := slots(); got != "0\n" {
		t.Errorf("there are %s slots", got)
	}
}

// TestReadOnlyRequests checks that a link preview cannot change the broker or the database.
func TestReadOnlyRequests(t *testing.T) {
	t.Parallel()
	k, db := services.StartKafka(t), services.StartPostgres(t, "fsync=off")
	u, c := newCluster(t, 1, []string{k.URL, db.URL})
	db.Run(t, "CREATE TABLE t AS SELECT 1 AS n; ALTER TABLE t REPLICA IDENTITY FULL")
	u.run("TRANSFORM 1 AS n INTO '" + k.URL + "/t'")
	for query, want := range map[string]string{
		"FROM '" + db.URL + "/t'":                                   `{"n":1}`,
		"FROM '" + db.URL + "/t' FOLLOW LIMIT 1":                    "not allowed to create one",
		"FROM '" + db.URL + "' (query = 'SELECT 1')":                "read-only",
		"FROM '" + k.URL + "/t' (group = 'billing') FOLLOW LIMIT 1": `{"n":1}`,
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
			"http://"+c.Servers[0].HTTPAddr()+"/query?q="+url.QueryEscape(query), nil)
		check(t, err)
		r.Header.Set("Via", "1.1 proxy")
		response, err := http.DefaultClient.Do(r)
		check(t, err)
		body, err := io.ReadAll(response.Body)
		if check(t, errors.Join(err, response.Body.Close())); !strings.Contains(string(body), want) {
			t.Errorf("%s: got %s, want %s", query, body, want)
		}
	}
	if offsets, _ := k.Admin.FetchOffsets(t.Context(), "billing"); len(offsets) > 0 {
		t.Errorf("the group has offsets: %v", offsets)
	}
	u.expectError("CREATE JOB j AS FROM '"+k.URL+"/t' FOLLOW INTO 'postgres://test@"+db.Addr+
		`/other/"x/../../postgres/y"'`,
		"--allow-places")
}
